"""The files that belong to a pod's image, for k32_resp_asset: web pages, pictures, scripts."""

import re
from contextlib import suppress
from pathlib import Path
from typing import IO

from kube32.contract import ABI
from kube32.net.headers import takes_gzip
from kube32.system import files, names
from kube32.wasm.host import HttpCall

_PATH = re.compile(r"[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*")
_ANY_TYPE = "application/octet-stream"
_COMPRESSED = ".gz"


class Assets:
    """`bundle` is the folder of the image, which may come later; None where the node has no storage."""

    def __init__(self, bundle: Path | None) -> None:
        self._bundle = bundle

    def begin(self, request: HttpCall, path: str, status: int) -> IO[bytes] | None:
        """Sets status and headers of the response, and opens what is its body: the file, or file.gz for who takes it.

        Without a body it is another answer, 406. Raises FileNotFoundError: then the response is as it was.
        """
        accepted = ", ".join(v for k, v in request.headers if k.lower() == "accept-encoding")
        small = self._open(path + _COMPRESSED)
        if small is not None and takes_gzip(accepted):
            _head(request, status, path, ("Content-Encoding", "gzip"), ("Vary", "Accept-Encoding"))
            return small
        plain = self._open(path)
        if plain is not None:
            _head(request, status, path, *([("Vary", "Accept-Encoding")] if small else []))
        if small is None:
            if plain is None:
                raise FileNotFoundError(path)
            return plain
        small.close()
        if plain is None:
            request.response_status, body = ABI.answers["not_acceptable"]
            request.response_headers.append(("Content-Type", "application/json"))
            request.response_body += body
        return plain

    def _open(self, path: str) -> IO[bytes] | None:
        """A file of the bundle, never one outside of it."""
        if self._bundle is None or not _PATH.fullmatch(path) or {".", ".."} & set(path.split("/")):
            return None
        with suppress(OSError):
            place = names.join(self._bundle, path.split("/")).resolve()
            if place.is_file() and place.is_relative_to(names.long_path(self._bundle).resolve()):
                return files.open_shared(place)
        return None


def _head(request: HttpCall, status: int, path: str, *headers: tuple[str, str]) -> None:
    request.response_status = status
    ending = path.rpartition("/")[2].rpartition(".")[2].lower()
    request.response_headers += [("Content-Type", ABI.asset_types.get(ending, _ANY_TYPE)), *headers]
