"""What other people's clients, charts and operators send, and Kubernetes takes."""

from typing import Any

import orjson
import pytest
import yaml
from tests.support.objects import config_map
from tests.unit.api.server import Api

CORE = "/api/v1/namespaces/default"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


def definition(**properties: object) -> dict[str, object]:
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": properties}}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "apps.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "apps", "kind": "App"},
            "versions": [
                {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
            ],
        },
    }


async def test_finalizers_of_custom_objects_need_no_slash(api: Api) -> None:
    await api.create(CRDS, definition())
    app = {
        "apiVersion": "example.com/v1",
        "kind": "App",
        "metadata": {"name": "a", "finalizers": ["app-cleanup"]},
    }
    made = await api.create("/apis/example.com/v1/namespaces/default/apps", app)
    assert made["metadata"]["finalizers"] == ["app-cleanup"]
    conflicting = config_map("a", metadata={"finalizers": ["cleanup"]})
    refused = await api.send("POST", f"{CORE}/configmaps", conflicting)
    assert refused.status == 422


async def test_a_type_may_stand_beside_int_or_string(api: Api) -> None:
    await api.create(CRDS, definition(port={"type": "string", "x-kubernetes-int-or-string": True}))
    for port in (80, "http"):
        app = {
            "apiVersion": "example.com/v1",
            "kind": "App",
            "metadata": {"generateName": "a-"},
            "spec": {"port": port},
        }
        made = await api.create("/apis/example.com/v1/namespaces/default/apps", app)
        assert made["spec"]["port"] == port


async def test_an_account_in_a_role_binding_is_of_its_namespace_by_default(api: Api) -> None:
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}
    body = {
        "metadata": {"name": "b"},
        "roleRef": role,
        "subjects": [{"kind": "ServiceAccount", "name": "ci"}],
    }
    await api.create(
        f"{RBAC}/namespaces/default/rolebindings", {**body, "kind": "RoleBinding", "apiVersion": RBAC[6:]}
    )
    asked = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SubjectAccessReview",
        "spec": {
            "user": "system:serviceaccount:default:ci",
            "resourceAttributes": {"namespace": "default", "verb": "list", "resource": "pods"},
        },
    }
    review = await api.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", asked)
    assert review["status"]["allowed"] is True
    everywhere = {**body, "kind": "ClusterRoleBinding", "apiVersion": RBAC[6:]}
    refused = await api.send("POST", f"{RBAC}/clusterrolebindings", everywhere)
    assert refused.status == 422
    assert "subjects[0].namespace" in refused.message


async def test_a_namespace_on_a_cluster_scoped_object_is_dropped(api: Api) -> None:
    role = {
        "apiVersion": RBAC[6:],
        "kind": "ClusterRole",
        "metadata": {"name": "r", "namespace": "tools"},
        "rules": [],
    }
    made = await api.create(f"{RBAC}/clusterroles", role)
    assert "namespace" not in made["metadata"]


async def test_a_put_with_version_0_replaces_whatever_is_there(api: Api) -> None:
    await api.create(f"{CORE}/configmaps", config_map("a", data={"k": "1"}))
    body = config_map("a", data={"k": "2"}, metadata={"resourceVersion": "0"})
    answer = await api.send("PUT", f"{CORE}/configmaps/a", body)
    assert (answer.status, answer.json["data"]) == (200, {"k": "2"})


@pytest.mark.parametrize("accept", ["application/yaml", "application/yaml, application/json;q=0.5"])
async def test_who_prefers_yaml_gets_yaml(api: Api, accept: str) -> None:
    await api.create(f"{CORE}/configmaps", config_map("a", data={"greeting": "grüß dich"}))
    for path in (f"{CORE}/configmaps/a", f"{CORE}/configmaps", "/api/v1"):
        answer = await api.get(path, headers={"Accept": accept})
        plain = await api.get(path)
        assert answer.content_type == "application/yaml"
        assert yaml.safe_load(answer.body) == orjson.loads(plain.body)


