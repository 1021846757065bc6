"""Pods on simulated boards: equal results, states and pixels. They need GPIO 0, 1 and 2."""

import asyncio
import random
import struct
import time
import zlib

from kube32.conformance import pods
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.remote_calls import BUFFER, MEMORY
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS, KEY_CODES
from kube32.model.hardware.parts import from_option, normalized

PERM, AGAIN, FAULT, NODEV, INVAL, TIMEOUT = (
    ABI.errors[f"K32_ERR_{name}"] for name in ("PERM", "AGAIN", "FAULT", "NODEV", "INVAL", "TIMEOUT")
)


@on_each_board()
async def gpio(b: Bench) -> None:
    await b.start("a", "esp32.io/gpio-1 esp.io/gpio-input-0")
    await b.expect(0, "a", "esp32_gpio_write", 1, 7)
    await b.expect_pin(1, mode="input", level=0)
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, 1)
    await b.expect_pin(1, mode="output", level=1)
    await b.expect(1, "a", "esp32_gpio_read", 1)
    await b.expect(INVAL, "a", "esp32_gpio_set_mode", 1, 4)
    for pin in (0, 2, 19, 65, -1):
        await b.expect(PERM, "a", "esp32_gpio_write", pin, 1)
        await b.expect(PERM, "a", "esp32_gpio_set_mode", pin, 1)
    await b.expect(PERM, "a", "esp32_gpio_read", 2)
    await b.expect(PERM, "a", "k32_led_set", 0, 0)
    await b.expect(1, "a", "esp32_gpio_read", 0)
    await b.expect(0, "a", "esp32_gpio_set_mode", 0, 2)
    await b.put("pins/0", b"low", undo=b"open")
    await b.expect(0, "a", "esp32_gpio_read", 0)
    await b.put("pins/0", b"middle", 400)
    await b.put("pins/19", b"low", 404)
    await b.expect(0, "a", "esp32_gpio_set_mode", 1, 0)
    await b.expect(0, "a", "esp32_gpio_read", 1)
    await b.expect_warnings("GPIO 1 was read while floating")
    await b.expect(PERM, "a", "k32_pwm_set", 0, 50, 1)
    await b.expect(INVAL, "a", "k32_pwm_set", 1, 9, 1)
    await b.expect(INVAL, "a", "k32_pwm_set", 1, 50, 65536)
    await b.expect(0, "a", "k32_pwm_set", 1, 50, 4915)
    await b.expect_pin(1, mode="pwm", hz=50, duty=4915)
    await b.delete("a")
    await b.expect_pin(1, mode="input", level=0, owners=[])


@on_each_board()
async def grants(b: Bench) -> None:
    s = b.s
    await b.start("holder", "esp32.io/gpio-1")
    taken = f"GPIO 1 is in use by pod {s.namespace}/holder"
    reserved = "GPIO 19 is reserved for the USB port"
    for cause, resources, settings in (
        (taken, "esp32.io/gpio-1", {}),
        (taken, "esp32.io/adc1-channel-0", {}),
        (taken, "esp32.io/uart-1", {"uart_1": "tx=1,rx=2"}),
        (reserved, "esp32.io/gpio-19", {}),
        ("GPIO 0 is input only", "esp32.io/gpio-0", {}),
        ("GPIO 23 is not available", "esp32.io/gpio-23", {}),
        ("GPIO 2 is requested for two purposes", "esp32.io/gpio-2 esp32.io/rmt-tx", {"rmt_tx": "pin=2"}),
        ("both whole and by address", "esp32.io/i2c-bus-0", {"i2c_device": "addr=0x40"}),
    ):
        await b.expect_unschedulable(cause, resources, **settings)
    await b.create("refused", "esp32.io/gpio-19")
    status = (await pods.in_phase(s, "Pod", "refused", "Failed"))["status"]
    s.expect(
        "reason and message for a reserved pin",
        (status["reason"], status["message"]),
        ("CapabilityAdmissionFailed", reserved),
    )
    await s.delete("Pod", "refused")
    await b.start("counted", "esp32.io/gpio")
    await b.expect(1, "counted", "k32_env_get", BUFFER, 13, BUFFER, 8, data=b"K32_GPIO_PINS")
    s.expect("pin assigned for esp32.io/gpio", b.buffer[:1], b"2")
    await b.create("waiter", "esp32.io/gpio-1")
    waiting = {"waiting": {"reason": "HardwareInUse", "message": taken}}
    await s.wait(
        "Pod",
        "waiter",
        "to wait with the reason HardwareInUse",
        lambda pod: pod["status"]["containerStatuses"][0]["state"] == waiting,
    )
    await s.delete("Pod", "holder")
    await pods.ready(s, "waiter")
    await b.expect_pin(1, owners=[f"{s.namespace}/waiter"])


