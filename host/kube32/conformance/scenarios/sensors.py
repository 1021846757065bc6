"""The built-in drivers and the simulated parts that they read, 1-Wire, and pulse capture."""

import asyncio
import struct
from typing import Any

from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.remote_calls import BUFFER, MEMORY
from kube32.contract import ABI
from kube32.model.hardware.parts import from_option
from kube32.model.objects import Obj

PERM, IO, FAULT, BUSY, NODEV, INVAL, TIMEOUT = (
    ABI.errors[f"K32_ERR_{name}"] for name in ("PERM", "IO", "FAULT", "BUSY", "NODEV", "INVAL", "TIMEOUT")
)
RESET, BITS = ABI.constants["K32_ONEWIRE_RESET"], ABI.constants["K32_ONEWIRE_BITS"]
_CLIMATE = {"temperature_c": -7.5, "humidity_pct": 81.5}
_READINGS: dict[str, dict[str, float]] = {
    "aht20": _CLIMATE,
    "bh1750": {"illuminance_lx": 2500},
    "bme280": {**_CLIMATE, "pressure_hpa": 950.25},
    "bmp280": {"temperature_c": -7.5, "pressure_hpa": 950.25},
    "dht22": _CLIMATE,
    "ds18b20": {"temperature_c": -7.5},
    "scd4x": {**_CLIMATE, "co2_ppm": 1234},
    "sht3x": _CLIMATE,
    "sht4x": _CLIMATE,
}


async def _start(b: Bench, driver: str, **spec: Any) -> None:
    """Creates a Device that is named after its driver."""
    await b.device(driver, driver, intervalMs=250, **spec)


async def _report(b: Bench, driver: str, field: str, expected: Any) -> None:
    async def read() -> Obj:
        body = (await b.s.send("GET", b.s.path("Pod", f"{driver}-driver", "proxy") + "/")).body
        return body if isinstance(body, dict) else {}

    await b.s.until(f"{driver} to report {expected}", read, lambda report: report[field] == expected)


async def _stop(b: Bench, driver: str) -> None:
    b.s.observe(f"module of {driver}", (await b.s.get("Module", f"driver-{driver}"))["status"]["sha256"])
    await b.delete_device(driver)


async def _read_sensor(b: Bench, driver: str, **spec: Any) -> None:
    await _start(b, driver, **spec)
    await _report(b, driver, "readings", _READINGS[driver])
    if driver not in ("scd4x", "dht22"):  # they take seconds to start again
        for state, field, expected in (
            ("absent", "error", "the sensor does not answer"),
            ("ok", "readings", _READINGS[driver]),
        ):
            await b.remote.request("PUT", "parts", driver, body=b'{"state":"%b"}' % state.encode())
            await _report(b, driver, field, expected)
    await _stop(b, driver)


@on_each_board("display")
async def drivers(b: Bench) -> None:
    """On a Cardputer, which has the least memory, and only two pins for I2C and everything else."""
    await b.plug(from_option("aht20,bh1750,bme280,bmp280:0x77,scd4x,sht3x,sht4x:0x45,dht22:1,ds18b20:2"))
    for name, values in _READINGS.items():
        await b.put(f"parts/{name}", values)
    b.s.observe("parts", (await b.remote.state())["parts"])

    async def quick_sensors() -> None:
        for driver in ("aht20", "bh1750", "bme280", "sht3x"):
            await _read_sensor(b, driver)
        for driver, address in (("bmp280", "0x77"), ("sht4x", "0x45")):
            await _read_sensor(b, driver, i2c={"address": address})

    await asyncio.gather(_read_sensor(b, "scd4x"), quick_sensors())
    await asyncio.gather(
        _read_sensor(b, "dht22", pins={"pin": 1}), _read_sensor(b, "ds18b20", pins={"pin": 2})
    )

    await b.put("adc/0", b"2048", undo=b"0")
    await _start(b, "analog", pins={"pin": 1}, config={"multiplier": 2.5})
    await _start(b, "light", pins={"pin": 2}, config={"initial": True, "brightness-pct": 50, "restore": True})
    await _report(b, "analog", "readings", {"voltage_v": 3.875})
    await _report(b, "light", "readings", {"on": True, "brightness_pct": 50})
    await b.expect_pin(2, mode="pwm", hz=1000, duty=16383)
    await b.s.call(
        "POST", b.s.path("Pod", "light-driver", "proxy") + "/", {"action": "set", "brightness_pct": 10}
    )
    await b.s.patch("Device", "light", spec={"config": {"frequency-hz": 200}})  # this replaces the pod
    await b.s.until(
        "the new pod to set a frequency of 200 Hz",
        b.remote.state,
        lambda state: any(p.get("hz") == 200 for p in state["pins"]),
    )
    await b.expect_pin(2, mode="pwm", hz=200, duty=655)
    for driver in ("analog", "light"):
        await _stop(b, driver)
    await b.expect_pin(2, mode="input")
    without_adc = {"driver": "analog", "nodeName": b.node, "pins": {"pin": 11}}
    body = {"metadata": {"name": "a"}, "spec": without_adc}
    await b.s.compare("Device on a pin without an ADC", 422, "POST", b.s.path("Device"), body)