async def test_events_have_two_forms(api: Api) -> None:
    new = "/apis/events.k8s.io/v1/namespaces/default/events"
    watch = await api.watch(f"{new}?watch=true")
    event = {
        "apiVersion": "events.k8s.io/v1",
        "kind": "Event",
        "metadata": {"name": "e"},
        "eventTime": "2026-01-02T03:04:05.000006Z",
        "reportingController": "example.com/operator",
        "reportingInstance": "one",
        "action": "Reconcile",
        "reason": "Done",
        "type": "Normal",
        "regarding": {"kind": "ConfigMap", "name": "a", "namespace": "default"},
        "note": "all is well",
    }
    made = await api.create(new, event)
    assert {key: made[key] for key in event if key != "metadata"} == {
        key: value for key, value in event.items() if key != "metadata"
    }
    core = (await api.get(f"{CORE}/events/e")).json
    assert (core["apiVersion"], core["message"], core["involvedObject"]["name"]) == ("v1", "all is well", "a")
    seen = await watch.next()
    assert (seen["type"], seen["object"]["note"]) == ("ADDED", "all is well")
    await watch.close()
    patched = await api.patch(f"{new}/e", {"note": "still well"})
    assert patched.status == 200, patched.body
    listed = (
        await api.get(f"{new}?fieldSelector=regarding.name%3Da,reportingController%3Dexample.com/operator")
    ).json
    assert [item["note"] for item in listed["items"]] == ["still well"]
    refused = await api.send("POST", new, {**event, "metadata": {"name": "f"}, "action": ""})
    assert refused.status == 422 and "action: Required value" in refused.message


async def test_a_time_that_is_not_set_in_go_is_none(api: Api) -> None:
    def field(number: int, data: bytes) -> bytes:
        return bytes([number << 3 | 2, len(data)]) + data

    begin_of_year_1 = field(8, b"\x08\x80\x92\xb8\xc3\x98\xfe\xff\xff\xff\x01")
    meta = field(1, b"zero") + begin_of_year_1
    body = b"k8s\0" + field(1, field(1, b"v1") + field(2, b"ConfigMap")) + field(2, field(1, meta))
    answer = await api.send("POST", f"{CORE}/configmaps", body, media="application/vnd.kubernetes.protobuf")
    assert answer.status == 201, answer.body


async def test_a_pod_with_an_endless_grace_period_can_be_deleted(api: Api) -> None:
    spec = {
        "terminationGracePeriodSeconds": 10**18,
        "nodeName": "n",
        "containers": [{"name": "m", "image": "wasm://x"}],
    }
    await api.create(
        f"{CORE}/pods", {"kind": "Pod", "apiVersion": "v1", "metadata": {"name": "p"}, "spec": spec}
    )
    answer = await api.send("DELETE", f"{CORE}/pods/p")
    assert answer.status == 200 and answer.json["metadata"]["deletionTimestamp"] > "2100"
    await api.send("DELETE", f"{CORE}/pods/p?gracePeriodSeconds=0")
    assert (await api.get(f"{CORE}/pods/p")).status == 404


async def test_a_kubectl_that_switches_a_deployment_to_recreate_learns_to_drop_the_rest(api: Api) -> None:
    document = (await api.get("/openapi/v3/apis/apps/v1")).json["components"]["schemas"]
    strategy = document["io.k8s.api.apps.v1.DeploymentSpec"]["properties"]["strategy"]
    assert strategy["x-kubernetes-patch-strategy"] == "retainKeys"


async def test_a_patch_of_a_status_may_change_annotations_too(api: Api) -> None:
    rules = {"defaultBackend": {"service": {"name": "a", "port": {"number": 80}}}}
    path = "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
    await api.create(
        path,
        {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "i"}, "spec": rules},
    )
    status = {"loadBalancer": {"ingress": [{"ip": "169.1.1.1"}]}}
    change = {"metadata": {"annotations": {"patched": "yes"}}, "status": status, "spec": None}
    answer = await api.patch(f"{path}/i/status", change)
    assert (answer.status, answer.json["status"]) == (200, status)
    assert answer.json["metadata"]["annotations"] == {"patched": "yes"}
    assert answer.json["spec"]["defaultBackend"] == rules["defaultBackend"]


