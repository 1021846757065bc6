"""The computer's end of the USB link: its codec, its greeting and baud rates, and what a board may reach."""

import asyncio
import json
import random
import struct
from pathlib import Path

import pytest
from kube32_build.device.ports import WCH, Port
from kube32_build.link import control, records
from kube32_build.link._access import destination
from kube32_build.link._line import Line
from kube32_build.link._session import Session
from kube32_build.link.records import Record

from kube32.console.errors import UserError
from kube32.formats.link_frames import LINK_LIMITS, NAMES, PURPOSE, TYPE, VERSION, Decoder, Frame
from kube32.net import local_kubelets

VECTORS = Path(__file__).parents[3] / "contract" / "link_frames.txt"
BEACON = f"{NAMES.beacon}\r\n".encode()
NUMBERS = (17000, 16443, 18080)
SERVER = "https://127.0.0.1:16443"


def vectors():
    for row in VECTORS.read_text().splitlines():
        if not row.startswith("#"):
            *header, payload, encoded = row.split()
            yield Frame(*map(int, header), bytes.fromhex(payload.strip("-"))), bytes.fromhex(encoded)


def test_the_codec_agrees_with_the_vectors_that_the_firmware_is_tested_with():
    for frame, encoded in vectors():
        assert frame.encode() == encoded
        assert not set(encoded) & set(b"KI\r\n\xc0")
        decoder = Decoder()
        found = [item for byte in b"log " + encoded + b"line\r\n" for item in decoder.feed(bytes([byte]))]
        assert found == [frame, b"log line"]


def test_no_damaged_frame_is_accepted_and_the_next_one_is():
    frame, encoded = list(vectors())[4]
    for at in range(len(encoded)):
        for damaged in (
            encoded[at + 1 :],
            encoded[:at],
            encoded[:at] + bytes([encoded[at] ^ 4]) + encoded[at + 1 :],
        ):
            assert [one for one in Decoder().feed(damaged + encoded) if isinstance(one, Frame)] == [frame]


def test_frames_arrive_once_and_in_order_although_a_third_is_lost():
    noise, wires, got = random.Random(1), ([], []), []
    ends = [Session(1, wire.append, LINK_LIMITS.window_bytes) for wire in wires]
    sent = [noise.randbytes(noise.randrange(LINK_LIMITS.payload_bytes)) for _ in range(600)]
    for payload in sent:
        ends[0].push(TYPE.data, 1, payload)
    for step in range(3000):
        for end, wire, other in zip(ends, wires, reversed(ends), strict=True):
            end.send_queued(step)
            assert sum(map(len, wire)) <= LINK_LIMITS.window_bytes
            end.send_signals(step)
            for frame in Decoder().feed(b"".join(one for one in wire if noise.random() > 1 / 3)):
                got += [frame.payload] * other.receive(frame)
            wire.clear()
    assert got == sent


class Bench:
    """A line with a fake clock, whose board is played by the test."""

    def __init__(self, port):
        self.now, self.rate, self.frames, self.lines = 100.0, LINK_LIMITS.console_baud, [], []
        self.line = Line(self, lambda: Record(port, NUMBERS), self.lines.append, lambda: self.now)

    def write(self, data):
        self.frames += [(self.rate, one) for one in Decoder().feed(data)]

    def set_baud_rate(self, baud):
        self.rate = baud

    def greet(self):
        """Returns the rate that the computer asked for."""
        self.line.receive(BEACON)
        rate, hello = self.frames[-1]
        assert (rate, hello.type) == (LINK_LIMITS.console_baud, TYPE.hello)
        self.line.receive(Frame(TYPE.welcome, hello.session, payload=hello.payload[:5]).encode())
        return struct.unpack_from("<I", hello.payload, 1)[0]

    def wait(self, seconds):
        rates = set()
        for _ in range(int(seconds * 10)):
            self.now += 0.1
            self.line.tick()
            rates.add(self.rate)
        return rates


def test_a_board_that_is_not_on_the_link_gets_no_frame():
    bench = Bench(Port("uart"))
    bench.line.receive(b"K32_BOOT:node=tiny\r\nk32node: " + BEACON)
    bench.wait(30)
    assert not bench.frames and len(bench.lines) == 2


def test_a_reset_board_is_found_at_the_console_rate():
    bench = Bench(Port("uart"))
    assert bench.greet() == bench.rate == LINK_LIMITS.fastest_baud
    assert bench.wait(1.8) == {LINK_LIMITS.fastest_baud}
    assert bench.wait(3) == {LINK_LIMITS.fastest_baud, LINK_LIMITS.console_baud}
    assert {rate for rate, frame in bench.frames[1:]} == {LINK_LIMITS.fastest_baud}
    assert bench.rate == LINK_LIMITS.console_baud and bench.greet() == LINK_LIMITS.fastest_baud


def test_a_rate_that_does_not_work_is_lowered():
    bench = Bench(Port("uart"))
    for rate in (921600, 460800, 230400, 115200, 115200):
        assert bench.greet() == rate
        bench.wait(LINK_LIMITS.silence_ms / 1000 + 1)
        assert bench.line.session is None


