"""Every field of every schema has an effect, a warning or a refusal. The evidence is in tests/support/fields."""

from dataclasses import replace

import pytest
from kube32_build.generate import documents
from tests.conftest import ROOT
from tests.support.fields import api
from tests.support.fields.table import doubt, evidence

from kube32.api.schema.schemas import Field, Type, shapes
from kube32.contract import RESOURCES
from kube32.formats import yaml_io
from kube32.project.schemas import schemas

pytestmark = pytest.mark.tier("medium")

HOST, FIRMWARE, KAIRON = ROOT / "host/kube32", ROOT / "firmware/src", ROOT / "host/kairon"
NO_EVIDENCE = "it has no evidence: name its readers in tests/support/fields, or mark it idle"


def fields_of(resources):
    return {use.key: use.field for root in api.request_types(resources) for use in api.uses(root)}


def api_doubts(field, entry, is_on_boards):
    if field.idle:
        return ["it is marked idle, so it needs no entry"] if entry else []
    if entry is None:
        return [NO_EVIDENCE]
    if isinstance(entry, dict):
        return [] if entry.get("moot") else ["it has no reason"]
    if entry == "members":
        return [] if api.type_within(field) else ["it has no members"]
    if entry in (api.STORED, api.REFUSED, api.WARNED):
        return []
    roots, readers = (HOST, FIRMWARE) if is_on_boards else (HOST,), entry.split()
    if len(readers) != len(roots):
        return [f"it needs {len(roots)} readers"]
    return [doubt(root, reader, field.name) for root, reader in zip(roots, readers, strict=True)]


def api_problems():
    fields, on_boards = fields_of(RESOURCES), fields_of(documents.catalog().resources)
    table = evidence("api")
    doubts = {key: api_doubts(field, table.get(key), key in on_boards) for key, field in fields.items()}
    return problems(doubts, table)


def file_problems(table, root, objects):
    """`objects` has the JSON Schema of each kind or file."""
    entries = evidence(table)
    keys = {key for name, schema in objects.items() for key in properties(schema, name)}
    doubts = {key: [doubt(root, entries[key], key[1]) if key in entries else NO_EVIDENCE] for key in keys}
    return problems(doubts, entries)


def problems(doubts, table):
    stale = {key: ["no client can set it, so remove its entry"] for key in table.keys() - doubts.keys()}
    return sorted(
        f"{'.'.join(key)}: {each}" for key, found in (doubts | stale).items() for each in found if each
    )


def properties(schema, path):
    if not isinstance(schema, dict):
        return
    for inner in (schema.get("items"), schema.get("additionalProperties"), *schema.get("anyOf", ())):
        yield from properties(inner, path)
    for name, inner in schema.get("properties", {}).items():
        yield path, name
        yield from properties(inner, f"{path}.{name}")


def test_every_field_of_the_api_has_evidence():
    assert api_problems() == []


def test_every_other_type_is_a_response_or_part_of_a_field_with_evidence():
    responses = {
        "Status",
        *(resource.schema_name for resource in RESOURCES if "create" not in resource.verbs),
    }
    found, waiting = set(), [*api.request_types(RESOURCES), *responses]
    while waiting:
        name = waiting.pop()
        if name and name not in found:
            found.add(name)
            waiting += map(api.type_within, shapes()[name].fields.values())
    assert {shape.name for shape in shapes().all()} == found


def test_every_field_of_kairon_has_evidence():
    crds = [yaml_io.load(file.read_text()) for file in (KAIRON / "kinds/crds").glob("*.yaml")]
    specs = {}
    for crd in crds:
        (version,) = crd["spec"]["versions"]
        top = version["schema"]["openAPIV3Schema"]["properties"]
        assert top.keys() <= {"apiVersion", "kind", "metadata", "spec", "status"}
        specs[crd["spec"]["names"]["kind"]] = top["spec"]
    assert file_problems("kairon", KAIRON, specs) == []


def test_every_field_of_a_project_has_evidence():
    files = schemas()
    del files["pod"]  # its objects belong to the API
    files |= {"devices": files["devices"]["else"], "step": files["test"]["definitions"]["step"]}
    assert file_problems("project", HOST, files) == []


@pytest.mark.parametrize(
    ("entry", "problem"),
    [
        (None, NO_EVIDENCE),
        ("kubelet/pods/hooks.py:run_hook", "it needs 2 readers"),
        # Both files have the key "name", but these functions do not.
        (
            "kubelet/pods/probes.py:http_call kubelet/health.cpp:run_hook",
            "run_hook in kubelet/health.cpp does not",
        ),
        (
            "kubelet/pods/probes.py:_probe kubelet/health.cpp:port_of",
            "_probe in kubelet/pods/probes.py does not",
        ),
    ],
)
def test_a_new_field_with_a_common_name_is_reported(monkeypatch, entry, problem):
    shape = shapes()["SleepAction"]
    fields = shape.fields | {"name": Field("name", Type("scalar", "string"))}
    monkeypatch.setitem(shapes(), shape.name, replace(shape, fields=fields))
    monkeypatch.setitem(evidence("api"), (shape.name, "name"), entry)
    (found,) = api_problems()
    assert found.startswith(f"SleepAction.name: {problem}")
