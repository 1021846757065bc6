"""`machine` and the modules above it, from the program's source to the simulated pins."""

import hashlib
import random

import pytest
from tests.conftest import ROOT
from tests.unit.python.board_rig import BoardPod
from tests.unit.python.rig import Pod

SETTINGS = {
    "config.py": "BAUD, TX, RX = 9600, 4, 5\nSCL, SDA = 6, 7",
    "main.py": """
        import config
        from machine import I2C, UART, Pin
        uart = UART(1, config.BAUD, tx=config.TX, rx=config.RX)
        print(uart.write("AT"), I2C(0, scl=Pin(config.SCL), sda=Pin(config.SDA)).scan())
    """,
}


def test_wiring_from_another_module_reaches_the_pins():
    pod = BoardPod(SETTINGS, parts="sht4x").run(100)
    assert (pod.log, pod.modes) == (["2 [68]"], {4: "uart", 5: "uart", 6: "i2c", 7: "i2c"})
    assert pod.hardware["uartSettings"]["1"]["baud"] == 9600


def test_a_pin_that_is_known_only_at_run_time_needs_its_grant():
    source = "import machine, os\nmachine.UART(1, tx=int(os.getenv('TX'))).write('a')"
    pod = BoardPod(source, env={"TX": "4"}).run(0)
    assert pod.log[-1].endswith("--hardware uart-1,gpio-4") and not pod.modes
    pod = BoardPod(source, "uart-1,gpio-4", env={"TX": "4"}).run(0)
    assert (pod.log, pod.modes, pod.hardware["uart"]) == ([], {4: "uart"}, {"1": "61"})


def test_each_soft_bus_has_its_own_pins():
    source = """
        from kube32 import route
        from machine import Pin, SoftI2C
        buses = SoftI2C(Pin(4), Pin(5)), SoftI2C(Pin(6), Pin(7))
        Pin(6, Pin.IN, Pin.PULL_UP)
        route("/<n>")(lambda request, n: buses[int(n)].readfrom_mem(0x20, 1, True))
    """
    pod = BoardPod(source, inputs={"i2c-peers/32": "01:61"}).run(0)
    assert pod.modes[6] == "pull-up"
    for bus, pins in ((0, [4, 5]), (1, [6, 7]), (0, [4, 5])):
        assert pod.request(f"GET /{bus}") == (200, "a")
        assert [pin for pin, mode in pod.modes.items() if mode == "i2c"] == pins


def test_a_uart_changes_only_the_given_settings():
    pod = BoardPod("""
        from machine import UART, Pin
        uart = UART(1, 9600, 7, 0, 2, tx=4, rx=5, de=Pin(6), invert=UART.INV_RX)
        uart.init(19200, rxbuf=2048)
        Pin(5, Pin.IN, Pin.PULL_UP)
        uart.write("a")
    """).run(0)
    assert pod.hardware["uartSettings"] == {
        "1": {"tx": 4, "rx": 5, "direction": 6, "baud": 19200, "format": 1 + 4 + 16 + 32, "buffer": 2048}
    }


def test_polling_a_uart_takes_no_time():
    source = """
        import time
        from machine import UART
        uart, data = UART(1), b""
        while uart.any():
            data += uart.read(1)
        print(len(data), uart.read(), uart.readline(), time.ticks_ms())
    """
    assert BoardPod(source, inputs={"uart/1": "a" * 100}).run(0).log == ["100 None None 0"]


def test_a_line_may_pause_for_the_character_timeout():
    source = """
        from machine import UART
        uart = UART(1, timeout=100, timeout_char=3000)
        print(uart.readline(), uart.readline())
    """
    pod = BoardPod(source, inputs={"uart/1": "half"}).run(500)
    assert pod.put("uart/1", " more\n").run(500).log == ["b'half more\\n' None"]


