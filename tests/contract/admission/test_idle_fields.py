"""Sends each field without an effect to both API servers, at each of its paths, and checks what they do with it."""

import re

import orjson
import pytest
import yaml
from kube32_build.generate import documents

from kube32.api.schema.schemas import shapes
from kube32.contract import RESOURCES, limits_for, resource_of, text
from tests.conftest import ROOT
from tests.contract.admission.generator import merged
from tests.support.fields import api
from tests.unit.api.server import Api, make_server

EXAMPLES = yaml.safe_load((ROOT / "tests/contract/admission/idle_examples.yaml").read_text(encoding="utf-8"))
SCALARS = {"bool": True, "int32": 1, "int64": 1, "int-or-string": 1, "quantity": "1", "any": {"a": {}}}
SCALARS |= {"string": "a", "time": "2001-02-03T04:05:06Z", "microtime": "2001-02-03T04:05:06.000007Z"}
# An init container's probes and hooks are refused as a whole, and a CRD's nested schemas are like its first.
SKIPPED = re.compile(r"initContainers\[0\]\.(lifecycle|\w+Probe)\.|openAPIV3Schema\..*\.")


class Server:
    def __init__(self, resources, send):
        self._send = send
        self.kinds = {each.schema_name: each for each in resources if "create" in each.verbs}

    def uses(self):
        return (use for root in self.kinds for use in api.uses(root) if not SKIPPED.search(use.path))

    async def create(self, root, body, query="?dryRun=All"):
        """Returns the status, the body and the warnings."""
        resource = self.kinds[root]
        frame = {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": {"name": "a"}}
        reply = await self._send("POST", resource.collection_path("default") + query, merged(frame, body))
        return reply.status, reply.json, reply.headers.get("Warning", "")


@pytest.fixture
async def simulator(tmp_path):
    server = make_server(tmp_path / "simulator", limits_for("laptop"))
    await server.start()
    yield Server(RESOURCES, Api(server).send)
    await server.close()


@pytest.fixture
def firmware(servers):
    async def send(method, path, body):
        return servers.firmware(method, path, orjson.dumps(body))

    return Server([each for each in documents.catalog().resources if not each.form], send)


@pytest.fixture(params=["simulator", "firmware"])
def server(request):
    return request.getfixturevalue(request.param)


def example(name, given=None):
    """A valid object of a type, with the members `given`."""
    fields = shapes()[name].fields
    required = {each.name: plain(each, each.type) for each in fields.values() if each.required}
    found = merged(merged(required, EXAMPLES["types"].get(name, {})), given or {})
    for key, value in found.items():
        if fields[key].type.kind == "object":
            found[key] = example(fields[key].type.name, value)
    return found


def plain(field, kind):
    """A value that is not empty, and that the schema does not exempt from a warning."""
    if kind.item:
        item = plain(field, kind.item)
        return [item] if kind.kind == "list" else {"a": item}
    if kind.kind == "object":
        first = next(iter(shapes()[kind.name].fields.values()))
        return example(kind.name) or {first.name: plain(first, first.type)}
    candidates = field.enum or (SCALARS[kind.name], False)
    return next(each for each in candidates if orjson.dumps(each).decode() not in field.idle_unless)


def body_with(use, value):
    members = {use.field.name: value}
    for field in reversed(use.above):
        is_list = field.type.kind == "list"
        members = {field.name: [example(api.type_within(field), members)] if is_list else members}
    return example(use.root, members)


def value_for(use):
    return EXAMPLES["values"].get(".".join(use.key)) or plain(use.field, use.field.type)


def member(obj, use):
    for field in use.above:
        obj = obj[field.name][0] if field.type.kind == "list" else obj[field.name]
    return obj.get(use.field.name)


def holds(use, value, status, reply, warnings):
    if use.entry == api.REFUSED:
        causes = reply["details"]["causes"] if status == 422 else ()
        return any(cause["field"] == use.path for cause in causes)
    if status != 201:
        return False
    if use.entry == api.STORED:
        return member(reply, use) == value
    if use.entry == api.WARNED:
        return use.path in warnings
    message = text.warnings.limited_effect if use.field.is_partial else text.warnings.no_effect
    return message(path=use.path, why=use.field.idle) in warnings


async def test_a_field_without_a_reader_is_warned_of_refused_or_stored(server):
    sent, failures = set(), {}
    for use in server.uses():
        if use.field.idle or use.entry in (api.REFUSED, api.STORED, api.WARNED):
            value = value_for(use)
            status, reply, warnings = await server.create(use.root, body_with(use, value))
            sent.add(use.key)
            if not holds(use, value, status, reply, warnings):
                failures.setdefault(
                    use.key, f"{use.root} {use.path}: {status} {reply.get('message', warnings)}"
                )
    assert not failures, "\n".join(failures.values())
    assert {("IngressBackend", "resource"), ("Probe", "exec"), ("Event", "related")} < sent


async def test_defaults_and_restrictions_that_always_hold_get_no_warning(server):
    for use in {use.key: use for use in server.uses()}.values():
        for value in map(orjson.loads, use.field.idle_unless):
            status, reply, warnings = await server.create(use.root, body_with(use, value))
            assert (status, warnings) == (201, ""), (use.path, value, reply)


@pytest.mark.parametrize(
    ("container", "warning"),
    [
        ({"resources": {"limits": {"cpu": "50m"}}}, "resources.limits.cpu has a limited effect"),
        ({"resources": {"limits": {"cpu": "1"}, "requests": {"cpu": "50m"}}}, ""),
        ({"securityContext": {"capabilities": {"add": ["SD", "SOCKET"]}}}, "add[1] has no effect"),
        ({"securityContext": {"capabilities": {"add": ["QR_SCANNER", "IMU", "MOTOR"]}}}, ""),
    ],
)
async def test_values_that_a_schema_cannot_mark_are_warned_of(server, container, warning):
    pod = example("Pod", {"spec": {"containers": [example("Container", container)]}})
    status, _, warnings = await server.create("Pod", pod)
    assert status == 201 and warning in warnings and warnings.count("299") == bool(warning)


@pytest.mark.parametrize("field", ["dataSource", "dataSourceRef"])
async def test_a_volume_on_a_node_cannot_be_a_copy(server, field):
    classes = ["kube32-node"]
    if "StorageClass" in server.kinds:
        await server.create("StorageClass", example("StorageClass"), query="")
        classes.append("a")
    for name in classes:
        spec = {"storageClassName": name, field: {"kind": "PersistentVolumeClaim", "name": "original"}}
        claim = example("PersistentVolumeClaim", {"spec": spec})
        status, reply, _ = await server.create("PersistentVolumeClaim", claim)
        assert (
            status == 422 and f"spec.{field}: Forbidden: a volume on a node starts empty" in reply["message"]
        )


async def test_the_class_of_another_provisioner_gets_no_warning(simulator):
    storage_class = {"provisioner": "example.com/a", "parameters": {"a": "a"}, "mountOptions": ["a"]}
    status, _, warnings = await simulator.create("StorageClass", storage_class)
    assert (status, warnings) == (201, "")


async def test_a_stream_with_telemetry_is_not_said_to_have_no_effect(server):
    metadata = {"annotations": {"kube32.io/event-stream": "/a=b,kube32.cluster"}}
    _, _, warnings = await server.create("Service", example("Service", {"metadata": metadata, "spec": {}}))
    assert "has a limited effect: nothing publishes the topic kube32.cluster" in warnings


async def test_a_board_does_not_recommend_the_simulator_for_an_unknown_kind(servers):
    """kubectl lists CRDs before it reports a kind such as CronJob, and prints this error instead."""
    reply = await servers.compare("GET", resource_of("CustomResourceDefinition").collection_path())
    assert reply.status == 404
    assert "simulator" not in reply.json["message"] and "kubectl api-resources" in reply.json["message"]
