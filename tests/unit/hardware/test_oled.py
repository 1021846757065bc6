"""The drivers ssd1306 and sh1106 against their simulated parts, on a fake clock."""

import base64
import json
import random
import struct
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from tests.unit.hardware.rig import Running

from kube32.client.board import part_screens
from kube32.contract import ABI
from kube32.contract.hardware import LATIN1_FONT
from kube32.hardware.errors import IO
from kube32.hardware.parts import Parts
from kube32.model.hardware.parts import from_option
from kube32.model.hardware.screen import Screen
from kube32.project.device_settings import problem_of
from kube32.rules.zones import hex_table_of
from kube32.ui.hardware import frames

CHIPS = ["ssd1306", "sh1106"]


def healthy(**readings):
    return json.dumps({"device": "x", "ok": True, "readings": readings})


class Display(Running):
    """`reports` has the response of each Device's Service, or the result of a failed call."""

    def __init__(self, driver="ssd1306", reports=(), part=None, **config):
        self.reports, self.requests = dict(reports), []
        super().__init__(
            driver, part=part, env={"DEVICE_DRIVER": driver, "DEVICE_INTERVAL_MS": "10000"}, **config
        )
        self.run(1)

    def host(self, name, signature):
        def call(*a):
            self.requests.append(url := self.read(*a[2:4]).decode())
            report = self.reports.get(url.removeprefix("http://")[:-1], ABI.errors["K32_ERR_NOENT"])
            if isinstance(report, int):
                return report
            self.write(a[8], report.encode()[: a[9]])
            self.write(a[10], struct.pack("<I", len(report.encode())))
            return 200 if json.loads(report)["ok"] else 503

        return call if name == "k32_http_call" else super().host(name, signature)

    def hear(self, device, report):
        topic, payload = f"device.{device}".encode(), report.encode(errors="surrogateescape")
        at = self.exports["k32_alloc"](self.store, len(topic + payload))
        self.write(at, topic + payload)
        self.exports["k32_event"](self.store, at, len(topic), at + len(topic), len(payload))

    @property
    def pixels(self):
        return part_screens({"parts": self.board.parts.describe()})[self.part].pixels


def picture(*lines, height=64):
    """The pixels of lines, each a text or (text, size)."""
    screen, top = Screen(128, height), 0
    for text, size in (line if isinstance(line, tuple) else (line, 1) for line in lines):
        for column, character in enumerate(text):
            for y, row in enumerate(LATIN1_FONT[ord(character)]):
                for x in (x for x in range(5) if row << x & 0x10):
                    screen.fill((6 * column + x) * size, top + y * size, size, size, 0xFFFF)
        top += 8 * size
    return screen.pixels


@pytest.mark.parametrize("chip", CHIPS)
def test_every_pixel_of_a_layout(chip):
    lines = {
        "line1": "Küche {{1}} 0123456789 cut",
        "line2": "{air.temperature_c:.1f} °C",
        "line4": "ÿ~\xa0¡ four",
    }
    display = Display(chip, {"air": healthy(temperature_c=21.55)}, size2=3, size3=2, size4=2, **lines)
    assert display.pixels == picture("Küche {1} 0123456789 ", ("21.6 °C", 3), ("", 2), ("ÿ~ ¡ four", 2))
    assert display.events[-1]["readings"] == {"message": False}


def test_a_flipped_and_a_half_height_panel():
    upright = picture(("Hello", 4))
    assert Display(line1="Hello", size1=4, flip="true").pixels == upright[::-1]
    display = Display(line1="Hello", size1=4, height=32)
    assert display.pixels != upright
    display.set(height=32)
    assert display.pixels == picture(("Hello", 4), height=32)


@pytest.mark.parametrize(
    ("value", "suffix", "shown"),
    [
        ("22.00", "", "22.00"),
        ("0.15", ":.1f", "0.2"),
        ("-0.04", ":.1f", "0.0"),
        ("-7.05", ":.1f", "-7.1"),
        ("99.96", ":.1f", "100.0"),
        ("0.4", ":.0f", "0"),
        ("1013", ":.2f", "1013.00"),
        ("1.23456e5", ":.1f", "1.23456e5"),
        ("1" * 30, ":.4f", "1" * 21),
        ("true", "", "on"),
        ("false", ":.1f", "off"),
        ("true", ":geöffnet|zu", "geöffnet"),
        ("false", ":geöffnet|zu", "zu"),
        ("null", "", "--"),
        (r'"a,\"}\u00e9é€"', ":.1f", 'a,"}éé?'),
    ],
)
def test_formats(value, suffix, shown):
    report = f'{{"x": {{"v": 1}}, "readings" : {{"vv": [1, 2], "v": {value} , "w": 3}}, "ok": true}}'
    assert Display(reports={"a": report}, line1=f"{{a.v{suffix}}}").pixels == picture(shown)


