"""Signing keys, and signing firmware images with espsecure."""

import os
import subprocess
import sys
from dataclasses import dataclass, field, replace
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, read_bounded
from kube32.system.disk import write_atomic
from kube32.system.files import open_fd
from kube32.system.shell import pip_install
from kube32_build.image import firmware_signature

VARIABLE = "KUBE32_SIGNING_KEY"
SIGNED_K32NODE = "k32node-signed"
_KEY_BITS = 3072
_MAX_KEY_BYTES = 1 << 16


@dataclass(frozen=True, slots=True)
class SigningKey:
    """A private key that ESP-IDF's signature scheme accepts."""

    path: Path
    modulus: int = field(repr=False)


def create_key(path: Path) -> None:
    """Writes a new key that only its owner can read. Raises UserError if the file exists, and OSError."""
    pem = rsa.generate_private_key(public_exponent=65537, key_size=_KEY_BITS).private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    try:
        os.close(open_fd(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL))
    except FileExistsError:
        raise UserError(
            f"{path} exists and was not replaced, because boards may depend on it; choose another file name"
        ) from None
    try:
        write_atomic(path, pem)
    except BaseException:
        path.unlink()
        raise


def load_key(path: Path) -> SigningKey:
    """Checks a key file, so that a mistake shows before a long build. Raises UserError."""
    if find_spec("espsecure") is None:
        raise UserError(f"signing needs espsecure: {pip_install('kube32[boards]')}")
    if not path.is_file():
        raise UserError(f"the signing key {path} is not a file; kube32-build keygen creates one")
    try:
        pem = read_bounded(path, _MAX_KEY_BYTES)
        # Validation tests the primes, which is slow. espsecure does it when it signs.
        key = serialization.load_pem_private_key(pem, None, unsafe_skip_rsa_key_validation=True)
    except OSError as error:
        raise UserError(f"{path}: cannot be read: {error.strerror}") from None
    except TypeError:
        raise UserError(
            f"{path} has a passphrase, which espsecure does not support; use an unencrypted key"
        ) from None
    except TextError, ValueError, UnsupportedAlgorithm:
        raise UserError(f"{path} is not a private key in PEM format, saved as UTF-8") from None
    if not isinstance(key, rsa.RSAPrivateKey) or key.key_size != _KEY_BITS:
        raise UserError(f"{path} is not an RSA-{_KEY_BITS} key; kube32-build keygen creates one")
    return SigningKey(path.absolute(), key.public_key().public_numbers().n)


def board_for(board: Board, key: SigningKey | None) -> Board:
    """The board as it is built with or without a key. Raises UserError if its file demands a missing key."""
    if key is not None:
        return replace(
            board, components=tuple(sorted({*board.components, firmware_signature.SIGNED_UPDATES}))
        )
    if firmware_signature.SIGNED_UPDATES in board.components:
        raise UserError(
            f"{board.id} needs signed firmware, because its board file lists the component "
            f"{firmware_signature.SIGNED_UPDATES}: give --signing-key FILE"
        )
    return board


def signed(content: bytes, key: SigningKey, name: Path) -> bytes:
    """The image with the signature of `key` in place of any other. Raises UserError, OSError.

    An image that this key has signed is returned unchanged, because each signing gives another SHA-256.
    """
    if not firmware_signature.can_verify(content):
        raise UserError(
            f"{name} was built without signature verification, so a node that runs it would accept any firmware: "
            "build it with kube32-build build BOARD --signing-key FILE"
        )
    if firmware_signature.modulus(content) == key.modulus:
        return content
    with TemporaryDirectory(prefix="kube32-") as folder:
        source, target = Path(folder, "unsigned.bin"), Path(folder, "signed.bin")
        source.write_bytes(firmware_signature.without_signature(content))
        command = [sys.executable, "-P", "-m", "espsecure", "sign-data", "--version", "2"]
        command += ["--output", str(target), "--keyfile", str(key.path), "--", str(source)]
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
        if done.returncode != 0:
            cause = (done.stdout + done.stderr).strip().rpartition("\n")[2]
            raise UserError(f"espsecure could not sign {name} with {key.path}: {cause}")
        return target.read_bytes()


def sign_file(source: Path, target: Path, key: SigningKey) -> None:
    """Writes the signed `source` to `target`, unless that has it already. Raises UserError, OSError."""
    content = source.read_bytes()
    if target.is_file():
        existing = target.read_bytes()
        # espsecure pads with 0xFF.
        payloads = {firmware_signature.without_signature(one).rstrip(b"\xff") for one in (content, existing)}
        if len(payloads) == 1 and firmware_signature.modulus(existing) == key.modulus:
            os.utime(target)  # `update` takes the newest build
            return
    write_atomic(target, signed(content, key, source), mode=source.stat().st_mode & 0o777)
