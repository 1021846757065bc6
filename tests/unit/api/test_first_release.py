"""The first release's annotations and admission functions still work."""

import copy
import hashlib

import pytest
from tests.unit.api.legacy_pods import module, pod

from kube32.api import admission
from kube32.api.kinds import standalone
from kube32.api.status import ApiFailure
from kube32.contract import LIMITS, resource_of
from kube32.formats.call_rules import rules_of
from kube32.formats.topics import topics_of

PODS = "/api/v1/namespaces/default/pods"
MERGE = "application/merge-patch+json"
MARK = "kube32.io/legacy-abi"


def test_an_alias_applies_unless_its_successor_is_set():
    old = {"topics": "a b, c", "call-timeout": "2s"}
    both = old | {"event-topics": "d", "execution-budget": "3s"}
    found = [
        (topics_of(p["metadata"]["annotations"]), rules_of(p, LIMITS).timeout_ms)
        for p in map(pod, (old, both))
    ]
    assert found == [(["a b", "c"], 2000), (["d"], 3000)]


@pytest.mark.parametrize(
    ("name", "value"), [("wasm", "…"), ("wasm", "aGk="), ("call-timeout", "soon"), ("topics", "x" * 200)]
)
async def test_aliases_are_validated(api, name, value):
    response = await api.send("POST", PODS, pod({name: value}))
    assert response.status == 422 and f"[kube32.io/{name}]" in response.message


@pytest.mark.parametrize(
    ("parameters", "mark", "forged"), [("", "true", None), ("(param i32)", None, "true")]
)
async def test_an_embedded_module_is_pinned_served_and_decides_the_mark(api, parameters, mark, forged):
    wasm = module(parameters)
    digest = hashlib.sha256(wasm).hexdigest()
    created = (await api.create(PODS, pod(wasm=wasm)))["metadata"]["annotations"]
    assert (created["kube32.io/wasm-sha256"], created.get(MARK)) == (digest, mark)
    assert (await api.send("GET", f"/apis/kube32.io/v1/modules/embedded/data?digest={digest}")).body == wasm
    patched = await api.send("PATCH", f"{PODS}/a", {"metadata": {"annotations": {MARK: forged}}}, media=MERGE)
    assert patched.json["metadata"]["annotations"] == created
    other = {"metadata": pod(wasm=module("nop"))["metadata"]}
    assert (await api.send("PATCH", f"{PODS}/a", other, media=MERGE)).status == 422


def test_admission_works_without_a_cluster():
    resource, obj = resource_of("Pod"), pod() | {"typo": 1}
    obj["metadata"]["namespace"] = "default"
    assert admission.check_fields(resource, obj, "") == ['unknown field "typo"']
    standalone.default(resource, obj)
    assert (obj["spec"]["restartPolicy"], standalone.qos_class(obj)) == ("Always", "BestEffort")
    standalone.validate_create(resource, obj)
    admission.pin_module(obj, None)
    assert "kube32.io/wasm-sha256" in obj["metadata"]["annotations"]
    changed = copy.deepcopy(obj)
    changed["spec"]["restartPolicy"] = "Never"
    with pytest.raises(ApiFailure, match="Forbidden"):
        standalone.validate_update(resource, obj, changed)
    with pytest.raises(ApiFailure, match=r"spec\.containers"):
        standalone.validate_create(resource, obj | {"spec": {}})
    job = {"metadata": {"name": "a", "uid": "1"}, "spec": {"template": pod()}}
    standalone.generate_selector(job)
    assert list(job["spec"]["selector"]["matchLabels"].values()) == ["1"]


@pytest.mark.parametrize(("kernel", "explained"), [("k32node", True), ("6.1", False)])
async def test_a_legacy_pod_that_reached_a_board_reports_why_it_fails(api, kernel, explained):
    await api.create("/api/v1/nodes", {"metadata": {"name": "n"}})
    await api.send(
        "PATCH", "/api/v1/nodes/n/status", {"status": {"nodeInfo": {"kernelVersion": kernel}}}, media=MERGE
    )
    late = {"metadata": {"name": "late"}, "spec": {"containers": [{"name": "a", "image": "wasm://old"}]}}
    for obj in (late, pod()):
        await api.create(PODS, obj | {"spec": obj["spec"] | {"nodeName": "n"}})
    pin = {"kube32.io/wasm-sha256": hashlib.sha256(module()).hexdigest()}
    await api.send("PATCH", f"{PODS}/late", {"metadata": {"annotations": pin}}, media=MERGE)
    for name in ("a", "late"):
        reported = await api.send(
            "PATCH", f"{PODS}/{name}/status", {"status": {"phase": "Pending"}}, media=MERGE
        )
        assert ("legacy pod ABI" in reported.json["status"].get("message", "")) == explained
