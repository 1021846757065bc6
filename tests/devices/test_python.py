"""What only kube32.driver has: drivers of 0.4.0 as outputs, entities, exact totals, frames and waiting readings."""

import pytest

from kube32.hardware.peers import Peer
from tests.devices.rig import Driver

ON, OFF, SET = {"action": "set", "on": True}, {"action": "set", "on": False}, {"action": "set"}
BLOCK = {"action": "block", "rule": "dry run"}
APPLIANCE = """
    from kube32 import driver, state
    uart, values = driver.uart(timeout=0), {"on": False, "mode": "auto", "target_pct": 50}
    driver.entity("mode", "select", options=["auto", "empty"])
    driver.entity("target_pct", "number", "humidity", min=30, max=80)

    @driver.readings(on="bool", mode="text", target_pct="%")
    def read():
        if uart.read():  # its own button
            values["on"] = True
        return values

    @driver.action("set", on=bool, mode=str, target_pct=int)
    def change(**members):
        if members.get("on") and values["mode"] == "empty":
            raise ValueError("the tank is empty")
        if "on" in members:
            uart.write("ON;" if members["on"] else "OFF;")
        values.update(members)

    @driver.action("count")
    def count():
        state.save(state.load(0) + 1)
        print("count", state.load())
"""


def readings(device):
    return device.request("GET /").get("readings")


def sensor(body, units='value="C"', before="", **options):
    source = f"from kube32 import driver\n{before}\n@driver.readings({units})\ndef read():\n    {body}"
    return Driver(source, **options)


def test_a_part_that_turns_itself_on_is_limited_and_blocked():
    device = Driver(APPLIANCE, max_on_s=3)
    port = device.board.uarts[1]
    port.receive(b"!")
    device.run(3.5)
    assert (port.sent, readings(device)["on"], device.request("GET /")["manual_at"] > 0) == (
        b"OFF;",
        True,
        True,
    )
    device.run(1)
    assert (port.sent, readings(device)["on"]) == (b"OFF;" * 2, False)
    device.send(BLOCK)
    port.receive(b"!")
    device.run(1.3)
    assert port.sent == b"OFF;" * 4


def test_a_part_that_ignores_off_is_shown_as_on_and_gets_it_again():
    device = Driver(APPLIANCE.replace("if uart.read():", "if True:"))
    device.run(3.5)
    assert readings(device)["on"] is True
    assert device.board.uarts[1].sent.count(b"OFF;") in (4, 5)


def test_a_refused_command_changes_nothing():
    device = Driver(APPLIANCE)
    for members in ({"mode": "dry"}, {"target_pct": 81}, {"target_pct": 40.5}, {"target_pct": 1e39}):
        assert (device.send(ON, **members)["ok"], device.status) == (False, 400)
    assert device.send(SET, mode="empty")["readings"]["mode"] == "empty"
    assert (device.send(ON)["error"], device.status) == ("the tank is empty", 400)
    device.send(SET, mode="auto")
    device.run(3)
    assert (device.is_on, readings(device)["on"]) == (False, False)
    assert device.send(ON, target_pct=45)["readings"] == {"on": True, "mode": "auto", "target_pct": 45}


def test_restore_shares_the_saved_state_of_0_4_0_with_the_driver():
    device = Driver(APPLIANCE, state=b"7", restore="true")
    device.send(ON)
    device.send({"action": "count"})
    device = device.restarted(restore="true")
    device.send({"action": "count"})
    assert (device.is_on, device.log) == (True, ["count 9"])
    assert device.restarted().state == b"9"


def test_a_driver_of_0_4_0_keeps_its_own_members_settings_and_first_level():
    device = Driver(
        """
        from kube32 import driver
        from machine import Pin
        relay = Pin(driver.pin(), Pin.OUT, value=driver.setting("initial", 0))
        driver.readings(on="bool")(lambda: {"on": bool(relay.value())})

        @driver.action("set", on=bool, speed=int, for_s=float)
        def change(on, speed, for_s=0):
            print(on, speed, round(for_s))
            relay.value(on)
        """,
        env={"I2C_ADDR": "", "UART1_BAUD": ""},
        initial=7,
    )
    assert device.is_on and readings(device)["on"]
    assert not device.send(OFF)["ok"]  # it needs a speed
    assert device.send(ON, speed=1, for_s=0)["ok"]
    device.log.clear()
    device.expect_pulse(ON | {"speed": 2, "for_s": 3}, 3)
    assert device.log == ["True 2 3", "False 2 0"]


def test_entities_and_levels_are_described():
    described = Driver(APPLIANCE, env={"CALIBRATION_TARGET_PCT": "0,0,1,0,2,water_l,L"}).request(
        "GET /describe"
    )
    assert (described["levels"], described["readings"]["water_l"]) == ({"water_l": "L"}, "L")
    assert described["entities"] == {
        "mode": {"type": "select", "options": ["auto", "empty"]},
        "target_pct": {"type": "number", "class": "humidity", "min": 30, "max": 80},
    }


@pytest.mark.parametrize(
    ("value", "before", "calibration", "text"),
    [
        (1431649718, "driver.entity('value', decimals=3, scaled=True)", "", "1431649.718"),
        (-5, "driver.entity('value', decimals=2, scaled=True)", "", "-0.05"),
        (21, "driver.entity('value', decimals=1)", "", "21"),
        (123456789, "", "0,0,1000,0,1,,", "123456.789"),
        (2e-5, "", "-1.5,0,1e-05,0,0.25,,", "-1.0"),
    ],
)
def test_a_total_keeps_its_digits(value, before, calibration, text):
    device = sensor(f"return dict(value={value})", before=before, env={"CALIBRATION_VALUE": calibration})
    assert readings(device) == {"value": float(text)}
    assert device.metrics().endswith(f'reading="value"}} {text}\n')


