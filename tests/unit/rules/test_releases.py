"""Today's module and drivers together with those of releases. The stored files come from those commits."""

import base64
from pathlib import Path

import pytest
import wasmtime
from tests.unit.hardware import rig as drivers
from tests.unit.rules import rig
from tests.unit.rules.site import Site

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.formats import yaml_io
from kube32.rules.objects import PROGRAM_ANNOTATION

pytestmark = pytest.mark.tier("slow")
RELEASES = Path(__file__).parents[2] / "e2e/durability/releases"
# What cc1eeec1-rules.yaml was rendered from, except that it had "fan off", which no longer compiles.
SOURCE = """timezone: Europe/Berlin
rules:
- {when: button.pressed, then: [relay on, wait 10s, relay off]}
- {when: air.temperature_c < 20, until: air.temperature_c > 21, then: heater on}
- {while: door.open, then: fan on}
- {when: at 12:01, then: lamp 40% for 5s}
"""


@pytest.mark.parametrize("module", ["its own", "today's"])
def test_a_program_that_0_3_0_has_rendered_runs_with_todays_drivers(monkeypatch, module):
    annotations = yaml_io.load_all((RELEASES / "cc1eeec1-rules.yaml").read_text())[-1]["metadata"][
        "annotations"
    ]
    if module == "its own":
        released = wasmtime.Module(rig.ENGINE, base64.b64decode(annotations[NAMES.ann_wasm_base64]))
        monkeypatch.setattr(rig, "_module", lambda: released)
    site = Site(SOURCE, start=False)
    site.file = annotations[PROGRAM_ANNOTATION].encode()
    site.start()
    site.click()
    site.set("air", temperature_c=19)
    site.run(20)
    site.set("door", open=True)
    site.run(100)
    fan = [change for change in site.changes if change[1] == "fan"]
    turns_on = module == "its own"
    assert fan == [(0, "fan", True), (20, "fan", False)] * turns_on
    assert [change for change in site.changes if change not in fan] == [
        *((0, name, True) for name in ("relay", "heater")),
        (10, "relay", False),
        (60, "lamp", True),
        (65, "lamp", False),
    ]
    assert site.apply("rules: []")["rules"] == []  # as `rules delete` does
    assert site.level("heater") == 0


@pytest.mark.parametrize(("commit", "has_limit"), [("be556544", False), ("cc1eeec1", True)])
def test_holds_and_blocks_work_with_a_released_switch(monkeypatch, commit, has_limit):
    released = wasmtime.Module(drivers.ENGINE, (RELEASES / f"{commit}-switch.wasm").read_bytes())
    monkeypatch.setattr(drivers, "compiled", lambda _: released)
    found = drivers.Rig("switch").request("GET /describe")
    actions = {action.pop("action"): action for action in found["actions"]}
    described = {"heater": {"readings": found["readings"], "actions": actions, "has_control": False}}
    text = (
        "rules:\n- {while: air.temperature_c < 25, then: heater on}\n- {while: door.open, then: block heater}"
    )
    compiled = rig.compiled(text, descriptions=described)
    warnings = [f"{each.line}: {each.message.partition(';')[0]}" for each in compiled.rule_set.warnings]
    assert warnings == [
        *["2: the driver of heater has no time limit, so it stays on if the rules stop"] * (not has_limit),
        "3: the driver of heater cannot refuse commands, so the block turns it off a moment after each",
    ]
    with pytest.raises(UserError, match=":2: the driver of heater cannot tell manual commands"):
        rig.compiled(text.replace("heater on", "heater on, override: 1h"), descriptions=described)

    site = Site(text, start=False)
    site.file = base64.b64encode(compiled.program)
    site.start()
    site.command("heater", on=False)
    assert site.levels("heater", 0, 1, 100) == [0, 100, 100]
    site.set("door", open=True)
    assert (site.command("heater", on=True)["ok"], site.level("heater")) == (True, 0)
    site.set("door", open=False)
    site.freeze(61)
    assert site.level("heater") == (0 if has_limit else 100)
