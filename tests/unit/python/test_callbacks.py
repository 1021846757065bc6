"""When the callbacks of timers and pins run, what they see, and what they never interrupt."""

import textwrap

import pytest
from tests.unit.python.board_rig import BoardPod
from tests.unit.python.rig import Pod

pytestmark = pytest.mark.tier("medium")


HEAD = """
import machine, time
from machine import Pin, Timer
seen = []
def note(_=None):
    seen.append(time.ticks_ms())
def once(ms, callback=note):
    Timer(-1, mode=Timer.ONE_SHOT, period=ms, callback=callback)
def compute(ms):
    end = time.ticks_ms() + ms
    while time.ticks_ms() < end:
        pass
"""
PLACES = {
    "main": "work()",
    "special method": "class A:\n    def __getattr__(self, name): work()\nA().a",
    "task": "import asyncio\nasync def main(): work()\nasyncio.run(main())",
    "handler": "import kube32\nkube32.after(0, work)",
}


def program(text, place=None):
    return HEAD + textwrap.dedent(text) + "\n" + PLACES.get(place, "")


def printed(pod):
    return [line for line in pod.log if "cannot suspend" not in line]


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("pause", [1, 9, 500])
def test_a_timer_runs_on_time_in_every_sleep(place, pause):
    source = f"""
        def work():
            once(35)
            for _ in range({500 // pause}):
                time.sleep_ms({pause})
            print(seen[0])
    """
    assert 35 <= int(*printed(Pod(program(source, place)).run(600))) <= 45


@pytest.mark.parametrize("place", PLACES)
def test_an_edge_is_handled_in_a_short_sleep(place):
    source = """
        def work():
            Pin(5, Pin.IN).irq(note, Pin.IRQ_RISING)
            Pin(4, Pin.OUT, value=1).off()
            time.sleep_ms(3)
            print(len(seen))
    """
    assert BoardPod(program(source, place), inputs={"signals/5": "high 1 4 1000"}).run(0).log == ["1"]


@pytest.mark.parametrize("place", PLACES)
def test_only_a_long_computation_is_interrupted(place):
    source = """
        def work():
            once(1)
            compute(60)
            before = len(seen)
            compute(250)
            print(before, len(seen))
    """
    assert Pod(program(source, place), clock_step_ms=1).run(500).log == ["0 1"]


def test_a_short_step_of_a_generator_is_not_interrupted_after_a_long_computation():
    source = """
        def steps():
            once(1)
            compute(60)
            yield len(seen)
        compute(150)
        for before in steps():
            compute(60)
            print(before, len(seen))
    """
    assert Pod(program(source), clock_step_ms=1).log == ["0 1"]


@pytest.mark.parametrize(
    "wait",
    ["time.sleep_us(9000)", "state = machine.disable_irq(); time.sleep_ms(9); machine.enable_irq(state)"],
)
def test_a_callback_is_held_back_and_not_lost(wait):
    assert Pod(program(f"once(1)\n{wait}\nmachine.idle()\nprint(seen)")).log == ["[9]"]


@pytest.mark.parametrize("pause", [3, 30])
def test_a_reading_gets_its_edges_and_holds_the_timers(pause):
    source = f"""
        from kube32 import driver
        Pin(5, Pin.IN).irq(note, Pin.IRQ_RISING)
        class Sensor:
            @property
            def count(self):
                seen.clear(), once(1)
                Pin(4, Pin.OUT, value=1).off()
                time.sleep_ms(3)
                return len(seen)
        @driver.readings(count="")
        def read():
            first = Sensor().count
            Pin(4, Pin.OUT, value=1).off()
            time.sleep_ms({pause})
            print(first, len(seen))
            return {{"count": first}}
        driver.action("again")(lambda: None)
    """
    variables = {"DEVICE_NAME": "a", "DEVICE_TOPIC": "device.a", "DEVICE_INTERVAL_MS": "5000"}
    pod = BoardPod(program(source), inputs={"signals/5": "high 1 4 100"}, env=variables, memory=128 << 10)
    assert pod.run(200).json("POST /", {"action": "again"})["ok"]
    assert pod.log == ["1 2", "1 2"]


def test_callbacks_do_not_nest():
    source = """
        def slow(pin):
            Pin(4, Pin.OUT, value=1).off()
            print(machine.time_pulse_us(Pin(5), 1))
            time.sleep_ms(9)
            print(seen)
        Pin(5, Pin.IN).irq(note)
        once(1, slow), once(2)
        time.sleep_ms(5), time.sleep_ms(5)
        print(len(seen))
    """
    assert BoardPod(program(source), inputs={"signals/5": "high 1 4 1000"}).log == ["1000", "[]", "3"]


