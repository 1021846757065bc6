"""More hardware: assigned buses, I2C discovery, saved outputs, keyboard focus, and boards that the cluster lacks."""

import asyncio
from contextlib import closing
from typing import Any

from kube32.client import saved_outputs
from kube32.conformance import pods, workers
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.errors import Skipped
from kube32.conformance.remote_calls import BUFFER, MEMORY
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.side import Node
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import ABI
from kube32.contract.hardware import NAMES
from kube32.model.hardware.parts import from_option
from kube32.model.objects import Obj, labels_of
from kube32.model.output_levels import PinLevel
from kube32.system.loop import open_unix_connection

PERM, AGAIN, FAULT, INVAL, NOENT, BUSY = (
    ABI.errors[f"K32_ERR_{name}"] for name in ("PERM", "AGAIN", "FAULT", "INVAL", "NOENT", "BUSY")
)
_ALT_TAB = b"\x90\t"
_KEYBOARD, _DISPLAY = "hardware.kube32.io/keyboard", "hardware.kube32.io/tft-display"


@on_each_board()
async def assigned_buses(b: Bench) -> None:
    """A pod that asks for any bus gets a free one, and no pin twice."""
    for cause, resources, settings in (
        ("esp32.io/gpio-99", "esp32.io/gpio-99", {}),
        ("bus", "esp32.io/i2c-bus-1", {}),
        ("I2C bus 1", "", {"i2c_device": "bus=1,addr=0x40"}),
    ):
        await b.expect_unschedulable(cause, resources, **settings)
    await b.start("a", "esp32.io/i2c")
    b.s.observe("pins of the bus", [pin for pin in (await b.remote.state())["pins"] if pin["owners"]])
    await b.expect(ABI.errors["K32_ERR_NODEV"], "a", "esp32_i2c_write", 0, 0x48, 0, 0)
    await b.expect_unschedulable("could not allocate", "esp32.io/i2c")
    await b.delete("a")
    for name, resources in (("serial", "esp32.io/uart"), ("analog", "esp32.io/adc")):
        await b.start(name, resources)
        b.s.observe(f"pins of {name}", [pin for pin in (await b.remote.state())["pins"] if pin["owners"]])
        await b.delete(name)


@scenario()
async def invalid_settings(s: Session) -> None:
    for setting in (
        "bus=0",
        "addr=0x40,mux=0x70",
        "addr=0x40,channel=1",
        "addr=0x40,sda=1",
        "addr=0x70,mux=0x70:1",
        "addr=x",
        "size=1",
    ):
        pod = await pods.template(s, "a")
        pod["metadata"] = {"name": "a", "annotations": {"kube32.io/i2c-device": setting}}
        await s.compare(setting, 422, "POST", f"{s.path('Pod')}?dryRun=All", pod)
    pod = await pods.template(s, "a", container={"resources": {"limits": {"esp32.io/uart-1": "1"}}})
    pod["metadata"] = {"name": "a", "annotations": {"kube32.io/uart-1": "wired=0,,tx=1,rx=2"}}
    await s.compare("pins of an unwired bus", 422, "POST", f"{s.path('Pod')}?dryRun=All", pod)


@on_each_board()
async def saved_outputs_and_arguments(b: Bench) -> None:
    """Only the pod or owner that saved a pin's value can load it."""
    await b.start("a", "esp32.io/gpio-1 esp32.io/gpio-input-0")
    for result, function, *arguments in (
        (NOENT, "k32_gpio_load", 1),
        (INVAL, "k32_gpio_save", 1, -1),
        (PERM, "k32_gpio_save", 0, 1),
        (0, "k32_gpio_save", 1, 7),
        (0, "k32_gpio_save", 1, 7),
        (7, "k32_gpio_load", 1),
        (INVAL, "k32_gpio_timeout", 1, 0, 2**31 - 1),
        (PERM, "k32_adc_millivolts", 0),
        (PERM, "k32_pulse_count", 2, 0, 0, BUFFER),
        (FAULT, "k32_pulse_count", 1, 0, 0, MEMORY - 1),
        (INVAL, "k32_pulse_count", 1, 2, 0, BUFFER),
        (PERM, "k32_pulse_capture", 0, 1, 100, 1, BUFFER, 1),
        (INVAL, "k32_pulse_capture", 1, 100, 100, 1, BUFFER, 1),
        (FAULT, "k32_pulse_capture", 1, 0, 100, 1, MEMORY - 1, 1),
        (PERM, "k32_onewire_transfer", 0, 0, 0, 0, 0, 0),
        (FAULT, "k32_onewire_transfer", 1, 0, MEMORY, 1, 0, 0),
        (INVAL, "k32_onewire_transfer", 1, 4, 0, 0, 0, 0),
        (0, "k32_pwm_set", 1, 50, 100),
        (0, "esp32_gpio_write", 1, 1),
    ):
        await b.expect(result, "a", function, *arguments)
    await b.expect_pin(1, mode="output", level=1)
    await b.delete("a")
    await b.start("a", "esp32.io/gpio-1")
    await b.expect(NOENT, "a", "k32_gpio_load", 1)


