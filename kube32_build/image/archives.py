"""A release's image archive: a zip file of the folder that `kube32-build image` writes, verified by its SHA-256."""

import hashlib
import io
import re
import stat
import zipfile
import zlib
from pathlib import Path, PurePosixPath, PureWindowsPath

from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, decode
from kube32_build.causes import cause_of
from kube32_build.downloads import Location
from kube32_build.image.parts import FLASH_JSON

CHECKSUMS = "SHA256SUMS"
_ARCHIVE_BYTES, _UNPACKED_BYTES, _CHECKSUMS_BYTES = 32 << 20, 64 << 20, 1 << 20
_ENTRIES = 256
_DIGEST = "(?P<digest>[0-9a-fA-F]{64})"
# A line of sha256sum, and one of its BSD counterpart.
_LINES = (re.compile(rf"{_DIGEST}\s+\*?(?P<name>.+)"), re.compile(rf"SHA256 \((?P<name>.+)\) = {_DIGEST}"))


def unpack(archive: Location, sha256: str, folder: Path) -> Path:
    """Verifies an archive, unpacks it into the empty `folder`, and returns the folder that has its flash.json.

    Without `sha256`, the checksum comes from the SHA256SUMS beside the archive. Raises UserError.
    """
    given = sha256.strip().lower().removeprefix("sha256:")
    if sha256 and not re.fullmatch(_DIGEST, given):
        raise UserError(f"--sha256 needs 64 hexadecimal digits, not {sha256!r}")
    content = archive.read(_ARCHIVE_BYTES)
    actual = hashlib.sha256(content).hexdigest()
    try:
        expected = given or _listed_digest(archive, actual)
    except UserError:
        if not content.startswith(b"PK"):  # then no checksum would help
            raise UserError(f"{archive} is not a zip archive: give a release's kube32-BOARD.zip") from None
        raise
    if actual != expected:
        raise UserError(
            f"{archive} does not match {'--sha256' if given else CHECKSUMS}: its SHA-256 is {actual}, "
            f"not {expected}. Download it again"
        )
    _extract(archive, content, folder)
    found = [*folder.glob(FLASH_JSON), *folder.glob(f"*/{FLASH_JSON}")]
    if not found:
        raise UserError(f"{archive} is not an image archive: it has no {FLASH_JSON}")
    if len(found) > 1:
        raise UserError(f"{archive} has several images; unpack it and name one folder")
    return found[0].parent


def read_checksums(checksums: Location) -> dict[str, str]:
    """The digests in a SHA256SUMS, by file name. Raises UserError."""
    try:
        lines = decode(checksums.read(_CHECKSUMS_BYTES)).splitlines()
    except TextError as error:
        raise UserError(f"{checksums}: {error}") from None
    matches = (pattern.fullmatch(line.strip()) for line in lines for pattern in _LINES)
    return {PurePosixPath(one["name"]).name: one["digest"].lower() for one in matches if one}


def _listed_digest(archive: Location, actual: str) -> str:
    """The archive's digest in SHA256SUMS. A file that a browser has renamed is found by its `actual` digest."""
    checksums = archive.sibling(CHECKSUMS)
    try:
        listed = read_checksums(checksums)
    except UserError as error:
        cause = str(error)
    else:
        if archive.name in listed or actual in listed.values():
            return listed.get(archive.name, actual)
        cause = f"{checksums} does not list it"
    raise UserError(
        f"{archive} has no checksum ({cause}). Put the release's {CHECKSUMS} beside it, or pass --sha256"
    )


def _extract(archive: Location, content: bytes, folder: Path) -> None:
    try:
        opened = zipfile.ZipFile(io.BytesIO(content))
    except zipfile.BadZipFile, NotImplementedError, ValueError:
        raise UserError(f"{archive} is not a complete zip archive") from None
    entries = opened.infolist()
    if len(entries) > _ENTRIES or sum(entry.file_size for entry in entries) > _UNPACKED_BYTES:
        raise UserError(
            f"{archive} exceeds the limit of {_ENTRIES} files and {_UNPACKED_BYTES >> 20} MiB when unpacked"
        )
    for entry in entries:
        if problem := _problem(entry):
            raise UserError(f"{archive}: the entry {entry.filename!r} {problem}")
        if entry.filename.endswith(("/", "\\")):
            continue
        target = folder.joinpath(*PureWindowsPath(entry.filename).parts)
        try:
            target.parent.mkdir(parents=True, exist_ok=True)
            with opened.open(entry) as packed, target.open("xb") as file:
                # In blocks, because the entry may inflate to far more than its declared size.
                while block := packed.read(1 << 16):
                    file.write(block)
        except (zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError, OSError) as error:
            cause = cause_of(error) or "it is truncated"
            raise UserError(f"{archive}: {entry.filename!r} cannot be unpacked: {cause}") from None


def _problem(entry: zipfile.ZipInfo) -> str:
    """Why an entry must not be unpacked; "" if it may be."""
    path = PureWindowsPath(entry.filename)  # splits at both kinds of slash
    if path.anchor or any(part == ".." or ":" in part for part in path.parts):
        return "points outside the archive"
    if stat.S_ISLNK(entry.external_attr >> 16):
        return "is a symbolic link"
    if entry.flag_bits & 1:
        return "is encrypted"
    if entry.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
        return "uses a compression method other than deflate"
    return ""
