"""Starting a command loads only what it needs."""

import importlib
import subprocess
import sys

import pytest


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
