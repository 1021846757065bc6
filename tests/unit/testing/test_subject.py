"""A test reads its project once, and gives each of its clusters a copy."""

import shutil
from pathlib import Path

import pytest
from tests.support.checking import write

from kube32.console.errors import UserError
from kube32.model.objects import node_of
from kube32.operations.source_lines import SourceLines
from kube32.project import folder as project_folder
from kube32.project import nodes
from kube32.project.manifests import PodFlags
from kube32.testing import subject

COUNTER = Path(__file__).parents[3] / "examples/counter/counter.wasm"
DEVICES = "page: public\ndevices:\n  lamp: {driver: switch, pins: {pin: 4}, nodeName: shed}\n"
DRIVER = "from kube32 import driver\n@driver.readings(v='V')\ndef read():\n    return {'v': 1}\n"
PROJECTS = {
    "python": {"devices.yaml": DEVICES, "main.py": "import machine\nmachine.Pin(5, 1)\nopen('a', 'w')"},
    "driver": {
        "main.py": DRIVER,
        "pod.yaml": "{apiVersion: kube32.io/v1, kind: Device, metadata: {name: a}, spec: {driver: a, image: a}}",
    },
    "rules": {"devices.yaml": DEVICES, "rules.yaml": "flags: [away]\nrules: [{while: away, then: lamp on}]"},
    "compiled": {"main.c": ""},
}


@pytest.mark.parametrize("kind", PROJECTS)
def test_a_copy_for_a_node_equals_a_reading_for_that_node(tmp_path, kind):
    folder = write(tmp_path / "app", PROJECTS[kind])
    (folder / "build").mkdir()
    shutil.copy(COUNTER, folder / "build/app.wasm")

    def on_board(read):
        (wanted,) = subject.subject_of(read, "board", SourceLines())._projects
        return wanted.objects, wanted.rule_objects(), wanted.page

    read = subject.read(folder)
    assert on_board(read) == on_board([project_folder.read(folder, "", PodFlags(node="board"), secrets={})])
    assert "board" in str(on_board(read)) and "'board'" not in str(read[0].objects)


GREENHOUSE = """\
node: bed
page: {public: true, node: porch}
devices:
  door: {driver: button, pins: {pin: 4}, nodeName: porch}
  pump: {driver: switch, pins: {pin: 4}}
  lamp: {driver: switch, pins: {pin: 5}}
  bell: {driver: switch, pins: {pin: 4}, nodeSelector: {kubernetes.io/hostname: gate.example}}
"""
RULES = "flags: {a: {node: porch}, b: {node: bed}, c: {node: hub}}\nrules: [{while: a, then: pump on}]"


def test_each_device_is_on_the_board_that_it_names(tmp_path):
    folder = write(tmp_path / "app", {"devices.yaml": GREENHOUSE, "rules.yaml": RULES})
    tested = subject.subject_of(subject.read(folder), "board", SourceLines())
    porch, gate = tested.boards
    assert (porch, gate) == ("test-board-porch", "test-board-1-3")
    assert tested._homes == {"door": porch, "bell": gate, "a": porch}
    assert {node_of(tested.devices[name]) for name in ("pump", "lamp", "b", "c")} == {"board"}
    assert tested._projects[0].page.node == porch


@pytest.mark.parametrize(("node", "on_board"), [("porch", "door"), ("laptop", "pump")])
def test_the_tested_board_is_that_of_the_program_if_it_has_devices(tmp_path, node, on_board):
    folder = write(
        tmp_path / "app", {"devices.yaml": f"programNode: {node}\n{GREENHOUSE}", "main.py": "print(1)"}
    )
    tested = subject.subject_of(subject.read(folder), "board", SourceLines())
    assert node_of(tested.devices[on_board]) == nodes.named_by(tested._projects[0].program.main) == "board"
    assert len(tested.boards) == 2


def test_too_many_boards_are_refused(tmp_path):
    devices = "".join(f"  d{n}: {{driver: flag, nodeName: n{n}}}\n" for n in range(17))
    read = subject.read(write(tmp_path / "app", {"devices.yaml": f"devices:\n{devices}"}))
    with pytest.raises(UserError, match="needs 17 boards, and at most 16"):
        subject.subject_of(read, "board", SourceLines())
