"""Downloads and unpacks MicroPython's source archive from Debian."""

import hashlib
import io
import os
import tarfile
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

import requests
from kube32.console.errors import UserError
from kube32.contract import shared_cache
from kube32.sdk import https

VERSION = "1.25.0"
NAME = f"micropython_{VERSION}+ds.orig.tar.xz"
SHA256 = "7b25be99a502f070b2de81dafc08da7051d992325d6e67daa9045a918fffdbea"
SOURCE_VARIABLE = "KUBE32_MICROPYTHON_SOURCE"
# Debian moves the files of a retired release to its archive.
URLS = tuple(
    f"https://{host}.debian.org/debian/pool/main/m/micropython/{NAME}" for host in ("deb", "archive")
)
_TIMEOUT_S = 30


def archive() -> bytes:
    """The verified archive: the file that SOURCE_VARIABLE names, a cached copy, or a download. Raises UserError."""
    if chosen := os.environ.get(SOURCE_VARIABLE):
        try:
            data = Path(chosen).read_bytes()
        except OSError as error:
            raise UserError(f"{SOURCE_VARIABLE}: {chosen}: {error.strerror}") from None
        if not _is_pinned(data):
            raise UserError(f"{SOURCE_VARIABLE}: {chosen} is not {NAME}, whose SHA-256 is {SHA256}")
        return data
    if cached := shared_cache.load(SHA256):
        return cached
    data = _download()
    shared_cache.store(SHA256, data)
    return data


def _is_pinned(data: bytes) -> bool:
    return hashlib.sha256(data).hexdigest() == SHA256


def _download() -> bytes:
    causes = []
    for url in URLS:
        try:
            with https.session() as session:
                response = session.get(url, timeout=_TIMEOUT_S)
        except requests.RequestException as error:
            causes.append(https.root_cause(error))
            continue
        if _is_pinned(response.content):
            return response.content
        causes.append("the file has another SHA-256" if response.ok else f"status {response.status_code}")
    raise UserError(
        f"cannot download {URLS[0]}: {causes[0]}. To use a copy, set {SOURCE_VARIABLE} to its path"
    )


def files_of(data: bytes, prefixes: Iterable[str]) -> dict[str, bytes]:
    """The files whose paths start with one of the prefixes. The paths omit the archive's top folder."""
    wanted, files = tuple(prefixes), {}
    with tarfile.open(fileobj=io.BytesIO(data), mode="r|xz") as tar:
        for member in tar:
            path = "/".join(PurePosixPath(member.name).parts[1:])
            if member.isfile() and path.startswith(wanted) and (content := tar.extractfile(member)):
                files[path] = content.read()
    return files