def test_events_update_at_once_and_polling_finds_a_lost_device():
    reports = {"air": healthy(t=1, h=2), "air-2": healthy(t=3)}
    display = Display(reports=reports, line1="{air.t} {air.h}", line2="{air-2.t}")
    assert (display.pixels, display.requests) == (picture("1 2", "3"), ["http://air/", "http://air-2/"])
    display.hear("air", '{"ok":false,"error":"silent","readings":{"t":9}}')
    assert display.pixels == picture("-- --", "3")
    display.hear("air", healthy(t=4, h=5))
    assert display.pixels == picture("4 5", "3")
    display.reports = dict.fromkeys(reports, ABI.errors["K32_ERR_TIMEOUT"])
    display.run(10)
    assert (display.pixels, display.requests[2:]) == (picture("4 5", "--"), ["http://air-2/"])
    display.run(10)
    assert display.pixels == picture("-- --", "--")
    assert display.request("GET /")["ok"]


def test_damaged_reports_and_actions_do_no_harm():
    display, rng = Display(line1="{a.v:.4f} {a.v}", line2="{a.w:y|n}", line3="end"), random.Random(1)
    pieces = [*'{}[]",:\\-.9e ', "\\u", "\udcc3", "\udcf0\udc9f", "\0", "9" * 20, ""]

    def damaged(text):
        for _ in range(rng.randrange(4)):
            at = rng.randrange(len(text) + 1)
            text = text[:at] + rng.choice(pieces) + text[at + rng.randrange(3) :]
        return text

    for _ in range(150):
        display.hear("a", damaged('{"ok":true,"readings":{"v":-19.99995,"w":"\\u00e9é"}}'))
        body = damaged('{"action":"show","text":"a é\\n\\u00e9","size":3}').encode(errors="surrogateescape")
        at = display.exports["k32_alloc"](display.store, len(body) + 9)
        display.write(at, b"POST /\n\n" + body)
        display.exports["k32_handle"](display.store, at, len(body) + 8)
    display.send({"action": "show"})
    display.hear("a", healthy(v=1, w=True))
    assert display.pixels == picture("1.0000 1", "y", "end")
    assert display.read(display.memory_bytes, 4096) == bytes(4096)


def test_an_unknown_device_or_reading_is_logged_once():
    display = Display(reports={"air": healthy(t=1)}, line1="{air.temp} {ari.t}")
    display.run(30)
    assert display.pixels == picture("-- --")
    assert display.log == [f"no running Device has the reading {name}" for name in ("air.temp", "ari.t")]


def test_show_replaces_the_lines_for_a_time():
    display, show = Display(reports={"air": healthy(t=1)}, line1="{air.t}"), {"action": "show"}
    answer = display.send(show, text='Tür, "offen"\n{air t} 12345678901’ last', size=2, for_s=2)
    assert answer["readings"] == {"message": True}
    display.hear("air", healthy(t=2))
    display.run(1.7)
    assert display.pixels == picture(*((line, 2) for line in ("Tür,", '"offen"', "{air t}", "1234567890")))
    display.run(0.6)
    assert (display.pixels, display.events[-1]["readings"]) == (picture("2"), {"message": False})
    display.send(show, text=4.5)
    display.run(100)
    for wrong in (
        {"size": 5},
        {"size": 0},
        {"for_s": 0},
        {"text": []},
        {"txt": ""},
        {"text": "x" * 169},
        {"action": 1},
    ):
        assert not display.send(show | {"text": "no"} | wrong)["ok"]
        assert display.status == 400
    assert display.pixels == picture("4.5")
    display.send(show, text="é" * 100)
    assert display.pixels == picture(*["é" * 21] * 4, "é" * 16)
    display.send(show, text="")
    assert display.pixels == picture("1")


@pytest.mark.parametrize("chip", CHIPS)
def test_the_display_recovers_from_faults_and_from_an_unnoticed_power_loss(chip):
    display = Display(chip, line1="Hi")
    for state, error in (("absent", "the display does not answer"), ("stuck", "the bus is held low")):
        display.set(state=state)
        display.run(10)
        assert display.events[-1]["error"] == error
        display.set(state="ok")
        display.run(1.5)
        assert (display.pixels, display.events[-1]["ok"]) == (picture("Hi"), True)
    display.set(state="absent")
    display.set(state="ok")
    assert display.pixels == picture()
    display.run(10.3)
    assert display.pixels == picture("Hi")


async def test_the_virtual_board_gets_the_pixels_when_they_change():
    class Board:
        async def states(self):
            for text in ("a", "a", "b"):
                display.send({"action": "show"}, text=text)
                yield {"simulated": True, "parts": display.board.parts.describe()}

    display = Display()
    _, *lines = [json.loads(line) async for line in frames(Board())]
    assert lines[0]["state"]["display"] == {"width": 128, "height": 64}
    assert [base64.b64decode(line.get("pixels", "")) for line in lines] == [picture("a"), b"", picture("b")]


def test_the_wrong_driver_gives_no_picture():
    assert "another model" in Display("ssd1306", part="sh1106", line1="Hi").events[-1]["error"]
    assert Display("sh1106", part="ssd1306", line1="Hi").pixels == picture()


