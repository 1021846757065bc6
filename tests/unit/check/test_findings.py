"""A command reads a project once and lists each finding once. No code takes a message apart."""

import ast
import hashlib
import re
from pathlib import Path

import pytest
from tests.support.checking import count_readings, findings, run, write

import kube32
from kube32.console.findings import Finding, Findings, Place, Severity
from kube32.deploy import notes

PACKAGE = Path(kube32.__file__).parent
LAMP = "devices:\n  a: {driver: switch, pins: {pin: 4}}\n"
FAULTY = {
    "devices.yaml": LAMP + "  c: {driver: button, pins: {pin: 5}}\n  b: {driver: switch, pins: {pin: 4}}\n",
    "rules.yaml": "rules:\n- {when: c.pressed, then: nope on}\n",
}


def test_a_mistake_in_the_rules_is_listed_once_beside_a_pin_conflict(tmp_path):
    found = findings(write(tmp_path / "app", FAULTY), "--board", "devkit")
    assert [(Path(each["file"]).name, each["line"]) for each in found] == [
        ("devices.yaml", 4),
        ("rules.yaml", 2),
    ]


def test_a_message_that_looks_like_a_place_stays_a_message(tmp_path):
    folder = write(tmp_path / "a.py:7: b", {"main.py": "import nothing\n", "devices.yaml": "name: app\n"})
    (found,) = findings(folder)
    assert (found["file"], found["line"]) == (str(folder / "main.py"), 1)
    assert found["message"].startswith("there is no module nothing")


def test_a_failing_line_is_an_error_in_a_folder_with_any_name(tmp_path):
    files = {"main.py": "print(missing)\n", "devices.yaml": "name: app\n"}
    (found,) = findings(write(tmp_path / "10:30: a", files))
    assert found["severity"] == "error"


@pytest.mark.parametrize("files", [{"devices.yaml": LAMP}, FAULTY, FAULTY | {"main.py": "import nothing"}])
@pytest.mark.parametrize("command", ["check --board devkit", "deploy --dry-run"])
def test_a_command_reads_the_project_once(tmp_path, monkeypatch, command, files):
    readings = count_readings(monkeypatch)
    done = run(*command.split(), write(tmp_path / "app", files))
    assert readings == [tmp_path / "app"]
    assert bool(done.exit_code) == ("rules.yaml" in files)
    assert done.output.count("nope") == done.output.count("GPIO 4") == ("rules.yaml" in files)


def test_a_list_shows_a_repeated_finding_once():
    shown = []
    listed = Findings(show=shown.append)
    listed.warn("a", "b", "a")
    assert [each.message for each in shown] == ["a", "b"] and list(listed) == shown


@pytest.mark.parametrize(
    ("note", "text"),
    [
        (Place(Path("app/main.py"), 3).note("cannot resolve: 1"), "cannot resolve: 1"),
        (
            Place(Path("app/secrets.yaml")).note("nothing reads it"),
            f"{Path('app/secrets.yaml')}: nothing reads it",
        ),
        (Finding(Severity.NOTE, "each start", device="bank"), "device/bank: each start"),
    ],
)
def test_a_note_has_the_digest_that_earlier_releases_have_stored(note, text):
    assert notes.digest_of(note) == hashlib.sha256(text.encode()).hexdigest()[:6]


TOOLS = ("check", "cli", "console", "deploy", "project", "python", "rules", "testing")
SEARCHES = {"startswith", "endswith", "find", "index", "partition", "rpartition", "replace", "split"}
SEARCHES |= {"removeprefix", "removesuffix"}
MATCHES = {"search", "match", "fullmatch", "findall", "finditer", "sub", "split"}
MESSAGE = re.compile(
    r"str\(\w*(error|failure|finding|first|warning)\)|[\w.]+\.(message|problem)|message|note|problem|warning"
)
FOREIGN_TEXTS = {
    # The API server's responses have these facts only as text, and it may be of another release.
    ("deploy/admission.py", "message"),
    ("deploy/planning.py", "error.message"),
    ("deploy/safe_edit/modules.py", "error.message"),
    ("deploy/safe_edit/store.py", "error.message"),
    # MicroPython's compiler starts its message with the name of the exception.
    ("python/program.py", "error.message"),
    # It escapes line breaks in any output.
    ("console/terminal.py", "message"),
}


def searched_in(node):
    match node:
        case ast.Compare(_, [ast.In() | ast.NotIn()], texts):
            return texts
        case ast.Call(ast.Attribute(owner, method), arguments):
            return [owner] * (method in SEARCHES) + arguments * (method in MATCHES)
    return []


def sources():
    for file in (file for package in TOOLS for file in (PACKAGE / package).rglob("*.py")):
        yield file.relative_to(PACKAGE).as_posix(), list(ast.walk(ast.parse(file.read_text("utf-8"))))


@pytest.mark.tier("medium")
def test_no_tool_searches_a_message_or_passes_findings_in_a_hidden_way():
    """It goes by the names of variables, so it finds the usual cases and not all."""
    searched = set()
    for name, nodes in sources():
        texts = (ast.unparse(text) for node in nodes for text in searched_in(node))
        searched.update((name, text) for text in filter(MESSAGE.fullmatch, texts))
        bases = [base for node in nodes if isinstance(node, ast.ClassDef) for base in node.bases]
        assert "str" not in map(ast.unparse, bases), name
        assert not any(isinstance(node, ast.alias) and node.name == "ContextVar" for node in nodes), name
    assert searched == FOREIGN_TEXTS
