"""mypy and editors know every name of the contract, wherever kube32 is installed; a forgotten step says what to run."""

import re
import subprocess
import sys
import tomllib
from fnmatch import fnmatch
from pathlib import Path

from kube32_build.generate import types

ROOT = Path(__file__).resolve().parents[3]
# A line of code, and what mypy says of it.
MISTAKES = [
    ("limits.watch_streems", '"Limits" has no attribute "watch_streems"; maybe "watch_streams"?'),
    (
        "limits.replace(watch_streems=1)",
        'Unexpected keyword argument "watch_streems" for "replace" of "Limits"',
    ),
    ("CONSTANTS.watch_streams", '"Constants" has no attribute "watch_streams"'),
    ("NAMES.ann_restore_form", '"Names" has no attribute "ann_restore_form"; maybe "ann_restore_from"?'),
    ("text.answer.no_handler(pod=1)", '"Texts" has no attribute "answer"; maybe "answers"?'),
    ("text.answers.no_handlr(pod=1)", '"Answers" has no attribute "no_handlr"; maybe "no_handler"?'),
    ("text.answers.no_handler()", 'Missing named argument "pod" for "no_handler" of "Answers"'),
    ("text.answers.no_handler(pod=1, x=2)", 'Unexpected keyword argument "x" for "no_handler" of "Answers"'),
]


def test_mypy_finds_a_misspelt_limit_name_text_and_field(tmp_path: Path) -> None:
    code = ["from kube32.contract import CONSTANTS, NAMES, limits_for, text", 'limits = limits_for("board")']
    code += [line for line, _ in MISTAKES]
    code += [
        "print(limits.pod_topics, CONSTANTS.pod_exit_trap, NAMES.ann_topics, text.answers.no_handler(pod=1))"
    ]
    (tmp_path / "pod.py").write_text("\n".join(code))
    done = subprocess.run(
        [
            sys.executable,
            "-m",
            "mypy",
            "--config-file",
            str(ROOT / "pyproject.toml"),
            str(tmp_path / "pod.py"),
        ],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    found = re.findall(r"pod\.py:(\d+): error: (.*)", done.stdout)
    assert [int(line) for line, _ in found] == list(range(3, 3 + len(MISTAKES))), done.stdout + done.stderr
    for (_, said), (line, expected) in zip(found, MISTAKES, strict=True):
        assert said.startswith(expected), line


def test_a_text_that_the_code_names_is_written_so_that_mypy_checks_it() -> None:
    hidden = [
        f'{path}: text("{section}", "{name}", ...) is text.{section}.{name}(...)'
        for path in (ROOT / "host").rglob("*.py")
        for section, name in re.findall(r'\btext\(\s*"(\w+)",\s*"(\w+)"', path.read_text(encoding="utf-8"))
    ]
    assert not hidden, "\n".join(hidden)


def test_the_types_say_what_the_yaml_says() -> None:
    assert not types.stale(), "the contract has changed: run make format"


def test_every_file_of_the_packages_travels_in_the_wheel() -> None:
    listed = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["setuptools"]["package-data"]
    for package, folder in (("kube32", ROOT / "host" / "kube32"), ("kube32_build", ROOT / "kube32_build")):
        for path in folder.rglob("*"):
            name = path.relative_to(folder).as_posix()
            if path.is_file() and path.suffix != ".py" and "__pycache__" not in path.parts:
                assert any(fnmatch(name, pattern) for pattern in listed[package]), f"{package}: {name}"
