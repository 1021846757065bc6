"""Garbage collection, disruption budgets, and the pods of Devices and rules. No kubelet runs these pods."""

from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.model.objects import Obj, is_deleting, name_of, uid_of

_NEVER = {"annotations": {NAMES.ann_migration: "Never"}}


def _reference(owner: Obj, **fields: Any) -> Obj:
    return {
        "apiVersion": owner["apiVersion"],
        "kind": owner["kind"],
        "name": name_of(owner),
        "uid": uid_of(owner),
        **fields,
    }


async def _owned(s: Session, name: str, *owners: Obj, kind: str = "ConfigMap", **metadata: Any) -> Any:
    return await s.create(kind, name, metadata={"ownerReferences": owners, **metadata})


@scenario()
async def owners(s: Session) -> None:
    """An object stays while one owner exists, or may exist."""
    first, second = [await s.create("Secret", name) for name in ("first", "second")]
    await _owned(s, "unknown-kind", _reference(first, apiVersion="example.com/v1", uid="gone"))
    await _owned(s, f"{s.namespace}-cluster", _reference(first, uid="gone"), kind="Namespace")
    await _owned(s, "shared", _reference(first), _reference(second))
    parent = await _owned(s, "parent", _reference(first), finalizers=["orphan"])
    await _owned(s, "child", _reference(parent))
    account = await s.call("GET", f"/api/v1/namespaces/default/serviceaccounts/{NAMES.service_account}")
    await _owned(s, "other-namespace", _reference(account))
    await s.gone("ConfigMap", "other-namespace")
    await pods.observe_event(s, "other-namespace", "OwnerRefInvalidNamespace")
    await s.delete("Secret", "first")
    await s.gone("ConfigMap", "parent")
    await s.wait(
        "ConfigMap",
        "shared",
        "to keep one owner",
        lambda obj: obj["metadata"]["ownerReferences"] == [_reference(second)],
    )
    await s.delete("Secret", "second")
    await s.gone("ConfigMap", "shared")
    names = {name_of(one) for one in await s.items("ConfigMap")}
    s.expect("objects that stay", names - {"kube-root-ca.crt"}, {"child", "unknown-kind"})
    s.expect(
        "a Namespace with a namespaced owner is deleted",
        is_deleting(await s.get("Namespace", f"{s.namespace}-cluster")),
        False,
    )

    pod = await stand_ins.create_pod(s, "pod")
    await _owned(s, "of-a-pod", _reference(pod))
    await s.call("POST", s.path("Pod", "pod", "replacement"), {})
    await s.wait(
        "ConfigMap",
        "of-a-pod",
        "to follow a migrated pod",
        lambda obj: obj["metadata"]["ownerReferences"][0]["uid"] != uid_of(pod),
    )


@scenario()
async def foreground_deletion(s: Session) -> None:
    """An owner waits for the dependents that block it, at any depth, but not for itself."""
    foreground = {"propagationPolicy": "Foreground"}
    top = await s.create("ConfigMap", "top")
    middle = await _owned(s, "middle", _reference(top, blockOwnerDeletion=True))
    for name, blocks in (("blocks", True), ("free", False)):
        await _owned(
            s,
            name,
            _reference(middle, blockOwnerDeletion=blocks),
            finalizers=stand_ins.hold(s, "ConfigMap", name),
        )
    await s.call("DELETE", s.path("ConfigMap", "top"), foreground)
    for name in ("blocks", "free", "middle", "top"):
        await s.wait("ConfigMap", name, "to be terminating", is_deleting)
    await s.patch("ConfigMap", "blocks", metadata={"finalizers": None})
    await s.gone("ConfigMap", "top")
    one = await s.create("ConfigMap", "one")
    other = await _owned(s, "other", _reference(one, blockOwnerDeletion=True))
    await s.patch(
        "ConfigMap", "one", metadata={"ownerReferences": [_reference(other, blockOwnerDeletion=True)]}
    )
    await s.call("DELETE", s.path("ConfigMap", "one"), foreground)
    for name in ("one", "other"):
        await s.gone("ConfigMap", name)


