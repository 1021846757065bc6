"""The pulse counter, and the pulse-meter driver on a fake clock."""

import pytest
from tests.unit.hardware.rig import Rig

from kube32.contract import ABI
from kube32.hardware.pulses import PulseCounter, PulseTrain


class Flash:
    """The node's store for k32_state_save, which outlives a power cut."""

    def __init__(self, content=None):
        self.content, self.writes, self.error = content, 0, 0


class Meter(Rig):
    def __init__(self, flash=None, **config):
        self.flash = flash or Flash()
        super().__init__("pulse-meter", **config)

    def host(self, name, signature):
        def save(data, length):
            if not self.flash.error:
                self.flash.content, self.flash.writes = self.read(data, length), self.flash.writes + 1
            return self.flash.error

        def load(into, capacity):
            content = self.flash.content
            if self.flash.error or content is None:
                return self.flash.error or ABI.errors["K32_ERR_NOENT"]
            self.write(into, content[:capacity])
            return len(content)

        return {"k32_state_save": save, "k32_state_load": load}.get(name) or super().host(name, signature)

    def send(self, count, period_us, width_us=5000, level=False):
        now_us = self.board.now_us
        self.board.pins[1].drive(None, PulseTrain(level, count, width_us, period_us, now_us), now_us)

    def after(self, seconds):
        self.now += seconds - 10
        return self.tick()


def started(flash=None, **config):
    meter = Meter(flash, **config)
    meter.first = meter.tick()
    return meter


def test_a_bouncing_contact_counts_once_and_spikes_never():
    counter = PulseCounter(False, 1000, True)
    closing, opening = (10_000, 10_100, 10_300, 10_350, 10_900), (15_000, 15_200, 15_600)
    for index, at_us in enumerate((5000, 5999, *closing, 13_000, 13_999, *opening)):
        counter.see(bool(index % 2), at_us)
    assert counter.poll(True, 99_000)
    assert (counter.count, counter.latest_us, counter.previous_us) == (1, 10_900, 0)


def test_a_contact_that_is_closed_at_the_start_is_no_pulse():
    meter = Meter()
    meter.board.pins[1].outside = False
    assert [meter.tick(), meter.tick()] == [{"power_w": 0, "energy_kwh": 0}] * 2


@pytest.mark.parametrize(("period_us", "watts"), [(10_000, 360_000), (1_000_000, 3600), (36_000_000, 100)])
def test_pulses_of_5_ms_give_the_power_and_the_energy(period_us, watts):
    meter = started()
    meter.send(1000, period_us)
    assert meter.after(2.7 * period_us / 1e6) == {"power_w": watts, "energy_kwh": 0.003}
    assert meter.after(0.1 * period_us / 1e6) == {"power_w": watts, "energy_kwh": 0.003}
    assert meter.after(997 * period_us / 1e6) == {"power_w": watts, "energy_kwh": 1}


def test_the_rate_falls_once_a_pulse_is_overdue():
    meter = started(timeout_s=100)
    meter.send(1, 1_000_000)
    assert meter.after(1) == {"power_w": 0, "energy_kwh": 0.001}
    meter.send(1, 1_000_000)
    assert meter.after(1)["power_w"] == 3600
    assert meter.after(35)["power_w"] == pytest.approx(100, abs=0.01)
    assert meter.after(65)["power_w"] == 0
    meter.send(3, 2_000_000)  # the pause is not part of the mean
    assert meter.after(5) == {"power_w": 1800, "energy_kwh": 0.005}


@pytest.mark.parametrize(
    ("config", "readings", "units"),
    [
        ({"pulses_per_unit": 3200}, {"power_w": 11250, "energy_kwh": 0.028}, ["W", "kWh"]),
        ({"unit": "L", "pulses_per_unit": 450}, {"flow_lpm": 1.333, "volume_l": 0.2}, ["L/min", "L"]),
        ({"unit": "m3", "pulses_per_unit": 0.5}, {"flow_m3h": 72000, "volume_m3": 180}, ["m³/h", "m³"]),
        (
            {"unit": "count", "active": "high", "pull": "down"},
            {"rate_per_min": 600, "total": 90},
            ["1/min", "count"],
        ),
    ],
)
def test_units(config, readings, units):
    meter = started(**config)
    meter.send(90, 100_000, level="active" in config)
    assert meter.after(9) == readings
    assert meter.request("GET /describe")["readings"] == dict(zip(readings, units, strict=True))