@on_each_board()
async def saved_outputs_in_backups(b: Bench) -> None:
    """The node lists the number that a pod has saved with a pin, and the pod loads one that a restore has written."""
    s = b.s
    await b.start("a", "esp32.io/gpio-1")
    await b.expect(0, "a", "k32_gpio_save", 1, 7)
    holder = (await s.call("GET", s.path("Pod", "a")))["metadata"]["uid"]
    listed = await saved_outputs.read(s.side.client, b.node) or []
    s.expect("the node lists the number", PinLevel(1, holder, 7) in listed)
    await saved_outputs.write(s.side.client, b.node, PinLevel(1, holder, 60))
    await b.expect(60, "a", "k32_gpio_load", 1)
    path = s.path("Node", b.node, "proxy/savedOutputs")
    for line in (
        b"",
        b"1 a",
        b"49 a 1",
        b"1 a -1",
        b"1 a 2147483648",
        b"1 a\nb 1",
        b"1 " + b"a" * 100 + b" 1",
    ):
        await s.compare(f"the line {line[:20]!r}", 400, "PUT", path, line, {"Content-Type": "text/plain"})
    await b.expect(60, "a", "k32_gpio_load", 1)


@on_each_board("keyboard")
async def focus(b: Bench) -> None:
    """The newest app has the keys and the screen. Alt+Tab and an app's end pass them on."""
    switch = ABI.constants["K32_MOD_ALT"] | ABI.constants["K32_KEY_TAB"]

    async def reads(pod: str, *events: int) -> None:
        found = [await b.call(pod, "k32_key_event") for _ in range(len(events) + 1)]
        b.s.expect(f"keys of {pod}", found, [*events, AGAIN])

    async def can_draw(pod: str) -> bool:
        await b.expect(0, pod, "k32_display_rect", 0, 0, 1, 1, 0xFFFF)
        return any((await b.remote.screen(await b.remote.state())).pixels)

    for name in ("old", "new"):
        await b.start(name, f"{_KEYBOARD} {_DISPLAY}")
    await b.remote.type(b"a")
    await reads("old")
    await reads("new", ord("a"))
    b.s.expect("which pods can draw", [await can_draw("old"), await can_draw("new")], [False, True])
    await b.remote.type(_ALT_TAB + b"b")
    await reads("new")
    await reads("old", switch, ord("b"))
    await b.remote.type(b"unread" + _ALT_TAB)
    await b.s.until(
        "the focus to leave an app that reads no keys",
        lambda: b.call("new", "k32_key_event"),
        lambda key: key == switch,
    )
    await b.delete("new")
    await reads("old", switch)
    b.s.expect("the remaining pod can draw", await can_draw("old"))


async def _temporary_board(s: Session, board: str, *options: str) -> Bench:
    worker = await workers.join(s, "--ephemeral", "--hardware", board, *options)
    facts = [
        await s.call("GET", s.path("Node", worker.name, f"proxy/{name}")) for name in ("capacity", "hardware")
    ]
    return Bench(s, Node(await s.get("Node", worker.name), *facts))


