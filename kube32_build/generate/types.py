"""The stubs from which editors and mypy know the contract's names: limits.pyi, names.pyi, texts.pyi.

They are the one rendered thing that is committed: who opens the code or installs the wheel has them without a build.
"""

from pathlib import Path
from typing import Any

import kube32.contract
from kube32.contract.data import load
from kube32.contract.texts import sections
from kube32_build.generate import message_arguments
from kube32_build.generate.templating import environment

FOLDER = Path(kube32.contract.__file__).parent


def render() -> dict[Path, str]:
    """The expected content of each stub, and of the list of the messages' C++ parameters."""
    numbers = load("limits.yaml")
    context: dict[str, Any] = {
        "constants": {name: _number(row) for name, row in numbers["constants"].items()},
        "limits": {name: _number(row) for name, row in numbers["limits"].items()},
        "names": load("resources.yaml")["names"],
        "texts": sections(),
        "events": load("messages.yaml")["events"],
        "docstring": _docstring,
        "fields_of": message_arguments.placeholders,
        "class_name": lambda section: section.title().replace("_", ""),
    }
    jinja = environment()
    return {message_arguments.FILE: message_arguments.render()} | {
        FOLDER / name: jinja.get_template(f"{name}.j2").render(**context)
        for name in ("limits.pyi", "names.pyi", "texts.pyi")
    }


def write() -> None:
    """Writes the stubs that have changed."""
    for path in stale():
        path.write_text(render()[path], encoding="utf-8")


def stale() -> list[Path]:
    """The stubs that do not say what the contract says."""
    return [
        path
        for path, content in render().items()
        if not path.exists() or path.read_text(encoding="utf-8") != content
    ]


def _number(row: dict[str, Any]) -> str:
    """A number's values and its note: "sim 16, board 4: concurrent streams"."""
    value = row["value"]
    shown = ", ".join(f"{p} {n}" for p, n in value.items()) if isinstance(value, dict) else value
    return f"{shown}: {row['note']}"


def _docstring(words: str) -> str:
    escaped = words.replace("\\", "\\\\").replace('"', '\\"')
    return f'"""{escaped}"""'
