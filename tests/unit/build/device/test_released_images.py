"""setup offers the image that the installation's repository has released. A local server is that repository."""

import io
import json
import subprocess
from types import SimpleNamespace

import pytest
from kube32_build.image import origin
from tests.unit.build.device import images
from tests.unit.build.device.conftest import new_chip
from tests.unit.build.device.web import Files, served

from kube32 import __version__


@pytest.fixture
def archive(tmp_path):
    return images.archive(tmp_path / f"site/kube32/releases/download/v{__version__}", "devkit")


@pytest.fixture
def setup(run, usb, tmp_path, monkeypatch, archive):
    """Runs setup on a computer that cannot build, until the board is flashed. Returns the output and the chip."""
    for name in ("HOME", "KUBE32_BUILD_DIR"):
        monkeypatch.setenv(name, str(tmp_path))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "correct horse")
    monkeypatch.setattr(origin, "_TIMEOUT_S", 60)
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)
    monkeypatch.setattr("kube32_build.compile.esp.obstacles", lambda *_: ["no compiler"])

    def stop(*_):
        raise SystemExit(0)

    monkeypatch.setattr("kube32_build.device.flashing.await_firmware", stop)

    def setup(*words, typed=None, code=0):
        keyboard = io.StringIO(typed)
        keyboard.isatty = lambda: typed is not None
        monkeypatch.setattr("sys.stdin", keyboard)
        chip = new_chip(psram_mb=2)
        ended = run("setup", "--control-plane", "--wifi", "Home", "--port", usb.plug(chip), *words)
        assert (ended.code, chip.blocks > 0) == (code, code == 0), ended.err
        return ended.err, chip

    with served(tmp_path / "site") as url:
        monkeypatch.setenv("KUBE32_REPOSITORY", f"{url}/kube32.git")
        yield setup


@pytest.mark.parametrize(("words", "typed"), [((), "\ndevkit\n"), (("devkit", "--release"), None)])
def test_a_first_board_needs_no_compiler(setup, archive, words, typed):
    _, chip = setup(*words, typed=typed)
    program = archive.parent / "unpacked/kube32-devkit/kube32.bin"
    assert chip.flash[0x20000:].startswith(program.read_bytes())


@pytest.mark.parametrize(
    ("words", "typed", "message"),
    [
        (("devkit",), None, "add --release"),
        (("devkit",), "n\n", "no compiler"),
        (("devkit", "--no-release"), "\n", "no compiler"),
        (("devkit-octal", "--release"), None, f"no image of version {__version__}"),
        (("--release", "--from", "a.zip"), None, "cannot be combined"),
    ],
)
def test_the_image_is_used_only_with_consent_and_for_its_board(setup, words, typed, message):
    assert message in setup(*words, typed=typed, code=2)[0]


@pytest.mark.parametrize(
    ("status", "words", "message"),
    [
        (404, ["--release"], "no image of version"),
        (503, ["--release"], "responded with 503"),
        (503, [], "responded with 503"),
    ],
)
def test_only_404_means_that_there_is_no_release(setup, tmp_path, monkeypatch, status, words, message):
    credentials = []

    def respond(handler):
        credentials.append(handler.headers["Authorization"])
        handler.send_response(status if handler.path == "/asset" else 302)
        handler.send_header("Location", "/asset")
        handler.end_headers()

    monkeypatch.setattr(Files, "do_GET", respond)
    (tmp_path / "netrc").write_text("default login user password secret")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    assert message in setup("devkit", *words, code=2)[0]
    assert credentials == [None, None]


def test_a_damaged_image_is_refused_before_the_board_is_reset(setup, archive):
    archive.write_bytes(archive.read_bytes()[:-1])
    said, _ = setup("devkit", "--release", code=2)
    assert "does not match SHA256SUMS" in said and "Found esp32s3" not in said


def test_a_changed_board_file_gets_no_released_image(setup, tmp_path, monkeypatch):
    (tmp_path / "devkit.yaml").write_text("extends: devkit\nhardware: {pins: {free: [1]}}\n")
    monkeypatch.setenv("KUBE32_BOARDS", str(tmp_path))
    assert "for this definition of devkit" in setup("devkit", "--release", code=2)[0]


@pytest.fixture
def installed_from(tmp_path, monkeypatch):
    monkeypatch.delenv("KUBE32_REPOSITORY")
    monkeypatch.setattr(origin, "paths", SimpleNamespace(INSTALLED=True, ROOT=tmp_path))

    def repository(record):
        package = SimpleNamespace(read_text=lambda name: record and json.dumps(record))
        monkeypatch.setattr(origin, "metadata", SimpleNamespace(distribution=lambda name: package))
        return origin.repository()

    return repository


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        ({"url": "https://me:secret@git.example/a/b.git", "vcs_info": {}}, "https://git.example/a/b"),
        ({"url": "ssh://git@git.example:22/a/b", "vcs_info": {}}, "https://git.example/a/b"),
        ({"url": "https://git.example/a/b/releases/download/v1/k.whl"}, "https://git.example/a/b"),
        ({"url": "https://files.example/k.whl"}, ""),
        (["damaged"], ""),
        (None, ""),
    ],
)
def test_the_installer_tells_the_repository(installed_from, record, expected):
    assert installed_from(record) == expected


def test_a_clone_or_a_release_wheel_tells_the_repository(installed_from, tmp_path):
    for words in (["init", "-q"], ["remote", "add", "origin", "git@git.example:a/b.git"]):
        subprocess.run(["git", "-C", tmp_path, *words], check=True)
    assert installed_from({"url": tmp_path.as_uri()}) == "https://git.example/a/b"
    (tmp_path / origin.RECORD).write_text("https://git.example/c/d")
    assert installed_from(None) == "https://git.example/c/d"
