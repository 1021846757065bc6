"""The state of a sequence, its stop, and the outputs that follow its steps."""

import base64

import pytest
import wasmtime
from click.testing import CliRunner
from tests.unit.rules import rig as rigs
from tests.unit.rules.rig import DEVICES, Rig, compiled, device
from tests.unit.rules.sequences import CYCLE, FOLLOWER, changes_of, rules, running, stop
from tests.unit.rules.site import Site

from kube32.cli.command import app
from kube32.console.errors import UserError
from kube32.contract import ABI, NAMES, paths
from kube32.formats import yaml_io
from kube32.operations.rules.outputs import reported_name

DAY_S = 86400


def test_a_sequence_runs_until_its_last_command_has_ended():
    site = Site(
        rules(CYCLE, "while: cycle.running, then: pump on without limit", "when: door.open, then: relay on")
    )
    assert running(site) == [False, None, None]
    site.click()
    site.run(4)
    assert running(site) == [True, None, None]
    assert site.reasons()[:2] == [
        "idle: not button.pressed; fan stays on for 2s more",
        "active: cycle.running",
    ]
    site.run(5)
    assert (running(site)[0], changes_of(site, "pump")) == (False, [(0, True), (6, False)])


@pytest.mark.parametrize("manual", ["false", "true"])
@pytest.mark.parametrize("after_s", [1, 4])
def test_a_command_stops_it_in_each_step(manual, after_s):
    site = Site(rules(f"{CYCLE}, manual: {manual}", FOLLOWER))
    site.click()
    site.run(after_s)
    assert stop(site)["rules"][0]["running"] is False
    site.run(10)
    assert max(site.changes)[0] == after_s and not any(map(site.level, ("valve", "fan", "pump")))
    assert "cycle: stopped by a command" in site.log


def test_a_rule_stops_it_and_the_remaining_offs_are_sent():
    site = Site(
        rules(
            "name: my cycle, when: button.pressed, then: [valve on, wait 9s, fan on, valve off, lamp off]",
            """name: halt, when: '"my cycle".running and door.open', then: [stop "my cycle", valve on for 1s]""",
        )
    )
    site.command("lamp", on=True)
    site.click()
    site.run(1)
    site.set("door", open=True)
    assert site.log[-3:] == [
        "halt: my cycle.running, door.open: stop my cycle",
        "my cycle: stopped by halt: valve off, lamp off",
        "halt: valve on for 1s",
    ]
    site.run(20)
    assert site.changes[2:] == [(1, "lamp", False), (2, "valve", False)]


@pytest.mark.parametrize("manual", ["false", "true"])
def test_a_stop_spares_what_others_have_turned_on(manual):
    first = "name: cycle, when: button.pressed, then: [valve on for 9s, fan on for 9s, relay on for 9s, lamp on for 9s]"
    others = "while: door.open, then: fan on", "when: door.open, then: relay on for 20s"
    site = Site(rules(f"{first}, manual: {manual}", *others))
    site.click()
    site.set("door", open=True)
    site.run(1)
    site.command("valve", on=True)
    stop(site)
    site.run(15)
    assert [change for change in site.changes if not change[2]] == [(1, "lamp", False)]


def test_one_button_can_start_and_stop_it():
    site = Site(
        rules("when: button.pressed, if: cycle.running, then: stop cycle", f"{CYCLE}, if: not cycle.running")
    )
    assert [site.click() or site.level("valve") for _ in range(3)] == [100, 0, 100]


def test_its_state_lasts_through_an_edit_and_a_migration_but_not_a_power_cut():
    rig = Rig(rules(CYCLE))
    rig.click()
    rig.run(4)
    edited = rules("when: door.open, then: stop wet", CYCLE.replace("cycle", "wet"))
    rig.mount(edited)
    rig.apply(edited)
    rig.restore(rig.snapshot())
    assert running(rig) == [None, True]
    rig.set("door", open=True)
    assert rig.changes[-1] == (4, "fan", False)
    rig.click()
    rig.power_cut()
    assert running(rig) == [None, False]


def interrupt(site, how, text):
    """The pod loses what it knew of its commands."""
    edited = text.replace("for 60s", "for 50s")
    if how == "edit":
        site.mount(edited)
        site.apply(edited)
    elif how == "new pod":
        site.start()
    else:  # it has not had a tick yet
        site._instantiate()
        site.exports["k32_init"](site.store)


