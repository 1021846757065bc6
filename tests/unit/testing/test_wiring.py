"""After a power cut, kube32-cli test gives each simulated input its last state and no earlier one."""

import orjson
import pytest

from kube32.client.board import RemoteBoard
from kube32.operations.board import actions
from kube32.testing.rig.wiring import Wiring


@pytest.fixture
def sent(monkeypatch):
    requests = []

    async def request(self, method, *path, body=None, after=None):
        if method == "PUT":
            requests.append((self._proxy.split("/")[4], "/".join(path), body))
        return b"{}"

    monkeypatch.setattr(RemoteBoard, "request", request)
    return requests


async def test_a_pin_gets_only_its_last_level_on_its_own_board(sent):
    wiring = Wiring(None)
    for node, pin, level in (("a", 15, "high"), ("b", 15, "high"), ("a", 4, "high"), ("a", 15, "low")):
        await actions.drive_pin(wiring.board(node), pin, level)
    sent.clear()
    await wiring.restore()
    assert sent == [("a", "pins/15", b"low"), ("b", "pins/15", b"high"), ("a", "pins/4", b"high")]


async def test_a_part_returns_with_its_last_values_and_then_its_state(sent):
    wiring = Wiring(None)
    board = wiring.board("a")
    await actions.plug(board, "sht4x")
    await actions.set_values(board, "sht4x", {"temperature_c": "30", "humidity_pct": "70"})
    await actions.set_values(board, "sht4x", {"temperature_c": "5", "state": "slow"})
    sent.clear()
    await wiring.restore()
    definition, changes = (orjson.loads(body) for _, _, body in sent)
    values = {name: definition["values"][name]["value"] for name in ("temperature_c", "humidity_pct")}
    assert (values, changes) == ({"temperature_c": 5, "humidity_pct": 70}, {"state": "slow"})
