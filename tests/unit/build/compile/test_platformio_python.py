"""PlatformIO's ESP-IDF builder fails on Python 3.14: an older Python runs it, or the user is told before any download.

Scripts stand in for the programs, and record their calls.
"""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest
from kube32_build.compile import esp, pio
from tests.unit.build.device import images
from tests.unit.build.device.conftest import new_chip
from tests.unit.build.device.conftest import run as run
from tests.unit.build.device.conftest import usb as usb

import requests
from kube32.console.errors import UserError

PIO = """\
[ "$1" = system ] && exec /bin/echo '{{"python_version": {{"value": "{version}.0-final.0"}}}}'
echo "pio $*" >>"$CALLS"; /bin/cp -r "$BUILT" build
"""
PYTHON = """\
[ "$1" = -c ] && exec /bin/echo {version}
echo "${{0##*/}} $*" >>"$CALLS"
case "$2" in
venv) /bin/mkdir -p "$4/bin"; /bin/cp "$0" "$4/bin/python" ;;
pip) [ -z "$PIP_FAILS" ] || {{ echo "No matching distribution"; exit 1; }} ;;
platformio) /bin/cp -r "$BUILT" build ;;
esac
"""


@pytest.fixture
def capsys(capfd):
    """The build tool writes to the file descriptor of sys.stderr."""
    return capfd


