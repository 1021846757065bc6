"""Installs MicroPython packages into a folder. It reads the formats of `mip`, and takes only source code."""

import hashlib
import json
import re
import tempfile
from pathlib import Path
from urllib.parse import quote, urljoin

import requests
from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, decode, read_bounded
from kube32.sdk import https
from kube32.system import files

_HOSTS = {
    "codeberg": "https://codeberg.org/api/v1/repos/{repository}/raw/{path}?ref={version}",
    "github": "https://raw.githubusercontent.com/{repository}/{version}/{path}",
    "gitlab": "https://gitlab.com/{repository}/-/raw/{version}/{path}",
}
_HOSTED = re.compile(r"(github|gitlab|codeberg):([\w.-]+/[\w.-]+)/?(.*)")
_NAME = re.compile(r"\w[\w.-]*", re.ASCII)
_DEVICE_NAME = re.compile(r"(con|prn|aux|nul|com\d|lpt\d)(\..*)?", re.IGNORECASE)  # on Windows
_SCHEMES = ("http://", "https://")
_MANIFEST = "package.json"
_FILE_BYTES = 1 << 20
_MOST_READS = 500
_TIMEOUT_S = 30
Location = str | Path
"""A URL, or a local file."""


class Download:
    """Collects packages and their dependencies in `files`, by their paths in `lib`. Methods raise UserError."""

    def __init__(self, index: str) -> None:
        self.files: dict[str, bytes] = {}
        self._index = index.rstrip("/")
        self._seen: set[Location] = set()
        self._reads = 0

    def add(self, package: str, version: str = "", folder: Path | None = None) -> None:
        """A local path is relative to `folder`. Without one, as in a remote package, none is allowed."""
        is_file = package.endswith((".py", ".mpy"))
        is_complete = is_file or package.lower().endswith(".json")
        location: Location
        if _NAME.fullmatch(package) and not is_complete:
            location = f"{self._index}/package/py/{package}/{quote(version or 'latest', safe='')}.json"
        else:
            path = package if is_complete else f"{package.rstrip('/')}/{_MANIFEST}"
            location = _located(path, version, folder and folder / _MANIFEST)
        if location in self._seen:
            return
        self._seen.add(location)
        if is_file:
            self._put(Path(package).name, self._read(location), location)
        elif isinstance(location, Path) and not is_complete and not location.exists():
            self._add_folder(location.parent)
        else:
            self._add_manifest(location, version)

    def _add_folder(self, folder: Path) -> None:
        """Without a manifest, it is a Python package, or holds single modules."""
        is_package = (folder / "__init__.py").is_file()
        if not (found := sorted(folder.glob("**/*.py" if is_package else "*.py"))):
            raise UserError(f"{folder} is not a folder with a {_MANIFEST} or with Python files")
        for file in found:
            self._put(
                file.relative_to(folder.parent if is_package else folder).as_posix(), self._read(file), file
            )

    def _add_manifest(self, location: Location, version: str) -> None:
        try:
            manifest = json.loads(decode(self._read(location)))
        except (ValueError, RecursionError) as error:
            raise UserError(f"{location}: invalid JSON: {error}") from None
        hashes, urls, dependencies = (_pairs(manifest, key, location) for key in ("hashes", "urls", "deps"))
        if not (hashes or urls or dependencies):
            raise UserError(f"{location} lists no files")
        for path, digest in hashes:
            if not re.fullmatch("[0-9a-f]{4,64}", digest):
                raise UserError(f"{location}: the hash of {path!r} is invalid")
            data = self._read(f"{self._index}/file/{digest[:2]}/{digest}")
            if not hashlib.sha256(data).hexdigest().startswith(digest):
                raise UserError(f"{location}: the download of {path!r} does not match its hash", 1)
            self._put(path, data, location)
        for path, url in urls:
            self._put(path, self._read(_located(url, version, location)), location)
        for name, wanted in dependencies:
            self.add(name, wanted, location.parent if isinstance(location, Path) else None)

    def _put(self, path: str, data: bytes, origin: Location) -> None:
        path = path.removeprefix("./")
        if not all(_NAME.fullmatch(part) and not _DEVICE_NAME.fullmatch(part) for part in path.split("/")):
            raise UserError(f"{origin}: {path!r} is not a valid path inside lib")
        if path.endswith(".mpy"):
            raise UserError(f"{origin}: {path} is compiled, and a project needs its source")
        if self.files.setdefault(path, data) != data:
            raise UserError(f"{origin}: another package has a different {path}")

    def _read(self, location: Location) -> bytes:
        self._reads += 1
        if self._reads > _MOST_READS:
            raise UserError(f"the packages have more than {_MOST_READS} files")
        if isinstance(location, str):
            return _fetched(location)
        try:
            return read_bounded(location, _FILE_BYTES)
        except OSError as error:
            raise UserError(f"{location}: {error.strerror}") from None
        except TextError as error:
            raise UserError(f"{location}: {error.message}") from None


