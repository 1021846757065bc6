"""--signing-key, keygen and sign, on what ESP-IDF leaves in a build folder."""

import hashlib
import stat
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from kube32_build.compile import esp
from kube32_build.generate import project
from kube32_build.image import firmware_signature, signing
from kube32_build.image.parts import parts
from kube32_build.main import app
from tests.signing import key_file
from tests.unit.build.device import images

from kube32.boards import catalog
from kube32.formats import firmware_image

pytestmark = pytest.mark.tier("slow")
pytest.importorskip("espsecure", reason="esptool is not installed")


def run(*arguments, code=0):
    done = CliRunner().invoke(app, list(map(str, arguments)))
    assert done.exit_code == code, done.output
    return done.output


def espsecure(*arguments):
    subprocess.run([sys.executable, "-m", "espsecure", *map(str, arguments)], check=True, capture_output=True)


@pytest.fixture
def build_dir(tmp_path, monkeypatch):
    """The project folder of `devkit`, where a stand-in for ESP-IDF follows sdkconfig.defaults."""

    def compile_project(board, folder):
        checks = "CONFIG_SECURE_SIGNED_APPS_NO_SECURE_BOOT=y" in (folder / "sdkconfig.defaults").read_text()
        images.write(folder / "build", components="signed-updates" if checks else "")

    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path / "build"))
    monkeypatch.setattr(project, "_all_sources", list)
    monkeypatch.setattr(project.firmware, "render", lambda board: {})
    monkeypatch.setattr(esp, "_compile", compile_project)
    return project.default_folder(catalog.board("devkit"))


def test_a_new_key_is_private_and_never_replaced(tmp_path):
    key = tmp_path / "key.pem"
    assert "Back it up" in run("keygen", key)
    assert stat.S_IMODE(key.stat().st_mode) == 0o600
    pem = key.read_bytes()
    assert "exists and was not replaced" in run("keygen", key, code=2)
    assert key.read_bytes() == pem
    assert "No such file or directory" in run("keygen", tmp_path / "absent/key.pem", code=2)
    assert list(tmp_path.iterdir()) == [key]


def pem_of(key, encryption=None):
    return key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        encryption or serialization.NoEncryption(),
    )


def test_an_unusable_key_is_refused_before_the_build(tmp_path, build_dir):
    key, curve = tmp_path / "key.pem", ec.generate_private_key(ec.SECP256R1())
    assert "is not a file" in run("build", "devkit", "--signing-key", key, code=2)
    for content, cause in (
        (pem_of(curve).decode().encode("utf-16"), "saved as UTF-8"),
        (b"", "is not a private key in PEM format"),
        (pem_of(curve)[:-60], "is not a private key in PEM format"),
        (pem_of(curve), "is not an RSA-3072 key"),
        (pem_of(rsa.generate_private_key(65537, 1024)), "is not an RSA-3072 key"),
        (pem_of(curve, serialization.BestAvailableEncryption(b"secret")), "has a passphrase"),
    ):
        key.write_bytes(content)
        assert cause in run("build", "devkit", "--signing-key", key, code=2)
    assert not build_dir.exists()


def test_a_signed_build_is_packaged_without_the_key(tmp_path, build_dir):
    key, program = key_file(tmp_path), build_dir / "image/kube32.bin"
    run("build", "devkit", "--signing-key", key)
    espsecure("verify-signature", "--version", "2", "--keyfile", key, program)
    espsecure("digest-sbv2-public-key", "--keyfile", key, "--output", tmp_path / "digest")
    content = program.read_bytes()
    assert firmware_signature.key_digest(content) == (tmp_path / "digest").read_bytes().hex()
    options = (build_dir / "sdkconfig.defaults").read_text()
    assert "CONFIG_SECURE_BOOT=" not in options  # that would burn eFuses

    run("image", "devkit")
    assert hashlib.sha256(content).hexdigest() in {part.sha256 for part in parts(program.parent)}
    assert (program.parent / "kube32-devkit.bin").read_bytes().endswith(content)

    assert "the last build of devkit was signed" in run("build", "devkit")
    assert not firmware_signature.key_digest(program.read_bytes())


def test_an_image_that_would_abort_at_boot_is_not_packaged(tmp_path):
    built = images.write(tmp_path / "built", components="control-plane,signed-updates")
    package = ("image", "devkit", "--from", built, "-o", tmp_path / "image")
    assert "cannot boot unsigned" in run(*package, code=2)
    run(*package, "--signing-key", key_file(tmp_path))
    assert firmware_signature.key_digest((tmp_path / "image/kube32.bin").read_bytes())


