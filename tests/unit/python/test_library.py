"""The modules kube32, requests, time and machine, on the real runtime with fake host functions."""

import calendar
import json
import time

import pytest
from tests.conftest import ROOT
from tests.unit.python.rig import AGAIN, Pod, http_server, packed

SERVER = """
    from kube32 import Response, escape, route

    @route("/echo/<name>", methods=("GET", "POST"))
    def echo(request, name):
        return [name, request.query, request.form(), request.cookies]

    @route("/json", methods=("POST",))
    def parsed(request):
        return request.json(), 201

    @route("/size", methods=("POST",))
    def size(request):
        return len(request.body)

    @route("/page")
    def page(request):
        return Response((escape(part) for part in ("<a>", '"&')), content_type="text/html", headers={"X-A": 1})
"""
DEVICE = {
    "DEVICE_NAME": "air",
    "DEVICE_DRIVER": "d",
    "DEVICE_TOPIC": "device.air",
    "DEVICE_INTERVAL_MS": "5000",
}
DRIVER = """
    from kube32 import driver
    values = {"level_pct": driver.setting("start-level", 1.5), "on": False}

    @driver.readings(level_pct="%", on="bool")
    def read():
        if values["level_pct"] < 0:
            raise OSError(19)
        return values

    @driver.action("set", on=bool, level_pct=float)
    def change(**members):
        values.update(members)
"""


def test_requests_are_parsed_and_routed():
    pod = Pod(SERVER)
    status, body = pod.request("POST /echo/a%20b?q=%C3%A4+x&e", b"f=1%262", "Cookie: s=a%; t=b=")
    assert (status, json.loads(body)) == (
        200,
        ["a b", {"q": "ä x", "e": ""}, {"f": "1&2"}, {"s": "a%", "t": "b="}],
    )
    assert pod.request("POST /json", b"[1]") == (201, "[1]") and pod.content_type == "application/json"
    assert pod.request("POST /size", b"\n\n\xff" * 4000) == (200, "12000")
    assert pod.request("GET /page") == (200, "&#60;a&#62;&#34;&#38;")
    assert (pod.content_type, pod.headers) == ("text/html", {"X-A": "1"})


@pytest.mark.parametrize(
    ("line", "body", "status"),
    [
        ("GET /echo/", b"", 404),
        ("GET /json", b"", 405),
        ("POST /json", b"no", 400),
        ("GET /echo/%zz", b"", 400),
        ("GET /echo/a?b=%ff", b"", 400),
        ("GET /\udcff", b"", 400),
    ],
)
def test_a_bad_request_is_refused_without_a_traceback(line, body, status):
    pod = Pod(SERVER)
    assert (pod.request(line, body)[0], pod.log) == (status, [])


def test_timers_keep_their_period_and_survive_errors():
    pod = Pod("""
        import time
        from kube32 import after, every
        every(0.25)(lambda: print(time.ticks_ms()))
        every(0.3)(lambda: 1 / 0)
        after(0.5, lambda: print("never")).cancel()
        after(0.6, lambda: print("once"))
    """).run(1000)
    assert [line for line in pod.log if line[0].isdigit() or line.islower()] == [
        "250",
        "500",
        "once",
        "750",
        "1000",
    ]


def test_events_and_mqtt():
    pod = Pod("""
        from kube32 import mqtt, on, publish
        on("door")(lambda topic, payload: publish("seen", {"n": len(payload)}))
        mqtt.subscribe("home/+/motion")(lambda topic, payload: mqtt.publish("home/log", topic))
    """)
    for topic in ("door", "doors", "mqtt.home/hall/motion", "mqtt.home/hall", "mqtt.home/a/motion/b"):
        pod.event(topic, b"abc")
    assert pod.published == [("seen", '{"n":3}'), ("mqtt.home/log", "home/hall/motion")]


def test_state_is_saved_later_at_the_write_limit():
    def save(pod, data, length):
        return AGAIN if pod.now_ms < 3000 else Pod.k32_state_save(pod, data, length)

    pod = Pod(
        "from kube32 import state\nprint(state.load(7), state.save([1]), state.save([2]), state.load())",
        k32_state_save=save,
    )
    assert (pod.log, pod.state) == (["7 False False [2]"], None)
    assert pod.run(5000).state == b"[2]"


