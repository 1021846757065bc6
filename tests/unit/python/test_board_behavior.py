"""Code for a board behaves in a pod as it does there, without any setting."""

import hashlib
import textwrap

import pytest
from tests.support.checking import texts
from tests.unit.python.packed_rig import notes, pod_text, start
from tests.unit.python.project_rig import App, project

from kube32.console.errors import UserError
from kube32.project import folder
from kube32.project.manifests import PodFlags

pytestmark = pytest.mark.tier("medium")


CONNACK = bytes.fromhex("20020000")


@pytest.fixture
def read(tmp_path):
    count = iter(range(100))

    def read(main, settings="", **files):
        files = {f"{name.replace('__', '/', 1)}.py": text for name, text in files.items()}
        return project(tmp_path / f"app-{next(count)}", textwrap.dedent(main), settings, files)

    return read


def test_a_guarded_or_nested_import_works(read):
    main = """
        def has(name):
            try:
                if name == "socket":
                    import socket
                    socket.socket().connect(("db.example", 5432))
                elif name == "ntptime":
                    import ntptime
                else:
                    import _thread
            except ImportError:
                return False
            return True
        print(has("socket"), has("ntptime"), has("_thread"))
    """
    wanted = read(main)
    assert start(wanted).log == ["True True True"]
    assert "db.example:5432" in pod_text(wanted)


MQTT = """
    from umqtt.%s import MQTTClient
    client = MQTTClient("id", "broker.example", user="u", password="p", keepalive=9)
    client.set_callback(print)
    client.set_last_will("w", "x", True, 1)
    client.connect()
    client.publish("t", "1", True, 1)
    print("acknowledged")
    client.subscribe("s", 1)
    print(client.check_msg())
    while True:
        client.wait_msg()
"""


def test_umqtt_speaks_to_the_named_broker_and_waits_for_its_acknowledgement(read):
    wanted = read(MQTT % "simple")
    assert ("broker.example:1883" in pod_text(wanted), "mqtt-publish" in pod_text(wanted)) == (True, False)
    pod = start(wanted, greeting=[CONNACK])
    [broker] = pod.peers
    assert broker.address == ("broker.example", 1883)
    assert broker.sent == [b"\x10\x1a\0\4MQTT\4\xee\0\x09\0\2id\0\1w\0\1x\0\1u\0\1p", b"\x33\6\0\1t\0\0011"]
    assert pod.log == []
    broker.incoming += [b"\x40\2\0\1", b"\x90\3\0\2\1"]
    assert pod.run(100).log == ["acknowledged", "None"]
    broker.incoming.append(b"\x32\xcd\1\0\1s\0\7" + b"m" * 200)
    assert pod.run(100).log[2:] == [f"b's' {b'm' * 200}"]
    assert broker.sent[2:] == [b"\x82\6\0\2\0\1s\1", b"\x40\2\0\7"]


def test_umqtt_reports_a_refusal_and_the_robust_client_connects_again(read):
    assert start(read(MQTT % "simple"), greeting=[bytes.fromhex("20020005")]).log[-1] == "MQTTException: 5"
    pod = start(read(MQTT % "robust"), greeting=[CONNACK])
    pod.peers[0].incoming.append(b"")
    first, second = pod.run(300).peers
    assert (first.is_closed, second.sent[1], pod.log) == (True, b"\x33\6\0\1t\0\0021", [])


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("ssl=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)", ("broker.example", b"", 1)),
        ("ssl=True", ("broker.example", b"", 1)),
        ("ssl=True, ssl_params={'cert_reqs': ssl.CERT_NONE}", ("", b"", 0)),
    ],
)
def test_umqtt_verifies_its_broker_unless_it_gets_cert_none(read, options, expected):
    wanted = read(f"""
        import ssl
        from umqtt.simple import MQTTClient
        MQTTClient("id", "broker.example", {options}).connect()
    """)
    assert "broker.example:8883" in pod_text(wanted)
    assert "tls-sessions" in pod_text(wanted)
    assert start(wanted, greeting=[CONNACK]).peers[0].tls == expected