def test_signing_again_changes_an_image_only_for_another_key(tmp_path):
    program = images.write(tmp_path / "built", components="signed-updates") / "kube32.bin"
    target, owner = tmp_path / "signed.bin", key_file(tmp_path)
    said = run("sign", program, "-o", target, "--signing-key", owner)
    first = target.read_bytes()
    assert run("sign", program, "-o", target, "--signing-key", owner) == said
    assert run("sign", target, "--signing-key", owner) == said
    assert target.read_bytes() == first
    assert run("sign", target, "--signing-key", key_file(tmp_path, "stranger.pem")) != said
    assert target.read_bytes()[:-4096] == first[:-4096]


def test_an_image_that_would_end_the_protection_is_not_signed(tmp_path):
    program = images.write(tmp_path / "built", components="control-plane") / "kube32.bin"
    before = program.read_bytes()
    assert "built without signature verification" in run(
        "sign", program, "--signing-key", key_file(tmp_path), code=2
    )
    assert program.read_bytes() == before


def test_a_key_is_needed_by_a_board_that_lists_the_component_and_refused_where_nothing_is_signed(
    tmp_path, build_dir
):
    (tmp_path / "safe.yaml").write_text("extends: devkit\ncomponents: [signed-updates]\n")
    assert "give --signing-key FILE" in run("--boards", tmp_path, "build", "safe", code=2)
    assert "not to k32core" in run(
        "build", "--target", "k32core", "--signing-key", key_file(tmp_path), code=2
    )


def test_k32node_is_signed_beside_the_unsigned_program(tmp_path, monkeypatch):
    program = (
        b"\x7fELF K32_FIRMWARE:kind=native;version=v0.1.0;K32_IMAGE:board=native;components=signed-updates;"
    )
    (tmp_path / "k32node").write_bytes(program)
    (tmp_path / "k32node").chmod(0o755)
    monkeypatch.setattr("kube32_build.compile.build.build", lambda *arguments: tmp_path)
    monkeypatch.setenv(signing.VARIABLE, str(key_file(tmp_path)))
    signed = Path(run("build", "--target", "k32node").strip(), "k32node-signed")
    assert (tmp_path / "k32node").read_bytes() == program
    assert signed.read_bytes().startswith(program) and firmware_signature.key_digest(signed.read_bytes())
    assert stat.S_IMODE(signed.stat().st_mode) == 0o755


SLOT_BYTES = 0x240000


def write_padded(folder, program_bytes):
    """A build for signed updates, whose program is padded as ESP-IDF pads it. Returns that program."""
    file = images.write(folder, components="signed-updates") / "kube32.bin"
    program = images.padded(images.program(file.read_bytes()[32:1000].ljust(program_bytes, b"\x01")))
    file.write_bytes(program)
    return program


@pytest.mark.parametrize("program_bytes", [SLOT_BYTES - 65_000, SLOT_BYTES - 4096 - 88])
@pytest.mark.parametrize("command", ["build", "image"])
def test_a_signed_program_can_use_the_last_page_of_its_slot(
    build_dir, tmp_path, monkeypatch, command, program_bytes
):
    monkeypatch.setattr(esp, "_compile", lambda board, folder: write_padded(folder / "build", program_bytes))
    if command == "image":
        write_padded(build_dir / "build", program_bytes)
    key = key_file(tmp_path)
    run(command, "devkit", "--signing-key", key)
    signed = build_dir / "image/kube32.bin"
    assert signed.stat().st_size == SLOT_BYTES
    assert firmware_image.damage(signed.read_bytes()) == ""
    assert signed.read_bytes()[1000 : 32 + program_bytes] == b"\x01" * (program_bytes - 968)
    espsecure("verify-signature", "--version", "2", "--keyfile", key, signed)


def test_padding_stays_whole_where_it_fits(build_dir, tmp_path):
    program = write_padded(build_dir / "build", SLOT_BYTES - 70_000)
    run("image", "devkit", "--signing-key", key_file(tmp_path))
    assert (build_dir / "image/kube32.bin").read_bytes()[:-4096] == program


def test_a_program_that_leaves_no_sector_for_its_signature_is_refused(build_dir, tmp_path):
    write_padded(build_dir / "build", SLOT_BYTES - 4096 - 84)
    refusal = run("image", "devkit", "--signing-key", key_file(tmp_path), code=2)
    assert "exceeds its partition" in refusal and "by 4096 bytes" in refusal


def test_shortening_the_padding_does_not_hide_damage(build_dir, tmp_path):
    program = write_padded(build_dir / "build", SLOT_BYTES - 65_000)
    (build_dir / "build/kube32.bin").write_bytes(program[:5000] + b"\x02" + program[5001:])
    assert "is damaged" in run("image", "devkit", "--signing-key", key_file(tmp_path), code=2)