@pytest.fixture
def computer(tmp_path, monkeypatch):
    """A computer whose pio runs on Python 3.14."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "calls").touch()

    def add(name, script):
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{script}")
        (tmp_path / "bin" / name).chmod(0o755)

    add("pio", PIO.format(version="3.14"))
    add("python3", PYTHON.format(version="3.14"))
    add("python3.13", "echo 'pyenv: python3.13: command not found' >&2; exit 127")
    folders = {"PATH": "bin", "CALLS": "calls", "KUBE32_BUILD_DIR": "build", "PLATFORMIO_CORE_DIR": "core"}
    for variable, name in (folders | {"BUILT": "built", "HOME": "home"}).items():
        monkeypatch.setenv(variable, str(tmp_path / name))
    monkeypatch.delenv("IDF_PATH", raising=False)
    monkeypatch.delenv("KUBECONFIG", raising=False)
    images.write(tmp_path / "built", app_bytes=6000)
    monkeypatch.setattr(esp.project, "write", lambda board, folder: folder.mkdir(exist_ok=True) or [])
    monkeypatch.setattr(esp.project, "last_change", lambda folder: 0)
    monkeypatch.setattr(esp, "_unreachable", lambda address: None)
    return SimpleNamespace(add=add, calls=lambda: (tmp_path / "calls").read_text().splitlines())


def test_without_an_older_python_the_remedy_comes_before_any_download(computer, run, usb, monkeypatch):
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "correct horse")
    chip = new_chip(psram_mb=2)
    usb.plug(chip)
    for command in (("build", "devkit"), ("setup", "devkit", "--wifi", "Home", "--control-plane")):
        ended = run(*command)
        assert ended.code == 2
        assert "Python 3.14" in ended.err and "Install Python 3.13" in ended.err and "--from" in ended.err
    told = run("doctor").out
    assert "Python 3.14" in told and "Install Python 3.13" in told
    assert told.splitlines()[-1].startswith("This computer cannot build")
    assert (run("doctor").code, run("doctor", "--build").code) == (0, 2)
    assert (computer.calls(), chip.blocks) == ([], 0)


def test_an_older_python_gets_its_own_platformio_once(computer, run, tmp_path, monkeypatch):
    computer.add("python3.12", PYTHON.format(version="3.12"))
    finding = next(one for one in json.loads(run("doctor", "--json").out) if one["what"] == "PlatformIO")
    assert "python3.12" in finding["found"] and not finding["remedy"] and not computer.calls()
    with monkeypatch.context() as patch:
        patch.setenv("PIP_FAILS", "1")
        ended = run("build", "devkit")
        assert ended.code == 2 and "No matching distribution" in ended.err
    (tmp_path / "calls").write_text("")
    assert [run("build", "devkit").code for _ in range(2)] == [0, 0]
    assert [" ".join(call.split()[:3]) for call in computer.calls()] == [
        "python3.12 -m venv",
        "python -m pip",
        "python -m platformio",
        "python -m platformio",
    ]


def test_the_older_python_is_called_by_its_real_path_and_gets_what_esptool_needs(computer, run, tmp_path):
    computer.add("python-real", PYTHON.format(version="3.12"))
    (tmp_path / "bin/python3.12").symlink_to("python-real")
    assert run("build", "devkit").code == 0
    creation, installation, _ = computer.calls()
    assert creation.startswith("python-real -m venv") and installation.endswith(" intelhex")


def test_a_build_is_never_verbose(computer, run):
    computer.add("pio", PIO.format(version="3.13") + 'echo "$PLATFORMIO_SETTING_FORCE_VERBOSE" >>"$CALLS"')
    assert run("build", "devkit").code == 0
    assert computer.calls() == ["pio run", "false"]


def test_a_platformio_with_an_older_python_is_used_as_it_is(computer, run):
    computer.add("pio", PIO.format(version="3.13"))
    assert run("build", "devkit").code == 0
    assert computer.calls() == ["pio run"]


def test_our_own_platformio_has_our_python(computer, tmp_path, monkeypatch):
    monkeypatch.setattr(pio.sysconfig, "get_path", lambda *names: str(tmp_path / "bin"))
    computer.add("pio", "exit 1")
    monkeypatch.setattr(pio, "sys", SimpleNamespace(version_info=(3, 15, 0), platform="linux"))
    with pytest.raises(UserError, match=r"Python 3\.15"):
        pio.fallback_python(str(tmp_path / "bin/pio"))


@pytest.mark.parametrize(("version", "is_kept"), [("3.14.0-final.0", False), ("3.13.1-final.0", True)])
def test_an_esp_idf_environment_that_python_3_14_left_is_recreated(computer, run, tmp_path, version, is_kept):
    computer.add("pio", PIO.format(version="3.13"))
    record = tmp_path / f"core/penv/.espidf-{esp.IDF_VERSION}/pio-idf-venv.json"
    record.parent.mkdir(parents=True)
    record.write_text(json.dumps({"version": "1.0.0", "python_version": version}))
    assert run("build", "devkit").code == 0
    assert record.exists() == is_kept


@pytest.mark.parametrize("is_complete", [False, True])
def test_an_esp_idf_environment_in_which_pip_failed_is_recreated(computer, run, tmp_path, is_complete):
    computer.add("pio", "exit 1")
    record = tmp_path / f"core/penv/.espidf-{esp.IDF_VERSION}/pio-idf-venv.json"
    (record.parent / "bin").mkdir(parents=True)
    record.write_text("{}")
    computer.add(record.parent / "bin/python", "echo complete" if is_complete else "exit 1")
    ended = run("build", "devkit")
    assert ended.code == 2 and ("run this again to reinstall" in ended.err) != is_complete
    assert record.exists() == is_complete


def test_all_obstacles_are_named_before_the_board_is_reset(computer, run, usb, tmp_path, monkeypatch):
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)
    monkeypatch.setattr("kube32_build.setup.board.connected", lambda *_: pytest.fail("it was reset"))
    monkeypatch.setattr(esp, "_unreachable", lambda address: "no route")
    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path / "my builds"))
    monkeypatch.setenv("PLATFORMIO_CORE_DIR", str(tmp_path / "my tools"))
    usb.plug(new_chip())
    ended = run("setup", "--wifi", "Home")
    assert ended.code == 2
    for said in (ended.err, run("doctor").out):
        assert all(cause in said for cause in ("my builds", "my tools", "Python 3.14", "no route")), said


@pytest.mark.parametrize("user", ["two words", "José"])
def test_an_unsafe_home_folder_is_avoided(computer, run, tmp_path, monkeypatch, user):
    computer.add("pio", PIO.format(version="3.13").replace('"pio $*"', '"$PWD $PLATFORMIO_CORE_DIR"'))
    home = tmp_path / user
    monkeypatch.setenv("HOME", str(home))
    monkeypatch.delenv("KUBE32_BUILD_DIR")
    monkeypatch.delenv("PLATFORMIO_CORE_DIR")
    monkeypatch.setattr("kube32.contract.paths.build_dir", lambda: home / "build")
    monkeypatch.setattr("kube32.caches.user_dir", lambda: home / "cache/1.0")
    monkeypatch.setattr("kube32.system.files._OUTSIDE_HOME", tmp_path / "drive")
    monkeypatch.setattr("kube32_build.folders.locale", SimpleNamespace(getencoding=lambda: "cp1252"))
    assert run("build", "devkit").code == 0
    assert run("image", "devkit").code == 0  # a later command finds the build
    (private,) = (tmp_path / "drive").iterdir()
    assert private.stat().st_mode & 0o077 == 0
    assert [Path(used).is_relative_to(private) for used in computer.calls()[0].split()] == [True, True]


def test_the_second_registry_mirror_is_enough(computer, run, monkeypatch):
    computer.add("pio", PIO.format(version="3.13"))
    monkeypatch.setattr(esp, "_unreachable", {esp.REGISTRY: "no route"}.get)
    assert run("build", "devkit").code == 0


@pytest.mark.parametrize(
    "cause",
    [
        requests.exceptions.SSLError(),
        requests.ConnectTimeout(),
        requests.ConnectionError(ConnectionResetError()),
    ],
)
def test_a_probe_that_proves_nothing_does_not_stop_a_build(monkeypatch, cause):
    def fail(*arguments, **options):
        raise cause

    monkeypatch.setattr(requests.Session, "send", fail)
    assert esp._unreachable(esp.REGISTRY) is None