def test_the_clusters_broker_is_a_choice(read):
    chosen = read(MQTT % "simple", "broker: cluster")
    assert ("mqtt-publish" in pod_text(chosen), "broker.example" in pod_text(chosen)) == (True, False)
    assert texts(chosen.findings) == []
    assert start(read(MQTT % "simple", "broker: program"), greeting=[CONNACK]).peers[0].sent


def test_an_import_of_umqtt_that_deploy_cannot_follow_gets_the_same_client(read):
    wanted = read("print(hasattr(__import__('umqtt.simple').simple.MQTTClient('a', 'b'), 'sock'))")
    assert start(wanted).log == ["True"]


def test_a_copy_of_umqtt_in_the_project_wins(read):
    own = "class MQTTClient:\n    def __init__(self, *_): print('own')"
    wanted = read("from umqtt.simple import MQTTClient\nMQTTClient('a', 'b')", umqtt__simple=own)
    assert start(wanted).log == ["own"]


def test_the_station_is_disconnected_until_it_connects(read):
    main = """
        import network
        station = network.WLAN(network.STA_IF)
        station.disconnect()
        print(station.isconnected(), network.WLAN().status(), station.active(False))
        station.active(True), station.connect("a", "b")
        print(station.isconnected())
    """
    assert start(read(main)).log == ["False 1000 False", "True"]


@pytest.mark.parametrize("sleep", ["time.sleep_ms(50)", "await asyncio.sleep_ms(50)"])
def test_an_i2c_write_without_a_stop_leaves_before_a_sleep(read, sleep):
    main = f"""
        import asyncio, time
        from machine import I2C
        async def main(bus):
            bus.writeto(0x44, b"a", False)
            {sleep}
            bus.readfrom(0x44, 1)
            bus.writeto(0x44, b"b", False)
            bus.readfrom(0x44, 1)
        asyncio.run(main(I2C(0)))
    """
    names = ("esp32_i2c_write", "esp32_i2c_read", "k32_i2c_transfer")
    bus = {
        name: lambda pod, *_, name=name: pod.log.append(f"{name[-4:]} {pod.now_ms}") or 1 for name in names
    }
    bus["k32_i2c_setup"] = lambda *_: 1
    assert start(read(main), **bus).log == ["rite 0", "read 50", "sfer 50"]


def test_spi_has_default_pins_unless_some_call_sets_the_clock(read):
    main = "from machine import SPI\nbus = SPI(1)\n"
    wanted = read(main)
    assert all(name in pod_text(wanted) for name in ("gpio-12", "gpio-11", "gpio-input-13"))
    opened = start(wanted, k32_spi_open=lambda pod, *pins: pod.log.append(pins[:3]) or 0)
    assert opened.log == [(12, 11, 13)]
    assert "gpio-12" not in pod_text(read(main + "bus.init(sck=4)"))


@pytest.mark.parametrize(("zone", "hour"), [("", 4), ("timezone: Asia/Tokyo", 13)])
def test_setting_the_rtc_moves_the_programs_clock(read, zone, hour):
    main = """
        import machine, time
        rtc = machine.RTC()
        rtc.datetime((2030, 2, 3, 0, 4, 5, 6, 0))
        time.sleep_ms(100)
        print(rtc.datetime(), time.localtime()[:4], time.time())
    """
    wanted = read(main, zone)
    assert start(wanted).log == [f"(2030, 2, 3, 6, 4, 5, 6, 100000) (2030, 2, 3, {hour}) 1896321906"]
    assert texts(wanted.findings) == []