@on_each_board("display")
async def strict_parts(b: Bench) -> None:
    """A read in the same transfer as its command is always too early."""

    async def transfer(result: int, address: int, command: str, count: int = 0) -> str:
        data = bytes.fromhex(command)
        await b.s.until(
            f"I2C device {address:#x} to be idle",
            lambda: b.call("a", "esp32_i2c_write", 0, address, 0, 0),
            (0).__eq__,
        )
        await b.expect(
            result, "a", "k32_i2c_transfer", 0, address, BUFFER, len(data), BUFFER, count, data=data
        )
        return b.buffer[:count].hex()

    await b.plug(from_option("aht20,bh1750,bme280,scd4x,sht3x,sht4x:0x45"))
    await b.start("a", "esp32.io/i2c-bus-0")
    for address, measure, wrong in ((0x44, "2400", "fd"), (0x45, "fd", "2400")):
        await transfer(IO, address, "", 6)
        await transfer(IO, address, wrong)
        await transfer(NODEV, address, measure, 6)
        await transfer(6, address, "", 6)
        await transfer(IO, address, "", 6)
    await b.put("parts/sht3x", {"corrupt": 1})
    await transfer(6, 0x44, "2c06", 6)
    await transfer(IO, 0x62, "2427beef00")
    await transfer(5, 0x62, "2427beef92")
    await transfer(2, 0x62, "21b1")
    await transfer(IO, 0x62, "2427beef92")
    await transfer(IO, 0x62, "21b1")
    await transfer(IO, 0x38, "e10800")
    b.s.expect("bytes read from a busy AHT20", await transfer(6, 0x38, "ac3300", 6), "800000000000")
    await transfer(IO, 0x23, "0120")
    b.s.expect("bytes read from a busy BH1750", await transfer(2, 0x23, "20", 2), "0000")
    b.s.expect(
        "bytes read from a busy BME280",
        await transfer(12, 0x76, "f201f425f3", 12),
        "082500008000008000008000",
    )


@on_each_board("display")
async def scale(b: Bench) -> None:
    await b.start("a", "esp32.io/gpio-1 esp32.io/gpio-input-0")
    await b.expect(INVAL, "a", "k32_shift_in", 1, 0, 8, 0)
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, ABI.constants["K32_GPIO_OUTPUT"])
    for result, *arguments in (
        (PERM, 0, 1, 8, 0),
        (PERM, 1, 2, 8, 0),
        (INVAL, 1, 1, 8, 0),
        (INVAL, 1, 0, 0, 0),
        (INVAL, 1, 0, 32, 0),
        (ABI.errors["K32_ERR_AGAIN"], 1, 0, 8, 1),
        (2**31 - 1, 1, 0, 31, 0),  # the board pulls GPIO 0 up
    ):
        await b.expect(result, "a", "k32_shift_in", *arguments)
    await b.delete("a")

    await b.plug(from_option("hx711:2"))
    await b.put("parts/hx711", {"weight_g": -20})
    await _start(b, "hx711", pins={"clock": 1, "data": 2})
    await _report(b, "hx711", "readings", {"weight_g": -20, "raw": -8600, "tare_raw": 0})
    await b.s.call("POST", b.s.path("Pod", "hx711-driver", "proxy") + "/", {"action": "tare"})
    await b.put("parts/hx711", {"weight_g": 230})
    calibration = {"weight_g": {"from": [0, 250], "to": [0, 1000]}}
    await b.s.patch("Device", "hx711", spec={"calibration": calibration})  # this replaces the pod
    await _report(b, "hx711", "readings", {"weight_g": 1000, "raw": 98900, "tare_raw": -8600})
    await b.expect_pin(1, mode="output", level=0)
    await _stop(b, "hx711")


