"""From a project's files to its page."""

import base64
import json
import shutil
import subprocess
from importlib.resources import files
from itertools import product

import pytest
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy import dry_run
from kube32.model.names import is_dns_label
from kube32.model.rule_reasons import Note, explained
from kube32.page import objects
from kube32.project import folder
from kube32.project.manifests import PodFlags
from kube32.project.page import content

DEVICES = "devices:\n  air: {driver: sht4x}\n  heater: {driver: switch, pins: {pin: 15}}\n"
RULES = (
    "numbers: {setpoint: {min: 5, max: 30}}\nrules: [{while: air.temperature_c < setpoint, then: heater on}]"
)


@pytest.fixture
def read(tmp_path):
    def with_page(page, password="long enough", more=""):
        (tmp_path / "devices.yaml").write_text(f"name: shed\npage: {page}\n{DEVICES}{more}")
        (tmp_path / "rules.yaml").write_text(RULES)
        (tmp_path / "secrets.yaml").write_text(f"PAGE_PASSWORD: {json.dumps(password)}")
        return folder.read(tmp_path, "", PodFlags(node="board"))

    return with_page


def recorded(wanted):
    series, warnings = content._from_files(wanted, wanted.page, wanted.rule_objects()).series()
    return [f"{one['device']}.{one['reading']}" for one in series], warnings


@pytest.mark.parametrize(
    ("page", "problem"),
    [
        ("", "page must be true, false, public"),
        ("8080", "page must be true, false, public"),
        ("{password: hunter22}", "unknown field 'password'"),
        ("{port: 80}", "port must be a whole number from 30000 to 32767"),
        ("{public: maybe}", "public must be true or false"),
        ("{history: air}", "history must be a list"),
        ("{history: [a, b, c, d, e, f, g, h, i]}", "history has more than 8 entries"),
        ("{history: [air temperature]}", "neither DEVICE nor DEVICE.READING"),
        ("{history: [heatre]}", "did you mean 'heater'"),
        ("{history: [air.temperature]}", "did you mean 'temperature_c'"),
    ],
)
def test_a_mistake_is_named_with_its_line(read, page, problem):
    with pytest.raises(UserError, match=f"devices.yaml:2: .*{problem}"):
        read(page)


@pytest.mark.parametrize("password", ["seven77", "ü" * 65, "two\nlines"])
def test_an_unusable_password_is_refused_and_not_quoted(read, password):
    with pytest.raises(UserError, match="PAGE_PASSWORD must be one line") as refusal:
        read("true", password)
    assert password not in str(refusal.value).partition("secrets.yaml")[2]
    assert read("public", password).secrets is None
    assert read("false", password).page is None


def test_the_history_prefers_measurements_unless_the_file_chooses(read):
    more = "".join(f"  room{n}: {{driver: dht22, pins: {{pin: {n}}}}}\n" for n in range(4, 8))
    rooms = [f"room{n}.temperature_c" for n in range(4, 8)]
    default = ["air.temperature_c", "air.humidity_pct", *rooms]
    default[3:3] = ["room4.humidity_pct"]
    default[5:5] = ["room5.humidity_pct"]
    assert recorded(read("true")) == ([*default[:2], "heater.on", "setpoint.value"], [])
    assert recorded(read("true", more=more)) == (default, [])
    assert recorded(read("{history: []}")) == ([], [])
    assert recorded(read("{history: [setpoint, heater.on, heater]}")) == (["setpoint.value", "heater.on"], [])
    _, (warning,) = recorded(read("{history: [room4, room5, room6, room7, heater]}", more=more))
    assert warning.message.endswith("so not heater.on")


def test_the_manifests_refer_to_the_password_and_select_only_the_rules(read):
    *others, for_rules, service, deployment = printed = dry_run.manifests_of(read("{port: 30080}"))
    template = deployment["spec"]["template"]
    wasm = base64.b64decode(template["metadata"]["annotations"][NAMES.ann_wasm_base64])
    assert b"long enough" not in wasm + json.dumps(printed).encode()
    assert printed == dry_run.manifests_of(read("{port: 30080}", "another one"))
    assert '"secretKeyRef": {"name": "shed-secrets", "key": "PAGE_PASSWORD"}' in json.dumps(template)
    assert (service["spec"]["ports"][0]["nodePort"], template["spec"]["nodeName"]) == (30080, "board")
    selector = for_rules["spec"]["selector"].items()
    assert [obj["kind"] for obj in others if selector <= obj["metadata"]["labels"].items()] == ["Pod"]


def test_any_project_gets_valid_names():
    names = {objects.rules_service_name(project) for project in ("2nd-floor", "a" * 63, "a" * 62 + "b")}
    assert len(names) == 3
    assert all(is_dns_label(name) and name[0].isalpha() for name in names)


@pytest.mark.tier("slow")
def test_the_page_words_reasons_as_the_cli_does(read):
    if not shutil.which("node"):
        raise MissingPackages(["nodejs"])
    summary = content._rules_in(read("true").rule_objects()[0])
    cases = product([0, *Note], [-5, 59_600, 3_605_000, 90_000_000], [0, 1, 255])
    states = [{"fired": index, "why": ["{x}", note, left, 2999, index, index]} for note, left, index in cases]
    script = files("kube32.page").joinpath("web/items.js").read_text(encoding="utf-8")
    script += (
        f"console.log(JSON.stringify({json.dumps(states)}.map((s) => explained(s, {json.dumps(summary)}))))"
    )
    worded = subprocess.check_output(["node", "--input-type=module"], input=script.encode())
    assert json.loads(worded) == [explained(state, ["rule 1"], summary["endpoints"]) for state in states]