@scenario("Deployment")
async def rolling_update_warning(s: Session) -> None:
    spec = sample(s, "Deployment")["spec"]
    resources = {"requests": {"memory": "8Ki"}, "limits": {"esp32.io/gpio-1": "1"}}
    spec["template"]["spec"]["containers"][0]["resources"] = resources
    response = await s.send(
        "POST", s.path("Deployment") + "?dryRun=All", manifest("Deployment", "a", spec=spec)
    )
    s.expect(
        "a warning suggests the Recreate strategy",
        any("Recreate" in warning for warning in response.warnings),
    )
    s.observe("warnings", response.warnings)


@on_each_board("led")
async def led_adc_and_temperature(b: Bench) -> None:
    await b.start("a", "hardware.kube32.io/led hardware.kube32.io/chip-temp esp32.io/adc1-channel-1")
    await b.expect(0, "a", "k32_need", BUFFER, 7, data=b"led,adc")
    await b.expect(0, "a", "k32_led_set", 0, 0x12A4F1)
    await b.expect(INVAL, "a", "k32_led_set", 1, 0)
    await b.put("adc/1", b"1234", undo=b"0")
    await b.put("adc/1", b"4096", 400)
    await b.expect(1234, "a", "esp32_adc_read", 1)
    await b.expect(PERM, "a", "esp32_adc_read", 0)
    await b.expect_pin(2, mode="adc")
    await b.put("temperature", b"-5500", undo=b"40000")
    await b.expect(0, "a", "esp32_chip_temp_read", BUFFER)
    b.s.expect("temperature", b.buffer[:4], struct.pack("<i", -5500))
    await b.expect(FAULT, "a", "esp32_chip_temp_read", MEMORY - 3)
    await b.delete("a")
    color = "#ffffff" if b.layout.has_plain_led else "#12a4f1"
    b.s.expect(
        "LED state after the pod's deletion", (await b.remote.state())["led"], {"owners": [], "color": color}
    )


@on_each_board("display")
async def display(b: Bench) -> None:
    s, state, seeded = b.s, await b.remote.state(), random.Random(1)
    await b.start("a", "hardware.kube32.io/tft-display")
    await b.expect(0, "a", "k32_display_info", BUFFER, BUFFER + 4, BUFFER + 8)
    s.expect("result of k32_display_info", struct.unpack_from("<3i", b.buffer), (240, 135, 1))
    await b.expect(0, "a", "k32_display_rect", 239, 134, 2**31 - 1, 2**31 - 1, 0xF800)
    s.expect(
        "screen content (one red pixel on black)",
        (await b.remote.screen(state)).pixels.lstrip(b"\0"),
        b"\xf8",
    )
    for _ in range(6):
        for function, *rest in (
            ("rect", seeded.randint(-9, 200), seeded.randint(-9, 99), seeded.getrandbits(20)),
            ("bar", seeded.randint(1, 300), 9, seeded.randint(0, 120), 0x07E0, 0x001F),
            ("text", BUFFER, 64, seeded.getrandbits(16), seeded.getrandbits(16)),
            ("blit", 31, 16, BUFFER + 1),
            ("blit_pal", 29, 17, BUFFER + 513, BUFFER + 1),
        ):
            place = seeded.randint(-25, 235), seeded.randint(-8, 133)
            await b.expect(
                0, "a", f"k32_display_{function}", *place, *map(int, rest), data=seeded.randbytes(1024)
            )
        s.observe("pixels", zlib.crc32((await b.remote.screen(state)).pixels))
    for row in range(3):
        await b.expect(
            0,
            "a",
            "k32_display_text",
            3,
            9 * row,
            BUFFER + 32 * row,
            32,
            0xFFFF,
            1,
            data=bytes(range(32, 128)),
        )
    await b.expect(0, "a", "k32_display_text", -(2**31), 2**31 - 1, BUFFER, 9, 1, 2)
    await b.expect(FAULT, "a", "k32_display_text", 0, 0, BUFFER, 65, 1, 2)
    await b.expect(FAULT, "a", "k32_display_text", 0, 0, -1, 2, 1, 2)
    await b.expect(FAULT, "a", "k32_display_blit", 0, 0, 1024, 1024, 0)
    await b.expect(FAULT, "a", "k32_display_blit_pal", 0, 0, 1, 1, 0, MEMORY - 511)
    await b.expect(FAULT, "a", "k32_display_info", BUFFER, MEMORY, BUFFER)
    await b.expect(INVAL, "a", "k32_display_blit", 0, 0, 0, 1, 0)
    screen = await b.remote.screen(state)
    s.expect("the screen shows the text", screen.shows("ABCDEFGHIJKLMNOPQRSTUVWXYZ"))
    s.observe("pixels", zlib.crc32(screen.pixels))
    await b.delete("a")
    await s.until("the status screen", lambda: b.remote.screen(state), lambda screen: screen.shows("Ready "))


