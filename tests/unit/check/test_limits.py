"""A limit covers the outputs that its author expects, and a driver can keep all its guards."""

import pytest
from tests.support.checking import findings, run, write
from tests.unit.rules.rig import compiled

from kube32.console.errors import UserError
from kube32.deploy import guards
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan

MAIN, NAMED = "driver.output(print)", "driver.outputs('lawn', 'beds')(max)"
SENSOR = "driver.readings(level='')(dict)"
COMPUTED_SENSOR = "driver.readings(**dict.fromkeys('ab', ''))(dict)"


def project(folder, source, config):
    devices = f"devices:\n  garden:\n    driver: own.py\n    config:\n      {config}\n"
    return write(folder, {"devices.yaml": devices, "own.py": f"from kube32 import driver\n{source}\n"})


@pytest.mark.parametrize(
    ("source", "config", "error"),
    [
        (f"{MAIN}\n{NAMED}", "max-on-s: 2", "write on.max-on-s for only the main output, or all.max-on-s to"),
        (SENSOR, "max-on-s: 2", "max-on-s limits nothing, because the driver declares no output"),
        (SENSOR, "all.max-on-s: 2", "all.max-on-s limits nothing"),
        (COMPUTED_SENSOR, "max_on_s: 2", "max_on_s limits nothing"),
        (NAMED, "lwan.max-on-s: 2", "did you mean 'lawn'?"),
    ],
)
def test_a_limit_that_would_miss_an_output_is_refused_at_its_line(tmp_path, source, config, error):
    (found,) = findings(project(tmp_path, source, config))
    assert (found["severity"], found["line"]) == ("error", 5) and error in found["message"]
    refusal = run("deploy", tmp_path, "--dry-run", "--node", "shed")
    assert refusal.exit_code == 2 and error in refusal.output


@pytest.mark.parametrize(
    ("source", "config"),
    [
        (MAIN, "max-on-s: 2"),
        (NAMED, "max-on-s: 2"),
        (f"{MAIN}\n{NAMED}", "on.max-on-s: 2"),
        (f"{MAIN}\n{NAMED}", "all.max-on-s: 2"),
    ],
)
def test_a_limit_with_one_meaning_gets_no_finding(tmp_path, source, config):
    assert findings(project(tmp_path, source, config)) == []


def plan_for(name, others):
    files = {
        each: compiled(f"name: {each}\nrules: [{{while: door.open, then: block fan}}]")
        for each in (name, *others)
    }
    summaries = {each: files[each].summary for each in others}
    return Plan("", Inventory("default", {}, summaries, {}, None), rules=files[name])


def test_a_fifth_file_cannot_guard_an_output():
    guards.check_limits(plan_for("a", "abcd"), {})
    with pytest.raises(
        UserError, match=r"fan would have blocks or interlocks in 5 rules files \(a, b, c, d, e\)"
    ):
        guards.check_limits(plan_for("e", "abcd"), {})


def test_guards_that_a_driver_cannot_keep_are_refused(tmp_path):
    names = [f"zone-with-a-long-name-{number}" for number in range(16)]
    interlock = ", ".join(f"garden.{name}" for name in names)
    blocks = ", ".join(f"block garden.{name}" for name in names)
    project(tmp_path, f"driver.outputs({', '.join(map(repr, names))})(max)", "all.max-on-s: 2")
    rules = f"flags: [wet]\ninterlocks: [[{interlock}]]\nrules: [{{while: wet, then: [{blocks}]}}]"
    assert findings(write(tmp_path, {"rules.yaml": rules})) == []
    rotated = ", ".join(f"garden.{name}" for name in reversed(names))
    rules = rules.replace("interlocks: [", f"interlocks: [[{rotated}], ")
    write(tmp_path, {"rules.yaml": f"name: {'a' * 36}\n{rules}"})
    assert any("limit is 1984; write block garden.all" in each["message"] for each in findings(tmp_path))
