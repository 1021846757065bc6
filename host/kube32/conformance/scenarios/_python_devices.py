"""A Device whose driver is written in Python behaves in the same way on every node."""

import asyncio
import tempfile
from functools import cache
from pathlib import Path
from typing import Any

from kube32.conformance import pods
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.errors import Skipped
from kube32.conformance.helpers import request
from kube32.conformance.session import Session
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.model.programs import as_upload
from kube32.python import program, runtime

_OUTPUT = """
from kube32 import driver
from machine import Pin
driver.output(Pin(driver.pin(), Pin.OUT, value=0).value)
@driver.readings(level_cm="cm")
def read():
    return None
"""
_SENSOR = """
import time
from kube32 import driver
from machine import ADC
adc = ADC(driver.pin())
driver.entity("energy_kwh", total=True, decimals=3, scaled=True)
@driver.readings(energy_kwh="kWh")
def read():
    while adc.read() < 2000:
        time.sleep_ms(13)
    return {"energy_kwh": 1431649718}
"""


@cache
def _packed(source: str) -> str:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "driver.py")
        file.write_text(source, encoding="utf-8")
        return as_upload(program.read(file).packed())


async def _runtime_image(s: Session) -> str:
    try:
        module = (await asyncio.to_thread(runtime.runtime)).data  # the first call may build it
    except UserError as error:
        raise Skipped(str(error)) from None
    image = await pods.uploaded(s, "python", module)
    # It is too large to stay for the other scenarios.
    name = image.removeprefix(NAMES.image_prefix)
    s.cleanup.callback(s.side.modules.discard, name)
    s.delete_afterwards("Module", name)
    return image


async def _start(b: Bench, source: str, **spec: Any) -> None:
    s = b.s
    image = await _runtime_image(s)
    spec |= {"image": image, "python": _packed(source), "memory": "64Ki", "intervalMs": 200}
    await s.create("Device", "own", spec={"driver": "own", "nodeName": b.node, **spec})
    await _await_health(b, "Unhealthy")
    s.observe("description", (await request(s, "own-driver", "/describe")).body)


async def _await_health(b: Bench, health: str) -> None:
    await b.s.wait("Device", "own", f"to be {health}", lambda device: device["status"]["health"] == health)


async def _command(b: Bench, code: int, **members: Any) -> None:
    response = await request(b.s, "own-driver", "/", "POST", members)
    b.s.expect(f"{b.node}, status of {members}", response.code, code)
    b.s.observe(f"error of {members}", response.body.get("error"))


@on_each_board(pods=1)
async def output(b: Bench) -> None:
    """Time limits and blocks reach the pin, although the Device's sensor is silent."""
    pin = b.layout.free[0]
    await _start(b, _OUTPUT, pins={"pin": pin}, config={"max-age-s": 0.2, "max-on-s": 600})
    await _command(b, 400, action="set", on=True, for_s=601)
    await _command(b, 200, action="set", on=True, for_s=0.3)
    await b.s.until(
        f"the time limit of GPIO {pin} to end",
        b.remote.state,
        lambda state: any((each["pin"], each.get("level")) == (pin, 0) for each in state["pins"]),
    )
    await _command(b, 200, action="set", on=True)
    await b.expect_pin(pin, level=1)
    await _command(b, 200, action="block", rule="dry run")
    await _command(b, 400, action="toggle")
    await b.expect_pin(pin, level=0)
    await b.delete_device("own")


@on_each_board(pods=1)
async def sensor(b: Bench) -> None:
    """The driver responds while its reading waits for the crest of a wave, and a total keeps its digits."""
    await _start(b, _SENSOR, adc={"pin": 1}, config={"max-age-s": 1})
    await b.put("adc/0", b"1900 500", 400)
    await b.put("adc/0", b"1900 500 50", undo=b"0")
    response = await b.s.until("a reading", lambda: request(b.s, "own-driver"), lambda one: one.code == 200)
    b.s.expect(f"{b.node}, readings", response.body["readings"], {"energy_kwh": 1431649.718})
    await b.delete_device("own")
