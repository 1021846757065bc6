"""Scenarios with their checks, which the chart's tests and the audit of its permissions both run."""

import json

from kairon.kinds.tables import NETWORK_POLICY
from tests.kairon.kubernetes import csi_driver
from tests.kairon.kubernetes.installation import CORE, KAIRON

ATTACHMENTS = "/apis/storage.k8s.io/v1/volumeattachments"


def drain_under_a_quota(kairon):
    kairon.create("MachineQuota", "one", maxMachines=1)
    kairon.machine("first", nodeName="a")
    kairon.reach("first", "Running")
    kairon.machine("second")
    kairon.says("second", "quota one")
    kairon.until("the guard", lambda: kairon.api("/api/v1/namespaces/kairon-drain/pods")["items"])
    kairon.run("kubectl", "drain", "a")
    assert kairon.status("first")["nodeName"] == "b"
    kairon.run("kubectl", "uncordon", "a")
    kairon.api(f"{KAIRON}/machinequotas/one", "DELETE")
    kairon.reach("second", "Running")


def mirror_a_policy_for_cilium(kairon):
    mirrors = "/apis/cilium.io/v2/namespaces/default/ciliumnetworkpolicies"
    plural = "machinenetworkpolicies"

    def create(name):
        spec = {"selector": {"app": "web"}, "policy": {}, "cilium": {"sync": True}}
        kind = {"apiVersion": NETWORK_POLICY.api_version, "kind": NETWORK_POLICY.kind}
        return kairon.api(f"{KAIRON}/{plural}", "POST", {**kind, "metadata": {"name": name}, "spec": spec})

    def change(**spec):
        kairon.run("kubectl", "patch", "kmnp", "edge", "--type=merge", "-p", json.dumps({"spec": spec}))

    def reports(name, text):
        kairon.until(text, lambda: text in kairon.status(name, plural).get("ciliumSyncMessage", ""))

    uid = create("edge")["metadata"]["uid"]
    reports("edge", "CRD is not installed")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": "cilium.io",
        "scope": "Namespaced",
        "names": {"kind": "CiliumNetworkPolicy", "plural": "ciliumnetworkpolicies"},
        "versions": [{"name": "v2", "served": True, "storage": True, "schema": schema}],
    }
    definition = {"metadata": {"name": "ciliumnetworkpolicies.cilium.io"}, "spec": spec}
    kairon.api("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "POST", definition)
    kairon.until("the CRD is served", lambda: kairon.api(mirrors))
    for cidr in ("10.0.0.0/8", "10.1.0.0/16"):
        change(policy={"allowCidrs": [cidr]})
        kairon.until(cidr, lambda cidr=cidr: cidr in str(kairon.api(f"{mirrors}/edge")))
    assert kairon.api(f"{mirrors}/edge")["metadata"]["ownerReferences"][0]["uid"] == uid
    change(cilium={"sync": False})
    kairon.until("the mirror is deleted", lambda: not kairon.api(f"{mirrors}/edge"))
    foreign = {"apiVersion": "cilium.io/v2", "kind": "CiliumNetworkPolicy", "metadata": {"name": "taken"}}
    foreign = kairon.api(mirrors, "POST", foreign)
    create("taken")
    reports("taken", "does not belong")
    assert kairon.api(f"{mirrors}/taken") == foreign


def move_a_csi_volume(kairon, tmp_path):
    def attach(node):
        (found,) = kairon.until(
            "an attachment",
            lambda: (
                any(a["spec"]["nodeName"] == node for a in kairon.api(ATTACHMENTS)["items"])
                and kairon.api(ATTACHMENTS)["items"]
            ),
        )
        status = {"attached": True, "attachmentMetadata": {"device": node}}
        kairon.api(f"{ATTACHMENTS}/{found['metadata']['name']}/status", "PATCH", {"status": status})

    kairon.api(f"{CORE}/secrets", "POST", {"metadata": {"name": "key"}, "stringData": {"key": "1"}})
    secret = {"name": "key", "namespace": "default"}
    kairon.claim("csi", csi={"driver": csi_driver.NAME, "volumeHandle": "v-1", "nodeStageSecretRef": secret})
    with csi_driver.serving(kairon.folder / "csi.sock", tmp_path) as calls:
        kairon.machine("db", "csi", nodeName="a")
        attach("a")
        assert kairon.reach("db", "Running")["volumeDriver"] == csi_driver.NAME
        assert calls[0][1]["secrets"] == [{"key": "key", "value": "1"}]
        assert calls[1][1]["publish_context"] == [{"key": "device", "value": "a"}]
        kairon.create("MachineMigration", "db", machineName="db", strategy="cold")
        attach("b")
        assert kairon.reach("db", "Succeeded", "machinemigrations")["effectiveStrategy"] == "cold"
        kairon.api("/api/v1/persistentvolumes/csi", "DELETE")
        kairon.api("/api/v1/persistentvolumes/csi", "PATCH", {"metadata": {"finalizers": None}})
        kairon.run("kubectl", "delete", "machine", "db")
    assert [name for name, _ in calls[-4:]] == list(csi_driver.CALLS[1:])
    assert sum(name == "NodeUnstageVolume" for name, _ in calls) == 2
    assert not kairon.api(ATTACHMENTS)["items"] and (tmp_path / "disk.img").exists()
