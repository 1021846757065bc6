"""A stored crash is decoded from an image archive, and only with the symbols of its own build."""

import hashlib
import json
import shutil
import subprocess
from types import SimpleNamespace

import pytest
from kube32_build.image import symbols
from kube32_build.system_packages import MissingPackages
from tests.unit.build.device import images
from tests.unit.build.device.scripted_board import Board, running

NAMES = ["kube32::Loop::turn", "main"]
SOURCE = "namespace kube32 { struct Loop { void turn(int) {} }; } int main() { kube32::Loop().turn(1); }"


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    if not (shutil.which("g++") and shutil.which("nm")):
        raise MissingPackages(["g++"])
    folder = tmp_path_factory.mktemp("release")
    elf = folder / "built/devkit/kube32.elf"
    elf.parent.mkdir(parents=True)
    subprocess.run(["g++", "-xc++", "-", "-o", elf], input=SOURCE, text=True, check=True)
    listed = subprocess.check_output(["nm", "--defined-only", elf], text=True).split()
    addresses = [int(listed[listed.index(name) - 2], 16) + 4 for name in ("_ZN6kube324Loop4turnEi", "main")]
    build = hashlib.sha256(elf.read_bytes()).hexdigest()[:16]
    crash = f"LoadProhibited; build {build}; backtrace {addresses[0]:#010x} {addresses[1]:#010x}"
    return SimpleNamespace(archive=images.archive(folder), build=build, crash=crash, address=addresses[0])


def names(output):
    return [line.split()[1] for line in output.splitlines() if line.startswith("   0x")]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "latin-1"])
def test_an_event_is_decoded_with_demangled_names(run, release, tmp_path, encoding):
    (tmp_path / "log").write_text(f"\xff\0\nThe firmware crashed: {release.crash}\n", encoding=encoding)
    ended = run("decode", tmp_path / "log", "--from", release.archive)
    assert (ended.code, names(ended.out)) == (0, NAMES)


def test_the_symbols_of_another_build_are_named_as_such(run, release, tmp_path):
    log = tmp_path / "log"
    log.write_text(release.crash.replace(release.build, "0" * 16))
    ended = run("decode", log, "--from", release.archive)
    assert ended.code and not names(ended.out) and f"symbols are from build {release.build}" in ended.out
    for build, is_other in ((release.build[:9], False), ("0" * 9, True)):
        log.write_text(f"Backtrace: {release.address:#x}:0x3fc9f1a0\nELF file SHA256: {build}\n")
        ended = run("decode", log, "--from", release.archive)
        assert bool(ended.code) == ("the names above are wrong" in ended.out) == is_other
    log.write_text(f"Backtrace: {release.address:#x}:0x3fc9f1a0\nELF file SHA256: \n")
    assert "too early to name its build" in run("decode", log, "--from", release.archive).out


def test_monitor_and_report_show_the_last_crash(run, usb, release, tmp_path):
    facts = {"version": "0.7.0", "lastCrash": release.crash, "flashMhz": "80", "disabled": "wpa3"}
    facts |= {"engine": "native", "link": "usb"}
    lines = (f"K32_STATUS:{name}={value}\n" for name, value in ({"node": "tiny"} | facts).items())
    status = "".join(lines) + "K32_OK:STATUS\n"
    usb.plug(running(lambda line: status if line == "K32_CMD:STATUS" else Board()(line)))
    assert names(run("monitor", "STATUS", "--from", release.archive).err) == NAMES
    file = tmp_path / "report.json"
    run("report", file)
    assert json.loads(file.read_text())["board"]["STATUS"] == facts
    assert names(run("decode", file, "--from", release.archive).out) == NAMES


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (None, "has no symbols.json"),
        ("{", "is damaged"),
        ('{"build": 1, "functions": []}', "is damaged"),
        ('{"build": "00", "functions": []}', "contains no backtrace"),
    ],
)
def test_unusable_input_is_explained(run, tmp_path, content, cause):
    (tmp_path / "log").touch()
    if content:
        (tmp_path / "symbols.json").write_text(content)
    ended = run("decode", tmp_path / "log", "--from", tmp_path)
    assert ended.code and cause in ended.err


@pytest.mark.parametrize(
    ("symbol", "name"),
    [
        ("_ZN1a1fEi$isra$0", "a::f"),
        ("_ZN1a1fEPZNS_1fEvE15_ZN1a1fEv$Frame$actor", "a::f"),
        ("_Z9", "_Z9"),
    ],
)
def test_the_compilers_copies_of_a_function_have_its_name(symbol, name):
    assert symbols.Symbols("", [(0, 1, symbol)]).name_at(0) == name
