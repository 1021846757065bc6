"""The rules rest while the node keeps their Devices' reports, and miss nothing by that."""

from collections import Counter
from types import SimpleNamespace

import pytest
from tests.unit.rules.rig import EXAMPLE, Rig, compiled, device

from kube32.contract import NAMES
from kube32.deploy.rule_pods import pod_for

THERMOSTAT = """\
rules:
- {when: button.pressed, then: relay toggle}
- {when: air.temperature_c > 28, until: air.temperature_c < 27, then: fan on}
"""


class Watching(Rig):
    """A node that keeps every report, and skips the ticks of idle rules."""

    def __init__(self, text=THERMOSTAT):
        self.calls, self.ticks = Counter(), 0
        super().__init__(text, tick_ms=100, start=False)
        self.serials = {f"device/{name}": 7 for name in self.fakes}
        self.start()
        self.run(5)
        self.calls, self.ticks = Counter(), 0

    def tick(self):
        if self.now - self.boot >= self.idle_until_ms:
            self.ticks += 1
            self.wake()
            super().tick()

    def wake(self):
        self.idle_until_ms = 0

    def _deliver(self, data):
        self.wake()
        return super()._deliver(data)

    def set(self, name, fault=0, **readings):
        self.serials[f"device/{name}"] += 1
        super().set(name, fault, **readings)

    def _k32_http_call(self, *a):
        self.calls[self._read(*a[0:2]).decode()] += 1
        return super()._k32_http_call(*a)


@pytest.mark.parametrize(("text", "most_ticks"), [(THERMOSTAT, 6), (EXAMPLE, 60)])
def test_an_idle_hour_has_no_call_and_few_ticks(text, most_ticks):
    rig = Watching(text)
    rig.run(3600)
    assert not rig.calls
    assert rig.ticks <= most_ticks


def test_a_changed_reading_costs_one_read_and_no_tick():
    rig = Watching()
    for step in range(40):
        rig.run(5)
        rig.set("air", temperature_c=20 + step / 10)
    assert (rig.calls, rig.ticks) == ({"GET": 40}, 0)


def test_a_hold_is_renewed_on_time():
    rig = Watching()
    rig.set("air", temperature_c=30)
    rig.run(600)
    assert [is_on for *_, is_on in rig.changes] == [True]
    assert rig.calls["POST"] == 1 + 600 // 20


@pytest.mark.parametrize("has_events", [True, False])
def test_a_press_after_a_long_rest_counts_once(has_events):
    rig = Watching()
    rig.run(400)
    rig.has_events = has_events
    rig.click()
    rig.wake()
    rig.run(0.2)
    assert rig.is_on("relay")
    rig.run(60)
    assert len(rig.changes) == 1


def test_a_press_during_a_migration_after_a_long_rest_counts():
    rig = Watching()
    rig.run(400)
    rig.click()
    rig.run(400)
    snapshot = rig.snapshot()
    rig.has_events = False
    rig.click()
    rig.pause(1)
    rig.wake()
    rig.restore(snapshot)
    rig.run(1)
    assert [is_on for *_, is_on in rig.changes] == [True, False]


def test_a_driver_that_stops_during_a_rest_reaches_the_failsafe():
    rig = Watching()
    rig.set("air", temperature_c=30)
    rig.run(401)
    rig.set("air", fault=-113)
    rig.serials["device/air"] = 0
    rig.wake()
    rig.run(3.5)
    assert not rig.is_on("fan")


def test_a_restart_of_a_driver_after_a_long_rest_is_no_press():
    rig = Watching()
    rig.run(400)
    rig.fakes["button"].started = rig.now - 10_000  # its clock is ahead of its last report
    rig.click()
    rig.run(1)
    assert not rig.changes


def test_a_changed_file_is_read_in_the_tick_that_the_node_gives_for_it():
    rig = Watching()
    for text, count in ((EXAMPLE, 3), (THERMOSTAT, 2)):
        rig.run(0.5)
        rig.mount(text)
        rig.wake()
        rig.run(0.1)
        assert rig.log[-1] == f"rules loaded: {count}"


def test_an_edit_does_not_fire_a_time_that_has_passed_during_the_rest():
    rig = Watching()
    rig.run(180)
    rig.apply("timezone: Europe/Berlin\nrules: [{when: at 12:02, then: relay on}]")
    rig.run(5)
    assert not rig.changes


@pytest.mark.parametrize(("version", "count"), [("0.10.0", 20), ("0.9.0", 8)])
def test_rules_subscribe_to_as_many_devices_as_their_control_plane_allows(version, count):
    names = [f"s{number}" for number in range(20)]
    rules = compiled(f"interlocks: [[{', '.join(names)}]]", [device(name, "switch") for name in names])
    pod = pod_for(SimpleNamespace(version=version), rules)
    assert len(pod["metadata"]["annotations"][NAMES.ann_topics].split(",")) == count