async def test_an_empty_list_of_managed_fields_ends_their_tracking(api: Api) -> None:
    await api.create(f"{CORE}/configmaps", config_map("a"))
    body = config_map("a", data={"k": "1"}, metadata={"managedFields": []})
    assert "managedFields" not in (await api.send("PUT", f"{CORE}/configmaps/a", body)).json["metadata"]
    assert (
        "managedFields"
        not in (await api.patch(f"{CORE}/configmaps/a", {"data": {"k": "2"}})).json["metadata"]
    )


async def test_a_failure_is_yaml_too_for_who_wants_yaml(api: Api) -> None:
    answer = await api.get(f"{CORE}/configmaps/none", headers={"Accept": "application/yaml"})
    assert (answer.status, answer.content_type) == (404, "application/yaml")
    assert yaml.safe_load(answer.body)["reason"] == "NotFound"


async def test_a_custom_object_that_became_invalid_by_its_schema_can_still_be_changed(api: Api) -> None:
    def ports(*keys: str) -> dict[str, object]:
        item = {
            "type": "object",
            "properties": {k: {"type": "string"} for k in "abc"},
            "required": ["a", "b"],
        }
        return definition(
            ports={
                "type": "array",
                "items": item,
                "x-kubernetes-list-type": "map",
                "x-kubernetes-list-map-keys": list(keys),
            }
        )

    await api.create(CRDS, ports("a", "b"))
    apps = "/apis/example.com/v1/namespaces/default/apps"
    rows = [{"a": "1", "b": "1"}, {"a": "1", "b": "2"}]
    app = {"apiVersion": "example.com/v1", "kind": "App", "metadata": {"name": "x"}, "spec": {"ports": rows}}
    await api.create(apps, app)
    answer = await api.patch(f"{CRDS}/apps.example.com", {"spec": ports("a")["spec"]})
    assert answer.status == 200, answer.body
    changed = await api.patch(f"{apps}/x", {"spec": {"ports": [*rows, {"a": "1", "b": "3"}]}})
    assert changed.status == 200, changed.body
    refused = await api.send("POST", apps, {**app, "metadata": {"name": "y"}})
    assert refused.status == 422 and "Duplicate value" in refused.message


async def test_numbers_of_replicas_of_custom_objects_fit_a_scale(api: Api) -> None:
    body = definition(replicas={"type": "integer"})
    paths = {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}
    body["spec"]["versions"][0]["subresources"] = {"scale": paths}  # type: ignore[index]
    await api.create(CRDS, body)
    for replicas, status in ((2**31 - 1, 201), (2**31, 422), (-1, 422)):
        app = {
            "apiVersion": "example.com/v1",
            "kind": "App",
            "metadata": {"generateName": "a-"},
            "spec": {"replicas": replicas},
        }
        answer = await api.send("POST", "/apis/example.com/v1/namespaces/default/apps", app)
        assert answer.status == status, answer.body


async def test_embedded_objects_have_metadata_of_the_right_types(api: Api) -> None:
    embedded = {
        "type": "object",
        "x-kubernetes-embedded-resource": True,
        "x-kubernetes-preserve-unknown-fields": True,
    }
    await api.create(CRDS, definition(pod=embedded))
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": 42}}
    app = {"apiVersion": "example.com/v1", "kind": "App", "metadata": {"name": "a"}, "spec": {"pod": pod}}
    answer = await api.send("POST", "/apis/example.com/v1/namespaces/default/apps", app)
    assert answer.status == 422 and "spec.pod.metadata: Invalid value" in answer.message


async def test_a_pod_is_evicted(api: Api) -> None:
    pod = {"kind": "Pod", "apiVersion": "v1", "metadata": {"name": "p"}}
    await api.create(f"{CORE}/pods", {**pod, "spec": {"containers": [{"name": "m", "image": "wasm://x"}]}})
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "p"}}
    dry = {**eviction, "deleteOptions": {"dryRun": ["All"]}}
    assert (await api.create(f"{CORE}/pods/p/eviction", dry))["status"] == "Success"
    assert (await api.get(f"{CORE}/pods/p")).status == 200
    assert (await api.create(f"{CORE}/pods/p/eviction", eviction))["status"] == "Success"
    assert (await api.get(f"{CORE}/pods/p")).status == 404
    assert (await api.send("POST", f"{CORE}/pods/p/eviction", eviction)).status == 404


