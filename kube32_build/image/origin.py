"""The repository that this installation came from, and the images that it has released for this version."""

import json
import os
import re
import subprocess
from contextlib import suppress
from importlib import metadata
from pathlib import Path
from urllib.parse import urlsplit
from urllib.request import url2pathname

from kube32 import __version__
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32_build.downloads import DownloadError, Location, NotFoundError
from kube32_build.image import archives
from kube32_build.probes import within

VARIABLE = "KUBE32_REPOSITORY"
RECORD = "repository.txt"  # in a release's wheel, which users may download by hand
_DOWNLOADS = "/releases/download/"
_TIMEOUT_S = 5.0
_REQUIRED_TIMEOUT_S = 90.0
_SCP_ADDRESS = re.compile(r"[\w.-]+@([\w.-]+):/?(.+)")
_ARCHIVE = re.compile(r"kube32-([\w-]+)\.zip", re.ASCII)


def released_images(*, is_required: bool = False) -> dict[str, str]:
    """The URL of each board's image archive, by board ID. Empty if there is no release.

    Raises DownloadError if that cannot be determined. With `is_required`, it waits longer.
    """
    if not (address := repository()):
        return {}
    checksums = Location(f"{address}{_DOWNLOADS}v{__version__}/{archives.CHECKSUMS}")
    timeout_s = _REQUIRED_TIMEOUT_S if is_required else _TIMEOUT_S
    names = within(timeout_s, lambda: _listed_files(checksums))
    if names is None:
        raise DownloadError(f"{checksums}: cannot be read: no response within {timeout_s:g} s")
    if isinstance(names, DownloadError):
        raise names
    return {found[1]: str(checksums.sibling(name)) for name in names if (found := _ARCHIVE.fullmatch(name))}


def _listed_files(checksums: Location) -> list[str] | DownloadError:
    try:
        return list(archives.read_checksums(checksums))
    except UserError as error:
        return [] if isinstance(error, NotFoundError) else DownloadError(str(error))


def repository() -> str:
    """The repository's web address; "" if it is unknown."""
    with suppress(OSError, ValueError, KeyError, TypeError, ImportError, subprocess.SubprocessError):
        return _web_address(_source())
    return ""


def _source() -> str:
    if VARIABLE in os.environ:
        return os.environ[VARIABLE]
    if not paths.INSTALLED:
        return _remote(paths.ROOT)
    if (paths.ROOT / RECORD).is_file():
        return (paths.ROOT / RECORD).read_text(encoding="utf-8")
    # Installers record their source here (PEP 610).
    record = json.loads(metadata.distribution("kube32").read_text("direct_url.json") or "")
    url = str(record["url"])
    if url.startswith("file:"):
        return _remote(Path(url2pathname(urlsplit(url).path)))
    return url if "vcs_info" in record else url.rpartition(_DOWNLOADS)[0]


def _remote(clone: Path) -> str:
    if not (clone / ".git").exists():  # git would report an enclosing repository
        return ""
    command = ["git", "-C", str(clone), "config", "--get", "remote.origin.url"]
    return subprocess.run(
        command, capture_output=True, text=True, errors="replace", check=True, timeout=_TIMEOUT_S
    ).stdout


def _web_address(source: str) -> str:
    """A git address as an HTTP URL, without credentials. Raises ValueError."""
    source = source.strip()
    if short := _SCP_ADDRESS.fullmatch(source):
        source = f"ssh://{short[1]}/{short[2]}"
    url = urlsplit(source)
    path = url.path.rstrip("/").removesuffix(".git")
    if not url.hostname or url.scheme not in ("http", "https", "ssh", "git"):
        return ""
    if url.scheme in ("ssh", "git"):
        return f"https://{url.hostname}{path}"
    return f"{url.scheme}://{url.netloc.rpartition('@')[2]}{path}"
