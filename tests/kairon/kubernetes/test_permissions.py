"""Kairon's roles grant exactly the verbs that its programs use, according to the API server's audit log."""

import itertools
import json
from collections import defaultdict

import pytest
from kube32_build.rigs.fleet import BIN, is_ready

from kairon.kinds.tables import read
from tests.kairon.kubernetes import csi_driver, scenarios
from tests.kairon.kubernetes.installation import CORE, KAIRON, installed

pytestmark = pytest.mark.tier("nightly")

ACCOUNT = "system:serviceaccount:kairon-system:"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
POLICY = {
    "apiVersion": "audit.k8s.io/v1",
    "kind": "Policy",
    "rules": [{"level": "Metadata", "userGroups": ["system:serviceaccounts:kairon-system"]}],
}


def verbs_in(roles):
    return {
        grant
        for role in roles
        for rule in role.get("rules") or ()
        for grant in itertools.product(rule["apiGroups"], rule["resources"], rule["verbs"])
    }


def used(log):
    """By account: each (group, resource, verb) that it has requested."""
    found = defaultdict(set)
    for line in log.read_text().splitlines(keepends=True):
        if line.endswith("\n") and (target := (event := json.loads(line)).get("objectRef")):
            resource = "/".join(filter(None, (target["resource"], target.get("subresource"))))
            account = event["user"]["username"].removeprefix(ACCOUNT)
            found[account].add((target.get("apiGroup", ""), resource, event["verb"]))
    return found


def without_machines(kairon):
    kairon.api(f"{KAIRON}/machines", "DELETE")
    kairon.until("no machines", lambda: not kairon.api(f"{KAIRON}/machines")["items"])


def snapshots_and_migrations(kairon):
    kairon.create("MachineDisruptionBudget", "all", selector={"app": "web"}, maxUnavailable="1")
    kairon.claim("data")
    kairon.machine("web", "data", nodeName="a")
    kairon.reach("web", "Running")
    kairon.ctl("exec", "web", "--", "true")
    kairon.ctl("capabilities", "a")
    kairon.ctl("snapshot", "web", "--name", "first")
    kairon.create("MachineSnapshotRestore", "copy", snapshotName="first", targetClaimName="copy")
    kairon.reach("copy", "Succeeded", "machinesnapshotrestores")
    kairon.machine("reader", "copy", nodeName="b")
    kairon.reach("reader", "Running")
    kairon.run("kubectl", "delete", "volumesnapshots", "--all")
    # An evacuation that is called off while its migration is blocked.
    kairon.run("kubectl", "cordon", "b")
    kairon.ctl("evacuate", "a", "--wait", "0")
    kairon.until("a blocked migration", lambda: "Blocked" in str(kairon.api(f"{KAIRON}/machinemigrations")))
    kairon.run("kubectl", "uncordon", "a")
    kairon.run("kubectl", "uncordon", "b")
    kairon.machine("brief", ttlSeconds=1)
    kairon.until("its expiry", lambda: not kairon.api(f"{KAIRON}/machines/brief"))
    for _ in range(2):  # a repeated Event is patched
        for command in ("pause", "start"):
            kairon.ctl(command, "reader")
    kairon.machine("picky")
    for kind in "xyx":
        change = {"spec": {"instanceTypeName": kind, "resources": {"cpu": None}}}
        kairon.run("kubectl", "patch", "machine", "picky", "--type=merge", "-p", json.dumps(change))
        kairon.says("picky", f"MachineInstanceType {kind} not found")
    without_machines(kairon)
    kairon.run("kubectl", "delete", "pvc", "data")


