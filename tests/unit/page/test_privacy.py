"""No route of a public page's module serves a hidden row, a tag or a quoted text."""

import base64
import gzip
import json
import struct

import pytest
from tests.unit.page.rig import Rig, report

from kube32.contract import NAMES
from kube32.page import objects
from kube32.project import folder
from kube32.project.manifests import PodFlags
from kube32.project.page import content

TAG = "04a1b2c3"
DEVICES = """\
name: door
page: {public: true, history: [air, safe.on]}
layout:
  safe: {hidden: true, label: Jewels}
  air.humidity_pct: {hidden: true, label: Cellar}
devices:
  reader: {driver: rfid}
  air: {driver: sht3x}
  safe: {driver: switch, pins: {pin: 4}}
  lamp: {driver: switch, pins: {pin: 5}}
"""
RULES = f"""\
rules:
- {{name: Anna, when: reader.tag == "{TAG}", then: lamp on for 5s}}
- {{name: warm, when: air.temperature_c > 30, then: lamp on for 1s}}
- {{name: damp, when: air.humidity_pct > 70, then: lamp on for 2s}}
- {{name: vault, when: reader.present, then: safe on for 3s}}
"""
SECRETS = (TAG, "Anna", "Jewels", "Cellar", "humidity", "77.5", "damp", "vault", '"safe"')


@pytest.fixture
def page(tmp_path):
    (tmp_path / "devices.yaml").write_text(DEVICES)
    (tmp_path / "rules.yaml").write_text(RULES)
    wanted = folder.read(tmp_path, "", PodFlags(node="board"))
    return content._from_files(wanted, wanted.page, wanted.rule_objects())


def run(page):
    annotations = page.deployment()["spec"]["template"]["metadata"]["annotations"]
    rig = Rig(wasm=base64.b64decode(annotations[NAMES.ann_wasm_base64]))
    rig.rules = f"http://{objects.rules_service_name('door')}/why"
    causes = (f'reader.tag == "{TAG}"', "air.temperature_c is 21", "air.humidity_pct is 77.5", "vault")
    states = [{"state": "idle", "why": [cause, 0]} for cause in causes]
    rig.responses = {
        "http://reader/": report(tag=TAG, present=True),
        "http://air/": report(humidity_pct=77.5, temperature_c=21) | {"live": {"humidity_pct": 77.5}},
        "http://safe/": report(on=True),
        "http://lamp/": report(on=True) | {"held_by": "warm"},
        rig.rules: {"id": int(page.summary["data"]["id"]), "clock": True, "rules": states},
    }
    return rig


def state_of(rig, outputs=b""):
    assert rig.post("state", rest=outputs) == 200
    rest, responses = rig.body[4:], []
    while rest:
        end = 4 + struct.unpack_from("<I", rest)[0]
        responses.append(json.loads(rest[4:end] or "null"))
        rest = rest[end:]
    assert responses.pop() == rig.now
    return responses


def test_the_state_has_only_what_is_shown(page):
    rig = run(page)
    warm = {"state": "idle", "why": ["air.temperature_c is 21", 0]}
    assert state_of(rig) == [
        report(present=True),
        report(temperature_c=21),
        report(on=True) | {"held_by": "warm"},
        {"id": 1, "clock": True, "rules": [0, warm, 0, 0]},
    ]


@pytest.mark.parametrize(
    ("cause", "is_shown"),
    [("warm", True), ("rules", True), ("lamp.on", True), ("Anna", False), ("safe.on", False)],
)
def test_a_reason_names_nothing_that_is_hidden(page, cause, is_shown):
    rig = run(page)
    decision, names = {"reason": "rule", "resumes": True}, {"by": cause, "set_by": cause}
    rig.responses["http://lamp/"] = report(on=True) | decision | names
    assert state_of(rig)[2] == report(on=True) | decision | (names if is_shown else {})


def test_a_hidden_output_has_no_reason(page):
    units = {"on": "bool", "power_w": "W"}
    page.descriptions["lamp"] = {"readings": units, "actions": {}}
    page.layout.settings |= {"lamp.on": {"hidden": True}}
    rig = run(page)
    rig.responses["http://lamp/"] = report(on=True, power_w=3) | {"reason": "held", "by": "warm", "serial": 2}
    assert state_of(rig)[2] == report(power_w=3)


def test_the_description_and_the_history_have_only_what_is_shown(page):
    rig = run(page)
    rig.run(1)
    assert rig.post("project") == 200
    served = gzip.decompress(rig.body).decode()
    assert [secret for secret in (*SECRETS, page.summary["data"]["id"]) if secret in served] == []
    assert [device["name"] for device in json.loads(served)["devices"]] == ["reader", "air", "lamp"]
    assert "air.temperature_c > 30" in served
    assert [series["reading"] for series in rig.history().legend["series"]] == ["temperature_c"]
    assert "http://safe/" not in dict(rig.calls)
    assert "safe.on is not recorded" in page.series()[1][0].message


@pytest.mark.parametrize(
    ("sent", "served"),
    [
        ({"ok": False, "error": f"KeyError: {TAG}", "output": {"tag": TAG}}, {"ok": False, "output": {}}),
        ({"tag": TAG, "present": TAG, "readings": TAG, "ok": True}, {"ok": True}),
        ({"readings": {"ok": TAG, 'a",': TAG, "present": False}}, {"readings": {"present": False}}),
        ([TAG], None),
    ],
)
def test_an_unexpected_report_shows_nothing_else(page, sent, served):
    rig = run(page)
    rig.responses["http://reader/"] = sent
    assert state_of(rig)[0] == served


def test_rules_that_have_changed_since_the_deployment_show_no_reason(page):
    rig = run(page)
    rig.responses[rig.rules]["id"] += 1
    assert state_of(rig)[-1] == {"id": 0, "clock": True, "rules": []}


def test_a_hidden_output_is_not_read_and_another_hides_its_brightness(page):
    units = {"fan": "bool", "fan_brightness_pct": "%", "pump": "bool"}
    page.descriptions["lamp"] = {"readings": units, "actions": {}, "outputs": ["pump", "fan"]}
    page.layout.settings |= {"lamp.pump": {"hidden": True}, "lamp.fan_brightness_pct": {"hidden": True}}
    rig = run(page)
    rig.responses["http://lamp/outputs/fan"] = report(on=True, brightness_pct=40) | {"level_pct": 20}
    assert state_of(rig, struct.pack("<2I", 0, 1))[-2:] == [report(on=True), None]
    assert "http://lamp/outputs/pump" not in dict(rig.calls)


def test_a_driver_that_has_not_described_itself_shows_no_reading(page):
    page.devices[0]["spec"] |= {"driver": "own", "image": "wasm://own"}
    assert state_of(run(page))[0] == report()


def test_a_private_page_shows_everything_after_the_login(page):
    page.settings.is_public, page.settings.password = False, objects.Password("door", "1")
    rig = run(page)
    rig.post("state", rig.log_in())
    assert TAG.encode() in rig.body and b"77.5" in rig.body