@scenario("PodDisruptionBudget", "Deployment")
async def budgets(s: Session) -> None:
    kind, selector, template = (
        "PodDisruptionBudget",
        {"matchLabels": {"app": "web"}},
        stand_ins.template("web"),
    )
    template["metadata"] |= _NEVER
    await s.create("Deployment", "web", spec={"replicas": 3, "selector": selector, "template": template})
    await s.create(kind, "other", spec={"selector": {"matchLabels": {"app": "other"}}, "minAvailable": 1})
    await s.create(kind, "web", spec={"selector": selector, "maxUnavailable": 1})
    first, second, sick = map(name_of, await stand_ins.active_pods(s, "web", 3))
    for name in (first, second, sick):
        await stand_ins.set_ready(s, name)
        s.normalize.generated(name, "")

    async def counts(desired: int, healthy: int, **spec: Any) -> None:
        generation = (await s.patch(kind, "web", spec=spec))["metadata"]["generation"]
        wanted = {"observedGeneration": generation, "desiredHealthy": desired, "currentHealthy": healthy}
        found = await s.wait(
            kind, "web", f"to report {wanted}", lambda obj: wanted.items() <= obj["status"].items()
        )
        s.expect("allowed disruptions", found["status"]["disruptionsAllowed"], max(healthy - desired, 0))
        s.observe("status", found["status"])

    async def evict(name: str, code: int, query: str = "?dryRun=All") -> None:
        await s.compare(
            "evict", code, "POST", s.path("Pod", name, "eviction") + query, {"metadata": {"name": name}}
        )

    await counts(2, 3)
    await evict(first, 201)
    await stand_ins.set_status(s, sick, conditions=[{"type": "Ready", "status": "False"}])
    await counts(2, 2)
    await evict(first, 429)
    await evict(sick, 201)
    await counts(3, 2, maxUnavailable=None, minAvailable="67%")
    await evict(sick, 429)
    await counts(3, 2, unhealthyPodEvictionPolicy="AlwaysAllow")
    await evict(sick, 201)
    await counts(1, 2, minAvailable=1)
    await s.patch("Pod", first, metadata={"finalizers": stand_ins.hold(s, "Pod", first)})
    await evict(first, 201, "")
    s.observe("conditions", {one["type"]: one for one in (await s.get("Pod", first))["status"]["conditions"]})
    await evict(second, 429)


@scenario("Device")
async def driver_pods(s: Session) -> None:
    """Each field of a Device reaches its pod. Its status says why the pod has failed, or that the name is taken."""
    base, ignored = sample(s, "Device")["spec"], ("status", "managedFields")
    wiring: Obj = {
        "uart": {"port": 2, "tx": 17, "rx": 18},
        "adc": {"level": 3},
        "inputs": ["air", "soil"],
        "python": "AAAA",
        "memory": "8Ki",
        "i2c": {"bus": 1, "address": 8, "sda": 4, "scl": 5},
        "calibration": {"a": {"valid": [0, 1]}},
    }
    for name, spec in (("wired", wiring), ("plain", {"uart": {}})):
        await s.create("Device", name, spec={**base, "driver": "own", **spec})
        await s.wait(
            "Device", name, "to be unschedulable", lambda obj: "available" in obj["status"]["message"]
        )
        pod = await s.compare(name, 200, "GET", s.path("Pod", f"{name}-driver"), ignore=ignored)
    await s.compare("readings without a running driver", 503, "GET", s.path("Device", "plain", "readings"))
    ended = {"name": "driver", "lastState": {"terminated": {"exitCode": 1, "message": "broken"}}}
    await stand_ins.set_status(s, pod, containerStatuses=[ended])
    s.observe("failed", (await pods.in_phase(s, "Device", "plain", "Failed"))["status"])
    await stand_ins.set_status(s, pod, phase="Failed", message="evicted")
    await s.wait(
        "Device", "plain", "to report the pod's end", lambda obj: obj["status"]["message"] == "evicted"
    )
    s.expect("UID of the pod during the back-off", uid_of(await s.get("Pod", "plain-driver")), uid_of(pod))

    foreign = await stand_ins.create_pod(s, "taken-driver")
    await s.create("Device", "taken", spec={**base, "driver": "own"})
    s.observe(
        "conflict",
        (await s.wait("Device", "taken", "to report it", lambda obj: obj["status"]["message"]))["status"],
    )
    await s.compare("readings without a driver", 503, "GET", s.path("Device", "taken", "readings"))
    await s.delete("Device", "taken")
    s.expect("UID of the foreign pod", uid_of(await s.get("Pod", "taken-driver")), uid_of(foreign))


@scenario("Device")
async def rules_pod(s: Session) -> None:
    """It belongs to the ConfigMap with the same hash, and is replaced if only the pod is deleted."""
    labels = {NAMES.label_rules: "home"}
    summary = await s.create(
        "ConfigMap", "home", metadata={"labels": labels}, data={NAMES.rules_spec_key: "1"}
    )
    await stand_ins.create_pod(s, "home", {"labels": labels, "annotations": {NAMES.ann_rules_spec: "1"}})
    pod = await s.wait("Pod", "home", "to be protected", lambda pod: pod["metadata"]["finalizers"])
    s.expect("owners", pod["metadata"]["ownerReferences"], [_reference(summary, controller=True)])
    up = f'kube32_rules_up{{namespace="{s.namespace}",rules="home"}}'
    s.expect("the metrics report it as down", f"{up} 0\n" in await s.call("GET", "/metrics/devices"))
    await s.call("DELETE", s.path("Pod", "home"))
    new = await s.wait("Pod", "home", "to be replaced", lambda found: uid_of(found) != uid_of(pod))
    s.observe("annotations", new["metadata"]["annotations"])
    await pods.observe_event(s, "home", "RulesRestarted")
    await s.patch("ConfigMap", "home", data={NAMES.rules_spec_key: "2"})
    await s.wait("Pod", "home", "to be released", lambda pod: not pod["metadata"].get("finalizers"))
    await s.delete("ConfigMap", "home")
    await s.gone("Pod", "home")
