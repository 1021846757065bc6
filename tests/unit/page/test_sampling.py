"""The page reads a Device for its history only if the node cannot confirm that its report is unchanged."""

import pytest
from tests.unit.page.rig import AIR, HEATER, Rig, report

HUMIDITY = AIR | {"reading": "humidity_pct"}


@pytest.fixture
def rig():
    rig = Rig(series=(AIR, HUMIDITY, HEATER))
    rig.env["K32_IDLE_TICKS"] = "1"
    rig.responses["http://air/"] = report(temperature_c=20, humidity_pct=50)
    rig.serials = {"air-driver": 1, "heater-driver": 2}
    return rig


def reads(rig, name):
    return rig.calls.count((f"http://{name}/", b""))


def test_an_unchanged_report_is_sampled_without_a_request(rig):
    rig.run(3)
    rig.responses["http://air/"] = report(temperature_c=30, humidity_pct=50)
    rig.serials["air-driver"] = 3
    rig.run(1)
    assert (reads(rig, "air"), reads(rig, "heater")) == (2, 1)
    assert [rig.values(series)[-1] for series in range(3)] == [22.5, 50, 0]


def test_a_driver_that_has_stopped_leaves_a_gap(rig):
    rig.run(5)
    del rig.serials["air-driver"], rig.responses["http://air/"]
    rig.run(4)
    assert rig.values()[-2:] == [20, None]


def test_a_fading_light_and_a_restored_page_are_read_again(rig):
    rig.responses["http://heater/"] = report(on=True) | {"level_pct": 10}
    rig.run(1)
    rig.call("k32_restored")
    rig.run(1)
    assert (reads(rig, "air"), reads(rig, "heater")) == (2, 12)
