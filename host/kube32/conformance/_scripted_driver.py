"""A Device whose driver gives the responses that the scenario sets, and reveals the commands that it gets."""

import asyncio
import struct
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from typing import Any

import orjson

from kube32.conformance import pods
from kube32.conformance.session import OCTETS, Session
from kube32.model.objects import Obj

_RESPONSE = struct.Struct("<2H1020s")
Command = tuple[str, Obj]
"""Its path and its body."""


async def create(s: Session, name: str, node: str, **spec: Any) -> None:
    """Until `respond`, every query gets 404."""
    own = {"driver": "own", "nodeName": node, "image": await pods.image(s, "driver"), "memory": "8Ki"}
    await s.create("Device", name, spec=own | spec)


async def bind(s: Session, name: str, node: str) -> None:
    """Puts the driver on a temporary node, whose taint it does not tolerate."""
    pod = f"{name}-driver"
    await s.wait("Pod", pod, "to exist", bool)
    await s.call("POST", s.path("Pod", pod, "binding"), {"metadata": {"name": pod}, "target": {"name": node}})


async def respond(
    s: Session, name: str, description: Obj, readings: Obj, result: tuple[int, Any] = (200, {"ok": True})
) -> None:
    """Waits for the driver, and sets its responses. `result` is the status and the body for each command."""
    responses = (200, description), (200, {"ok": True, "readings": readings}), result
    texts = [(status, orjson.dumps(body)) for status, body in responses]
    image = b"".join(_RESPONSE.pack(status, len(text), text) for status, text in texts)
    await pods.ready(s, f"{name}-driver")
    await s.call("PUT", s.path("Pod", f"{name}-driver", "proxy/"), image, OCTETS)


@asynccontextmanager
async def commands(s: Session, name: str) -> AsyncIterator[list[Command]]:
    """The block must end the driver. Afterwards the list has all commands that the driver has got."""
    path = s.path("Pod", f"{name}-driver", "log") + "?follow=true"
    found: list[Command] = []
    log = b""
    async with await s.side.client.raw("GET", path, timeout_s=None) as response:
        yield found
        async with asyncio.timeout(s.settings.timeout_s):
            with suppress(OSError):
                async for piece in response.chunks():
                    log += piece
    lines = log.decode().splitlines()
    targets = [line.split()[1] for line in lines if line.startswith("POST ")]
    bodies = [orjson.loads(line) for line in lines if line.startswith("{")]
    found += zip(targets, bodies, strict=True)
