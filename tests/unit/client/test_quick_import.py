"""Starting a command loads only what it needs, and leaves the standard library unpatched."""

import dataclasses
import importlib
import subprocess
import sys

import pytest

from kube32.client.quick_import import quick_classes


def made() -> type:
    """A class with everything that is generated."""

    @dataclasses.dataclass(frozen=True, slots=True, order=True)
    class Point:
        x: int
        y: list[int] = dataclasses.field(default_factory=list)

    return Point


def works(point: type) -> bool:
    one, two = point(1), point(2, [3])
    assert repr(two).endswith("Point(x=2, y=[3])")
    assert one < two and one == point(1) and one.y is not point(1).y
    with pytest.raises(dataclasses.FrozenInstanceError):
        one.x = 2
    return True


def test_dataclasses_are_not_patched():
    with quick_classes():
        assert not hasattr(dataclasses, "exec")
        assert works(made())


@pytest.mark.long
def test_aiohttp_loads_the_system_certificates():
    program = """
import ssl
loaded = []
ssl.SSLContext.set_default_verify_paths = lambda context: loaded.append(context)
from kube32.client.quick_import import import_aiohttp
import_aiohttp()
print(bool(loaded))
"""
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "True\n"


@pytest.mark.parametrize("program", ["cli", "sim"])
def test_ctrl_c_while_a_command_is_being_imported_shows_no_traceback(
    program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Pressed:
        def find_spec(self, name: str, *_: object) -> None:
            if name == f"kube32.{program}.command":
                raise KeyboardInterrupt

    start = importlib.import_module(f"kube32.{program}.main").main
    monkeypatch.delitem(sys.modules, f"kube32.{program}.command", raising=False)
    monkeypatch.setattr("sys.meta_path", [Pressed(), *sys.meta_path])
    # An interrupt that came through would end pytest itself.
    with pytest.raises((SystemExit, KeyboardInterrupt)) as ended:
        start()
    assert getattr(ended.value, "code", "a traceback") == 130


@pytest.mark.parametrize("words", [["check", "--board", "devkit"], ["deploy", "--dry-run"]])
def test_a_project_without_code_is_read_without_the_large_libraries(tmp_path, words):
    """A Device with a config needs wasmtime, because its driver checks that."""
    (tmp_path / "devices.yaml").write_text("devices: {lamp: {driver: switch, pins: {pin: 4}}}")
    program = """
import atexit, sys
atexit.register(lambda: print(sorted(sys.modules.keys() & {"aiohttp", "jinja2", "wasmtime"})))
from kube32.cli.main import main
main()
"""
    command = [sys.executable, "-c", program, *words, tmp_path]
    assert subprocess.check_output(command, text=True).splitlines()[-1] == "[]"
