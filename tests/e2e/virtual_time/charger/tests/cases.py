"""These cases run the charger against a model of its cell and its gauge."""

import pytest

from kube32.pytest import I2cPart, Nack

ENABLE, TEMPERATURE, VOLTAGE = 15, 0x02, 0x04


class Gauge(I2cPart):
    """The gauge measures a cell. Each transfer consumes one entry of `faults`."""

    def __init__(self):
        super().__init__(address=0x55)
        self.millivolts, self.celsius, self.faults = 3600, 25, []

    def transfer(self, written, count):
        match self.faults.pop(0) if self.faults else None:
            case "refused":
                raise Nack
            case "corrupted":
                return b"\xff\xff"
            case str(duration):
                self.delay(duration)
        words = {VOLTAGE: self.millivolts, TEMPERATURE: self.celsius * 10 + 2732}
        return round(words[written[0]]).to_bytes(2, "little")


@pytest.fixture
def gauge(project):
    return project.attach(Gauge())


@pytest.mark.parametrize(("millivolts", "first"), [(2900, ["precharge"]), (3600, [])])
def test_the_cell_charges_until_the_top_off(project, gauge, millivolts, first):
    def charge(seconds):
        gauge.millivolts += 20 * seconds * project.pin(ENABLE)

    gauge.millivolts = millivolts
    project.every("1s", charge)
    project.wait(log="top_off", within="2m")
    assert gauge.millivolts == 4200
    assert [line.text for line in project.log] == [*first, "fast", "top_off"]


def test_each_tick_writes_only_the_two_register_numbers(project, gauge):
    project.wait(pin="15=high")
    gauge.writes.clear()
    project.advance("1s")
    assert [write.data for write in gauge.writes] == [b"\x04", b"\x02"] * 10


def test_a_hot_cell_pauses_the_charge(project, gauge):
    project.wait(pin="15=high")
    gauge.celsius = 46
    project.wait(pin="15=low", within="1s")
    gauge.celsius = 40
    project.stays("5s", pin="15=low")
    gauge.celsius = 39
    project.wait(pin="15=high", within="1s")


@pytest.mark.parametrize(
    ("faults", "state", "level"),
    [
        pytest.param(["refused"] * 2, "fast", 1, id="two-refusals"),
        pytest.param(["refused"] * 3, "fault", 0, id="three-refusals"),
        pytest.param(["30ms"] * 6, "fast", 1, id="short-delays"),
        pytest.param(["150ms"] * 3, "fault", 0, id="three-timeouts"),
        # The charger has a defect: it takes one reply of 65,535 mV for a full cell.
        pytest.param(["corrupted"], "top_off", 1, id="corrupted-voltage"),
    ],
)
def test_a_faulty_gauge_decides_the_state(project, gauge, faults, state, level):
    project.wait(pin="15=high")
    gauge.faults = list(faults)
    project.advance("5s")
    assert not gauge.faults
    assert (project.request("/").text, project.pin(ENABLE)) == (state, level)


def test_a_power_cut_clears_the_timeout_of_a_dead_cell(project, gauge):
    """The charger has a defect: it does not store its fault, so it charges the dead cell again."""
    gauge.millivolts = 2000
    project.wait(log="fault", within="31m")
    assert (project.now, project.pin(ENABLE)) == (pytest.approx(1800, abs=2), 0)
    project.power_cut()
    project.wait(pin="15=high", within="5s")