@on_each_board("keyboard")
async def keyboard(b: Bench) -> None:
    refusal = await b.put("keys", b"x", 409)
    b.s.expect("cause of the refusal", refusal.get("cause"), "NoListener")
    await b.start("a", "hardware.kube32.io/keyboard")
    await b.put("keys", b"x\x80", 400)
    codes = bytes(sorted(KEY_CODES)) + b"aa"
    for at in range(0, len(codes), 16):
        await b.remote.type(typed := codes[at : at + 16])
        b.s.expect(
            "keys", [await b.call("a", "k32_key_read") for _ in range(len(typed) + 1)], [*typed, AGAIN]
        )
    await b.put("keys", b"x\x84", 400)
    await b.put("keys", b"\x84\x84x", 400)
    # u, U, Up, Right, Esc, Ctrl+s, Shift+a, Fn+. (Down), Shift+Left, every modifier with x, and x again.
    strokes = b"uU\x11\x14\x1b\x84s\x81a\x82.\x81\x13\x9fxx"
    events = [0x75, 0x155, 0x211, 0x214, 0x21B, 0x473, 0x141, 0x212, 0x313, 0x1F58, 0x78]
    for function, results in (("k32_key_event", events), ("k32_key_read", b"uUUR\x1bsADLXx")):
        await b.remote.type(strokes)
        b.s.expect(
            function, [await b.call("a", function) for _ in range(len(results) + 1)], [*results, AGAIN]
        )
    await b.remote.type(b"stale")
    await b.delete("a")
    await b.start("next", "hardware.kube32.io/keyboard")
    await b.expect(AGAIN, "next", "k32_key_read")


@on_each_board()
async def i2c_bus(b: Bench) -> None:
    table = {
        "address": 0x48,
        "registers": {0xFE: [1, 2]},
        "values": {"t": {"register": 0, "bytes": 2, "scale": 16}},
    }
    await b.plug({"table": normalized("table", table)})
    await b.put("parts/twin", normalized("twin", table), 409)
    await b.put("parts/twin", normalized("twin", table) | {"address": 128}, 400)
    await b.put("parts/table", {"t": -1.5})
    for wrong in ({"t": 1, "u": 1}, {"t": "1"}, {"state": "odd"}, [1]):
        await b.put("parts/table", wrong, 400)
    await b.put("parts/other", {}, 404)
    await b.start("a", "esp32.io/i2c-bus-0", i2c_bus_0="sda=1, scl=2, hz=10000")
    await b.expect_pin(1, mode="i2c")
    await b.expect(0, "a", "esp32_i2c_write", 0, 0x48, 0, 0)
    await b.expect(NODEV, "a", "esp32_i2c_write", 0, 0x49, 0, 0)
    await b.expect(2, "a", "esp32_i2c_write", 0, 0x48, BUFFER, 2, data=b"\xfd\x09")
    await b.expect(1, "a", "esp32_i2c_read", 0, 0x48, BUFFER, 1)
    await b.expect(5, "a", "k32_i2c_transfer", 0, 0x48, BUFFER, 1, BUFFER, 5, data=b"\xfd")
    b.s.expect("registers", b.buffer[:5], b"\x09\x01\x02\xff\xe8")
    await b.expect(PERM, "a", "esp32_i2c_read", 1, 0x48, BUFFER, 1)
    await b.expect(INVAL, "a", "esp32_i2c_read", 0, 0x80, BUFFER, 1)
    await b.expect(FAULT, "a", "esp32_i2c_read", 0, 0x48, MEMORY, 1)
    await b.expect(200, "a", "esp32_i2c_read", 0, 0x48, BUFFER, 200)  # it takes longer than the timeout
    await b.expect(TIMEOUT, "a", "k32_i2c_transfer", 0, 0x48, BUFFER, 556, BUFFER, 556)
    await b.expect(INVAL, "a", "esp32_i2c_write", 0, 0x48, 0, 2049)
    for state, own, other in (
        ("absent", NODEV, NODEV),
        ("slow", TIMEOUT, NODEV),
        ("stuck", TIMEOUT, TIMEOUT),
        ("ok", 1, NODEV),
    ):
        await b.put("parts/table", {"state": state})
        await b.expect(own, "a", "esp32_i2c_read", 0, 0x48, BUFFER, 1)
        await b.expect(other, "a", "esp32_i2c_write", 0, 0x49, 0, 0)
    b.s.observe("parts", (await b.remote.state())["parts"])


