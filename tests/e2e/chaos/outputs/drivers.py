"""Python drivers that stand in for `switch`."""

from kube32.python import runtime
from tests.unit.python.rig import packed

ON_PIN = """
    from kube32 import driver
    from machine import Pin
    is_inverted = driver.setting("active") == "low"
    driver.output(lambda on: Pin(driver.pin(), Pin.OUT, value=on != is_inverted))
"""
ON_BUS = """
    from kube32 import driver
    uart = driver.uart()
    driver.outputs("spare", "main")(lambda index, on: index and uart.write("ON;" if on else "OFF;"))
"""


def push_runtime(house):
    (module := house.folder / "python.wasm").write_bytes(runtime.runtime().data)
    house.cli("push", module)


def spec_for(source):
    """Without a source, that of the built-in driver."""
    if not source:
        return {"driver": "switch"}
    return {"driver": "own", "image": "wasm://python", "python": packed(source).decode(), "memory": "128Ki"}
