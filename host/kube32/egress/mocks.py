"""Responses that `kube32-cli test` provides in place of outside hosts, through a file."""

import base64
import os
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

import orjson

from kube32.formats.service_call import ServiceCall
from kube32.system.files import read_shared


def mocked(call: ServiceCall) -> tuple[int, bytes] | None:
    """The newest mock that matches, 404 for another URL of a mocked host, or None if the call is for a real one."""
    if not (file := os.environ.get("KUBE32_MOCKS")):
        return None
    try:
        mocks = orjson.loads(read_shared(Path(file)))
    except FileNotFoundError:
        return None
    asked, response = urlsplit(call.url), None
    for mock in reversed(mocks):
        url = urlsplit(mock["url"])
        if url.hostname != asked.hostname:
            continue
        is_same = (url.scheme, url.port, url.path or "/") == (asked.scheme, asked.port, asked.path or "/")
        if is_same and url.query in ("", asked.query) and mock["method"] in ("", call.method):
            return mock["status"], base64.b64decode(mock["body"])[: call.capacity + 1]
        response = int(HTTPStatus.NOT_FOUND), b""
    return response