@pytest.mark.parametrize("manual", ["false", "true"])
@pytest.mark.parametrize("how", ["edit", "new pod", "starting pod"])
@pytest.mark.parametrize("name", ["cycle", "a, b", "前院 été", "é" * 40], ids=range(4))
def test_a_stop_ends_a_command_that_the_pod_has_forgotten(how, name, manual):
    text = rules(f"name: '{name}', when: button.pressed, then: valve on for 60s, manual: {manual}", FOLLOWER)
    site = Site(text)
    site.click()
    site.run(1)
    assert site.drivers["valve"].request("GET /")["set_by"] == reported_name(name)
    interrupt(site, how, text)
    stop(site, name)
    assert (site.level("valve"), site.level("pump")) == (0, 0)


@pytest.mark.parametrize("how", ["edit", "new pod", "old checkpoint"])
def test_such_a_sequence_runs_until_the_driver_ends_its_command(how):
    text = rules(
        "name: cycle, when: button.pressed, then: valve on for 60s",
        "while: cycle.running, then: pump on without limit",
    )
    site = Site(text)
    checkpoint = site.snapshot()
    site.click()
    site.run(10)
    if how == "old checkpoint":
        site.restore(checkpoint)
    else:
        interrupt(site, how, text)
    site.run(60)
    assert changes_of(site, "valve") == changes_of(site, "pump") == [(0, True), (60, False)]


def test_a_stop_after_a_new_pod_spares_the_commands_of_other_sequences():
    site = Site(
        rules(
            "name: 前院, when: button.pressed, then: valve on for 60s",
            "name: 后院, when: button.pressed, then: fan on for 60s",
            "name: halt, when: door.open, then: stop 后院",
        )
    )
    site.click()
    site.start()
    site.set("door", open=True)
    assert (site.level("valve"), site.level("fan")) == (100, 0)


def test_a_stop_names_a_sequence():
    rig = Rig(
        rules("when: button.pressed, then: valve on for 3s", "name: plain, when: door.open, then: fan on")
    )
    rig.click()
    names = ("plain", "", "rule", "rule 1\n", "rule 1\0", "x" * 2300)
    assert ({stop(rig, name) for name in names}, rig.is_on("valve")) == ({404}, True)
    assert stop(rig, "rule 1") == stop(rig, "rule 1") and not rig.is_on("valve")


def test_a_blocked_sequence_does_not_pulse_its_follower():
    single = "name: cycle, when: button.pressed, then: valve on for 3s"
    site = Site(
        rules(
            "while: cycle.running, then: pump on without limit", single, "while: door.open, then: block valve"
        )
    )
    site.set("door", open=True)
    site.click()
    site.run(5)
    assert site.changes == []


@pytest.mark.parametrize("follower", ["front.running or back.running", "valve.on or fan.on"])
def test_one_sequence_can_follow_another_without_a_gap(follower):
    site = Site(
        rules(
            f"while: {follower}, then: pump on without limit",
            "name: back, when: not front.running, then: fan on for 2s",
            "name: front, when: button.pressed, then: valve on for 3s",
        )
    )
    site.click()
    site.run(9)
    assert changes_of(site, "pump") == [(0, True), (5, False)]


def ended_by_the_driver(rig, after_s):
    """The valve's event comes before the rules' tick."""
    rig.click()
    rig.run(after_s - 0.1)
    rig.pause(0.1)
    rig.set("valve", on=False)


@pytest.mark.parametrize("after_s", [3, 2.8])
def test_a_follower_runs_through_also_if_the_drivers_clock_is_fast(after_s):
    rig = Rig(rules(FOLLOWER, CYCLE, "while: valve.on, then: relay on"), tick_ms=100)
    ended_by_the_driver(rig, after_s)
    rig.run(9)
    assert changes_of(rig, "pump") == [(0, True), (after_s + 3, False)]
    assert changes_of(rig, "relay") == [(0, True), (after_s, False)]


def test_a_follower_ends_at_once_if_a_step_is_ended_early():
    site = Site(rules(FOLLOWER, CYCLE))
    site.click()
    site.run(2.5)
    site.command("valve", on=False)
    site.run(1)
    assert changes_of(site, "pump") == [(0, True), (2.5, False), (3, True)]


def test_a_follower_ends_at_once_if_the_next_output_fails():
    rig = Rig(rules(FOLLOWER, CYCLE), tick_ms=100)
    rig.click()
    rig.run(2.9)
    rig.fakes["fan"].fault = ABI.errors["K32_ERR_TIMEOUT"]
    rig.pause(0.1)
    rig.exports["k32_event"](rig.store, rig._deliver(b"device.valve"), 12, 0, 0)
    assert changes_of(rig, "pump") == [(0, True), (3, False)]