@on_each_board()
async def i2c_by_address(b: Bench) -> None:
    await b.plug(from_option("pahub,bme688@2,bme688@5"))
    await b.put("parts/bme688-2", {"temperature_c": 30, "humidity_pct": 61.5})
    await b.put("parts/bme688", {"temperature_c": 86}, 400)
    for name, channel in (("a", 2), ("b", 5)):
        await b.start(name, i2c_device=f"bus=0,addr=0x77,mux=0x70:{channel}")
    await b.expect_unschedulable("I2C address 0x77 is in use", i2c_device="addr=0x77")
    await b.expect_unschedulable("I2C bus 0 is in use", "esp32.io/i2c-bus-0")
    for name, degrees in (("a", 22), ("b", 30)):
        await b.expect(4, name, "esp32_i2c_write", 0, 0x77, BUFFER, 4, data=b"\x71\x20\x74\x55")
        await b.expect(17, name, "k32_i2c_transfer", 0, 0x77, BUFFER, 1, BUFFER, 17, data=b"\x1d")
        raw = int.from_bytes(b.buffer[5:8], "big") >> 4
        b.s.expect("temperature", round((raw / 16384 - 26000 / 1024) * 25600 / 5120, 2), degrees)
    await b.expect(PERM, "a", "esp32_i2c_write", 0, 0x70, 0, 0)
    await b.put("parts/bme688", {"state": "slow"})
    probes = await asyncio.gather(*(b.call(name, "esp32_i2c_write", 0, 0x77, 0, 0) for name in "ab"))
    b.s.expect("I2C results of a slow part and a working one", probes, [TIMEOUT, 0])
    await b.delete("a")
    await b.expect(0, "b", "esp32_i2c_write", 0, 0x77, 0, 0)


@on_each_board()
async def scale_and_reader(b: Bench) -> None:
    async def write(address: int, *frames: str) -> None:
        for data in map(bytes.fromhex, frames):
            await b.expect(len(data), "a", "esp32_i2c_write", 0, address, BUFFER, len(data), data=data)

    async def read(address: int, register: int, count: int) -> bytes:
        await b.expect(
            count, "a", "k32_i2c_transfer", 0, address, BUFFER, 1, BUFFER, count, data=bytes([register])
        )
        return b.buffer[:count]

    await b.plug(from_option("miniscale,rfid"))
    await b.start("a", "esp32.io/i2c-bus-0")
    await b.put("parts/miniscale", {"weight_g": 100.25})
    await write(0x26, "5001", "30010203")
    await b.put("parts/miniscale", {"weight_g": 90})
    b.s.expect("centigrams", (await read(0x26, 0, 256))[0x60:0x64], struct.pack("<i", -1025))
    await b.put("parts/miniscale", {"tag": "none"}, 400)
    for wrong in ("", "1a2b3c", "1a2b3c4g", 11223344, None):
        await b.put("parts/rfid", {"tag": wrong}, 400)
    await b.put("parts/rfid", {"tag": "04A1B2C3D4E580"})
    await write(0x28, "010f", "1483", "1540", "2a80", "010c")
    # The CRC settings, a frame, its framing, and the answer.
    for crc, frame, framing, answer in (
        ("00", "52", "80", ""),
        ("00", "26", "87", "4400"),
        ("00", "9320", "80", "8804a1b29f"),
        ("80", "93708804a1b29f", "80", "04"),
        ("00", "9520", "80", "c3d4e58072"),
        ("80", "9570c3d4e58072", "80", "00"),
        ("00", "500057cd", "80", ""),
        ("00", "26", "87", ""),
        ("00", "52", "87", "4400"),
    ):
        await write(0x28, f"12{crc}", f"13{crc}", "047f", f"09{frame}", f"0d{framing}")
        b.s.expect(
            f"interrupt flags after frame {frame}", await read(0x28, 0x04, 1), b"\x60" if answer else b"\x41"
        )
        b.s.expect(f"response to frame {frame}", (await read(0x28, 0x09, 6)).hex(), answer.ljust(12, "0"))
    await write(0x28, "091234", "0103")
    b.s.expect("CRC", await read(0x28, 0x22, 1) + await read(0x28, 0x21, 1), b"\x26\xcf")
    b.s.observe("parts", (await b.remote.state())["parts"])