@scenario(disruptive=True)
async def cardputer_adv(s: Session) -> None:
    """Its keyboard and codec are I2C parts. Discovery labels the node with the addresses that respond."""
    b = await _temporary_board(s, "cardputer-adv")

    def found(node: Obj) -> dict[str, Any]:
        prefix = NAMES.label_i2c_prefix
        return {
            key.removeprefix(prefix): value
            for key, value in labels_of(node).items()
            if key.startswith(prefix)
        }

    await b.plug(from_option("sht4x,pahub,bme688@2"))
    await b.create("seeker", bound=False, selector={f"{NAMES.label_i2c_prefix}77": "bus-0.mux-70.2"})
    await s.wait(
        "Pod", "seeker", "to name the label", lambda pod: f"{NAMES.label_i2c_scan}=0x70" in str(pod["status"])
    )
    await s.patch("Node", b.node, metadata={"labels": {NAMES.label_i2c_scan: "0x70"}})

    await b.start("a", f"{_KEYBOARD} hardware.kube32.io/speaker")
    await b.remote.type(b"aZ\x11\x84s")
    s.expect(
        "keys", [await b.call("a", "k32_key_event") for _ in range(5)], [0x61, 0x15A, 0x211, 0x473, AGAIN]
    )
    await b.expect(0, "a", "k32_tone", 440, 10, 50)
    s.expect("tones", (await b.remote.state())["speaker"]["tones"], [{"hz": 440, "ms": 10}])
    expected = {"44": "bus-0", "70": "bus-0", "77": "bus-0.mux-70.2"}
    await s.wait("Node", b.node, f"to have the addresses {expected}", lambda node: found(node) == expected)
    await pods.ready(s, "seeker")
    await b.expect_warnings()


@scenario(disruptive=True)
async def plain_led(s: Session) -> None:
    """It shows that the node is Ready until a pod takes it, and has one color. PWM timers are limited."""
    b = await _temporary_board(s, "xiao-s3")
    await s.until("the status LED", b.remote.state, lambda state: state["led"]["color"] == "#ffffff")
    pins = b.layout.free[:7]
    await b.start("a", " ".join(["hardware.kube32.io/led", *(f"esp32.io/gpio-{pin}" for pin in pins)]))
    for color, shown in ((0, "#000000"), (0x000100, "#ffffff")):
        await b.expect(0, "a", "k32_led_set", 0, color)
        s.expect("color", (await b.remote.state())["led"]["color"], shown)
    frequencies = {pin: (50 + pin, 1) for pin in pins}  # each needs its own timer
    counters = dict.fromkeys(pins, (0, 0, BUFFER))
    for function, arguments in (("k32_pwm_set", frequencies), ("k32_pulse_count", counters)):
        results = [await b.call("a", function, pin, *arguments[pin]) for pin in pins]
        s.expect(f"{function} on the first and the last pin", (results[0], results[-1]), (0, BUSY))
        s.observe(function, results)
        for pin in pins:
            await b.call("a", "esp32_gpio_set_mode", pin, 2)
    await b.put("keys", b"x", 404)
    await b.expect_unschedulable("hardware.kube32.io/keyboard", _KEYBOARD)


@scenario(disruptive=True, may_skip=True)
async def self_test(s: Session) -> None:
    """The console's SELFTEST uses every device, until a pod needs one. The simulator has no console."""
    if s.side.label != "tested":
        return
    if tuple(s.side.worker_program) == SIMULATOR:
        raise Skipped("needs KUBE32_K32NODE, the path of a k32node")
    socket = s.settings.folder / f"{s.namespace.rpartition('-')[2]}.tty"  # a socket's path is short
    b = await _temporary_board(s, "cardputer", "--console", str(socket))
    reader, writer = await open_unix_connection(socket)

    async def command(text: str) -> str:
        writer.write(f"K32_CMD:{text}\r".encode())
        lines = ""
        while "K32_OK:" not in lines and "K32_ERR" not in lines:
            lines += (await asyncio.wait_for(reader.readuntil(), s.settings.timeout_s)).decode()
        return lines

    with closing(writer):
        s.expect("a key without a listener is refused", "K32_ERR" in await command("KEY:a"))
        s.expect("the report names the board", "board=cardputer" in await command("SELFTEST"))
        await s.until("the beep", lambda: command("SELFTEST"), lambda report: "colors=ok" in report)
        s.expect("too many keys are refused", "K32_ERR" in await command(f"KEY:{'a' * 100}"))
        await command("KEY:hello")
        await s.call("PUT", s.path("Node", b.node, "proxy/hardware/pins/0"), b"low")
        wanted = ("drawing=ok", "beep=ok", "keys=hello", "button=pressed", "batteryPercent=")
        await s.until(
            f"{wanted}", lambda: command("SELFTEST"), lambda report: all(one in report for one in wanted)
        )
        state = await b.remote.state()
        screen = await b.remote.screen(state)
        s.expect("the screen shows the colors and the keys", screen.shows("green") and screen.shows("hello"))
        s.expect("tones", state["speaker"]["tones"], [{"hz": 880, "ms": 200}])
        await b.start("a", _DISPLAY)
        s.expect("it is refused while a pod has a device", f"{s.namespace}/a" in await command("SELFTEST"))