def test_a_ch340_starts_slower_and_gets_one_frame_at_a_time():
    bench = Bench(Port("uart", WCH))
    assert bench.greet() == 460800
    bench.line.session.push(TYPE.reset, 1)
    bench.wait(1)
    assert [frame.type for _, frame in bench.frames if frame.is_sequenced] == [TYPE.time]


def test_another_version_of_the_link_is_named():
    bench = Bench(Port("uart"))
    bench.line.receive(BEACON)
    welcome = struct.pack("<BI", VERSION + 1, 0)
    bench.line.receive(Frame(TYPE.welcome, bench.frames[0][1].session, payload=welcome).encode())
    assert bench.line.session is None and f"version {VERSION + 1}" in bench.line.problem


def test_a_second_board_gets_other_ports_even_if_the_first_is_unplugged(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    first = Record(Port("uart"), records.free_numbers())
    first.save()
    assert len({*first.numbers, *records.free_numbers()}) == 6


def test_a_board_is_recognized_by_its_serial_number_unless_that_is_the_factory_one():
    for serial, is_same in (("F4:12:FA:0A:0B:0C", True), ("0001", False), ("", False)):
        first, second = (records.folder_of(Port(path, 1, serial)) for path in ("first", "second"))
        assert (first == second) == is_same


@pytest.fixture
def plane(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    record = Record(Port("plane"), NUMBERS, allow=("Broker.example:1883",))
    record.save()
    return record


def reached(record, port, host="127.0.0.1", purpose=PURPOSE.kubelet):
    return asyncio.run(destination(record, host, port, purpose))


def test_what_each_role_may_reach(plane):
    worker = Record(Port("uart"), NUMBERS, "127.0.0.1:6443")
    for purpose in vars(PURPOSE).values():
        assert reached(worker, 22, purpose=purpose) == ("127.0.0.1", 6443)
        assert reached(plane, 1883, "broker.example", purpose) == ("broker.example", 1883)
        assert not reached(plane, 22, "broker.example", purpose)
        assert not reached(plane, 22, purpose=purpose)


def test_which_ports_each_role_may_open(plane):
    claimed = [0, 5432, 29999, 30000, 32767, 32768, *NUMBERS]
    assert plane.published(claimed) == {30000, 32767, *NUMBERS}
    assert Record(Port("uart"), NUMBERS, "127.0.0.1:6443").published(claimed) == {17000}


def test_a_control_plane_reaches_only_its_own_kubelets_while_they_run(plane):
    with local_kubelets.registered(SERVER, 17001):
        assert reached(plane, 17001) == ("127.0.0.1", 17001)
        assert not reached(plane, 17002)
        assert not reached(plane, 17001, "127.0.0.2")
        assert not reached(plane, 17001, purpose=PURPOSE.other)
        (file,) = local_kubelets.folder().iterdir()
    assert not file.exists()
    file.touch()  # as a killed worker leaves it
    assert not reached(plane, 17001)
    for other in ("https://127.0.0.1:6443", "https://192.0.2.1:16443"):
        with local_kubelets.registered(other, 17001):
            assert not reached(plane, 17001)


def test_a_worker_writes_nothing_once_the_last_link_is_forgotten(plane, tmp_path):
    (local_kubelets.folder() / "16443-17002").touch()
    control.forget(plane)
    with local_kubelets.registered(SERVER, 17001):
        assert not list(tmp_path.iterdir())


def test_the_port_of_an_unplugged_worker_is_refused(plane):
    Record(Port("second"), (17001, 16444, 18081), "127.0.0.1:16443").save()
    assert not reached(plane, 17001)


@pytest.mark.parametrize(
    "change",
    [
        {"numbers": [1]},
        {"numbers": None},
        {"server": 5},
        {"server": None},
        {"allow": ["x"]},
        {"port": {"path": "other"}},
    ],
)
def test_a_damaged_record_is_named(tmp_path, monkeypatch, change):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    record = Record(Port("uart"), NUMBERS, "127.0.0.1:6443")
    record.save()
    assert list(records.all_records()) == [record]
    file = record.folder / "link.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | change))
    with pytest.raises(UserError, match=r"link\.json is damaged"):
        records.read(record.folder)


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        (("setup",), "'--wifi' or '--usb'"),
        (("setup", "--wifi", "Home", "--usb"), "either"),
        (("setup", "--usb", "--plain"), "apply to Wi-Fi"),
        (("provision", "--usb", "--wifi", "Home"), "either"),
        (
            ("provision", "--usb", "https://192.0.2.1:6443", "--token", "a.b"),
            "cannot reach a board on this computer",
        ),
        (("provision", "--usb", "http://127.0.0.1:6480", "--token", "a.b"), "needs TLS"),
        (("provision", "--usb", "--control-plane", "--plain"), "no plaintext listener"),
        (("link", "start", "--allow", "1883"), "give HOST:PORT"),
    ],
)
def test_wrong_options_are_refused_before_the_port_is_opened(run, words, cause):
    ended = run(*words, "--port", "socket://unused.invalid:1")
    assert ended.code == 2 and cause in ended.err