@on_each_board()
async def uart_and_infrared(b: Bench) -> None:
    await b.put("uart/1", b"early", 404)
    await b.start("a", "esp32.io/uart-1", uart_1="baud=1000000,buffer=256")
    sent = bytes(range(200)) * 2
    await b.expect(400, "a", "esp32_uart_write", 1, BUFFER, 400, data=sent)
    b.s.expect("bytes sent on the UART", (await b.remote.state())["uart"], {"1": sent[-256:].hex()})
    await b.put("uart/1", sent)
    for wanted, received in ((6, 6), (999, 250), (1, 0)):
        await b.expect(received, "a", "esp32_uart_read", 1, BUFFER, wanted)
    for _ in range(3):  # a slow request could hide one read that does not wait
        began = time.monotonic()
        await b.call("a", "esp32_uart_read", 1, BUFFER, 1)
        waited_ms = 1000 * (time.monotonic() - began)
        b.s.expect("an empty read waits for input", waited_ms >= HARDWARE_LIMITS.uart_read_ms / 2)
    await b.expect(PERM, "a", "esp32_uart_write", 0, BUFFER, 1)
    await b.expect(FAULT, "a", "esp32_uart_read", 1, MEMORY, 1)
    await b.delete("a")
    await b.start("b", "esp32.io/rmt-tx", rmt_tx="pin=2,carrier=36000")
    durations = [9000, 65535, 560, 1, 40000]
    await b.expect(6, "b", "esp32_rmt_send", BUFFER, 6, data=struct.pack("<6H", *durations, 99))
    b.s.expect(
        "infrared frame",
        (await b.remote.state())["infrared"],
        {"pin": 2, "duty": 33, "carrier": 36000, "durations": durations},
    )
    for count, data in ((0, b""), (513, b""), (2, b"\1\0\0\0"), (8, b"\xff" * 16)):
        await b.expect(INVAL, "b", "esp32_rmt_send", BUFFER, count, data=data)
    await b.expect(FAULT, "b", "esp32_rmt_send", MEMORY - 1, 1)


@on_each_board("speaker")
async def speaker(b: Bench) -> None:
    await b.start("a", "hardware.kube32.io/speaker")
    before = (await b.remote.state())["audio"]
    for tone in ((440, 120, 60), (99999, 1, 500), (0, 9, 9), (9, 0, 9), (9, 9, 0)):
        await b.expect(0, "a", "k32_tone", *tone)
    await b.expect(
        500, "a", "k32_audio_play", BUFFER + 1, 500, 22050, 77, data=random.Random(1).randbytes(1024)
    )
    await b.expect(INVAL, "a", "k32_audio_play", BUFFER, 1, 7999, 50)
    await b.expect(FAULT, "a", "k32_audio_play", BUFFER, 513, 8000, 50)
    state = await b.remote.state()
    b.s.expect("tones", state["speaker"]["tones"][-2:], [{"hz": 440, "ms": 120}, {"hz": 8000, "ms": 1}])
    count = state["audio"]["samples"] - before["samples"]
    b.s.expect("number of audio samples", count, 121 * 16 + 500)
    # A CRC is linear, so this removes the effect of earlier sounds.
    b.s.observe("waveform", state["audio"]["crc32"] ^ zlib.crc32(bytes(2 * count), before["crc32"]))


@on_each_board()
async def pwm_outputs(b: Bench) -> None:
    """A board has a fixed number of them, also at one frequency."""
    *first, last = b.layout.free[: HARDWARE_LIMITS.pwm_outputs + 1]
    if len(first) < HARDWARE_LIMITS.pwm_outputs:
        return
    await b.start("a", " ".join(f"esp32.io/gpio-{pin}" for pin in (*first, last)))
    for pin in first:
        await b.expect(0, "a", "k32_pwm_set", pin, 50, 100)
    await b.expect(ABI.errors["K32_ERR_BUSY"], "a", "k32_pwm_set", last, 50, 100)
    await b.expect(0, "a", "esp32_gpio_set_mode", first[0], 0)
    await b.expect(0, "a", "k32_pwm_set", last, 50, 100)