@pytest.mark.parametrize("pause", ["pass", "time.sleep_ms(20)"])
def test_a_stream_of_115200_baud_arrives_whole(pause):
    stream, sent = random.Random(1).randbytes(23040), 0

    def transmit(pod):
        nonlocal sent
        pod.now_ms += 1  # a call on a chip is several times faster
        pod.board.uarts[1].receive(stream[sent : (sent := int(11.52 * pod.now_ms))])

    source = f"""
        import hashlib, time
        from machine import UART
        uart, digest, count = UART(1, 115200), hashlib.sha256(), 0
        while count < {len(stream)}:
            if uart.any():
                digest.update(data := uart.read())
                count += len(data)
            {pause}
        print(list(digest.digest()))
    """
    assert BoardPod(source, before_call=transmit).run(2500).log == [
        str(list(hashlib.sha256(stream).digest()))
    ]


def test_pins_behave_as_on_the_esp32_port():
    pod = BoardPod("""
        import machine
        from machine import Pin, Signal
        Pin(4, Pin.OPEN_DRAIN).value(1)
        Pin(4).value(0)
        Pin(5, Pin.IN, Pin.PULL_UP), Pin(5, Pin.IN)
        Pin(6, Pin.OUT, value=1).value(None)
        print(Pin(4) is Pin(4), Pin(6)(), Signal(Pin(6), invert=True)(), hasattr(machine, "anything"))
        try:
            machine.reset()
        except:
            print("caught")
    """).run(0)
    assert (pod.log, pod.exit_code) == (["True 0 1 False"], 1)
    assert pod.modes == {4: "output", 5: "pull-up", 6: "output"} and ("gpio_write", 4, 1) not in pod.calls


def test_several_thermometers_on_a_pin_and_a_dht():
    source = """
        import dht, ds18x20, onewire, time
        from machine import Pin
        bus, air = ds18x20.DS18X20(onewire.OneWire(Pin(4))), dht.DHT22(Pin(5))
        time.sleep(1)
        bus.convert_temp(), air.measure()
        time.sleep(2.1)
        air.measure()
        print([bus.read_temp(rom) for rom in bus.scan()], air.temperature(), air.humidity())
        print(onewire.OneWire(Pin(6)).scan())
        dht.DHT11(Pin(6)).measure()
    """
    pod = BoardPod(source, parts="ds18b20:4,ds18b20:4,ds18b20:4,dht22:5")
    for part, celsius in (("ds18b20-2", -10.5), ("ds18b20-3", 30), ("dht22", -3.5)):
        pod.board.parts.change(part, {"temperature_c": celsius})
    assert pod.run(6000).log[:2] == ["[22.0, 30.0, -10.5] -3.5 45.0", "[]"]
    assert "ETIMEDOUT" in pod.log[-1]


def test_the_first_echo_is_measured_although_the_pod_is_slower():
    source = """
        import machine
        from machine import Pin
        trigger, echo = Pin(4, Pin.OUT), Pin(5, Pin.IN)
        for timeout in (30000, 30000, 500):
            trigger.on(), trigger.off(), echo()
            print(machine.time_pulse_us(echo, 1, timeout))
        print(machine.time_pulse_us(echo, 1, 5000), machine.time_pulse_us(echo, 0, 5000))
    """
    pod = BoardPod(
        source, inputs={"signals/5": "high 1 4 1234"}, before_call=lambda pod: pod.esp32_delay_ms(3)
    )
    assert pod.run(1000).log == ["1234", "1234", "-1", "-2 -1"]


def test_an_encoder_loses_no_step_at_1000_edges_a_second():
    pod = BoardPod("""
        from kube32 import after
        from machine import Pin
        a, b, steps = Pin(4, Pin.IN, Pin.PULL_UP), Pin(5, Pin.IN, Pin.PULL_UP), [0, 0]
        def turned(pin):
            steps[(a() == b()) == (pin is a)] += 1
        a.irq(turned), b.irq(turned)
        a.init(Pin.IN)
        after(2, lambda: print(steps))
    """).run(0)
    assert pod.put("encoders/4", "5 250 4000").run(1100).put("encoders/4", "5 -10 4000").run(1000).log == [
        "[1000, 40]"
    ]


