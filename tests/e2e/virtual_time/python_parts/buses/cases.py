"""A program's transfers with parts on each bus. test_python_parts.py runs these cases."""

import traceback

import pytest

from kube32.pytest import I2cPart, Nack, SpiPart, StepFailed, UartPart

ENODEV, ETIMEDOUT = 19, 110


class Gauge(I2cPart):
    reply = b"\x10\x0e"
    is_dead = False

    def probe(self):
        if self.is_dead:
            raise Nack

    def transfer(self, written, count):
        self.probe()
        return self.reply


class Memory(SpiPart):
    """The first byte of a frame is an address, and each address holds its own number."""

    is_dead = False
    flipped_bits = 0

    def select(self):
        self.address = None

    def transfer(self, written):
        if self.is_dead:
            raise Nack
        if self.address is None:
            self.address = written[0]
            return None
        self.address += len(written)
        return bytes(byte ^ self.flipped_bits for byte in range(self.address - len(written), self.address))


class Modem(UartPart):
    reply = b"OK\n"

    def transfer(self, written):
        if not self.reply:
            raise Nack
        return self.reply


def result(project, path):
    return project.request(path).json()["result"]


def timed(project, path):
    response = project.request(path).json()
    return response["result"], response["ms"]


def test_i2c(project):
    project.step(i2c={"address": 0x55, "replies": {"04": "01 02"}})
    gauge = project.attach(Gauge(0x55))
    assert result(project, "/start") == [0x10, 0x0E]
    assert result(project, "/scan") == [0x55]
    project.advance("1m")
    assert result(project, "/i2c") == [0x10, 0x0E]
    assert [write.data for write in gauge.writes] == [b"\4", b"\4"]
    assert gauge.writes[-1].time == pytest.approx(project.now, abs=0.01)

    gauge.delay("30ms")
    assert timed(project, "/i2c") == ([0x10, 0x0E], 30)
    gauge.delay("101ms")
    assert result(project, "/i2c") == ETIMEDOUT
    gauge.is_dead = True
    assert (result(project, "/i2c"), result(project, "/scan")) == (ENODEV, [])

    gauge.is_dead, gauge.reply = False, b"\xff\x0e"
    project.power_cut()
    assert result(project, "/start") == [0xFF, 0x0E]
    gauge.reply = b"\xfe\x0e"
    project.restart()
    assert result(project, "/i2c") == [0xFE, 0x0E]

    with pytest.raises(StepFailed, match="Gauge at I2C address 0x55 is already attached"):
        project.attach(Gauge(0x55))
    project.detach(gauge)
    assert result(project, "/i2c") == [1, 2]


def test_spi_and_uart(project):
    project.deploy()
    memory, modem = project.attach(Memory(cs=10)), project.attach(Modem(port=1))
    assert result(project, "/spi") == result(project, "/spi") == list(range(0x20, 0x20 + 70))
    assert [len(write.data) for write in memory.writes] == [1, 64, 6] * 2
    memory.flipped_bits = 0x80
    assert result(project, "/spi")[:2] == [0xA0, 0xA1]
    memory.is_dead = True
    assert result(project, "/spi") == [0xFF] * 70

    assert timed(project, "/uart") == (list(b"OK\n"), pytest.approx(200, abs=5))
    assert [write.data for write in modem.writes] == [b"A" * 192]
    modem.reply = b"O?\n"
    modem.delay("300ms")
    assert timed(project, "/uart") == (list(b"O?\n"), pytest.approx(500, abs=6))
    modem.delay("600ms")
    assert result(project, "/uart") == []
    assert result(project, "/line") == list(b"O?\n")
    modem.reply = b""
    assert result(project, "/uart") == []

    modem.send(b"RING\n", after="100ms")
    assert timed(project, "/line") == (list(b"RING\n"), pytest.approx(100, abs=6))
    project.every("10s", lambda _: modem.send(b"TICK\n"))
    project.advance("25s")
    assert [bytes(result(project, "/line")) for _ in range(3)] == [b"TICK\n", b"TICK\n", b""]


def test_an_error_in_a_part_ends_the_step(project):
    gauge = project.attach(Gauge(0x55))
    project.deploy()
    gauge.reply = b"\x10"
    with pytest.raises(ValueError, match="0x55: the board reads 2 bytes, but transfer returned 1"):
        project.request("/i2c")
    project.advance("1s")

    gauge.transfer = lambda written, count: pytest.fail("wrong register")
    with pytest.raises(pytest.fail.Exception, match="wrong register"):
        project.request("/i2c")
    project.advance("1s")

    gauge.transfer = lambda written, count: project.advance("1s")
    with pytest.raises(RuntimeError, match="a part or another thread can read only"):
        project.request("/i2c")
    project.advance("1s")

    def look_up(written, count):
        return {}[written]

    gauge.transfer = look_up
    with pytest.raises(KeyError) as raised:
        project.request("/insist")
    assert traceback.extract_tb(raised.tb)[-1].name == "look_up"
    del gauge.transfer, gauge.reply
