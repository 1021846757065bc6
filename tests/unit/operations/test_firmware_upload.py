"""Sending an OTA image to a node that refuses it."""

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest

from kube32.client.api import ApiError
from kube32.console.errors import UserError
from kube32.formats.firmware_image import FirmwareImage
from kube32.operations import firmware

IMAGE = FirmwareImage(Path("kube32.bin"), "esp32s3", "v0.3.0", "new", b"image")
NODE = firmware.Standing("tiny", "esp32s3", "v0.2.0", "a", "old", "", "UpToDate", "", is_ready=True)
FULL = ApiError(507, "InsufficientStorage", "too little free memory")


class Client:
    """Refuses uploads with the given errors, and then accepts one."""

    def __init__(self, *refusals):
        self.refusals, self.uploads = list(refusals), []

    async def raw(self, method, path, *, body, **options):
        self.uploads.append(body)
        return nullcontext()

    async def list(self, kind, **options):
        raise ApiError(403, "Forbidden", "an update must not need the right to list pods")

    async def check(self, response):
        if self.refusals:
            raise self.refusals.pop(0)


@pytest.fixture
def update(monkeypatch):
    async def confirmed(*arguments):
        pass

    async def update(client):
        lines = []
        await firmware.update(SimpleNamespace(client=client), NODE, IMAGE, lines.append)
        return lines

    monkeypatch.setattr(firmware, "_confirmed", confirmed)
    monkeypatch.setattr(firmware, "_RESEND_S", 0, raising=False)
    return update


async def test_an_image_is_sent_again_while_the_heap_is_briefly_full(update):
    client = Client(FULL, FULL)
    lines = await update(client)
    assert client.uploads == [b"image"] * 3
    assert sum("(too little free memory); retrying" in line for line in lines) == 2
    assert lines[-1] == "tiny: v0.3.0 is verified"


@pytest.mark.parametrize(("refusal", "uploads"), [(FULL, 4), (ApiError(403, "Forbidden", "not signed"), 1)])
async def test_a_lasting_refusal_is_reported_with_its_cause(update, refusal, uploads):
    client = Client(*[refusal] * 10)
    with pytest.raises(UserError, match=refusal.message):
        await update(client)
    assert len(client.uploads) == uploads