@pytest.mark.parametrize("module", ["hashlib", "uhashlib"])
def test_sha1_agrees_with_cpython(read, module):
    sizes = (0, 3, 55, 56, 64, 130)
    main = f"""
        import {module}
        for size in {sizes}:
            digest = {module}.sha1("a")
            digest.update(bytes(range(size)))
            print(digest.digest().hex())
        print({module}.sha256(b"a").digest().hex())
    """
    wanted = read(main)
    expected = [hashlib.sha1(b"a" + bytes(range(size))).hexdigest() for size in sizes]
    assert (start(wanted).log, texts(wanted.findings)) == ([*expected, hashlib.sha256(b"a").hexdigest()], [])


VIPER = """
    from micropython import const
    _MASK = const(255)
    class Hash:
        @micropython.viper
        def fnv(self, data: ptr8, size: int) -> uint:
            state = uint(0x811C9DC5)
            for at in range(size):
                state ^= data[at]
                state = (state *
                         16777619)
            return state
    @micropython.viper
    def fill(words, count: int) -> int:
        view = ptr16(words)
        value = _MASK
        while count:
            count -= 1
            value <<= 8
            view[count] = value >> 4
    @micropython.viper
    def signs(a: int, shift: int):
        return (a << shift, uint(a) >> 28, a >> 28, -a, ptr32(b"\\xff\\xff\\xff\\xff")[0])
    buffer = bytearray(4)
    print(Hash().fnv(b"foobar", 6), fill(buffer, 2), buffer.hex(), signs(0x80000001, 1))
    fill(0x60004000, 1)
"""


def test_viper_runs_with_its_casts_and_wraps_at_32_bits(read):
    wanted = read(VIPER)
    first, *traceback = start(wanted).log
    assert (first, texts(wanted.findings)) == ("3214735720 0 00f0f00f (2, 8, -8, 2147483647, -1)", [])
    assert '  File "main.py", line 15, in fill' in traceback
    assert traceback[-1] == "NotImplementedError: a pod cannot reach the chip's registers"


@pytest.mark.parametrize(
    ("line", "subject"),
    [("return bool(a)", "a cast of an integer to bool"), ("print(ptr8(a))", "the pointer ptr8(a)")],
)
def test_viper_that_is_not_translated_is_refused_by_name(read, line, subject):
    wanted = read(f"@micropython.viper\ndef f(a: int):\n    {line}\nfor a in [1]: f(a)")
    assert f"cannot run @micropython.viper with {subject}" in notes(wanted)
    assert subject in start(wanted).log[-1]


@pytest.mark.parametrize("others", [{}, {"boot": "print('boot')"}])
def test_a_stored_module_is_named_in_the_log(read, tmp_path, others):
    wanted = read("import limits\nprint(limits.MOST)\nopen('log', 'w')", limits="MOST = 20", **others)
    boot = ["boot"] * len(others)
    assert App(wanted, tmp_path / "node").log == [*boot, "20"]
    (tmp_path / "node/files/limits.py").write_text("MOST = 30")
    ignored = "[python] import ignores the stored file limits.py and runs the deployed one"
    assert App(wanted, tmp_path / "node").log == [*boot, ignored, "20"]


@pytest.mark.parametrize("settings", ["", "storage: true"])
@pytest.mark.parametrize(
    "write",
    ["open('limits.py', 'w')", "open('./%s.py' % limits.__name__, 'a')", "os.rename('new.py', 'limits.py')"],
)
def test_a_program_that_rewrites_a_module_is_told_why_it_cannot(read, tmp_path, settings, write):
    wanted = read(f"import limits, os\nopen('new.py', 'w').close()\n{write}", settings, limits="MOST = 20")
    assert "main.py:2: import never runs a stored file such as new.py" in notes(wanted)
    assert "can't write limits.py: import runs only deployed code" in App(wanted, tmp_path / "node").log[-1]
    assert [file.name for file in (tmp_path / "node/files").iterdir()] == ["new.py"]


