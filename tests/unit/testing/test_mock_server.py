"""The server at which a board's control plane looks up a test's mocks and calls them."""

import asyncio
import base64
import json

from kube32.net import mock_log
from kube32.testing import mock_server


async def test_a_call_with_the_whole_url_gets_its_mock_and_is_recorded(tmp_path):
    mocks, url = tmp_path / "mocks.json", "https://a.example:443/v1/a%20b?x=1"
    mock = {"url": url, "method": "POST", "status": 201, "body": base64.b64encode(b"made").decode()}
    mock |= {"reason": "So Fine", "headers": [["ETag", "1"]], "delay_s": 0, "is_unreachable": False}
    mocks.write_text(json.dumps([mock]))
    async with await mock_server.start(mocks) as server:
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        writer.write(
            f"POST {url} HTTP/1.1\r\nHost: a.example\r\nX-Key: k\r\nContent-Length: 2\r\n\r\nhi".encode()
        )
        response = await reader.read()
        writer.close()
    assert response == b"HTTP/1.1 201 So Fine\r\nETag: 1\r\nContent-Length: 4\r\n\r\nmade"
    (call,) = mock_log.read(mocks)
    assert (call.method, call.url, call.headers["x-key"], call.body) == ("POST", url, "k", "hi")
