"""`over` in rules, with the real light."""

import pytest
import wasmtime
from tests.e2e.durability.stored import RELEASES
from tests.unit.hardware import rig as drivers
from tests.unit.rules.rig import Rig, compiled
from tests.unit.rules.sequences import rules, stop
from tests.unit.rules.site import Site

from kube32.console.errors import UserError
from kube32.console.findings import Severity


def near(*levels):
    return pytest.approx(levels, abs=2)


@pytest.mark.parametrize("manual", ["false", "true"])
def test_each_step_of_a_sequence_has_its_own_fade(manual):
    steps = "lamp 80% over 8s, wait 10s, lamp 40% over 4s, wait 5s, lamp 80%, wait 1s, lamp off over 8s"
    site = Site(rules(f"when: button.pressed, then: [{steps}], manual: {manual}"))
    site.click()
    assert site.levels("lamp", 4, 6, 2, 2.5, 1, 4.5, 5) == near(40, 80, 60, 40, 80, 40, 0)


def test_a_hold_fades_in_through_its_renewals_and_a_new_pod_and_fades_out_at_its_end():
    site = Site(rules("while: door.open, then: lamp 100% over 100s"))
    site.set("door", open=True)
    assert site.levels("lamp", 30) == near(30)
    site.start()
    assert site.levels("lamp", 45, 30) == near(75, 100)
    site.set("door", open=False)
    assert site.levels("lamp", 30, 50, 21) == near(70, 20, 0)


def test_a_failsafe_and_a_removal_end_a_hold_at_once():
    site = Site(rules("while: door.open, then: lamp 100% over 10s"))
    site.set("door", open=True)
    site.run(11)
    site.set("door", fault=503)
    assert site.level("lamp") == 0
    site.set("door", open=True)
    site.run(11)
    site.apply("rules: []")
    assert site.level("lamp") == 0


@pytest.mark.parametrize("fade", ["lamp 10% over 20s", "lamp off over 20s"])
@pytest.mark.parametrize("cause", ["block", "off", "interlock", "interlock by hand"])
def test_a_block_an_off_and_an_interlock_act_at_once(fade, cause):
    cut = {"block": "while: door.open, then: block lamp", "off": "when: door.open, then: lamp off"}
    other = cut.get(cause, "when: door.open, then: fan on")
    site = Site("interlocks: [[lamp, fan]]\n" + rules(f"when: button.pressed, then: {fade}", other))
    site.command("lamp", on=True)
    site.click()
    assert 70 < site.levels("lamp", 5)[0] < 80
    if cause == "interlock by hand":
        site.command("fan", on=True)
    else:
        site.set("door", open=True)
    assert site.levels("lamp", 0, 5) == [0, 0]
    assert site.level("fan") == 100 * cause.startswith("interlock")


def test_a_stop_skips_the_last_fade():
    site = Site(rules("name: cycle, when: button.pressed, then: [lamp on, wait 1m, lamp off over 1m]"))
    site.click()
    assert site.request("GET /")["rules"][0]["left_ms"] == 120_000
    stop(site)
    assert (site.level("lamp"), site.log[-1]) == (0, "cycle: stopped by a command: lamp off")


@pytest.mark.tier("slow")
def test_a_running_light_of_0_7_0_gets_only_members_that_it_knows(monkeypatch):
    file = RELEASES / "cd77f52a-light.wasm"
    released = wasmtime.Module(drivers.ENGINE, file.read_bytes())
    monkeypatch.setattr(drivers, "compiled", lambda _: released)
    site = Site(
        rules("when: button.pressed, then: [lamp 50% over 1m, wait 2s, lamp off over 1m], manual: true")
    )
    site.click()
    assert site.levels("lamp", 0, 2.5) == [50, 0]
    assert not [line for line in site.log if "failed" in line]


def test_a_driver_without_fades_gets_a_note():
    old = {"readings": {"on": "bool"}, "actions": {"set": {"on": "bool", "brightness_pct": "0-100"}}}
    text = rules("when: door.open, then: [fan on over 2s, lamp 50% over 2s]")
    notes = compiled(text, descriptions={"lamp": old}).rule_set.warnings
    assert [each.message.partition(" cannot fade")[0] for each in notes] == [
        "the driver of fan",
        "the driver of lamp",
    ]
    assert "kubectl delete pod lamp-driver" in notes[1].message and all(
        each.severity is Severity.NOTE for each in notes
    )
    rig = Rig(text)
    rig.set("door", open=True)
    assert rig.fakes["fan"].received == [{"action": "set", "on": True}]


@pytest.mark.parametrize(
    ("action", "problem"),
    [
        ("lamp 50% over", "expected a duration such as 5m after 'over'"),
        ("lamp 50% over 5", "such as"),
        ("lamp 50% over 1s over 2s", "'over' is given twice"),
        ("lamp 50% ovr 1s", "did you mean 'over'"),
        ("lamp on over_s=2", "'set' cannot change over_s"),
        ("scale tare over 1s", "only on, off, toggle and a percentage take 'over'"),
    ],
)
def test_a_mistake_is_named(action, problem):
    with pytest.raises(UserError, match=f"rules.yaml:2: .*{problem}"):
        compiled(rules(f"when: door.open, then: {action}"))
