"""Calibration and contact classes in the built-in drivers."""

import pytest
from tests.unit.hardware.rig import SENSORS, Rig, Running

from kube32.contract.devices import DRIVERS

CALIBRATING = [name for name, driver in DRIVERS.items() if "calibrates" in driver]


def calibrated(driver, **readings):
    return Rig(driver, env={f"CALIBRATION_{name.upper()}": value for name, value in readings.items()})


@pytest.mark.parametrize("driver", SENSORS)
def test_an_offset_changes_only_its_reading(driver):
    for reading in DRIVERS[driver]["calibrates"]:
        plain, shifted = Rig(driver), calibrated(driver, **{reading: "-1.5,0,1,0,1,,"})
        before = plain.tick()
        assert shifted.tick() == before | {reading: pytest.approx(before[reading] - 1.5, abs=1e-6)}
        assert shifted.request("GET /describe") == plain.request("GET /describe")


@pytest.mark.parametrize("driver", CALIBRATING)
def test_each_listed_reading_can_get_a_second_name(driver):
    names = {
        reading: f"{number}".rjust(24, "n") for number, reading in enumerate(DRIVERS[driver]["calibrates"])
    }
    rig = calibrated(driver, **{reading: f"0,0,1,0,1,{name},µg/m³, $x" for reading, name in names.items()})
    units = rig.request("GET /describe")["readings"]
    assert units.keys() == {*names, *names.values()}
    assert {units[name] for name in names.values()} == {"µg/m³, $x"}
    assert rig.request("GET /describe")["levels"] == {name: units[name] for name in names.values()}


@pytest.mark.parametrize(("lux", "percent"), [(2000, 50), (2400, 25), (2800, 0), (3000, 0), (600, 100)])
def test_two_points_add_a_percentage_and_keep_the_measured_value(lux, percent):
    rig = calibrated("bh1750", illuminance_lx="0,2800,1200,0,100,shade_pct,%")
    rig.set(illuminance_lx=lux)
    assert rig.tick() == {"illuminance_lx": lux, "shade_pct": percent}


@pytest.mark.parametrize(
    ("variable", "result"),
    [
        ("32,0,100,0,180,,", 14.9),
        ("9.5,0,1,0,1,,", 0),
        ("9.495,0,1,0,1,,", -0.005),
        ("0,0,1e+3,0,2E0,,", -0.019),
        ("1e-7,-10.5,0.5,-2e2,9e2,,", -100),
        ("0,0,1e-300,0,1e300,,", -1e12),
    ],
)
def test_numbers_in_every_json_form(variable, result):
    rig = calibrated("ds18b20", temperature_c=variable)
    rig.set(temperature_c=-9.5)
    assert rig.tick() == {"temperature_c": result}


def test_humidity_stays_within_its_range():
    assert calibrated("sht4x", humidity_pct="90,0,1,0,1,,").tick()["humidity_pct"] == 100
    assert calibrated("sht4x", humidity_pct="-90,0,1,0,1,,").tick()["humidity_pct"] == 0


@pytest.mark.parametrize("valid", ["0.5,3", "3,0.5"])
def test_a_reading_outside_its_valid_range_is_a_failure(valid):
    probe = Rig(
        "analog", env={"CALIBRATION_VOLTAGE_V": "0,2.8,1.2,0,100,soil_pct,%", "VALID_VOLTAGE_V": valid}
    )
    for raw, is_valid in ((2048, True), (0, False), (2048, True), (4095, False)):
        probe.board.adc[0] = raw
        result = probe.tick()
        assert "soil_pct" in result if is_valid else "outside its valid range" in result
        assert probe.request("GET /")["ok"] == is_valid


def test_the_longest_report_is_whole():
    digits = "-1.2345678901234567e+100"
    rig = Rig("scd4x", env={"DEVICE_NAME": "n" * 57, "DEVICE_DRIVER": "scd4x", "NODE_NAME": "m" * 253})
    for reading in DRIVERS["scd4x"]["calibrates"]:
        rig.variables[f"CALIBRATION_{reading.upper()}"] = (
            f"{digits},{digits},1,{digits},1,{reading.rjust(24, 'n')},{'u' * 15}"
        )
    assert len(rig.tick()) == len(rig.request("GET /")["readings"]) == 6
    assert rig.read(rig.memory_bytes, 4096) == bytes(4096)


@pytest.mark.parametrize(
    ("kind", "reading", "at_rest"),
    [("door", "open", True), ("opening", "open", True), ("motion", "detected", False)],
)
def test_a_contact_with_a_class_has_one_reading(kind, reading, at_rest):
    rig = Running("button", env={"CONFIG_CLASS": kind})
    description = rig.request("GET /describe")
    assert (description["readings"], description["classes"]) == ({reading: "bool"}, {reading: kind})
    rig.apply(False)
    rig.run(0.1)
    assert [event["readings"] for event in rig.events] == [{reading: at_rest}, {reading: not at_rest}]


def test_an_unknown_class_fails_the_start():
    rig = Rig("button", env={"CONFIG_CLASS": "gate"})
    assert not rig.has_started
    assert rig.log[0].startswith("CONFIG_CLASS must be none|door|garage_door|")


@pytest.mark.parametrize("driver", ["button", "switch"])
def test_a_pin_that_cannot_be_used_is_named(driver):
    rig = Rig(driver, env={"PIN_PIN": "7"})
    assert (rig.has_started, rig.log) == (False, ["the node has no usable GPIO 7"])