@pytest.mark.parametrize("wait", ["time.sleep_ms(1)", "while not pin(): pass"])
def test_a_handler_that_waits_sees_the_present_level(wait):
    pod = BoardPod(f"""
        import time
        from machine import Pin
        def pressed(pin):
            before = pin()
            {wait}
            print(before, pin())
        Pin(4, Pin.IN, Pin.PULL_UP).irq(pressed, Pin.IRQ_FALLING)
    """).run(0)
    assert pod.put("signals/4", "low 1 - 100").run(200).log == ["0 1"]


def test_the_infrared_example_receives_what_it_sends():
    pod = BoardPod((ROOT / "examples/python/ir-remote/main.py").read_text(), memory=96 << 10).run(0)
    assert pod.request("POST /send/7/2")[0] == 204
    sent = pod.hardware["infrared"]
    assert (sent["pin"], sent["carrier"], sent["durations"][:4]) == (6, 38000, (9000, 4500, 560, 1690))
    pod.put("signals/5", "low 1 - " + " ".join(map(str, sent["durations"])))
    assert pod.run(200).log[-1] == "Received address 7 command 2"


def test_spi_and_strips():
    source = """
        from machine import SPI, Pin, SoftSPI
        from neopixel import NeoPixel
        spi = SPI(1, 2000000, polarity=1, sck=Pin(4), mosi=Pin(5), miso=Pin(6))
        SoftSPI(sck=4, mosi=5).write(b"a")
        Pin(7, Pin.OUT, value=0)
        spi.write_readinto(buf := bytearray(b"\\x9f\\0"), buf)
        strip = NeoPixel(Pin(8), 300, bpp=4)
        strip.fill((1, 2, 3, 4))
        strip[-1] = 5, 6, 7, 8
        strip.write()
        print(list(buf), spi.read(1, 0x55), strip[299])
    """
    pod = BoardPod(source, inputs={"spi-peers/7": "9f:0141"}).run(0)
    assert pod.log == ["[255, 1] b'A' (5, 6, 7, 8)"]
    assert pod.hardware["spi"]["4"].items() >= {"sent": "619f0055", "hz": 2000000, "mode": 2}.items()
    assert pod.hardware["strips"]["8"]["colors"] == "01020304" * 299 + "05060708"


def test_timers():
    pod = Pod("""
        import machine, time
        from machine import Timer
        Timer(0, period=10, callback=print)
        Timer(0).init(freq=5, callback=lambda timer: print(time.ticks_ms()))
        Timer(-1, mode=Timer.ONE_SHOT, period=10, callback=lambda timer: print("once"))
        state = machine.disable_irq()
        time.sleep_ms(50)
        print("enabled")
        machine.enable_irq(state)
        time.sleep_ms(400)
        Timer(0).deinit()
    """)
    assert pod.run(1000).log == ["enabled", "once", "200", "400"]


def test_the_usual_mqtt_program():
    pod = Pod("""
        import network
        from umqtt.robust import MQTTClient
        station = network.WLAN(network.STA_IF)
        station.active(True), station.connect("ssid", "key")
        assert station.isconnected()
        client = MQTTClient("id", "host", user="u")
        client.set_callback(lambda topic, message: client.publish(b"out", topic + message, retain=True))
        client.connect()
        client.subscribe(b"in/+")
        while True:
            client.wait_msg()
    """).run(100)
    for topic in ("mqtt.in/a", "mqtt.other", "mqtt.in/b"):
        pod.event(topic, b"!")
    assert pod.run(100).published == [("mqtt.out", "in/a!"), ("mqtt.out", "in/b!")]
    assert sum("not retained" in line for line in pod.log) == 1
