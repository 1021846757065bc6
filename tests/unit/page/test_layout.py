"""The field `layout`, and what a page folds away and plots without it."""

import json
import shutil
import subprocess
from importlib.resources import files

import pytest
from kube32_build.system_packages import MissingPackages
from tests.unit.page.rig import Rig

from kube32.console.errors import UserError
from kube32.deploy import dry_run
from kube32.model.cards import card_of
from kube32.page.format import STEPS
from kube32.page.history import History
from kube32.project import folder
from kube32.project.manifests import PodFlags
from kube32.project.page import content

AQUARIUM = """\
devices:
  bottle: {driver: hx711, pins: {clock: 4, data: 5}}
  feed: {driver: button, pins: {pin: 6}}
  doser: {driver: switch, pins: {pin: 7}}
  oled: {driver: ssd1306}
  water: {driver: ds18b20, pins: {pin: 15}}
"""
RULES = "numbers: {target: {max: 30}}\nrules: [{while: water.temperature_c > target, then: block doser}]"


@pytest.fixture
def read(tmp_path):
    def with_layout(layout="", rules=RULES):
        (tmp_path / "devices.yaml").write_text(
            f"name: reef\npage: public\n{layout}\n{AQUARIUM}", encoding="utf-8"
        )
        (tmp_path / "rules.yaml").write_text(rules)
        return folder.read(tmp_path, "", PodFlags(node="board"))

    return with_layout


def page_of(wanted):
    return content._from_files(wanted, wanted.page, wanted.rule_objects())


def plotted(page):
    return [f"{one['device']}.{one['reading']}" for one in page.series()[0]]


@pytest.mark.parametrize(
    ("layout", "problem"),
    [
        ("[doser]", "layout must be a mapping"),
        ("{doser: Pump}", "the layout of doser must be a mapping"),
        ("{doser: {lable: Pump}}", "unknown field 'lable'"),
        ("{doser: {confirm: maybe}}", "confirm must be true or false"),
        ('{doser: {label: "a\\nb"}}', "label must be one line"),
        ('{doser: {group: " "}}', "group must be one line"),
        (f"{{doser: {{label: {'x' * 61}}}}}", "1 to 60 characters"),
        ("{Doser: {confirm: true}}", "neither DEVICE nor DEVICE.READING"),
        ("{doser.a b: {confirm: true}}", "neither DEVICE nor DEVICE.READING"),
        ("{doser: {start: true}}", "start is for a sequence, and doser names a Device"),
        ("{dozer: {confirm: true}}", "did you mean 'doser'"),
        ("{bottle.weight: {label: Fertilizer}}", "did you mean 'weight_g'"),
        ("{water: {confirm: true}}", "water has no control"),
        ("{bottle.raw: {confirm: true}}", "bottle.raw has no control"),
    ],
)
def test_a_mistake_is_named_with_its_line(read, layout, problem):
    with pytest.raises(UserError, match=f"devices.yaml:3: .*{problem}"):
        read(f"layout: {layout}")


SEQUENCES = """\
rules:
- {name: Dose now, when: feed.pressed, then: doser on for 2s}
- {name: doser, when: feed.pressed, then: doser on for 3s}
- {name: heat, while: water.temperature_c > 30, then: block doser}
"""


def test_a_key_may_name_a_sequence(read):
    layout = read("layout: {Dose now: {start: true, confirm: always}}", SEQUENCES).layout
    assert layout.settings == {"Dose now": {"start": True, "confirm": "always"}}


@pytest.mark.parametrize(
    ("layout", "problem"),
    [
        ("{Dose nov: {label: Dose}}", "no sequence 'Dose nov'; did you mean 'Dose now'"),
        ("{heat: {start: true}}", "no sequence 'heat'"),
        ("{doser: {start: true}}", "doser names a Device; rename the rule"),
    ],
)
def test_a_mistake_about_a_sequence_is_named(read, layout, problem):
    with pytest.raises(UserError, match=f"devices.yaml:3: .*{problem}"):
        read(f"layout: {layout}", SEQUENCES)


def test_only_a_project_with_a_layout_gets_a_config_map_for_it(read):
    def stored(layout):
        return [obj for obj in dry_run.manifests_of(read(layout)) if obj["metadata"]["name"] == "reef-layout"]

    assert not stored("")
    (config_map,) = stored("layout: {target: {label: 水温, group: 007}, bottle.tare: {confirm: true}}")
    assert json.loads(config_map["data"]["layout.json"]) == {
        "order": ["bottle", "feed", "doser", "oled", "water", "target"],
        "settings": {"target": {"label": "水温", "group": "007"}, "bottle.tare": {"confirm": True}},
    }


def test_raw_and_diagnostic_readings_are_folded_and_not_plotted(read):
    page = page_of(read())
    folded = [name for device in page.devices for name in page._card(device)["folded"]]
    assert folded == ["raw", "tare_raw", "presses", "message"]
    assert plotted(page) == ["bottle.weight_g", "water.temperature_c", "doser.on", "target.value"]
    page = page_of(
        read("layout: {bottle: {hidden: true}, bottle.raw: {hidden: false}, target: {hidden: true}}")
    )
    assert plotted(page) == ["bottle.raw", "water.temperature_c", "doser.on"]


def test_an_own_driver_declares_diagnostics_and_keeps_a_lone_raw_value():
    description = {"readings": {"t": "C", "rssi": "dBm"}, "entities": {"rssi": {"category": "diagnostic"}}}
    assert card_of(description | {"actions": {}})["folded"] == ["rssi"]
    assert card_of({"readings": {"raw": "adc"}, "actions": {}})["folded"] == []


def test_a_page_of_0_6_0_keeps_its_series_and_fills_the_free_plots(read):
    page, legend = page_of(read()), {"series": [{"device": "bottle", "reading": "raw", "unit": "adc"}]}
    page.kept = History.parse(json.dumps(legend).encode() + b"\n" + bytes(4 + 4 * STEPS)).kept_series
    assert plotted(page)[:3] == ["bottle.weight_g", "bottle.raw", "water.temperature_c"]
    assert Rig().history().kept_series == []


@pytest.mark.tier("slow")
def test_numbers_have_a_sensible_precision():
    if not shutil.which("node"):
        raise MissingPackages(["nodejs"])
    cases = {
        "42 %": ["moisture_pct", 42.063, "%"],
        "0.42 %": ["moisture_pct", 0.4206, "%"],
        "21.6 °C": ["temperature_c", 21.567, "C"],
        "1431649.72 kWh": ["energy_kwh", 1431649.718, "kWh"],
        "7.042": ["ph", 7.04213, ""],
        "123457": ["total", 123456.7, "count"],
        "52.51627": ["latitude", 52.516271, ""],
        "21.500 °C": ["temperature_c", 21.5, "C", 3],
        "none": ["tag", None, "uid"],
    }
    script = files("kube32.ui").joinpath("page/values.js").read_text(encoding="utf-8")
    script += f"console.log(JSON.stringify({json.dumps([*cases.values()])}.map((each) => textOf(...each))))"
    worded = subprocess.check_output(["node", "--input-type=module"], input=script.encode())
    assert json.loads(worded) == [*cases]