def test_a_power_cut_loses_at_most_a_minute_and_never_lowers_the_total():
    flash, reported = Flash(), 0
    for seconds in (5, 55, 175, 3600):
        meter, writes = started(flash), flash.writes
        assert meter.first["energy_kwh"] == reported
        meter.send(100_000, 1_000_000)
        totals = [reported, *(meter.after(5)["energy_kwh"] for _ in range(seconds // 5))]
        assert totals == sorted(totals)
        assert seconds - 60 <= round(1000 * (totals[-1] - reported)) <= seconds
        assert 0 < flash.writes - writes <= 10 + seconds // 60
        reported = totals[-1]


def test_an_idle_meter_writes_nothing():
    meter = started()
    assert (meter.after(1000), meter.flash.writes) == ({"power_w": 0, "energy_kwh": 0}, 0)


def test_a_storage_failure_is_reported_and_loses_nothing():
    meter = started()
    meter.request("POST /", {"action": "reset", "total": 123456.789})
    meter.flash.error = ABI.errors["K32_ERR_IO"]
    meter = started(meter.flash)
    assert meter.first == "the saved total cannot be read"
    meter.flash.error = 0
    assert meter.tick()["energy_kwh"] == 123456.789
    meter.flash.error = ABI.errors["K32_ERR_NOSPC"]
    meter.send(11, 10_000)
    assert meter.tick() == "the total cannot be saved"
    meter.flash.error = ABI.errors["K32_ERR_AGAIN"]
    assert "too often" in meter.request("POST /", {"action": "reset"})["error"]
    assert meter.tick()["energy_kwh"] == 123456.789
    meter.flash.error = 0
    assert meter.tick()["energy_kwh"] == 123456.8


def test_the_total_belongs_to_its_unit():
    meter = started()
    meter.send(500, 10_000)
    meter.tick()
    assert started(meter.flash, pulses_per_unit=1).first["energy_kwh"] == 0.5
    assert started(meter.flash, unit="L").first["volume_l"] == 0
    for foreign in (b"\1\2\3\4", b"\x40" * 16, b"\x40" * 99):
        assert started(Flash(foreign)).first["energy_kwh"] == 0


def test_reset():
    meter = started()
    meter.send(500, 10_000)
    meter.now += 6
    for wrong in ({"total": -1}, {"total": "5"}, {"total": 1e13}, {"x": 1}, {"action": "set"}):
        assert "send the action reset" in meter.request("POST /", {"action": "reset"} | wrong)["error"]
    assert meter.request("POST /", {"action": "reset", "total": 7})["readings"]["energy_kwh"] == 7
    assert meter.tick()["energy_kwh"] == started(meter.flash).first["energy_kwh"] == 7
    assert meter.request("POST /", {"action": "reset"})["readings"]["energy_kwh"] == 0


def test_an_oscillating_pin_is_reported_and_counting_resumes():
    meter = started()
    meter.send(3000, 10, 5)
    assert "changes too fast" in meter.tick()
    meter.send(2, 10_000)
    assert meter.tick()["energy_kwh"] == 0.002


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("unit", "kwh"),
        ("pulses_per_unit", 0),
        ("pulses_per_unit", "1,5"),
        ("debounce_ms", 1001),
        ("save_s", "1m"),
    ],
)
def test_an_invalid_setting_is_named(key, value):
    meter = Meter(**{key: value})
    assert not meter.has_started
    assert meter.log[0].startswith(f"CONFIG_{key.upper()} must be")


def test_the_live_total_does_not_wait_for_a_save():
    meter = started(unit="L", pulses_per_unit=10)
    meter.send(1000, 100_000)
    for second in range(1, 31):
        readings = meter.after(1)
        assert meter.events[-1]["live"] == {"volume_l": pytest.approx(second, abs=0.11)}
    assert readings["volume_l"] == pytest.approx(10, abs=0.11)
    assert meter.request("GET /")["live"] == meter.events[-1]["live"]


def test_the_initial_total_is_the_first_reading_and_applies_once():
    meter = started(initial=12345.6)
    assert meter.first["energy_kwh"] == 12345.6
    meter.send(100, 10_000)
    assert meter.after(5)["energy_kwh"] == 12345.7
    assert started(meter.flash, initial=12345.6).first["energy_kwh"] == 12345.7


def test_a_volume_can_be_gas():
    assert Meter(unit="m3", **{"class": "gas"}).request("GET /describe")["classes"] == {"volume_m3": "gas"}
    assert Meter(**{"class": "gas"}).log == ["CONFIG_CLASS needs unit L or m3"]