def _pairs(manifest: object, key: str, location: Location) -> list[tuple[str, str]]:
    entries = manifest.get(key, []) if isinstance(manifest, dict) else None
    found = []
    for entry in entries if isinstance(entries, list) else [None]:
        match entry:
            case [str(first), str() | None as second] if f"{first}{second}".isprintable():
                found.append((first, second or ""))
            case _:
                raise UserError(f'{location}: expected an object whose "{key}" is a list of pairs of strings')
    return found


def _located(reference: str, version: str, manifest: Location | None) -> Location:
    if hosted := _HOSTED.fullmatch(reference):
        branch = "HEAD" if version in ("", "latest") else quote(version)
        return _HOSTS[hosted[1]].format(repository=hosted[2], version=branch, path=hosted[3])
    if reference.startswith(_SCHEMES):
        return reference
    if manifest is None or reference.startswith(tuple(f"{host}:" for host in _HOSTS)):
        raise UserError(f"{reference!r} is not a package name, a URL or github:OWNER/REPOSITORY")
    if isinstance(manifest, Path):
        return (manifest.parent / reference).resolve()
    is_on_codeberg = manifest.startswith(_HOSTS["codeberg"].partition("{")[0])  # its version is in the query
    query = "".join(manifest.partition("?")[1:]) if is_on_codeberg else ""
    return urljoin(manifest, quote(reference)) + query


def _fetched(url: str) -> bytes:
    data = b""
    try:
        with https.session() as session, session.get(url, timeout=_TIMEOUT_S, stream=True) as response:
            if not response.ok:
                raise UserError(
                    f"cannot download {url}: status {response.status_code}; check the name and version", 1
                )
            for chunk in response.iter_content(1 << 16):
                data += chunk
                if len(data) > _FILE_BYTES:
                    raise UserError(f"{url} is larger than {_FILE_BYTES} bytes", 1)
    except (requests.RequestException, ValueError) as error:
        raise UserError(f"cannot download {url}: {https.root_cause(error)}", 1) from None
    return data


def write(found: dict[str, bytes], folder: Path, *, replaces: bool) -> None:
    """Checks every path and writes every draft before it changes a file. Raises UserError or OSError."""
    for path, data in found.items():
        target = folder / path
        if target.is_dir() or any(parent.is_file() for parent in target.parents):
            raise UserError(f"nothing was installed: a file or folder is in the way of {target}", 1)
        if not replaces and target.exists() and target.read_bytes() != data:
            raise UserError(
                f"nothing was installed: {target} has other content; pass --force to replace it", 1
            )
    with tempfile.TemporaryDirectory(prefix=".install-", dir=folder.parent) as drafts:
        for path, data in found.items():
            Path(drafts, path).parent.mkdir(parents=True, exist_ok=True)
            Path(drafts, path).write_bytes(data)
        for path in found:
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            files.replace(Path(drafts, path), folder / path)