def test_the_interrupted_code_gets_neither_an_error_nor_an_exit():
    source = """
        import sys
        Pin(5, Pin.IN).irq(lambda pin: (note(), 1 / 0))
        Pin(4, Pin.OUT, value=1).off()
        once(8, lambda timer: sys.exit(len(seen)))
        try:
            time.sleep_ms(9)
        except:
            print("caught")
    """
    pod = BoardPod(program(source), inputs={"signals/5": "high 1 4 100"})
    assert (pod.exit_code, pod.log[-1]) == (2, "ZeroDivisionError: divide by zero")


def test_a_callback_waits_for_stack_space():
    source = """
        def descend():
            try:
                descend()
            except RuntimeError:
                time.sleep_ms(3)
        once(1)
        descend()
        time.sleep_ms(1)
        print(seen)
    """
    assert Pod(program(source)).log == ["[3]"]


def test_a_pin_handler_may_be_a_coroutine_or_wake_a_task():
    source = """
        import asyncio
        flag = asyncio.ThreadSafeFlag()
        async def changed(pin):
            flag.set()
        async def main():
            Pin(5, Pin.IN).irq(changed, Pin.IRQ_RISING)
            Pin(4, Pin.OUT, value=1).off()
            await asyncio.wait_for_ms(flag.wait(), 9)
            print(time.ticks_ms() < 5)
        asyncio.run(main())
    """
    assert BoardPod(program(source), inputs={"signals/5": "high 1 4 100"}).log == ["True"]


def test_the_timers_of_kube32_run_in_short_sleeps_but_not_before_the_set_up_has_ended():
    source = """
        import kube32
        kube32.after(0.004, note)
        time.sleep_ms(9)
        kube32.every(60, at_start=True)(lambda: print(defined_later))
        time.sleep_ms(9)
        defined_later = seen
    """
    assert Pod(program(source)).run(0).log == ["[4]"]


@pytest.mark.parametrize(("setting", "count"), [("period=10", 280), ("freq=60", 168), ("freq=7.5", 21)])
def test_a_periodic_timer_does_not_drift_on_a_slow_node(setting, count):
    pod = Pod(f"import machine\nmachine.Timer(0, {setting}, callback=lambda timer: print())")
    for pod.now_ms in range(1, 2802, 14):
        pod.call("k32_tick", 0)
    assert len(pod.log) == count
    pod.now_ms += 5000
    assert len(pod.run(0).log) == count + 1


@pytest.mark.parametrize("rest", ["", "while True: time.sleep_ms(1)", "time.sleep(5)"])
@pytest.mark.parametrize(("setting", "period_ms"), [("period=5", 5), ("period=1", 1), ("freq=400", 2.5)])
def test_a_timer_with_a_period_below_a_tick_makes_every_call(setting, period_ms, rest):
    pod = Pod(f"import machine, time\nmachine.Timer(0, {setting}, callback=lambda timer: print())\n{rest}")
    pod.run(1000)
    assert pod.log == [""] * int(pod.now_ms / period_ms)


def test_a_timer_that_takes_longer_than_its_period_does_not_stop_the_program():
    source = """
        Timer(0, period=10, callback=lambda timer: time.sleep_ms(15))
        for _ in range(20):
            time.sleep_ms(1)
        print(time.ticks_ms() < 20 * 16)
    """
    assert printed(Pod(program(source))) == ["True"]


def test_a_late_handler_that_sets_an_led_still_sees_the_levels_of_its_edge():
    source = """
        direction, led = Pin(5, Pin.IN, Pin.PULL_UP), Pin(6, Pin.OUT)
        def turned(pin):
            led.toggle()
            seen.append(direction())
        Pin(4, Pin.IN, Pin.PULL_UP).irq(turned, Pin.IRQ_FALLING)
        time.sleep(1)
        print(sum(seen), len(seen))
    """
    assert BoardPod(program(source)).put("encoders/4", "5 50 7000").run(1000).log == ["50 50"]


