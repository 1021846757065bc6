"""Which mock of `kube32-cli test` responds to a pod's call."""

import base64
import json

import pytest

from kube32.egress.mocks import mocked
from kube32.egress.slots import Slots
from kube32.net.service_call import ServiceCall


async def respond(call):
    with Slots().take(call) as slot:
        return await mocked(call, slot)


MOCKS = [
    ("https://a.example/today", "", 200, b"old"),
    ("https://a.example/today", "", 200, b"any query"),
    ("https://a.example/today?city=x", "", 200, b"x"),
    ("https://a.example/today", "POST", 503, b""),
]


@pytest.mark.parametrize(
    ("method", "url", "response"),
    [
        ("GET", "https://a.example/today?city=y", (200, b"any q")),  # one byte more than the pod takes
        ("GET", "https://A.example/today?city=x", (200, b"x")),
        ("POST", "https://a.example/today", (503, b"")),
        ("GET", "http://a.example/today", (404, b"")),
        ("GET", "https://a.example/", (404, b"")),
        ("GET", "https://b.example/today", None),
    ],
)
async def test_the_newest_matching_mock_responds(tmp_path, monkeypatch, method, url, response):
    call = ServiceCall(method, url, (), b"", 1, 4)
    monkeypatch.setenv("KUBE32_MOCKS", str(tmp_path / "mocks.json"))
    assert await respond(call) is None
    rows = [
        {
            "url": u,
            "method": m,
            "status": s,
            "body": base64.b64encode(b).decode(),
            "reason": None,
            "headers": [],
            "delay_s": 0,
            "is_unreachable": False,
        }
        for u, m, s, b in MOCKS
    ]
    (tmp_path / "mocks.json").write_text(json.dumps(rows))
    assert await respond(call) == response
