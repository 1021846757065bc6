"""The checks of a test's Python parts, and their replay by the simulator's scripted peers."""

import random
from pathlib import Path
from types import SimpleNamespace

import pytest

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.hardware.errors import NODEV, TIMEOUT
from kube32.hardware.peers import Peer
from kube32.hardware.signals import SpiPeer
from kube32.system.virtual_time import protocol
from kube32.system.virtual_time.protocol import Bus
from kube32.testing import step
from kube32.testing.parts import I2cPart, Nack, SpiPart, UartPart
from kube32.testing.parts.attached import AttachedParts
from kube32.testing.parts.recorder import Recorder
from kube32.testing.parts.writes import Writes
from kube32.testing.script import encode_replies


class Replying(I2cPart):
    reply = b""

    def transfer(self, written, count):
        if isinstance(self.reply, BaseException):
            raise self.reply
        return self.reply


class Registers(SpiPart):
    def __init__(self, cs, values):
        super().__init__(cs)
        self.values = values

    def select(self):
        self.register = None

    def transfer(self, written):
        reply = bytearray()
        for byte in written:
            reply.append(0 if self.register is None else self.values[self.register])
            self.register = byte if self.register is None else self.register + 1
        return reply


class FakeNode:
    """Forwards transfers to attached parts at the times that the test sets."""

    def __init__(self):
        self.errors = []
        self.time = SimpleNamespace(test_ms=0, conductor=SimpleNamespace(), interrupt=self.errors.append)
        self.pins = SimpleNamespace(end_ms=0)
        self.parts = AttachedParts(self.time, SimpleNamespace(update=lambda: None, pins=self.pins), "board")
        self.parts.recorder = Recorder()

    def attach(self, part, *hidden_devices):
        self.parts.attach(part, hidden_devices)
        return part

    def transfer(self, at_ms, bus, number, argument, written):
        self.time.test_ms = self.pins.end_ms = at_ms
        (order,) = protocol.entries_in(
            self.parts.answer(protocol.TRANSFER.pack(bus, number, argument) + written)
        )
        return *protocol.ANSWER.unpack_from(order.payload), order.payload[protocol.ANSWER.size :]

    def read(self, at_ms, part, written, reply, count=2):
        part.reply = reply
        return self.transfer(at_ms, Bus.I2C, part.address, count, written)

    def steps(self):
        steps = self.parts.recorder.steps()
        for _, data in steps:
            step.from_data(data, Place(None, 0), Path())
        return steps


@pytest.fixture
def node():
    return FakeNode()


def replies_of(data):
    (fields,) = data.values()
    return {bytes.fromhex(request): bytes.fromhex(reply) for request, reply in fields["replies"].items()}


def i2c(replies):
    return {"i2c": {"address": 0x55, "replies": replies}}


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: Replying(3), "address must be an integer from 0x08 to 0x77, not 3"),
        (lambda: Replying(0xAA), "address 0xaa has 8 bits; give the 7-bit address 0x55"),
        (lambda: Replying("0x55"), "not '0x55'"),
        (lambda: Registers(-1, []), "cs must be an integer from 0 to"),
        (lambda: UartPart(0), "port must be an integer from 1 to 2, not 0"),
        (lambda: UartPart().delay("soon"), "expected a duration"),
        (lambda: UartPart().delay(-1), "expected a duration"),
        (lambda: UartPart().send("text"), "UartPart on UART 1 can send only bytes, not str"),
        (lambda: UartPart().send(b"x"), "it is not attached"),
    ],
)
def test_a_wrong_argument_is_named(make, message):
    with pytest.raises((ValueError, TypeError, RuntimeError), match=message):
        make()


def test_a_place_takes_one_part(node):
    first = node.attach(Replying(0x55))
    with pytest.raises(UserError, match="Replying at I2C address 0x55 is already attached"):
        node.attach(Replying(0x55))
    with pytest.raises(UserError, match="it is not attached"):
        node.parts.detach(Replying(0x55))
    node.parts.detach(first)
    node.attach(Replying(0x55))


def test_only_an_initialized_part_can_be_attached(node):
    class Forgetful(UartPart):
        def __init__(self):
            pass

    with pytest.raises(UserError, match=r"Forgetful.__init__ must call super"):
        node.attach(Forgetful())
    with pytest.raises(UserError, match="expected an instance of I2cPart"):
        node.attach(Replying)


@pytest.mark.parametrize(
    ("reply", "message"),
    [
        (None, "transfer must return bytes, but returned None"),
        ([1, 2], "transfer must return bytes, but returned [1, 2]"),
        (b"abc", "the board reads 2 bytes, but transfer returned 3"),
        (pytest.fail.Exception("wrong register"), "wrong register"),
    ],
)
def test_a_faulty_part_interrupts_the_step(node, reply, message):
    assert node.read(0, node.attach(Replying(0x55)), b"\4", reply) == (TIMEOUT, 0, b"")
    (error,) = node.errors
    assert message in str(error)


