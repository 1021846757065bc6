"""Responses that `kube32-cli test` provides in place of outside hosts, through a file."""

import asyncio
import os
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

from kube32.contract import ABI
from kube32.egress.slots import Slot
from kube32.model.objects import Obj
from kube32.net import mock_log
from kube32.net.service_call import ServiceCall

_RECORDED_BODY_BYTES = 16 << 20


async def mocked(call: ServiceCall, slot: Slot) -> tuple[int, bytes] | None:
    """The newest mock that matches, 404 for another URL of a mocked host, or None if the call is for a real one.

    If the test forbids calls of real hosts, such a call gets an error of the pod ABI.
    """
    if not (file := os.environ.get("KUBE32_MOCKS")):
        return None
    verdict = mock_log.admit(Path(file), urlsplit(call.url).hostname or "")
    if verdict == HTTPStatus.FORBIDDEN:
        return ABI.errors["K32_ERR_PERM"], b"the test has no mock for this host"
    if verdict == HTTPStatus.BAD_GATEWAY:
        return ABI.errors["K32_ERR_HOSTUNREACH"], b""
    if verdict == HTTPStatus.NOT_FOUND:
        return None
    whole = await call.with_whole_body(_RECORDED_BODY_BYTES)
    if whole is None:
        return ABI.errors["K32_ERR_TOOBIG"], b"the request is too large for a mock"
    reply = mock_log.respond(Path(file), whole)
    await asyncio.sleep(reply.delay_s)
    if call.transfer is None:
        return reply.status, reply.body[: call.capacity + 1]
    slot.note_body(len(reply.body))
    await call.transfer.write(reply.head() + reply.body)
    return reply.status, b""


def has_mocks() -> bool:
    """Whether a test is running, whose mocks only this computer can serve."""
    return bool(os.environ.get("KUBE32_MOCKS"))


def mocked_peer(target: str) -> Obj:
    """The verdict on a socket's destination, or nothing if it is a real host."""
    file = os.environ.get("KUBE32_MOCKS")
    return mock_log.review_peer(Path(file), target) if file else {}
