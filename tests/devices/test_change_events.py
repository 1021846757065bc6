"""Every kind of driver publishes each change of an output when it happens."""

import pytest

from kube32.wasm.interlocks import Interlocks
from tests.devices import drivers
from tests.devices.commands import OFF, ON
from tests.devices.idle_rig import settled

RELAYS = f"{drivers.PINS}    driver.outputs('a', 'b')(lambda at, on: pins[at](on))\n"
BLOCK = {"action": "block", "rule": "leak", "file": "well"}
UART_MS = 1  # the write to a serial relay takes that long
OUTPUTS = {
    **{kind: (kind, "/", "on") for kind in ("switch", "light", "flag", "python-pin", "python-bus")},
    "python-action": ("python-0.4.0-pin", "/", "on"),
    "python-named": (RELAYS, "/outputs/a", "a"),
    "python-named-bus": ("python-valve-later-bus", "/outputs/zone", "zone"),
    "python-declared": ("python-valve-declared-bus", "/outputs/zone", "zone"),
}
each_output = pytest.mark.parametrize(("kind", "path", "name"), OUTPUTS.values(), ids=OUTPUTS)


@each_output
def test_a_pulse_gives_two_events(kind, path, name):
    device = settled(kind)
    for length_ms in (1, 20, 100):
        device.request(f"POST {path}", ON | {"for_s": length_ms / 1000})
        device.run(0.5)
        on, (off_ms, _) = device.changes(name)
        assert on == (0, True)
        assert 0 <= off_ms - length_ms <= UART_MS * kind.endswith("-bus")
        device.mark()


@each_output
def test_commands_and_blocks_between_two_ticks_are_all_published(kind, path, name):
    device = settled(kind)
    for command in (ON, OFF, ON, BLOCK, BLOCK | {"action": "release"}):
        device.request(f"POST {path}", command)
    assert [level for _, level in device.changes(name)] == [True, False, True, False, True]


@each_output
def test_the_end_of_a_time_limit_is_published_with_the_next_early_tick(kind, path, name):
    device = settled(kind)
    device.request(f"POST {path}", ON | {"for_s": 0.503})
    device.run(1)
    on, (off_ms, _) = device.changes(name)
    assert on == (0, True)
    assert 503 <= off_ms < 513


@pytest.mark.parametrize("output", ["switch", "python-pin", "python-named"])
def test_a_new_command_does_not_hide_that_the_node_has_ended_a_limit(output):
    kind, path, name = OUTPUTS[output]
    device = settled(kind)
    device.request(f"POST {path}", ON | {"for_s": 0.5})
    device.now += 0.502
    assert device.is_on is False
    device.request(f"POST {path}", ON)
    assert device.changes(name) == [(0, True), (502, False), (502, True)]


def test_a_slow_reading_does_not_delay_the_event():
    device = settled("python-bus")
    device.sense("slow")
    device.send(ON)
    assert device.changes() == [(0, True)]


def test_the_loser_of_an_interlock_is_published_before_the_winner():
    device = settled(RELAYS, env={"DEVICE_GUARDS": "motor:relay.a,relay.b"}, node=Interlocks())
    device.request("POST /outputs/a", ON)
    device.request("POST /outputs/b", ON)
    assert device.changes("a") == [(0, True), (0, False)]
    assert device.changes("b") == [(10, True)]


def test_one_event_covers_all_outputs_of_a_command():
    device = settled(drivers.GARDEN["declared"])
    device.send({"action": "set", "lawn": True})
    device.mark()
    device.send({"action": "set", "lawn": False, "beds": True})
    shown = {(event["readings"]["lawn"], event["readings"]["beds"]) for _, event in device.timeline[1:]}
    assert shown == {(False, True)}


def test_a_level_that_a_failed_command_takes_back_is_published():
    source = """
    def switch(index, on):
        if on and pins[1 - index]():
            raise OSError("overload")
        pins[index](on)
    driver.outputs("a", "b")(switch)
    """
    device = settled(drivers.PINS + source)
    assert device.send({"action": "set", "a": True, "b": True})["error"] == "overload"
    assert device.changes("a") + device.changes("b") == [(0, True), (0, False)]


def test_an_event_that_fails_does_not_interrupt_a_pulse():
    source = """
    import kube32._driver_core as core
    usual, errors = core.publish, []
    def publish():
        if errors:
            raise errors.pop()
        usual()
    core.publish = publish
    driver.output(lambda on: (uart.write("ON;" if on else "OFF;"), on and errors.append(MemoryError())))
    """
    device = settled("    from kube32 import driver\n    uart = driver.uart()" + source)
    assert device.send(ON, for_s=0.01)["ok"]
    assert device.board.uarts[1].sent.endswith(b"ON;OFF;")


def test_a_python_driver_offers_a_large_report_before_its_notice():
    device = settled(f"{RELAYS}    driver.readings(note='text')(lambda: dict(note='x' * 1100))")
    device.timeline.clear()
    device.request("POST /outputs/a", ON | {"for_s": 0.001})
    events = [event.get("more") or event["readings"]["a"] for _, event in device.timeline]
    assert events == [True, True, False, True]
    assert device.events[-1] == {"ok": True, "more": True}


def test_the_notice_of_a_large_report_in_c_has_the_levels():
    source = r"""
        #define HAS_OUTPUT
        #define BUFFER_BYTES 4096
        #define DESCRIPTION "\"readings\":{\"note\":\"text\"},\"actions\":[]"
        #include "runtime/sensor.h"
        static const char *set_level(uint32_t percent) { (void)percent; return 0; }
        static const char *measure(void) { return 0; }
        static void put_readings(void) {
            put("\"note\":\"");
            for (int i = 0; i < 1100; i++)
                put("x");
            put("\"");
        }
    """
    device = settled(drivers.compile_c(lambda _: source))
    device.send(ON, for_s=0.001)
    device.run(0.1)
    on, (off_ms, _) = device.changes()
    assert on == (0, True)
    assert 1 <= off_ms <= 10
    assert device.events[-1] == {"ok": True, "more": True, "output": {"on": False}}
