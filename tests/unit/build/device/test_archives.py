"""flash and setup with a release's image archive: it is verified before the board is touched."""

import hashlib
import json
import os
import stat
import zipfile

import pytest
from tests.unit.build.device import images
from tests.unit.build.device.chip import Mode
from tests.unit.build.device.conftest import new_chip
from tests.unit.build.device.scripted_board import holds
from tests.unit.build.device.web import Files, served

pytestmark = pytest.mark.tier("medium")


TOP = "kube32-devkit"


@pytest.fixture
def archive(tmp_path):
    return images.archive(tmp_path / "release")


@pytest.fixture
def refused(run, usb, tmp_path, monkeypatch):
    """The one-line error of a command that leaves the board and the temporary folder as they were."""
    (tmp_path / "tmp/deep").mkdir(parents=True)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "tmp/deep"))
    chip = new_chip()
    usb.plug(chip)

    def refused(source, *words, command=("flash",)):
        ended = run(*command, "--from", source, *words)
        assert (ended.code, chip.mode, chip.starts) == (2, Mode.ROM, 0), ended.err
        assert [path.name for path in (tmp_path / "tmp").rglob("*")] == ["deep"]
        assert "tmp/deep" not in ended.err
        return ended.err.splitlines()[-1]

    return refused


def digest(file):
    return hashlib.sha256(file.read_bytes()).hexdigest()


def repacked(archive, changes):
    """The archive with other entries, None for none, and a checksum that matches."""
    with zipfile.ZipFile(archive) as old:
        entries = {name: old.read(name) for name in old.namelist()} | changes
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as new:
        for name, content in entries.items():
            if content is not None:
                new.writestr(name, content)
    return images.listed(archive)


class Release(Files):
    """Like GitHub, it redirects each file to another place, under another name."""

    def do_GET(self):
        name = self.path.partition("?")[0].rpartition("/")[2]
        if self.path.startswith("/download/"):
            self.send_response(302)
            self.send_header("Location", f"/blobs/{name.encode().hex()}")
            self.end_headers()
        else:
            self.path = f"/{bytes.fromhex(name).decode()}"
            super().do_GET()


@pytest.mark.parametrize("words", [(), ("devkit",)])
def test_an_archive_is_flashed_from_a_file(run, usb, archive, words):
    chip = new_chip()
    usb.plug(chip)
    ended = run("flash", *words, "--from", archive)
    assert ended.code == 0, ended.err
    assert holds(chip, archive.parent / "unpacked" / TOP)


def test_an_archive_is_flashed_from_a_url(run, usb, archive):
    chip = new_chip()
    usb.plug(chip)
    with served(archive.parent, Release) as url:
        ended = run("flash", "--from", f"{url}/download/{archive.name}?raw=1")
    assert ended.code == 0, ended.err
    assert holds(chip, archive.parent / "unpacked" / TOP)


@pytest.mark.parametrize(
    ("line", "encoding"),
    [
        ("{digest} *./kube32-devkit.zip\r\n", "utf-8-sig"),
        ("SHA256 (kube32-devkit.zip) = {upper}\n", "utf-8"),
        ("{digest}  the name before the download.zip", "utf-8"),
    ],
)
def test_checksum_files_of_other_tools(run, usb, archive, line, encoding):
    text = line.format(digest=digest(archive), upper=digest(archive).upper())
    archive.with_name("SHA256SUMS").write_text(text, encoding)
    usb.plug(new_chip())
    assert run("flash", "--from", archive, "--dry-run").code == 0


def test_a_checksum_is_required(run, refused, archive):
    sums = archive.with_name("SHA256SUMS")
    sums.write_text(f"{'0' * 64}  kube32-cardputer.zip\n")
    assert "SHA256SUMS does not list it" in refused(archive)
    sums.unlink()
    with served(archive.parent) as url:
        for source in (archive, f"{url}/{archive.name}"):
            error = refused(source)
            assert "has no checksum" in error and "SHA256SUMS" in error and "--sha256" in error
    assert "does not match --sha256" in refused(archive, "--sha256", "0" * 64)
    assert "64 hexadecimal digits" in refused(archive, "--sha256", "abc")
    assert run("flash", "--from", archive, "--sha256", f"sha256:{digest(archive)}", "--dry-run").code == 0


def test_a_checksum_without_an_archive_is_not_ignored(run, refused, firmware):
    assert "--sha256 needs an image archive" in refused(firmware, "--sha256", "0" * 64)
    for command in (("flash", "devkit"), ("setup", "--wifi", "Home"), ("update", "tiny")):
        assert "--sha256 needs an image archive" in run(*command, "--sha256", "0" * 64).err


