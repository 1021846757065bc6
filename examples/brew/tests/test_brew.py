"""Run these cases with pytest. README.md has the commands."""

import json

import pytest

HEATER, FRIDGE = 15, 16


class Chamber:
    """Beer in an insulated box, which the heater and the fridge change by half a degree a minute."""

    def __init__(self, project, celsius, room):
        self.project, self.celsius, self.room = project, celsius, room
        self.history = []
        project.set("beer", temperature_c=celsius)
        project.every("10s", self.step)

    def step(self, seconds):
        heating, cooling = self.project.pin(HEATER), self.project.pin(FRIDGE)
        assert not (heating and cooling)
        self.celsius += seconds * ((heating - cooling) / 120 + (self.room - self.celsius) / 7200)
        self.history.append(self.celsius)
        self.project.set("beer", temperature_c=self.celsius)


@pytest.fixture(autouse=True)
def shut_door(project):
    project.set("door", open=False)


def test_cold_beer_is_warmed_to_the_target(project):
    chamber = Chamber(project, celsius=17.4, room=15)
    project.wait(pin="15=high")
    project.wait(pin="15=low", within="3m")
    assert 18 < chamber.celsius < 18.5


@pytest.mark.parametrize("room", [5, 30])
def test_it_holds_the_target(project, room):
    chamber = Chamber(project, celsius=18, room=room)
    project.advance("40m")
    assert min(chamber.history) > 17.2 and max(chamber.history) < 18.8
    working, resting = (HEATER, FRIDGE) if room < 18 else (FRIDGE, HEATER)
    assert 2 <= len(project.changes(working)) < 20 and not project.changes(resting)


def test_a_dead_probe_stops_the_heater(project):
    project.set("beer", temperature_c=10)
    project.wait(pin="15=high")
    project.unplug("beer")
    project.wait(pin="15=low")
    assert project.request("/").json()["beer"] is None
    project.plug("beer")
    project.wait(pin="15=high")


@pytest.mark.kube32(worker=True)
@pytest.mark.parametrize(("day", "celsius"), [(1, 18), (5, 21), (7, 2)])
def test_the_profile_continues_after_a_power_cut(project, day, celsius):
    project.set("beer", temperature_c=18)
    project.clock("2027-03-01 12:00")
    project.publish("brew/start", "go")
    project.wait(mqtt="brew/status", within="2m")
    project.clock(f"2027-03-{1 + day:02} 12:00")
    project.power_cut()
    project.wait(mqtt="brew/status", within="2m")
    assert json.loads(project.messages("brew/status")[-1].payload)["day"] == pytest.approx(day, abs=0.01)
    project.wait(reading=f"target.value == {celsius}")


@pytest.mark.kube32_faults
def test_the_outputs_survive_faults(project):
    project.set("beer", temperature_c=10)
    project.wait(pin="15=high")
    project.set("beer", temperature_c=25)
    project.wait(pin="16=high")