@pytest.mark.parametrize("end", ["stop", "reload", "sys.exit()", "machine.reset()", "1 / 0"])
def test_a_refused_state_is_written_before_the_program_ends(end):
    def save(pod, data, length):
        return AGAIN if pod.now_ms < 1500 else Pod.k32_state_save(pod, data, length)

    source = "import machine, sys\nfrom kube32 import state\nstate.save(1)\nstate.save(2)\n"
    pod = Pod(source + ("" if end.isalpha() else end), k32_state_save=save)
    if end == "stop":
        pod.call("k32_stop")
    elif end == "reload":
        pod.files["/python/code"] = packed("from kube32 import state\nprint(state.load())")
        assert pod.run(200).log[-1] == "2"
    assert pod.state == b"2"


def test_max_bytes_takes_no_memory_for_a_short_response():
    source = f"import requests\nprint(requests.get('http://a/', max_bytes={1 << 24}).text)"
    assert Pod(source, answer=http_server([], lambda _: (200, b"42"))).log == ["42"]


def test_http_calls_and_their_errors():
    calls = []
    source = """
        import urequests
        print(urequests.post("https://a.example/", json=[1], auth=("u", "p")).json())
        for options in ({"headers": {"A": "b\\r\\nC: d"}}, {}):
            try:
                urequests.get("https://a.example/", **options)
            except (OSError, ValueError) as error:
                print(error)
    """
    pod = Pod(source, answer=http_server(calls, lambda call: (200 if call[0] == "POST" else -129, b"42")))
    assert pod.log[:2] == ["42", "a header must be one line"] and "certificate is not trusted" in pod.log[2]
    assert sorted(calls[0][2].split("\r\n")) == [
        "",
        "Authorization: Basic dTpw",
        "Content-Type: application/json",
    ]


@pytest.mark.parametrize("seconds", [0, 951782400, 1709251199, 1800000000, 4107542400])
def test_the_calendar(seconds):
    fields = tuple(time.gmtime(seconds))[:8]
    assert calendar.timegm(fields) == seconds
    assert Pod(f"import utime\nprint(utime.gmtime({seconds}), utime.mktime({fields}))").log == [
        f"{fields} {seconds}"
    ]


def test_a_driver_reports_describes_and_acts():
    pod = Pod(DRIVER, env=DEVICE | {"CONFIG_START_LEVEL": "20"})
    assert pod.json("GET /")["error"] == "no reading yet"
    assert pod.run(0).json("GET /air")["readings"] == {"level_pct": 20, "on": False}
    assert pod.json("GET /describe")["actions"] == [
        {"action": "set", "on": "bool", "for_s": "s", "level_pct": "number"},
        {"action": "toggle"},
    ]
    assert pod.json("POST /", {"action": "set", "on": True, "level_pct": 3})["readings"] == {
        "level_pct": 3,
        "on": True,
    }
    assert 'kube32_device_reading{device="air",reading="on"} 1\n' in pod.request("GET /air/metrics")[1]
    assert [json.loads(event)["readings"] for topic, event in pod.published if topic == "device.air"] == [
        {"on": False, "level_pct": 20},
        {"on": True, "level_pct": 20},  # the change of the output precedes the next reading
        {"on": True, "level_pct": 3},
    ]


@pytest.mark.parametrize(
    "body",
    [
        b"no",
        b"[]",
        b'{"action":"x"}',
        b'{"action":[]}',
        b'{"action":"set","on":1}',
        b'{"action":"set","x":1}',
    ],
)
def test_a_driver_refuses_a_bad_action(body):
    status, text = Pod(DRIVER, env=DEVICE).run(0).request("POST /", body)
    assert (status, json.loads(text)["ok"]) == (400, False)


def test_a_driver_reports_only_the_third_failure():
    pod = Pod(DRIVER, env=DEVICE | {"DEVICE_WIRING": "bus 0"}).run(0)
    assert pod.json("POST /", {"action": "set", "level_pct": -1})["readings"]["level_pct"] == 1.5
    assert pod.run(1500).json("GET /")["ok"]
    status, text = pod.run(600).request("GET /")
    assert (status, json.loads(text)["error"], json.loads(text)["wiring"]) == (
        503,
        "the part does not answer",
        "bus 0",
    )
    assert pod.run(20000).log.count("Traceback (most recent call last):") == 1


def test_a_driver_applies_the_calibration_and_refuses_nan():
    pod = Pod(DRIVER, env=DEVICE | {"CALIBRATION_LEVEL_PCT": "1,0,1,0,10,depth_cm,cm"}).run(0)
    assert pod.json("GET /")["readings"] == {"level_pct": 1.5, "depth_cm": 16, "on": False}
    assert pod.json("GET /describe")["readings"]["depth_cm"] == "cm"
    assert (
        Pod(DRIVER, env=DEVICE | {"CONFIG_START_LEVEL": "nan"}).run(2100).json("GET /")["error"]
        == "the reading level_pct is nan"
    )


