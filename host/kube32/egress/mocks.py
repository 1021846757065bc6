"""Responses that `kube32-cli test` provides in place of outside hosts, through a file."""

import base64
import os
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

import orjson

from kube32.contract import ABI
from kube32.formats import _mock_log
from kube32.formats.service_call import ServiceCall
from kube32.system.files import read_shared

_FORBIDDEN = ABI.errors["K32_ERR_PERM"], b"the test has no mock for this host"


def mocked(call: ServiceCall) -> tuple[int, bytes] | None:
    """The newest mock that matches, 404 for another URL of a mocked host, or None if the call is for a real one.

    If the test forbids calls of real hosts, such a call gets an error of the pod ABI, with its cause.
    """
    if not (file := os.environ.get("KUBE32_MOCKS")):
        return None
    try:
        mocks = orjson.loads(read_shared(Path(file)))
    except FileNotFoundError:
        mocks = []
    host = urlsplit(call.url).hostname
    if not any(urlsplit(mock["url"]).hostname == host for mock in mocks):
        _mock_log.append_unmocked(Path(file), host or "")
        return _FORBIDDEN if _mock_log.is_unmocked_forbidden(Path(file)) else None
    _mock_log.append(Path(file), call)
    for mock in reversed(mocks):
        if _mock_log.url_matches(mock["url"], call.url) and mock["method"] in ("", call.method):
            return mock["status"], base64.b64decode(mock["body"])[: call.capacity + 1]
    return int(HTTPStatus.NOT_FOUND), b""
