"""The Services that `deploy` makes are closed to other sites, except for those that devices.yaml lists."""

import pytest
from tests.conftest import ROOT
from tests.support.checking import findings, printed, run, write

from kube32.contract import NAMES

ORIGINS, HOSTS = NAMES.ann_allowed_origins, NAMES.ann_allowed_hosts
ROUTE = {"main.py": "from kube32 import route\nroute('/')(print)"}
LAMP = "node: a\ndevices: {lamp: {driver: switch, pins: {pin: 4}}}\n"
MANIFEST = """
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec: {containers: [{name: web}]}
---
apiVersion: v1
kind: Service
metadata: {name: web, annotations: {kube32.io/allowed-origins: "https://b.example"}}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: other}
spec: {selector: {app: other}, ports: [{port: 80}]}
"""


def lists(folder, files, service="app"):
    annotations = printed(folder / "app", files)["Service", service]["metadata"].get("annotations", {})
    return annotations.get(ORIGINS), annotations.get(HOSTS)


def test_a_programs_service_admits_only_its_own_pages_by_default(tmp_path):
    assert lists(tmp_path, ROUTE) == ("self", None)


def test_the_port_of_a_module_admits_only_its_own_pages():
    done = run("deploy", str(ROOT / "examples/counter/counter.wasm"), "--port", "30080", "--dry-run")
    assert f"{ORIGINS}: self" in done.stdout


def test_the_lists_have_the_form_that_browsers_send(tmp_path):
    settings = "hosts: Shed.Fritz.Box\norigins: ['HTTPS://a.example:443/', 'http://[::1]:8123', '*']"
    found = lists(tmp_path, ROUTE | {"devices.yaml": settings})
    assert found == ("self,https://a.example,http://[::1]:8123,*", "shed.fritz.box")


def test_a_service_of_pod_yaml_is_closed_only_if_it_selects_the_program(tmp_path):
    files = ROUTE | {"pod.yaml": MANIFEST, "devices.yaml": "origins: https://a.example"}
    assert lists(tmp_path, files, "web") == ("https://b.example,self,https://a.example", None)
    assert lists(tmp_path, files, "other") == (None, None)


@pytest.mark.parametrize(
    ("settings", "hosts"),
    [
        ("page: true", "*"),
        ("page: public", None),
        ("page: public\nhosts: [shed.fritz.box]", "shed.fritz.box"),
    ],
)
def test_a_page_opens_under_any_name_only_with_a_password(tmp_path, settings, hosts):
    files = {"devices.yaml": LAMP + settings, "secrets.yaml": "PAGE_PASSWORD: warm enough"}
    assert lists(tmp_path, files, "app-page") == (None, hosts)


@pytest.mark.parametrize(
    ("line", "severity", "words"),
    [
        ("hosts: ['http://shed.fritz.box']", "error", "is not a host name"),
        ("hosts: ['a.example,*']", "error", "is not a host name"),
        ("hosts: ['*.ts.net']", "error", "is not a host name"),
        ("hosts: {a: b}", "error", "hosts must be a list"),
        ("origins: [a.example]", "error", "is not an origin"),
        ("origins: ['https://a.example/path']", "error", "is not an origin"),
        ("hosts: [a.example]", "warning", "hosts has no effect"),
        ("origins: ['*']", "warning", "origins has no effect"),
    ],
)
def test_a_mistake_is_reported_with_its_line(tmp_path, line, severity, words):
    (found,) = findings(write(tmp_path / "app", {"devices.yaml": LAMP + line}))
    assert (found["severity"], found["line"]) == (severity, 3)
    assert words in found["message"]


@pytest.mark.parametrize(
    "part", ['annotations: {kube32.io/allowed-origins: "https://b.example"}', "labels: {app: web}"]
)
def test_a_manifest_with_a_text_in_the_place_of_a_mapping_is_an_error(tmp_path, part):
    manifest = MANIFEST.replace(part, part.partition(":")[0] + ": text")
    assert "error" in {each["severity"] for each in findings(write(tmp_path, ROUTE | {"pod.yaml": manifest}))}
