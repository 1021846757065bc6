"""When a worker gets its image's data file, and when a control plane's temporary Module may be deleted."""

import hashlib
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import orjson
import pytest

from kube32.client.api import ApiError
from kube32.console.errors import UserError
from kube32.formats.firmware_image import FirmwareImage
from kube32.operations import firmware_data
from kube32.operations.firmware import Standing, plan, roll_out

IMAGE = FirmwareImage(
    Path("kube32.bin"), "esp32s3", "v1.0.0", "new", b"code", "devkit", ("control-plane",), b"data"
)


class Response(nullcontext):
    def __init__(self, state):
        super().__init__(self)
        self.state = state

    async def read(self):
        return orjson.dumps(self.state)


class Client:
    """Reports the given states of the node in turn, and records what changes something."""

    def __init__(self, *states, refusal=None):
        self.states, self.refusal, self.changes = list(states), refusal, []

    async def raw(self, method, path, *, query=None, body=None, **options):
        assert path == "/api/v1/nodes/attic/proxy/firmware"
        if method == "PUT":
            if self.refusal:
                raise self.refusal
            assert query["sha256"] == hashlib.sha256(body).hexdigest()
            self.changes.append(body)
            return Response({})
        state = self.states.pop(0)
        if isinstance(state, Exception):
            raise state
        return Response({"onTrial": False} | state)

    async def check(self, response):
        pass

    async def find(self, kind, name):
        return {}

    async def delete(self, kind, name):
        self.changes.append((kind, name, len(self.states)))


async def repeat_rollout(client, *, is_control_plane=False):
    node = Standing(
        "attic", "esp32s3", "v1.0.0", "ota_1", "new", "", "UpToDate", "", True, "devkit", is_control_plane
    )
    said = []
    assert (
        await roll_out(SimpleNamespace(client=client), plan([node], [IMAGE], older=False), said.append) == 0
    )
    return said


@pytest.mark.parametrize(("place", "sent"), [("missing", [b"data"]), ("slot", []), ("file", [])])
async def test_a_repeated_rollout_sends_the_data_only_if_it_is_missing(place, sent):
    client = Client({"data": place})
    said = await repeat_rollout(client)
    assert client.changes == sent
    assert said == ["attic: the firmware's data file was missing, and is stored now"] * len(sent)


async def test_refused_data_is_an_error_that_says_what_to_do():
    client = Client({"data": "missing"}, refusal=ApiError(507, "InsufficientStorage", "the flash failed"))
    with pytest.raises(UserError, match=r"not stored: the flash failed\. Run this command again"):
        await repeat_rollout(client)


async def test_the_module_stays_while_an_image_may_need_it(monkeypatch):
    monkeypatch.setattr(firmware_data, "_POLL_S", 0)
    needed = [{"data": "file"}, {"data": "file"}, ConnectionResetError(), {"onTrial": True}]
    client = Client(*needed, {"data": "slot"})
    await repeat_rollout(client, is_control_plane=True)
    assert client.changes == [("Module", firmware_data.MODULE, 0)]
