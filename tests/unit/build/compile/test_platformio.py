"""How a build runs PlatformIO, and what it checks first.

Scripts stand in for the programs, and record their calls.
"""

import configparser
import json
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from kube32_build.compile import esp
from kube32_build.generate import pins
from tests.unit.build.device import images
from tests.unit.build.device.conftest import new_chip
from tests.unit.build.device.conftest import run as run
from tests.unit.build.device.conftest import usb as usb

import requests
from kube32.boards import catalog

PIO = 'echo "pio $*" >>"$CALLS"; /bin/cp -r "$BUILT" build'
FRAMEWORK, COMPILER = (package.version for package in pins.PLATFORM_PACKAGES)


@pytest.fixture
def capsys(capfd):
    """The build tool writes to the file descriptor of sys.stderr."""
    return capfd


@pytest.fixture
def computer(tmp_path, monkeypatch):
    """A computer whose only program is pio."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "calls").touch()

    def add(name, script):
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{script}")
        (tmp_path / "bin" / name).chmod(0o755)

    add("pio", PIO)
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


def install(core, platform, framework, compiler):
    """Writes the manifests of PlatformIO's packages, in the folders that it uses for a second version."""
    manifests = {
        f"platforms/espressif32@{platform}/platform.json": platform,
        f"packages/framework-espidf@{framework}/package.json": framework,
        f"packages/toolchain-xtensa-esp-elf@{compiler}/package.json": compiler,
    }
    for name, version in manifests.items():
        (core / name).parent.mkdir(parents=True, exist_ok=True)
        (core / name).write_text(json.dumps({"version": version}))


def write_environment(computer, core, python_version="3.14.0-final.0"):
    record = core / f"penv/.espidf-{pins.IDF_VERSION}/pio-idf-venv.json"
    (record.parent / "bin").mkdir(parents=True)
    record.write_text(json.dumps({"version": "1.0.0", "python_version": python_version}))
    computer.add(record.parent / "bin/python", "echo complete")
    return record


def test_platformio_is_the_only_program_that_a_build_needs(computer, run):
    assert run("doctor", "--build").code == 0
    assert run("build", "devkit").code == 0
    assert computer.calls() == ["pio run"]


def test_the_project_pins_the_platform_and_its_packages():
    settings = configparser.ConfigParser()
    files = esp.project.files(catalog.board("devkit"), with_sources=False)
    settings.read_string(files["platformio.ini"].decode())
    assert settings["env:devkit"]["platform"] == "espressif32@9.0.0"
    assert settings["env:devkit"]["platform_packages"].split() == [
        "platformio/framework-espidf@3.50503.0",
        "platformio/toolchain-xtensa-esp-elf@14.2.0+20251107",
    ]


@pytest.mark.parametrize(
    ("versions", "missing"),
    [
        (("6.13.0", FRAMEWORK, COMPILER), f"{pins.PLATFORM}"),
        (("9.0.0", "4.60101.0", "15.2.0+20251204"), f"framework-espidf@{FRAMEWORK}"),
        (("9.0.0", FRAMEWORK, "14.2.0+20241119"), f"toolchain-xtensa-esp-elf@{COMPILER}"),
    ],
)
def test_an_offline_build_needs_the_pinned_version_of_each_package(
    computer, run, tmp_path, monkeypatch, versions, missing
):
    monkeypatch.setattr(esp, "_unreachable", lambda address: "no route")
    install(tmp_path / "core", *versions)
    ended = run("build", "devkit")
    assert ended.code == 2 and f"{missing} is not installed" in ended.err
    install(tmp_path / "core", pins.PLATFORM.version, FRAMEWORK, COMPILER)
    assert run("build", "devkit").code == 0


@pytest.mark.parametrize("version", ["3.13.1-final.0", "3.14.0-final.0", "3.15.1-final.0"])
def test_a_complete_esp_idf_environment_is_kept(computer, run, tmp_path, version):
    record = write_environment(computer, tmp_path / "core", version)
    assert run("build", "devkit").code == 0
    assert record.exists()


@pytest.mark.parametrize("lacks", ["nothing", "platform", "python"])
def test_a_build_that_installs_shared_tools_excludes_other_builds(computer, tmp_path, monkeypatch, lacks):
    install(tmp_path / "core", "6.13.0" if lacks == "platform" else "9.0.0", FRAMEWORK, COMPILER)
    record = write_environment(computer, tmp_path / "core")
    if lacks == "python":
        (record.parent / "bin/python").unlink()
    locked = []
    monkeypatch.setattr(esp, "alone", lambda folder: nullcontext(locked.append(folder)))
    (tmp_path / "project").mkdir()
    esp._compile(catalog.board("devkit"), tmp_path / "project")
    assert locked == ([] if lacks == "nothing" else [tmp_path])


@pytest.mark.parametrize("is_complete", [False, True])
def test_an_esp_idf_environment_in_which_pip_failed_is_recreated(computer, run, tmp_path, is_complete):
    computer.add("pio", "exit 1")
    record = write_environment(computer, tmp_path / "core")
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
        assert all(cause in said for cause in ("my builds", "my tools", "no route")), said


@pytest.mark.parametrize("user", ["two words", "José"])
def test_an_unsafe_home_folder_is_avoided(computer, run, tmp_path, monkeypatch, user):
    computer.add("pio", PIO.replace('"pio $*"', '"$PWD $PLATFORMIO_CORE_DIR"'))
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
