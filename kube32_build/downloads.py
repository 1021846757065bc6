"""Reads a file from a path or an HTTP URL, with a size limit."""

import re
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path, PurePosixPath
from urllib.parse import unquote, urljoin, urlsplit

from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, read_bounded
from kube32_build.causes import cause_of

_TIMEOUT_S = 30
_CHUNK_BYTES = 1 << 16
_SCHEME = re.compile(r"([a-z][a-z0-9+.-]+)://", re.IGNORECASE)


class DownloadError(UserError):
    """The file cannot be read; str() is one line that names it."""


class NotFoundError(DownloadError):
    """The server has responded with 404."""


@dataclass(frozen=True, slots=True)
class Location:
    """A path or a URL, as the user typed it."""

    text: str

    def __str__(self) -> str:
        return self.text

    @property
    def is_url(self) -> bool:
        """Whether it starts with a scheme."""
        return _SCHEME.match(self.text) is not None

    @property
    def name(self) -> str:
        """The file's name, without its folder or query."""
        return PurePosixPath(unquote(urlsplit(self.text).path)).name if self.is_url else Path(self.text).name

    def sibling(self, name: str) -> "Location":
        """Another file in the same folder."""
        return Location(urljoin(self.text, name) if self.is_url else str(Path(self.text).parent / name))

    def read(self, limit: int) -> bytes:
        """Returns the content. Raises DownloadError, also if it exceeds `limit` bytes."""
        try:
            return _download(self.text, limit) if self.is_url else read_bounded(Path(self.text), limit)
        except TextError as error:
            cause = str(error)
        except (OSError, ValueError) as error:
            cause = " ".join(cause_of(error).split())
        raise DownloadError(f"{self}: cannot be read: {cause}")


def _download(url: str, limit: int) -> bytes:
    # Imported here, because every command loads this module.
    from kube32.sdk import https

    if urlsplit(url).scheme not in ("http", "https"):
        raise ValueError("only http and https URLs are supported")
    data = bytearray()
    headers = {"Accept-Encoding": "identity"}
    try:
        with (
            https.session(anonymous=True) as session,
            session.get(url, headers=headers, timeout=_TIMEOUT_S, stream=True) as response,
        ):
            if not response.ok:
                kind = NotFoundError if response.status_code == HTTPStatus.NOT_FOUND else DownloadError
                status = f"{response.status_code} {response.reason}".splitlines()[0]
                raise kind(f"{url}: cannot be read: the server responded with {status}")
            announced = response.raw.length_remaining or 0
            response.raw.enforce_content_length = False  # checked below, with a clearer message
            for chunk in response.iter_content(_CHUNK_BYTES):
                data += chunk
                if max(announced, len(data)) > limit:
                    break
    except OSError as error:
        raise OSError(https.root_cause(error)) from None
    if max(announced, len(data)) > limit:
        raise TextError(f"the file exceeds the limit of {limit} bytes")
    if len(data) < announced:
        raise TextError(f"the download ended after {len(data)} of {announced} bytes")
    return bytes(data)