@pytest.mark.parametrize(
    ("plural", "write"), [("replicasets", "the Deployments"), ("endpointslices", "the Services")]
)
async def test_writes_of_what_is_computed_are_told_what_to_write(api: Api, plural: str, write: str) -> None:
    group = {"replicasets": "apps", "endpointslices": "discovery.k8s.io"}[plural]
    answer = await api.send(
        "POST", f"/apis/{group}/v1/namespaces/default/{plural}", {"metadata": {"name": "a"}}
    )
    assert answer.status == 405 and f"{plural} are read-only here; write {write}" in answer.message


async def test_what_is_added_to_a_nodes_capacity_is_offered(api: Api) -> None:
    status = {"capacity": {"cpu": "2"}, "allocatable": {"cpu": "1"}}
    await api.create(
        "/api/v1/nodes", {"kind": "Node", "apiVersion": "v1", "metadata": {"name": "n"}, "status": status}
    )
    change = [{"op": "add", "path": "/status/capacity/example.com~1dongle", "value": "4"}]
    answer = await api.patch("/api/v1/nodes/n/status", change, "json")
    assert answer.json["status"]["allocatable"] == {"cpu": "1", "example.com/dongle": "4"}


async def test_a_warning_is_given_once_and_not_at_each_change(api: Api) -> None:
    pod = {"kind": "Pod", "apiVersion": "v1", "metadata": {"name": "p"}}
    spec = {"containers": [{"name": "m", "image": "wasm://x", "command": ["sh"]}]}
    made = await api.send("POST", f"{CORE}/pods", {**pod, "spec": spec})
    assert "command has no effect" in made.headers["Warning"]
    assert "Warning" not in (await api.patch(f"{CORE}/pods/p", {"metadata": {"labels": {"a": "b"}}})).headers


def without_zeros(value: Any) -> Any:
    """What a client in Go sends back: fields that are false, "" or empty are gone."""
    if isinstance(value, dict):
        return {k: without_zeros(v) for k, v in value.items() if v not in ("", False, [])}
    return [without_zeros(v) for v in value] if isinstance(value, list) else value


async def test_clients_leave_out_what_is_zero_when_they_update(api: Api) -> None:
    container = {
        "name": "main",
        "image": "echo",
        "env": [{"name": "EMPTY", "value": ""}, {"name": "SET", "value": "1"}],
        "volumeMounts": [{"name": "tmp", "mountPath": "/tmp", "readOnly": False}],
    }
    spec = {"containers": [container], "volumes": [{"name": "tmp", "emptyDir": {}}], "hostNetwork": False}
    pod = await api.create(f"{CORE}/pods", {"kind": "Pod", "metadata": {"name": "p"}, "spec": spec})
    sent = without_zeros(pod)
    sent["metadata"]["labels"] = {"team": "a"}
    answer = await api.send("PUT", f"{CORE}/pods/p", sent)
    assert (answer.status, answer.json["spec"]) == (200, pod["spec"])

    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": spec}
    body = {"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": template}}
    path = "/apis/apps/v1/namespaces/default/deployments"
    made = await api.create(path, {"kind": "Deployment", **body})
    answer = await api.send("PUT", f"{path}/web", without_zeros(made))
    assert answer.json["metadata"]["generation"] == made["metadata"]["generation"]


async def test_a_zero_that_says_something_can_be_taken_back(api: Api) -> None:
    account = {"kind": "ServiceAccount", "metadata": {"name": "a"}, "automountServiceAccountToken": False}
    made = await api.create(f"{CORE}/serviceaccounts", account)
    del made["automountServiceAccountToken"]
    answer = await api.send("PUT", f"{CORE}/serviceaccounts/a", made)
    assert "automountServiceAccountToken" not in answer.json