def bound_volumes_and_devices(kairon, folder):
    kairon.claim("host", hostPath={"path": str(folder)})
    kairon.machine("bound", "host")
    kairon.reach("bound", "Running")
    kairon.create("MachineSnapshot", "bound", machineName="bound")
    kairon.reach("bound", "Failed", "machinesnapshots")

    storage = {"metadata": {"name": "csi"}, "provisioner": csi_driver.NAME}
    kairon.api("/apis/storage.k8s.io/v1/storageclasses", "POST", storage)
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    claim = {"metadata": {"name": "later"}, "spec": spec | {"storageClassName": "csi"}}
    kairon.api(f"{CORE}/persistentvolumeclaims", "POST", claim)
    kairon.machine("later", "later")
    kairon.says("later", "provision")

    source = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "none"}
    claim = {"metadata": {"name": "sourced"}, "spec": spec | {"dataSource": source}}
    kairon.api(f"{CORE}/persistentvolumeclaims", "POST", claim)
    kairon.machine("sourced", "sourced")
    kairon.says("sourced", "data source")

    claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
    requests = [{"name": "gpu", "exactly": {"deviceClassName": "gpu"}}]
    kairon.api(claims, "POST", {"metadata": {"name": "gpu"}, "spec": {"devices": {"requests": requests}}})
    results = [{"request": "gpu", "driver": "gpu.example.com", "pool": "a", "device": "gpu-0"}]
    kairon.api(f"{claims}/gpu/status", "PATCH", {"status": {"allocation": {"devices": {"results": results}}}})
    kairon.machine("gpu", deviceClaims=[{"name": "gpu"}])
    kairon.says("gpu", "ResourceSlice")


def register_a_node(kairon):
    """With the account of `kaironctl install`, because the chart's agents have a kubelet."""
    for obj in read("install.yaml"):
        if obj["metadata"]["name"] == "kairon":
            kairon.run("kubectl", "apply", "-f", "-", stdin=json.dumps(obj))
    flags = (
        "--name=c",
        "--register",
        "--health-port=0",
        "--root",
        kairon.folder / "c",
        "--runtime=http://127.0.0.1:1",
    )
    kairon.start("c", BIN / "kairon-node", *flags, "--kubeconfig", kairon.kubeconfig_of("kairon"))
    kairon.until("its Node", lambda: is_ready(kairon.api("/api/v1/nodes/c")))


def test_every_granted_verb_is_used_and_every_used_one_granted(tmp_path_factory):
    folder = tmp_path_factory.mktemp("r")
    policy, log = folder / "audit-policy", folder / "audit-log"
    policy.write_text(json.dumps(POLICY))
    flags = (f"--audit-policy-file={policy}", f"--audit-log-path={log}")
    values = {
        "thirdPartyCSIDrivers": {csi_driver.NAME: str(folder / "csi.sock")},
        "thirdPartyCSISecretNamespace": "default",
    }
    with installed(folder, 44, server_flags=flags, **values) as kairon:
        for scenario in (
            scenarios.drain_under_a_quota,
            scenarios.mirror_a_policy_for_cilium,
            lambda _: scenarios.move_a_csi_volume(kairon, tmp_path_factory.mktemp("csi")),
            snapshots_and_migrations,
            lambda _: bound_volumes_and_devices(kairon, tmp_path_factory.mktemp("host")),
            register_a_node,
        ):
            scenario(kairon)
            without_machines(kairon)
        roles = [role for kind in ("clusterroles", "roles") for role in kairon.api(f"{RBAC}/{kind}")["items"]]
    requested = used(log)
    granted = {
        account: verbs_in(role for role in roles if role["metadata"]["name"].startswith(f"{account}:"))
        for account in ("kairon-controller", "kairon-node", "kairon-storage")
    }
    # The verb `use` is never requested: the agents' admission policy checks it.
    grants = verbs_in(role for role in roles if role["metadata"]["name"] == "kairon-volume-grants")
    grants = {grant for grant in grants if grant[2] != "use"}
    granted["kairon-controller"] |= grants
    # The one account of `kaironctl install --storage --cilium` runs all three.
    manifests = (obj for name in ("install", "storage_rbac", "cilium_rbac") for obj in read(f"{name}.yaml"))
    granted["kairon"] = verbs_in(obj for obj in manifests if "labels" not in obj["metadata"]) | grants
    # An agent of `kaironctl certificate` has the verbs of the chart's agents, and those that register its node.
    granted["kairon-agent"] = verbs_in(read("agent_rbac.yaml"))
    requested["kairon-agent"] = requested["kairon-node"] | requested["kairon"]
    requested["kairon"] = set().union(*requested.values())
    unused = {account: sorted(verbs - requested[account]) for account, verbs in granted.items()}
    lacking = {account: sorted(requested[account] - verbs) for account, verbs in granted.items()}
    assert not any((*unused.values(), *lacking.values())), f"unused: {unused}\nnot granted: {lacking}"