@pytest.mark.parametrize(
    ("rule", "problem"),
    [
        ("when: door.open, then: stop cylce", "unknown sequence 'cylce'; did you mean 'cycle'"),
        ("when: door.open, then: stop", "expected the name of a sequence after 'stop'"),
        ("when: door.open, then: cycle stop", "write 'stop cycle'"),
        ("when: door.open, then: stop off", "unknown Device 'stop'"),
        ("name: a b, when: door.open, then: stop a b", 'in quotes, as in "a b"'),
        ("name: a, when: door.open, then: [wait 1s, stop a]", "cannot stop itself"),
        ("name: a, while: a.running, then: fan on for 1s", "'a' is not a sequence"),
        ("while: door.open, then: stop cycle", "'stop' is only a moment"),
        ("while: cycle, then: fan on", "write 'cycle.running'"),
        ("while: cycle.running > 1, then: fan on", "cycle.running is not a number"),
    ],
)
def test_a_mistake_is_named_with_its_line(rule, problem):
    with pytest.raises(UserError, match=f"rules.yaml:3: .*{problem}"):
        compiled(rules(CYCLE, rule))


def test_devices_keep_their_meaning():
    own = [device(name, "own") for name in ("stop", "cycle")]
    described = {"readings": {"running": "bool"}, "actions": {"cycle": {}}}
    text = rules(CYCLE, "when: cycle.running, then: stop cycle")
    for descriptions in (None, {"stop": described, "cycle": described}):
        assert {"stop", "cycle"} <= {*compiled(text, [*DEVICES, *own], descriptions).rule_set.devices}
    quoted = rules(CYCLE, """when: '"cycle".running', then: stop "cycle" """)
    assert compiled(quoted, [*DEVICES, *own]).rule_set.devices == ["button", "valve", "fan"]
    button = rules(CYCLE, "name: stop, when: stop.pressed, then: stop cycle")
    assert compiled(button, [*DEVICES, device("stop", "button")]).rule_set.outputs == ["fan", "valve"]
    switch = rules(CYCLE.replace("cycle", "off"), "when: door.open, then: stop off")
    assert "stop" in compiled(switch, [*DEVICES, device("stop", "switch")]).rule_set.outputs


def test_a_released_module_refuses_todays_programs_except_the_empty_one(monkeypatch):
    pod = yaml_io.load_all((paths.ROOT / "tests/e2e/durability/releases/cc1eeec1-rules.yaml").read_text())[-1]
    annotations = pod["metadata"]["annotations"]
    released = base64.b64decode(annotations[NAMES.ann_wasm_base64])
    monkeypatch.setattr(rigs, "_module", lambda: wasmtime.Module(rigs.ENGINE, released))
    rig = Rig(rules(CYCLE), start=False)
    rig.file = annotations[NAMES.ann_rules_program].encode()
    rig.start()
    assert (stop(rig), rig.apply(rules(CYCLE)), rig.apply("rules: []")["rules"]) == (403, 400, [])


def test_the_age_of_a_firing_is_exact_after_the_clock_has_wrapped():
    text = rules("when: button.pressed, then: relay on for 1s", "while: door.open, then: fan on for 1s")
    rig = Rig(text, tick_ms=1000 * DAY_S)
    rig.click()
    rig.set("door", open=True)
    for days in (9, 40, 400):
        rig.run(days * DAY_S - rig.now / 1000)
        assert [rule["why"][3] for rule in rig.request("GET /why")["rules"]] == [days * DAY_S * 1000] * 2
    assert len(changes_of(rig, "fan")) == 2
    rig.run(1)
    rig.click()
    rig.run(5)
    assert rig.request("GET /why")["rules"][0]["why"][3] == 5000


def test_the_count_of_firings_does_not_wrap():
    rig = Rig(rules("when: every 1s, then: fan off"))
    counts = []
    for _ in range(3):  # to find the counter in the memory
        rig.run(1)
        counts.append(rig.snapshot()[0])
    places = [at for at, seen in enumerate(zip(*counts, strict=True)) if seen == (1, 2, 3)]
    rig.memory[places[0] : places[0] + 2] = b"\xff\xff"
    rig.run(2)
    assert rig.request("GET /")["rules"][0]["fired"] == 65537


def test_a_note_does_not_fail_a_strict_check(tmp_path):
    devices = "valve: {driver: flag}, button: {driver: button, pins: {pin: 4}}"
    (tmp_path / "devices.yaml").write_text(f"devices: {{{devices}}}")
    (tmp_path / "rules.yaml").write_text(rules("when: button.pressed, then: valve on over 1s"))
    done = CliRunner().invoke(app, ["check", "--strict", str(tmp_path)])
    assert done.exit_code == 0 and "rules.yaml:2: note: the driver of valve" in done.output, done.output