@pytest.mark.parametrize(
    ("config", "message"),
    [
        *(
            ({"line2": text}, "CONFIG_LINE2 must have fields")
            for text in ("{a}", "{a.b", "{", "{A.b}", "{.b}", "{a/b.c}", "{a.b:.5f}", "{a.b:x}")
        ),
        ({"line1": "5 €"}, "CONFIG_LINE1 must be one line of Latin-1"),
        ({"line1": "a\nb"}, "CONFIG_LINE1 must be one line"),
        ({"line1": "x" * 400, "line2": "x" * 81}, "CONFIG_LINE2 is too long"),
        ({"line1": "{a.b}" * 13}, "CONFIG_LINE1 has too many fields"),
        ({"size1": 2, "line8": "x"}, "CONFIG_LINE8 is below the screen"),
        ({"height": 32, "line5": "x"}, "CONFIG_LINE5 is below the screen"),
        ({"size3": 5}, "CONFIG_SIZE3 must be 1|2|3|4"),
    ],
)
def test_an_invalid_setting_is_named(config, message):
    with pytest.raises(AssertionError, match=message.replace("|", r"\|")):
        Display(**config)


def test_the_ssd1306_model_follows_the_data_sheet():
    def lit(*transfers):
        for data in transfers:
            assert parts.transfer(0x3C, bytes.fromhex(data), 0) == b""
        screen = part_screens({"parts": parts.describe()})["oled"]
        return {(x, y) for x in range(128) for y in range(64) if screen.pixel(x, y)}

    parts = Parts()
    parts.define("oled", from_option("ssd1306")["ssd1306"])
    assert not lit("00af"), "the charge pump is off"
    assert len(lit("808d8014")) > 3000, "the RAM holds noise"
    assert lit("0020", "0000", "40" + "00" * 1024, "4001") == {(127, 63)}
    assert lit("00a1c8", "00210506220102", "40010280") == {(127, 0), (5, 8), (6, 9), (5, 23)}
    assert lit("0048") == {(127, 56), (5, 0), (6, 1), (5, 15)}
    assert len(lit("00a7")) == 128 * 64 - 4
    assert [parts.transfer(0x3C, data, count) for data, count in ((b"\0\xff", 0), (b"\1", 0), (b"", 1))] == [
        IO
    ] * 3


def test_a_message_shows_the_present_values_of_its_fields():
    display = Display(reports={"air": healthy(t=21.55, on=True), "far": IO})
    display.send({"action": "show", "text": "{air.t:.1f} {air.on:ja|nein} {far.t}\n{air.x} {1.5} {{ {air.t"})
    display.run(0.3)
    assert display.pixels == picture("21.6 ja --", "{air.x} {1.5} {{", "{air.t")


def test_values_cannot_make_a_message_overflow():
    display = Display(reports={"a": healthy(t="x" * 30)})
    display.send({"action": "show", "text": "{a.t}" * 33})
    display.run(0.3)
    assert display.pixels == picture(*["x" * 21] * 8)


@pytest.mark.parametrize(
    ("value", "shown"),
    [(1013, "P=###"), (-101, "P=###"), (999, "P=999"), (999.5, "P=999"), ("1013", "P=101")],
)
def test_a_number_that_does_not_fit_is_not_shown_as_another(value, shown):
    display = Display(reports={"air": healthy(p=value)}, line1="P={air.p}", size1=4)
    assert display.pixels == picture((shown, 4))


class Clock(Display):
    unix_s = 0

    def host(self, name, signature):
        return (lambda: self.unix_s * 1000) if name == "k32_unix_time_ms" else super().host(name, signature)

    def at(self, unix_s):
        self.unix_s = unix_s
        self.run(0.6)
        return self.pixels


@pytest.mark.parametrize("name", ["America/Denver", "Africa/Casablanca", "Asia/Kathmandu", "Asia/Gaza"])
def test_a_display_agrees_with_zoneinfo(name):
    zone, dice, formats = ZoneInfo(name), random.Random(1), ["%H:%M", "%a %Y-%m-%d", "%I:%M:%S %p"]
    lines = {"line1": "{time}", "line2": f"{{time:{formats[1]}}}", "line3": f"{{time:{formats[2]}}}"}
    clock = Clock(utc_offsets=hex_table_of(zone), **lines)
    assert clock.pixels == picture("--", "--", "--")
    spring, leap_day = 1805014800, 1835438400
    for now in [spring - 1, spring, leap_day, *dice.sample(range(1704067200, 2840000000), 8)]:
        assert clock.at(now) == picture(*map(datetime.fromtimestamp(now, zone).strftime, formats)), now
    assert not clock.requests


@pytest.mark.parametrize(
    ("config", "cause"),
    [
        ({"line1": "{time:%Q}"}, "takes %Y"),
        ({"line1": "{time:%}"}, "takes %Y"),
        ({"utc-offsets": "Europe/Berlin!"}, "must come from deploy"),
    ],
)
def test_a_wrong_setting_is_named(config, cause):
    assert cause in problem_of({"driver": "ssd1306", "config": config})[1]
