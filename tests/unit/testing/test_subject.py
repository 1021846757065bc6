"""A test reads its project once, and gives each of its clusters a copy."""

import shutil
from pathlib import Path

import pytest
from tests.support.checking import write

from kube32.operations.source_lines import SourceLines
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
def test_a_copy_for_a_node_equals_a_reading_for_that_node(tmp_path, monkeypatch, kind):
    folder = write(tmp_path / "app", PROJECTS[kind])
    (folder / "build").mkdir()
    shutil.copy(COUNTER, folder / "build/app.wasm")

    def on_board(read):
        (wanted,) = subject.subject_of(read, "board", SourceLines())._projects
        return wanted.objects, wanted.rule_objects(), wanted.page

    read = subject.read(folder)
    monkeypatch.setattr(subject, "NAME", "board")
    assert on_board(read) == on_board(subject.read(folder))
    assert "board" in str(on_board(read)) and "'board'" not in str(read[0].objects)