def test_a_handler_sees_an_input_respond_to_its_output():
    source = """
        select, reply = Pin(4, Pin.OUT, value=1), Pin(5, Pin.IN, Pin.PULL_DOWN)
        Pin(6, Pin.IN, Pin.PULL_UP).irq(lambda pin: print(reply(), select(0), reply()), Pin.IRQ_FALLING)
    """
    pod = BoardPod(
        program(source), inputs={"signals/5": "high 1 4 9000"}, before_call=lambda pod: pod.esp32_delay_ms(1)
    )
    assert pod.put("signals/6", "low 1 - 100").run(200).log == ["0 None 1"]


def measuring(text, signal, **options):
    head = "pin = Pin(5, Pin.IN, Pin.PULL_DOWN)\ntime.sleep_ms(10)\n"
    return BoardPod(program(head + textwrap.dedent(text)), **options).put("signals/5", signal).run(1500).log


@pytest.mark.parametrize("call_ms", [0, 3])
def test_a_measurement_starts_where_the_previous_one_ended(call_ms):
    source = """
        for _ in range(8):
            machine.time_pulse_us(pin, 0)
            print(machine.time_pulse_us(pin, 1))
            time.sleep_ms(53)
    """
    widths = measuring(source, "high 100 - 1500 18500", before_call=lambda pod: pod.esp32_delay_ms(call_ms))
    assert widths == ["1500"] * 8


def test_consecutive_measurements_miss_no_pulse():
    source = "print([machine.time_pulse_us(pin, 1) for _ in range(4)])"
    assert measuring(source, "high 1 - 100 30000 200 100 300 100 400 100 500") == ["[200, 300, 400, 500]"]


def test_a_measurement_does_not_span_lost_edges():
    def stall(pod):
        if pod.log and pod.calls[-1][0] == "edges_read" and pod.now_ms < 500:
            pod.now_ms += 500

    source = """
        machine.time_pulse_us(pin, 1)
        print("measuring")
        print({machine.time_pulse_us(pin, 1) for _ in range(600)})
    """
    log = measuring(source, "high 3000 - 300 400", before_call=stall)
    assert log[-1] == "{300}" and "edges" in log[1]


def test_a_subclass_of_pin_keeps_its_own_methods():
    source = """
        class Inverted(Pin):
            def value(self, level):
                super().value(level=not level)
        pin = Inverted(4, Pin.OUT)
        for method in (pin.on, pin.off, lambda: pin(1, 2), Pin.value, lambda: Pin.value(4), Pin(5, Pin.IN).on):
            try:
                print(method(), pin())
            except Exception as error:
                print(type(error).__name__)
    """
    assert BoardPod(program(source), "gpio-4").log == ["None 0", "None 1", *["TypeError"] * 3, "OSError"]


@pytest.mark.parametrize(
    "next_call",
    ["writeto(0x21, b'b')", "writeto(0x21, b'b', False)", "readfrom(0x21, 1)", "readfrom_mem(0x21, 1, 1)"],
)
def test_an_i2c_write_without_a_stop_reaches_its_own_part(next_call):
    source = f"""
        bus = machine.I2C(0, scl=4, sda=5)
        bus.writeto(0x20, b"aaa", False)
        bus.{next_call}
        bus.writeto_mem(0x20, 1, 3)
    """
    pod = BoardPod(program(source), parts="bme688:0x20,bme688:0x21")
    transfers = [call for call in pod.calls if call[0] in ("i2c_write", "i2c_transfer")]
    assert [address for _, _, address, _, length, *_ in transfers if length >= 3] == [0x20]
    assert pod.log[-1].startswith("TypeError")


def test_the_advised_memory_holds_the_failed_allocation():
    for size in (64800, 200000):
        source = f"data = bytearray({size})"
        advised_kib = int(Pod(source, 60 << 10).log[-1].split()[-1].removesuffix("Ki"))
        assert Pod(source, advised_kib << 10).log == []


@pytest.mark.parametrize("setting", ["true", ""])
@pytest.mark.parametrize("place", ["main", "handler", "route"])
def test_a_setting_lets_callbacks_wait_for_handlers(place, setting):
    source = """
        import kube32
        def work(request=None):
            once(20)
            for _ in range(10):
                time.sleep_ms(6)
            print(len(seen))
        kube32.route("/")(work)
        kube32.route("/seen")(lambda request: len(seen))
    """
    pod = Pod(program(source, place), env={"CONFIG_CALLBACKS_WAIT": setting})
    if place == "route":
        pod.request("GET /")
    pod.run(200)
    assert printed(pod) == ["0" if setting and place != "main" else "1"]
    assert pod.json("GET /seen") == 1