@pytest.mark.parametrize(
    ("write", "refused"),
    [
        ("open('limits.py', 'w')", "limits.py"),
        ("open('lib/limits.mpy', 'wb')", "lib/limits.mpy"),
        ("os.rename('next', 'lib')", "lib/"),
    ],
)
def test_no_other_path_replaces_a_module_in_silence(read, tmp_path, write, refused):
    main = f"import limits, os\nos.mkdir('new')\nopen('new/limits.py', 'w').close()\nos.rename('new', 'next')\n{write}"
    wanted = read(main, "storage: true", lib__limits="MOST = 20")
    assert f"can't write {refused}: import runs only deployed code" in App(wanted, tmp_path / "node").log[-1]


def test_statvfs_without_storage_names_the_setting(read, tmp_path):
    log = App(read("import os\nos.statvfs('/')"), tmp_path / "node").log
    assert "/ is in no volume: add 'storage: true' to devices.yaml" in log[-1]


def test_a_module_that_only_a_string_names_is_packed(read):
    package = {
        "shapes____init__": "def load(name):\n    return __import__('shapes.' + name, None, None, True)"
    }
    files = package | {"shapes__square": "SIDES = 4", "shapes__circle": ""}
    main = "import shapes\nprint(shapes.load('square').SIDES)"
    assert start(read(main, **files)).log == ["4"]


SERVER = """
    import socket
    server = socket.socket()
    server.bind(("", 80))
    server.listen(1)
    print(b"Authorization: Basic YTpi" in server.accept()[0].recv(99))
"""


def test_a_listener_has_sockets_for_a_second_client(read):
    assert "'kube32.io/sockets': '3'" in pod_text(read(SERVER, "listen: [80]"))
    assert "'kube32.io/sockets': '2'" in pod_text(read(SERVER, "listen: [80]\nsockets: 2"))


def test_a_header_that_the_service_drops_is_named(read):
    assert "main.py:6: a Service drops the header Authorization" in notes(read(SERVER, ""))
    assert texts(read(SERVER, "listen: [80]").findings) == []


@pytest.mark.parametrize(
    ("test", "is_granted"),
    [
        ("sys.platform == 'pyboard'", False),
        ("PLATFORM in ('rp2', 'esp8266') or sys.platform.startswith('linux')", False),
        ("'esp' in sys.platform", False),
        ("sys.implementation.name != 'micropython'", False),
        ("sys.platform != 'pyboard'", True),
        ("sys.platform == 'rp2' or sys.argv", True),
        ("platform == 'rp2'", True),
    ],
)
def test_a_branch_for_another_platform_gets_no_grants(read, test, is_granted):
    main = f"""
        import sys
        from machine import Pin
        PLATFORM, platform = sys.platform, "rp2"
        if {test}:
            import other
            Pin(4, Pin.OUT)
        Pin(6, Pin.OUT)
    """
    needs = read(main, "", other="import machine\nmachine.Pin(5, 3)").program.script.program.needs
    assert needs.outputs == ({4, 5, 6} if is_granted else {6})


def test_a_module_that_does_not_compile_fails_only_when_it_is_imported(read):
    main = "print('started')\ndef turn():\n    import rotation\nturn()"
    wanted = read(main, "", rotation="del 1")
    cause = "can't delete expression"
    assert f"rotation.py:1: SyntaxError: {cause}. The program fails only" in notes(wanted)
    log = start(wanted).log
    assert (log[0], log[-1]) == ("started", f"SyntaxError: rotation.py:1: {cause}")
    with pytest.raises(UserError, match="can't delete"):
        read("if __name__ == '__main__':\n    import rotation", "", rotation="del 1")


@pytest.mark.parametrize("line", [b"print(1)  # 20 \xb0C", b"print('20 \xb0C')"])
def test_latin_1_is_refused_with_its_line(tmp_path, line):
    (tmp_path / "main.py").write_bytes(b"print(0)\r\n" + line)
    with pytest.raises(UserError, match=r"main\.py:2: invalid UTF-8; save the file as UTF-8"):
        folder.read(tmp_path, "app", PodFlags())