DAMAGE = {
    "truncated": (lambda data: data[:-100], "is not a complete zip archive"),
    "flipped": (lambda data: data[:3000] + bytes([data[3000] ^ 1]) + data[3001:], "cannot be unpacked"),
    "web page": (lambda data: b"<html>Sign in</html>", "is not a complete zip archive"),
    "empty": (lambda data: b"", "is not a complete zip archive"),
}


@pytest.mark.parametrize("damage", DAMAGE)
def test_a_damaged_archive(refused, archive, damage):
    change, message = DAMAGE[damage]
    archive.write_bytes(change(archive.read_bytes()))
    for command in (("flash",), ("setup", "--wifi", "Home")):
        assert "does not match SHA256SUMS" in refused(archive, command=command)
    assert message in refused(images.listed(archive))


def link():
    entry = zipfile.ZipInfo(f"{TOP}/link")
    entry.external_attr = (stat.S_IFLNK | 0o777) << 16
    return entry


def listing(path):
    return json.dumps({"board": "devkit", "parts": [{"path": path, "offset": 0}]})


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"../escaped": b"x"}, "points outside the archive"),
        ({f"{TOP}\\..\\..\\escaped": b"x"}, "points outside the archive"),
        ({"C:escaped": b"x"}, "points outside the archive"),
        ({link(): b".."}, "is a symbolic link"),
        ({f"{TOP}/./kube32.bin": b"x"}, "cannot be unpacked"),
        ({f"{TOP}/flash.json": listing("../../../escaped")}, "points outside the archive"),
        ({f"{TOP}/flash.json": listing("/dev/stdin")}, "points outside the archive"),
        ({f"{TOP}/flash.json": None}, "is not an image archive"),
        ({"other/flash.json": b"{}"}, "several images"),
        ({f"{TOP}/kube32.bin": b"other"}, f"{TOP}.zip/{TOP}/kube32.bin is damaged"),
        ({f"{TOP}/bootloader.bin": None}, "bootloader.bin: cannot be read"),
        ({f"{number}": b"" for number in range(300)}, "exceeds the limit"),
    ],
)
def test_an_archive_with_wrong_entries(refused, archive, changes, message):
    assert message in refused(repacked(archive, changes))


def test_an_absolute_entry_is_not_written(refused, archive, tmp_path):
    assert "points outside the archive" in refused(repacked(archive, {f"{tmp_path}/tmp/escaped": b"x"}))


def test_oversized_archives(refused, archive):
    with zipfile.ZipFile(archive, "a", zipfile.ZIP_DEFLATED, compresslevel=1) as bomb:
        bomb.writestr("zeros", bytes(65 << 20))
    assert "exceeds the limit" in refused(images.listed(archive))
    os.truncate(archive, 33 << 20)
    with served(archive.parent) as url:
        for source in (archive, f"{url}/{archive.name}"):
            assert "exceeds the limit" in refused(source)


def test_failed_downloads(refused, archive):
    class Cut(Files):
        def copyfile(self, source, output):
            output.write(source.read(1000))

    with served(archive.parent, Cut) as url:
        assert "the download ended after 1000 of" in refused(f"{url}/{archive.name}")
        assert "404" in refused(f"{url}/other.zip")
    assert "Connection refused" in refused(f"{url}/{archive.name}")
    assert "only http and https" in refused(archive.as_uri())
    assert "is not a zip archive" in refused(archive.parent / "unpacked" / TOP / "kube32.bin")
    assert "No such file" in refused(archive.with_name("other.zip"))


def test_the_archive_of_another_board(refused, tmp_path):
    archive = images.archive(tmp_path / "release", "cardputer")
    for command in (("flash", "devkit"), ("setup", "devkit", "--wifi", "Home")):
        assert "was built for cardputer, not devkit" in refused(archive, command=command)
    described = json.loads((archive.parent / "unpacked/kube32-cardputer/flash.json").read_text())
    repacked(archive, {"kube32-cardputer/flash.json": json.dumps(described | {"board": "attic"})})
    assert 'unknown board "attic"' in refused(archive)


def test_flash_does_not_guess_a_board(run, refused, firmware):
    assert "name the board" in refused(firmware)
    assert "name the board" in run("flash").err


def test_a_folder_of_another_board_is_flashed_with_a_warning(run, usb, archive):
    usb.plug(new_chip(flash_in_package=True))
    ended = run("flash", "cardputer", "--from", archive.parent / "unpacked" / TOP, "--dry-run")
    assert ended.code == 0 and "was built for devkit, not cardputer" in ended.err