def test_a_long_report_is_announced_and_can_be_read_in_part():
    names = "names = {'temperature_%d_c' % n: 'C' for n in range(64)}"
    device = sensor("return dict.fromkeys(names, 21.5)", "**names", names)
    assert (device.events, len(readings(device))) == ([{"ok": True, "more": True}], 64)
    assert device.request("GET /?only=temperature_7_c,on")["readings"] == {"temperature_7_c": 21.5}


def test_a_name_cannot_forge_a_metric():
    with pytest.raises(Exception, match="is not a valid name"):
        sensor("pass", r"""**{'a"} 1\nb': ''}""")


@pytest.mark.parametrize(
    ("units", "config", "is_ok"),
    [('tag="uid"', {}, True), ('tag="uid"', {"max_age_s": 600}, False), ('tag="C"', {"max_age_s": 0}, True)],
)
def test_only_a_measurement_expires_by_default(units, config, is_ok):
    device = sensor("return news.pop() if news else None", units, "news = [{'tag': 1}]", **config)
    device.next_tick = device.now = device.now + 86400
    device.run(1)
    assert device.request("GET /")["ok"] == is_ok


@pytest.mark.parametrize(
    ("arguments", "chunks", "newest"),
    [
        ("", [b"%d\n" % n * 100 for n in range(15)] + [b"15\n1"], "15\n"),
        ("", [b"1\n", *[b"x" * 500] * 5, b"2\n"], "1\n"),
        ("b'$'", [b"A,1\n$GP", b"$GA,", b"2\n$"], "$GA,2\n"),
        ("b'BM', 5, check=lambda f: f[4] == f[2]", [b"\0BM1BM2.2B", b"M3.3BM4.5"], "BM3.3"),
        ("b'U', lambda f: f[1] - 48", [b"U0U", b"4a", b"bU9"], "U4ab"),
    ],
)
def test_frames_gives_the_newest_intact_frame_once(arguments, chunks, newest):
    before = f"frames = driver.frames(driver.uart(), {arguments})"
    body = "return (frame := frames.newest()) and {'value': frame.decode()}"
    device = sensor(body, 'value="text"', before, env={"DEVICE_INTERVAL_MS": "3000"})
    for chunk in chunks:
        device.board.uarts[1].receive(chunk)
        device.run(0.1)
    device.run(6.5 - 0.1 * len(chunks))
    assert [event["readings"]["value"] for event in device.events] == [newest]


@pytest.mark.parametrize("main", ["", "asyncio.run(asyncio.wait_for(asyncio.Event().wait(), 99))"])
def test_a_reading_may_be_async(main):
    device = Driver(f"""
        import asyncio
        from kube32 import driver
        values = [1, 2]

        @driver.readings(value="C")
        async def read():
            await asyncio.sleep(0.7)
            return dict(value=values.pop())
        {main}
    """)
    for expected in (None, {"value": 2}, {"value": 1}):
        assert readings(device) == expected, device.log
        device.run(1)
    device.until(lambda: device.request("GET /").get("error", "").startswith("IndexError"))


def test_no_action_or_timer_takes_the_reply_of_a_waiting_reading():
    device = Driver("""
        import time
        from kube32 import driver, every
        uart = driver.uart()

        def ask(request, seconds=0):
            uart.write(request)
            time.sleep(seconds)
            assert uart.read(1) == request[-2:-1]

        driver.output(lambda on: ask(b"ON;" if on else b"OFF;"))
        driver.readings(value="C")(lambda: ask(b"R?", 3) or {"value": 1})
        every(0.5)(lambda: ask(b"H?"))
    """)
    replies = (f"{each.hex()}:{each[-2:-1].hex()}" for each in (b"ON;", b"OFF;", b"R?", b"H?"))
    device.board.uart_peers[1] = Peer("", "\n".join(replies).encode())
    device.until(lambda: readings(device), 10)
    device.log.clear()
    device.run(1)
    began = device.now
    assert device.send(ON, for_s=1)["ok"] and device.is_on and device.now - began < 0.6
    device.run(1.3)
    assert not device.is_on
    device.run(7)
    assert device.log == [] and b"H?R?" in device.board.uarts[1].sent[-8:]


def test_only_a_renewal_waits_for_a_slow_reading():
    device = Driver("python-bus")
    device.sense("slow")
    device.run(1.5)
    for action in (OFF, BLOCK):  # the part may have been turned on by hand
        device.send(action)
    assert device.board.uarts[1].sent == b"OFF;" * 3
    first = device.request("GET /")["at"]
    for _ in range(3):
        device.run(2)
        report = device.send(BLOCK)
    assert report["at"] > first


def test_a_reading_with_slow_writes_leaves_time_for_requests():
    device = Driver(
        """
        from kube32 import driver
        uart = driver.uart()
        uart.init(1200)

        @driver.readings(temperature_c="C")
        def read():
            for _ in range(14):
                uart.write(bytes(60))  # for 0.5 s
            return {"temperature_c": 14}
        """,
        env={"DEVICE_INTERVAL_MS": "11000"},
    )
    longest_s, end = 0, device.now + 20
    while device.now < end:
        device.now += 0.1
        start = device.now
        device.exports["k32_tick"](device.store, 0)
        longest_s = max(longest_s, device.now - start)
    assert 0.5 <= longest_s < 1.5  # the rules wait 2 s
    assert device.request("GET /")["readings"] == {"temperature_c": 14}
