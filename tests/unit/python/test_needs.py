"""The hardware and the topics that deploy finds in a program."""

import pytest
from tests.unit.python.board_rig import planned

from kube32.project.python import wiring
from kube32.python.source.settings import Settings

HEAD = "import os, config, part\nfrom machine import I2C, SPI, UART, Pin, SoftI2C\n"
FILES = {
    "config.py": """
        TX, RX = 4, const(5)
        PINS = {"led": 6, "keys": (1, 2)}
        SERIAL = dict(tx=TX, rx=RX)
        class Board:
            RELAY = TX + 3
    """,
    "lib/part.py": """
        import machine
        class Base:
            def __init__(self, data, reset=None):
                self.data = machine.Pin(data, machine.Pin.IN)
                if reset is not None:
                    machine.Pin(reset)
            def listen(self):
                self.data.irq(self.talk)
            def talk(self, _):
                self.data.init(self.data.OUT)
        class Part(Base):
            def __init__(self, *pins, **more):
                super().__init__(*pins, **more)
        def connect(bus=None, scl=22):
            if bus is None:
                bus = machine.I2C(1, scl=machine.Pin(scl), sda=21)
    """,
}


def plan(code, *options):
    pod, needs = planned(
        {"main.py": HEAD + code, **FILES, "lib/part.py": FILES["lib/part.py"] * ("part." in code)}, *options
    )
    requests = pod["spec"]["containers"][0]["resources"].get("requests", ())
    granted = [*sorted(name.partition("/")[2] for name in requests), *pod["metadata"]["annotations"].values()]
    return " ".join(granted), list(map(str, wiring.warnings(pod, needs)))


@pytest.mark.parametrize(
    ("code", "granted"),
    [
        ("UART(1, 9600, tx=config.TX, rx=config.RX)", "uart-1 baud=9600,tx=4,rx=5"),
        ("u = UART(1)\nu.init(9600, de=6, **config.SERIAL)", "gpio-6 uart-1 tx=4,rx=5"),
        ("from config import *\nPin(PINS['led']), Pin(Board.RELAY)", "gpio-6 gpio-7"),
        ("IN = Pin.IN\n[Pin(n, IN) for n in config.PINS['keys']]", "gpio-input-1 gpio-input-2"),
        ("for n in range(9): pass\nfor n, _ in ((4, 1), (5, 2)): Pin(n)", "gpio-4 gpio-5"),
        ("part.Part(4), part.Part(5, reset=6)", "gpio-6 gpio-input-4 gpio-input-5"),
        ("part.Part(4).listen()", "edges gpio-4"),
        ("part.connect(I2C(0, freq=50000))", "i2c-bus-0 hz=50000"),
        ("SoftI2C(4, 5), SoftI2C(6, 7)", "gpio-4 gpio-5 gpio-6 gpio-7 i2c-bus-0 wired=0,hz=400000"),
        ("SPI(1, sck=4, miso=Pin(5, Pin.IN))", "gpio-4 gpio-input-5 spi"),
        ("class Led(Pin):\n def __init__(self, n): super().__init__(n, Pin.OUT)\nLed(4)", "gpio-4"),
        ("def f(n): return f(n * n + 2)\nf(2)\nif 0: pass\n" + "elif f: Pin(4)\n" * 400, "gpio-4"),
    ],
    ids=range(12),
)
def test_constants_are_followed(code, granted):
    assert plan(code) == (granted, [])


@pytest.mark.parametrize(
    "code",
    [
        "n = int(os.getenv('N'))",
        "n = 4; n = 5",
        "n = 4; n += 1",
        "n = 4 if os.getenv('N') else 5",
        "config.PINS.update(os.x); n = config.PINS['led']",
        "n = config.PINS[os.getenv('N')]",
        "a = n; n = a",
    ],
)
def test_an_unknown_pin_is_named_and_not_guessed(code):
    warning = "main.py:4: cannot resolve the pin of UART(1, tx=n); grant it with --hardware gpio-N"
    assert plan(f"{code}\nUART(1, tx=n)") == ("uart-1 wired=0", [warning])
    assert plan(f"{code}\nUART(1, tx=n)", "gpio-4") == ("gpio-4 uart-1 wired=0", [])


def test_no_pin_is_requested_twice():
    assert plan("I2C(0, 4, 5)", "gpio-4")[0] == "gpio-4 gpio-5 i2c-bus-0 hz=400000,wired=0"
    own = {"kube32.io/i2c-bus-0": "sda=5, scl=6, hz=1000"}
    assert plan("I2C(0, 4, 5)", "", own)[0] == "gpio-4 i2c-bus-0 sda=5, scl=6, hz=1000"


def test_topics_are_found_by_their_parameter():
    main = """
        from kube32 import mqtt
        from umqtt.simple import MQTTClient
        BASE = "home"
        mqtt.publish(value="x/#", topic=f"{BASE}/a")
        def connect():
            client = MQTTClient("id", "host")
            client.subscribe(b"in/" + b"+")
            return client
        connect().publish(b"out", b"1")
    """
    _, needs = planned(main, settings=Settings(broker="cluster"))
    assert (needs.mqtt_topics, needs.topics, needs.unknown_topics) == ({"home/a", "out"}, {"mqtt.in/+"}, {})
