"""A client's start of a sequence, and what a second start does."""

import pytest
from tests.unit.rules.rig import Rig, compiled
from tests.unit.rules.sequences import CYCLE, FOLLOWER, changes_of, rules, running, stop
from tests.unit.rules.site import Site

from kube32.console.errors import UserError
from kube32.console.findings import Severity

UNTRIGGERED = CYCLE.replace("when: button.pressed, ", "")


def start(rig, name="cycle"):
    found = rig.request("POST /start", name.encode())
    return found["rules"][0] if rig.status == 200 else (rig.status, rig.reply.decode().strip())


def test_a_sequence_without_a_trigger_runs_only_when_it_is_started():
    site = Site(rules(UNTRIGGERED, FOLLOWER))
    site.run(2)
    site.power_cut()
    assert (site.changes, site.reasons()[0]) == ([], "idle: ") and "cycle" not in "".join(site.log)
    assert start(site) == {"state": "waiting", "fired": 1, "running": True, "left_ms": 6000}
    assert "cycle: started by a command: valve on for 3s, wait 3s" in site.log
    assert [site.run(2) or site.request("GET /")["rules"][0].get("left_ms") for _ in range(4)] == [
        4000,
        2000,
        None,
        None,
    ]
    assert changes_of(site, "pump") == [(7, True), (13, False)]


def test_its_if_and_the_blocks_apply():
    site = Site(rules(f"{CYCLE}, if: air.temperature_c > 25", "while: door.open, then: block valve"))
    assert start(site) == (409, "its 'if' is not true: air.temperature_c (22) <= 25")
    site.set("air", fault=503)
    assert start(site) == (409, "its 'if' is not true: air.temperature_c is unknown")
    site.set("air", temperature_c=26)
    site.set("door", open=True)
    assert start(site)["fired"] == 1
    site.run(9)
    assert site.changes == [(3, "fan", True), (6, "fan", False)]


def test_only_a_sequence_can_be_started():
    rig = Rig(
        rules(
            "name: plain, when: door.open, then: fan on",
            "name: held, while: door.open, then: valve on for 1s",
        )
    )
    assert {start(rig, name)[0] for name in ("plain", "held", "", "x" * 2200)} == {404}
    assert rig.changes == []


def test_no_start_comes_before_the_devices_are_read():
    rig = Rig(rules(UNTRIGGERED), start=False)
    rig.fakes["fan"].fault = -5
    rig.start()
    assert start(rig)[0] == 503
    rig.run(10)
    assert rig.changes == []


@pytest.mark.parametrize("manual", ["false", "true"])
@pytest.mark.parametrize("again", [Site.click, start])
@pytest.mark.parametrize(
    ("retrigger", "valve", "fan"),
    [
        ("overlap", [0, 3, 4, 7], [3, 6, 7, 10]),
        ("restart", [0, 3, 4, 7], [3, 4, 7, 10]),
        ("ignore", [0, 3], [3, 6]),
    ],
)
def test_a_second_start(retrigger, valve, fan, again, manual):
    site = Site(rules(f"{CYCLE}, retrigger: {retrigger}, manual: {manual}", FOLLOWER))
    site.click()
    site.run(4)
    response = again(site)
    assert (response == (409, "it is already running")) == (again is start and retrigger == "ignore")
    site.run(10)
    assert [[seconds for seconds, _ in changes_of(site, name)] for name in ("valve", "fan")] == [valve, fan]
    assert changes_of(site, "pump") == [(0, True), (fan[-1], False)]
    if retrigger == "restart":
        assert site.changes.index((4, "fan", False)) < site.changes.index((4, "valve", True))


def test_a_restart_in_the_first_step_keeps_its_output_on():
    site = Site(rules("when: button.pressed, then: [valve on, wait 3s, valve off], retrigger: restart"))
    site.click()
    site.run(2)
    site.click()
    site.run(9)
    assert site.changes == [(0, "valve", True), (5, "valve", False)]


@pytest.mark.parametrize("retrigger", ["restart", "ignore"])
def test_it_also_holds_for_a_command_from_before_a_new_pod(retrigger):
    site = Site(rules(f"{CYCLE}, retrigger: {retrigger}"))
    site.click()
    site.run(4)
    site.start()
    site.click()
    assert site.level("valve") + site.level("fan") == 100


def test_a_last_wait_is_a_pause_for_another_rule():
    feeding = "name: cycle, when: button.pressed, then: [relay on for 1s, wait 5s]"
    site = Site(rules("while: not cycle.running, then: pump on without limit", feeding))
    site.click()
    site.run(9)
    site.click()
    site.run(2)
    assert running(site) == [None, True]
    stop(site)
    assert [seconds for seconds, _ in changes_of(site, "pump")] == [0, 0, 5, 9, 11]


@pytest.mark.parametrize(
    ("rule", "problem"),
    [
        ("then: fan on for 1s", "needs 'when' or 'while'"),
        ("name: a, then: fan on", "only a sequence, .* may have no trigger"),
        ("name: a, for: 1s, then: fan on for 1s", "needs 'when' or 'while'"),
        ("name: a, until: door.open, then: fan on for 1s", "needs 'when' or 'while'"),
        ("when: door.open, then: fan on, retrigger: ignore", "'retrigger' is for a sequence"),
        ("while: door.open, then: fan on for 1s, retrigger: ignore", "'retrigger' is for a sequence"),
        (f"{CYCLE}, retrigger: restrat", "did you mean 'restart'"),
        ("when: door.open, then: [fan on, wait 1s]", "remove it, or give this rule a 'name'"),
        ("name: a b, when: door.open, then: [fan on, wait 1s]", 'remove it, or read "a b".running'),
    ],
)
def test_a_mistake_is_named(rule, problem):
    with pytest.raises(UserError, match=f"rules.yaml:2: .*{problem}"):
        compiled(rules(rule))


@pytest.mark.parametrize(("wait", "notes"), [("300ms", 0), ("10m", 1)])
def test_an_if_before_a_sequence_gets_at_most_a_note(wait, notes):
    text = rules(f"when: button.pressed, if: door.open, then: [valve on for 1h, wait {wait}, fan on for 1h]")
    found = compiled(text).rule_set.warnings
    assert [each.severity is Severity.NOTE and "block" not in each.message for each in found] == [
        True
    ] * notes