@on_each_board()
async def single_wires(b: Bench) -> None:
    async def one_wire(result: int, flags: int, command: str, count: int = 0, bits: int = 0) -> str:
        data = bytes.fromhex(command)
        await b.expect(
            result, "a", "k32_onewire_transfer", 1, flags, BUFFER, bits or len(data), BUFFER, count, data=data
        )
        return b.buffer[:count].hex()

    await b.plug(from_option("ds18b20:1"))
    await b.put("parts/twin", from_option("dht22:1")["dht22"], 409)
    await b.put("parts/twin", from_option("dht22:19")["dht22"], 400)
    await b.start("a", "esp32.io/gpio-1 esp32.io/gpio-input-0 esp32.io/adc1-channel-1")
    rom = await one_wire(8, RESET, "33", 8)
    b.s.expect("power-on scratchpad", await one_wire(9, RESET, f"55{rom}be", 9), "50054b467fff0c101c")
    b.s.expect(
        "bytes read after Match ROM with another address",
        await one_wire(2, RESET, f"5529{rom[2:]}be", 2),
        "ffff",
    )
    b.s.expect("bytes read without a ROM command", await one_wire(2, RESET, "be", 2), "ffff")
    # Search ROM. The family code 0x28 begins with 0, 0, 0, 1, and each bit is followed by its complement.
    found = [await one_wire(2, RESET | BITS, "f0", 2, 8)]
    found += [await one_wire(2, BITS, "00", 2, 1) for _ in range(4)]
    b.s.expect("bits read by Search ROM", found, ["0200", "0200", "0200", "0100", "0300"])
    await b.expect(3, "a", "k32_pulse_capture", 1, 500, 600, 1000, BUFFER, 9)
    b.s.expect(
        "durations of the reset and presence pulses", struct.unpack_from("<3H", b.buffer), (500, 30, 120)
    )
    await b.expect(2, "a", "k32_pulse_capture", 1, 500, 600, 1000, BUFFER, 2)
    await b.expect(1, "a", "k32_pulse_capture", 1, 10, 600, 1000, BUFFER, 9)
    await b.expect(TIMEOUT, "a", "k32_pulse_capture", 0, 0, 600, 5, BUFFER, 9)
    await b.expect_pin(1, mode="pull-up")
    for state, result in (("absent", NODEV), ("stuck", TIMEOUT), ("ok", 1)):
        await b.put("parts/ds18b20", {"state": state})
        await one_wire(result, RESET, "cc")
    for result, *arguments in (
        (PERM, 0, RESET, 0, 0, 0, 0),
        (PERM, 2, RESET, 0, 0, 0, 0),
        (FAULT, 1, 0, MEMORY, 1, 0, 0),
        (FAULT, 1, BITS, 0, 0, MEMORY - 1, 9),
        (FAULT, 1, BITS, 0, -1, 0, 0),
        (INVAL, 1, 4, 0, 0, 0, 0),
        (INVAL, 1, 0, BUFFER, 65, 0, 0),
        (64, 1, 0, BUFFER, 64, BUFFER, 64),
    ):
        await b.expect(result, "a", "k32_onewire_transfer", *arguments)
    for result, *arguments in (
        (PERM, 0, 1, 600, 9, BUFFER, 9),
        (PERM, 2, 0, 600, 9, BUFFER, 9),
        (INVAL, 1, 600, 600, 9, BUFFER, 9),
        (INVAL, 1, 0, 30001, 9, BUFFER, 9),
        (INVAL, 1, 0, 600, 0, BUFFER, 9),
        (INVAL, 1, 0, 600, 1001, BUFFER, 9),
        (INVAL, 1, 0, 600, 9, BUFFER, 257),
        (FAULT, 1, 0, 600, 9, MEMORY - 3, 2),
    ):
        await b.expect(result, "a", "k32_pulse_capture", *arguments)
    await b.put("adc/1", b"4095", undo=b"0")
    await b.expect(3100, "a", "k32_adc_millivolts", 1)
    await b.expect(PERM, "a", "k32_adc_millivolts", 0)
    await b.delete("a")
    await b.expect_pin(1, mode="input")

    if {4, 5, 6} <= set(b.layout.free) and "led" in b.layout.parts and not b.layout.has_plain_led:
        for name, pin in (("a", 4), ("b", 5), ("c", 6)):
            await b.start(name, "esp32.io/rmt-tx" + " esp32.io/gpio-1" * (name == "a"), rmt_tx=f"pin={pin}")
        await one_wire(BUSY, RESET, "cc")
        await b.delete("c")
        await one_wire(1, RESET, "cc")