def test_machine_calls_the_hardware():
    calls = []

    def record(name, result=0):
        return lambda pod, *arguments: calls.append((name, *arguments)) or result

    def transfer(pod, bus, address, data, length, out, count):
        calls.append(("i2c", bus, address, pod.read(data, length), count))
        return count

    source = """
        from machine import ADC, I2C, PWM, Pin
        Pin(4, Pin.OUT, value=1)
        Pin(5, Pin.IN, Pin.PULL_UP)
        PWM(Pin(6), freq=50).duty_ns(1500000)
        i2c = I2C(1)
        i2c.writeto(0x44, b"ab", False)
        i2c.readfrom(0x44, 3)
        i2c.readfrom_mem(0x50, 0x102, 1, addrsize=16)
        print(ADC(Pin(2)).read_u16())
    """
    functions = {
        "esp32_gpio_write": record("write"),
        "esp32_gpio_set_mode": record("mode"),
        "k32_pwm_set": record("pwm"),
        "k32_i2c_setup": lambda *_: 1,
    }
    assert Pod(source, k32_i2c_transfer=transfer, esp32_adc_read=record("adc", 4095), **functions).log == [
        "65535"
    ]
    assert calls == [
        *[
            ("write", 4, 1),
            ("mode", 4, 1),
            ("mode", 5, 2),
            ("pwm", 6, 50, 32768),
            ("pwm", 6, 50, 4915),
        ],
        *[("i2c", 1, 0x44, b"ab", 3), ("i2c", 1, 0x50, b"\1\2", 1), ("adc", 1)],
    ]


def test_a_uart_reads_lines_also_through_asyncio():
    waiting = bytearray(b"one\ntwo\nthree\n")

    def receive(pod, port, out, count, wait_ms):
        if not count:
            return len(waiting)
        pod.write(out, data := bytes(waiting[:count]))
        del waiting[:count]
        return len(data)

    source = """
        import asyncio
        from machine import UART
        uart = UART(1, 9600)
        print(uart.read(2), uart.readline(), uart.any())
        async def main():
            reader = asyncio.StreamReader(uart)
            print(await reader.readline(), await reader.readline(), uart.read())
        asyncio.run(main())
    """
    pod = Pod(source, k32_uart_setup=lambda *_: 9600, k32_uart_receive=receive).run(100)
    assert pod.log == ["b'on' b'e\\n' 10", "b'two\\n' b'three\\n' None"]


@pytest.mark.parametrize(
    ("call", "error"),
    [
        ("machine.I2S(1)", "NotImplementedError: a pod has no machine.I2S: use kube32.tone"),
        ("machine.UART(1, flow=1)", "NotImplementedError: a pod's UART has no flow control"),
        ("machine.SPI(1).write(b'a')", "ValueError: SPI has no default pins"),
        ("machine.Timer(0, freq=1001, callback=print)", "ValueError: a periodic Timer needs"),
        (
            "machine.Pin(4).on()",
            "OSError: [Errno 1] EPERM: the pod has no permission for gpio-4: deploy it with --hardware",
        ),
    ],
)
def test_what_is_missing_says_so(call, error):
    pod = Pod(f"import machine\n{call}", esp32_gpio_write=lambda *_: -1)
    assert pod.log[-1].startswith(error)


def test_the_phone_page_needs_its_password():
    calls = []
    lamp = http_server(calls, lambda _: (200, b'{"ok":true,"readings":{"on":true}}'))
    pod = Pod((ROOT / "examples/python/phone-page/main.py").read_text(), answer=lamp)
    password = f"password={pod.log[0].split()[-1]}".encode()
    assert [pod.request("POST /login", body)[0] for body in (b"password=", password)] == [401, 429]
    assert (pod.request("POST /", b"", "Cookie: session=")[0], calls) == (401, [])
    assert pod.run(2000).request("POST /login", password)[0] == 303
    cookie = f"Cookie: {pod.headers['Set-Cookie'].partition(';')[0]}"
    assert pod.request("POST /", b"", cookie)[0] == 303 and json.loads(calls[0][3]) == {"action": "toggle"}
    assert "The lamp is on" in pod.request("GET /", b"", cookie)[1]


@pytest.mark.parametrize("start", ["pass", "yield ''"])
def test_a_generator_that_fails_before_its_first_data_gets_status_500(start):
    source = f"""
        from kube32 import route
        @route("/<name>")
        def download(request, name):
            {start}
            yield "a" * int(name)
            yield "b" * int(name)
    """
    pod = Pod(source)
    assert pod.request("GET /missing") == (500, "Internal Server Error\n")
    assert (pod.request("GET /2"), pod.request("GET /0")) == ((200, "aabb"), (200, ""))