@pytest.mark.parametrize(
    ("delay", "count", "answer"),
    [("100ms", 2, (0, 100, b"ab")), (0.101, 2, (TIMEOUT, 0, b"")), ("51ms", 0, (TIMEOUT, 0, b""))],
)
def test_a_delay_applies_to_one_transfer_up_to_the_timeout(node, delay, count, answer):
    part = node.attach(Replying(0x55))
    part.delay(delay)
    assert node.read(0, part, b"", b"ab", count) == answer
    assert node.read(1, part, b"", b"ab") == (0, 0, b"ab")


def test_writes_read_like_a_list_beyond_their_memory():
    writes, expected = Writes(), [(ms / 1000, b"%d" % ms) for ms in range(2000)]
    for ms, (_, data) in enumerate(expected):
        writes.add(ms, data)
    assert writes == expected
    assert (writes[-1].time, writes[510:514]) == (1.999, expected[510:514])
    assert repr(writes).startswith("[<1990 earlier>, Write(time=1.99, data=b'1990')")
    writes.clear()
    assert not writes


def test_a_step_precedes_each_new_reply(node):
    gauge = node.attach(Replying(0x55), "air")
    for at_ms, reply in [(1000, b"\x10\x0e"), (1100, b"\x10\x0e"), (1200, Nack()), (1300, b"\x11\x0e")]:
        if node.read(at_ms, gauge, b"\4", reply)[0] == 0:
            node.read(at_ms + 1, gauge, b"\2", b"\xa6\x0b")
    node.time.test_ms = 2000
    node.parts.detach(gauge)
    assert node.steps() == [
        (0, i2c({"04": "10 0e", "02": "a6 0b"})),
        (1199, {"unplug": "air"}),
        (1199, i2c({})),
        (1299, i2c({"04": "11 0e", "02": "a6 0b"})),
        (2000, i2c({})),
        (2000, {"plug": "air"}),
    ]


def test_a_scripted_peer_repeats_random_i2c_transfers(node):
    part, chance, seen = node.attach(Replying(0x55)), random.Random(1), []

    def transfer(at_ms, written, count, reply):
        error, _, read = node.read(at_ms, part, written, reply, count)
        seen.append((at_ms, written, count, error or read))

    for at_ms in range(100, 30_000, 100):
        value = chance.choice([b"ab", b"cd", Nack()])
        match chance.randrange(3):
            case 0:  # a command, and its result later
                transfer(at_ms, b"\xfd", 0, None)
                transfer(at_ms + 10, b"", 2, value)
            case 1:  # two registers at one instant
                transfer(at_ms, b"\2", 2, b"xy")
                transfer(at_ms, b"\2", 1, b"x")
                transfer(at_ms, b"\4", 2, value)
            case 2:
                transfer(at_ms, b"\6\1", 0, chance.choice([None, Nack()]))
    steps, peer = node.steps(), None
    for at_ms, written, count, result in seen:
        while steps and steps[0][0] < at_ms:
            script = encode_replies(replies_of(steps.pop(0)[1]))
            peer = Peer("", script, peer) if script else None
        assert (peer.transfer(written, count) if peer else NODEV) == result, at_ms


def test_a_scripted_peer_repeats_random_spi_frames(node):
    chance, seen = random.Random(2), []
    part = node.attach(Registers(10, bytearray(chance.randbytes(20))))
    for at_ms in range(100, 10_000, 100):
        part.values[chance.randrange(20)] = chance.choice([0xFF, 1, 2])
        command, fill = bytes([chance.randrange(8)]), bytes(chance.randrange(1, 9))
        reply = (
            node.transfer(at_ms, Bus.SPI, 10, 1, command)[2]
            + node.transfer(at_ms + 5, Bus.SPI, 10, 0, fill)[2]
        )
        seen.append((at_ms, command + fill, reply))
    steps = node.steps()
    for at_ms, frame, reply in seen:
        table = [data for step_ms, data in steps if step_ms < at_ms][-1]
        assert SpiPeer(list(replies_of(table).items())).exchange(frame) == reply


def test_late_and_unprompted_bytes_of_a_uart_are_sent(node):
    class Modem(UartPart):
        def transfer(self, written):
            return b"OK"

    modem = node.attach(Modem())
    node.transfer(1000, Bus.UART, 1, 2, b"AT")
    modem.delay("30ms")
    node.transfer(2000, Bus.UART, 1, 2, b"AT")
    modem.send(b"RING", after=1)
    assert node.steps() == [
        (0, {"uart": {"port": 1, "replies": {"41 54": "4f 4b"}}}),
        (1999, {"uart": {"port": 1, "replies": {}}}),
        (2032, {"uart": {"port": 1, "send": "4f 4b"}}),
        (3000, {"uart": {"port": 1, "send": "52 49 4e 47"}}),
    ]


def test_two_replies_at_one_instant_cannot_be_replayed(node):
    part = node.attach(Replying(0x55))
    node.read(1500, part, b"\4", b"ab")
    node.read(1500, part, b"\4", b"cd")
    with pytest.raises(UserError, match=r"0x55 cannot be replayed .* at one instant, 1.500 s into the test"):
        node.steps()


def test_a_large_table_cannot_be_replayed(node):
    part = node.attach(Replying(0x55))
    for page in range(40):
        node.read(page, part, bytes([page]), bytes(64), 64)
    with pytest.raises(UserError, match="exceed the 2048 bytes of a script"):
        node.steps()
