"""A display's whole frame fits one I2C transfer, and the error beyond that names the limit."""

import pytest

from tests.conftest import SimCluster
from tests.e2e.python.cluster import write
from tests.e2e.support.cardputer import cardputer
from tests.e2e.support.devkit import devkit_program
from tests.unit.python.board_rig import BoardPod

TOO_LONG = "I2C transfer exceeds 16384 bytes or 1 s"
DISPLAY = {
    "main.py": """
        from machine import I2C, Pin
        frame = bytearray(16385)
        bus = I2C(0, scl=Pin(1), sda=Pin(2))
        long = (100000, 8193), (100000, 11112), (400000, 16385), (10000, 2049)
        for hz, size in long + ((10000, 2048), (2000, 23), (2000, 22)):
            bus.init(freq=hz)
            frame[size - 1] = size % 251
            try:
                bus.writeto(0x3D, memoryview(frame)[:size])
                print(size, "ends with", bus.readfrom_mem(0x3D, (size - 2) % 256, 1)[0])
            except OSError as error:
                print(size, "fails with", *error.args)
    """,
    "panel.yaml": "address: 0x3d\nregisters: {0: [0]}",
    "test.yaml": f"""
        setup: [plug: panel.yaml]
        steps:
          - wait: {{log: 8193 ends with 161}}
          - wait: {{log: 11112 fails with 22 {TOO_LONG}}}
          - wait: {{log: 16385 fails with 22 {TOO_LONG}}}
          - wait: {{log: 2049 fails with 22 {TOO_LONG}}}
          - wait: {{log: 2048 fails with 110}}
          - wait: {{log: 23 fails with 110}}
          - wait: {{log: 22 ends with 22}}
    """,
}


@pytest.mark.parametrize(
    ("option", "board", "build"),
    [("--board", "cardputer", cardputer), ("--control-plane", "devkit", devkit_program)],
)
def test_the_simulator_and_the_firmware_send_a_frame(tmp_path, option, board, build):
    build()
    SimCluster(tmp_path).cli("test", write(tmp_path / "display", DISPLAY), option, board)


def test_a_short_transfer_on_a_slow_bus_times_out_as_released():
    source = """
import machine
try: machine.I2C(0, scl=1, sda=2, freq=10000).writeto(0x44, bytes(2048))
except OSError as error: print(error.args)"""
    assert BoardPod(source, parts="sht4x").run(0).log == ["(110,)"]


@pytest.mark.parametrize(
    ("call", "outcome"),
    [
        ("writeto(0x44, bytes(16385))", f"(22, '{TOO_LONG}')"),
        ("readfrom_mem_into(0x44, 0, bytearray(16384))", f"(22, '{TOO_LONG}')"),
        ("writeto(0x45, bytes(16384))", "(19,)"),  # no part has this address
        ("writeto(0x80, b'')", "(22,)"),
    ],
)
def test_only_a_long_transfer_names_the_limit(call, outcome):
    source = f"import machine\ntry: machine.I2C(0).{call}\nexcept OSError as error: print(error.args)"
    assert BoardPod(source, parts="sht4x").run(0).log == [outcome]
