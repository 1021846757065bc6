"""Service requests as connections: what conformance cannot time or split."""

import asyncio

import pytest

from kube32.contract import limits_for
from kube32.kubelet._sockets import requests
from kube32.kubelet._sockets.response import ResponseParser
from kube32.kubelet.calls.calls import NotDelivered
from kube32.kubelet.calls.queues import Waiting
from kube32.kubelet.calls.streams import BodyStream
from kube32.wasm import HttpCall

LIMITS = limits_for("board")
AGAIN, RESET = -11, -104


@pytest.mark.parametrize(
    "written",
    [
        b"\nHTTP/1.0 200 OK\nContent-Length: 5\n\nHTTPS and more",
        b"HTTP/1.1 100\r\n\r\nHTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nH\r\n4\r\nTTPS\r\n0\r\n\r\n",
        b" HTTPS",
    ],
)
def test_a_response_is_the_same_however_it_is_split(written):
    for size in range(1, len(written) + 1):
        call = HttpCall("GET", "/")
        parser = ResponseParser(call, 8)
        for start in range(0, len(written), size):
            parser.feed(written[start : start + size])
        parser.finish()
        assert (call.response_status, call.response_body) == (200, b"HTTPS"), size


def queued():
    port = requests.RequestPort(lambda: None, LIMITS, 100)
    call = HttpCall("GET", "/", sink=BodyStream(LIMITS.pod_response_ahead_bytes))
    waiting = Waiting(call, asyncio.get_running_loop().create_future())
    port.add(waiting)
    return port, waiting


@pytest.mark.parametrize(("accepts", "status"), [(False, 503), (True, 504)])
async def test_a_silent_pod_fails_the_request(monkeypatch, accepts, status):
    monkeypatch.setattr(requests, "_PATIENCE_S", 0)
    port, waiting = queued()
    if accepts:
        port.accept()
    with pytest.raises(NotDelivered) as refused:
        await waiting.done
    assert (refused.value.status, port.has_peer(), port.has_open_request(0)) == (status, False, False)


async def test_a_client_that_does_not_read_stops_the_pod_and_resets_it_by_leaving():
    port, waiting = queued()
    connection = port.accept()
    results = [connection.send(b"x" * 1024) for _ in range(20)]
    assert results == [1024] * 8 + [AGAIN] * 12
    waiting.call.sink.abandon()
    await asyncio.sleep(0)
    assert (connection.status(), port.has_open_request(0)) == (RESET, False)


async def test_a_request_whose_client_left_is_not_accepted():
    port, waiting = queued()
    waiting.done.cancel()
    await asyncio.sleep(0)
    assert not port.has_peer()
