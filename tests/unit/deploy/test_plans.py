"""Owners, deletions and capacity, decided without a cluster."""

from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.deploy import deletions, owners, placement, workloads
from kube32.deploy.actions import Actions, Loss
from kube32.deploy.change import Change
from kube32.deploy.consents import Consent
from kube32.deploy.fit import capacity
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan, Step
from kube32.model.projects import owners_of
from kube32.project.ownership import claim
from kube32.project.wanted import Wanted


def made(kind, name, projects="", rules="", **spec):
    """Each letter of `projects` is an owner."""
    labels = {"kube32.io/rules": rules} if rules else {}
    metadata = {"name": name, "namespace": "default", "uid": f"{kind}/{name}", "labels": labels}
    metadata["managedFields"] = [{"manager": "kube32-cli", "operation": "Apply"}]
    if projects:
        labels["kube32.io/project"] = projects[0]
        metadata["annotations"] = {"kube32.io/shared-with": ",".join(projects[1:])}
    return {"kind": kind, "metadata": metadata, "spec": spec}


@pytest.mark.parametrize("kind", ["Device", "Deployment", "Secret"])
@pytest.mark.parametrize(
    ("before", "changes", "force", "after"),
    [
        ("", True, False, "a"),
        ("a", True, False, "a"),
        ("b", False, False, "ba"),
        ("ba", False, False, "ba"),
        ("b", True, False, None),
        ("ab", True, False, None),
        ("bc", True, True, "a"),
    ],
)
def test_only_an_unchanged_object_is_shared(kind, before, changes, force, after):
    stored, manifest = made(kind, "x", before, value=False), made(kind, "x", value=changes)
    claim(manifest, stored, "a", force=force)
    plan = Plan("a", Inventory("default", {}, {}, {}, {}, [stored]))
    plan.consents = frozenset([Consent.TAKE_OVER] * force)
    if kind == "Device":
        plan.steps.append(Step(manifest, Place(Path("devices.yaml"), 1), stored, manifest, ""))
    else:
        plan.changes.append(Change(manifest, stored, manifest, []))

    def check():
        owners.check_devices(plan, "")
        workloads.check_owners(plan, Wanted("a"))

    if after:
        check()
        assert owners_of(manifest) == list(after)
    else:
        with pytest.raises(UserError, match="x belongs to project b"):
            check()


@pytest.mark.parametrize(
    ("stored", "rules", "plain", "pruned"),
    [
        (made("Device", "x", "a"), "", "unlisted", "deleted"),
        (made("Deployment", "x", "a"), "r", "unlisted", "deleted_others"),
        (made("Secret", "x", "a"), "", "unlisted", "deleted_others"),
        (made("Device", "x", "ab"), "", "unlisted", "released"),
        (made("Service", "x", "ba"), "", "unlisted", "released"),
        (made("Deployment", "x", "b"), "", "", ""),
        (made("Device", "x"), "r", "", ""),
        (made("Device", "x", "a", "r"), "r", "unlisted", "deleted"),
        (made("Device", "x", "a", "r"), "new", "unlisted", "deleted"),
        (made("Service", "x", "a"), "", "unlisted", "deleted_others"),
        (made("Service", "x", "a", type="NodePort"), "", "deleted_others", "deleted_others"),
        (made("Service", "x", "ab", type="NodePort"), "", "released", "released"),
        (made("Ingress", "x", "a"), "", "deleted_others", "deleted_others"),
        (made("Device", "x", "a", "r"), "", "unlisted", "deleted"),
        (made("Device", "x", "b", "other"), "r", "", ""),
        (made("ConfigMap", "r-rules", "a", "r"), "r", "", ""),
        (made("ConfigMap", "r-rules", "a", "r"), "", "unlisted", "deleted_rules"),
        (made("ConfigMap", "r-rules", "a", "r"), "new", "deleted_rules", "deleted_rules"),
        (made("ConfigMap", "r-rules", "ab", "r"), "new", "released", "released"),
    ],
)
def test_what_becomes_of_an_object_that_is_no_longer_listed(stored, rules, plain, pruned):
    for prune, expected in ((False, plain), (True, pruned)):
        plan = Plan("a", Inventory("default", {}, {}, {}, {}, [stored]))
        deletions.add(plan, rules, prune=prune)
        fates = ("unlisted", "released", "deleted", "deleted_rules", "deleted_others")
        assert " ".join(fate for fate in fates if getattr(plan, fate)) == expected


def test_each_kind_of_loss_needs_its_own_consent():
    actions = Actions(losses=[Loss("a", "lose its value"), Loss("b", "lose files", Consent.LOSE_FILES)])
    with pytest.raises(UserError, match=r"^b would lose files; to accept that, add --lose-files$"):
        actions.check_losses(frozenset(Consent) - {Consent.LOSE_FILES})
    with pytest.raises(UserError, match=r"^a would lose its value; to accept that, add --lose-values$"):
        actions.check_losses(frozenset(Consent) - {Consent.LOSE_VALUES})


def test_a_deletion_names_the_driver_of_another_project_that_reads_the_device():
    devices = {"air": made("Device", "air", "a"), "dew": made("Device", "dew", "b", inputs=["air"])}
    plan = Plan("a", Inventory("default", devices, {}, {}, {}))
    deletions.add(plan, "", prune=True)
    deletions.warn(plan)
    assert list(map(str, plan.findings)) == ["device/dew reads the Device air, and will fail without it"]


def deployment(kib, image="new", **spec):
    container = {"name": "app", "image": image, "resources": {"limits": {"memory": f"{kib}Ki"}}}
    return made("Deployment", "app", template={"metadata": {}, "spec": {"containers": [container], **spec}})


@pytest.mark.parametrize(
    ("free", "slots", "old", "new", "driver", "node", "expected"),
    [
        (65, 9, 64, 64, 0, "board", "rolls"),
        (64, 9, 64, 64, 0, "board", "recreates"),
        (0, 9, 64, 64, 0, "board", "recreates"),
        (0, 9, 64, 64, 0, "", "recreates"),
        (99, 1, 64, 64, 0, "board", "recreates"),
        (63, 9, 64, 128, 0, "board", "lacks 1024 bytes"),
        (63, 9, 64, 128, 0, "", "lacks 1024 bytes"),
        (0, 9, 128, 64, 60, "board", "stops first"),
        (100, 9, 0, 64, 60, "board", "lacks 26624 bytes"),
        (200, 1, 0, 64, 60, "board", "runs at most 1 pods"),
        (0, 9, 0, 64, 0, "board", "lacks 66560 bytes"),
    ],
)
def test_a_program_counts_with_the_devices(free, slots, old, new, driver, node, expected):
    """Sizes are in KiB, and each pod takes one more."""
    board = made("Node", "board")
    board["metadata"]["labels"]["kubernetes.io/hostname"] = "board"
    offers = {"pods": str(slots), "memory": "279Ki", "hardware.kube32.io/ipc": "9"}
    board["status"] = {"allocatable": offers, "conditions": [{"type": "Ready", "status": "True"}]}
    before, manifest = deployment(old, "old", nodeName="board"), deployment(new, nodeName=node)
    pod = made("Pod", "old", **before["spec"]["template"]["spec"]) | {"status": {"phase": "Running"}}
    pods = {("default", "old"): pod} if old else {}
    change = Change(manifest, before if old else {}, manifest, list(pods.values()), is_main=True)
    plan = Plan("a", Inventory("default", {}, {}, pods, {"board": board}), changes=[change])
    if driver:
        device = made("Device", "part", driver="own", image="own", memory=f"{driver}Ki", nodeName="board")
        plan.steps.append(Step(device, Place(Path("devices.yaml"), 1), {}, device, "board"))
    held = {"default/old": (old + 1) << 10} if old else {}
    try:
        capacity._fit(plan, {"board": {"freeBytes": free << 10, "podOverheadBytes": 1024, "pods": held}})
        found = {
            "waits": list(plan.findings),
            "stops first": change.stops_first,
            "recreates": "strategy" in manifest["spec"],
        }
        result = next(filter(found.get, found), "rolls")
    except UserError as error:
        result = str(error)
    assert expected in result


@pytest.mark.parametrize(
    ("own", "free", "recreates", "warns"),
    [
        (["crashed"], 129, True, False),
        (["crashed"], 130, False, False),
        (["crashed", "waiting"], 65, True, False),
        (["running"], 129, True, False),
        (["running"], 130, False, False),
        (["running"], 64, True, True),
    ],
)
def test_a_crashed_pod_keeps_its_memory(own, free, recreates, warns):
    """Each pod needs 65 KiB. Those that are not the program's `own` belong to something else."""
    ready = [{"type": "Ready", "status": "True"}]
    board = made("Node", "board")
    board["status"] = {"allocatable": {"pods": "9", "memory": "279Ki"}, "conditions": ready}
    before, manifest = deployment(64, "old", nodeName="board"), deployment(64, nodeName="board")
    statuses = {
        "crashed": {"phase": "Running", "containerStatuses": [{"restartCount": 1}]},
        "waiting": {"phase": "Pending"},
        "running": {"phase": "Running", "conditions": ready},
    }
    pods = {
        ("default", name): made("Pod", name, **before["spec"]["template"]["spec"]) | {"status": status}
        for name, status in statuses.items()
    }
    change = Change(manifest, before, manifest, [pods["default", name] for name in own], is_main=True)
    plan = Plan("a", Inventory("default", {}, {}, pods, {"board": board}), changes=[change])
    held = {"default/crashed": 0, "default/waiting": 0, "default/running": 65 << 10}
    capacity._fit(plan, {"board": {"freeBytes": free << 10, "podOverheadBytes": 1024, "pods": held}})
    assert ("strategy" in manifest["spec"], bool(list(plan.findings))) == (recreates, warns)
    assert change.replaces_pods


def test_the_apps_that_fill_the_only_suitable_node_are_named():
    nodes = {name: made("Node", name) for name in ("card", "desk")}
    for node in nodes.values():
        node["status"] = {
            "allocatable": {"pods": "9", "memory": "140Ki"},
            "conditions": [{"type": "Ready", "status": "True"}],
        }
    nodes["card"]["status"]["allocatable"]["hardware.kube32.io/keyboard"] = "9"
    nodes["card"]["spec"]["taints"] = [{"key": "node.kubernetes.io/memory-pressure", "effect": "NoSchedule"}]
    manifest = deployment(64)
    spec = manifest["spec"]["template"]["spec"]
    spec["containers"][0]["resources"]["limits"]["hardware.kube32.io/keyboard"] = "1"
    pods = {("default", name): made("Pod", name, nodeName="card", **spec) for name in ("notes", "quiz")}
    plan = Plan(
        "a",
        Inventory("default", {}, {}, pods, nodes),
        changes=[Change(manifest, {}, manifest, [], is_main=True)],
    )
    with pytest.raises(UserError, match="node card is occupied by notes, quiz; remove one"):
        capacity._fit(plan, {})


@pytest.mark.parametrize(
    ("spec", "homes", "node"),
    [
        ({}, [], None),
        ({}, ["a", "b", "b"], "b"),
        ({}, ["a", "desk"], "desk"),
        ({"nodeName": "c"}, ["a"], "c"),
        ({"nodeSelector": {"k": "v"}}, ["a"], None),
        ({"volumes": [{"persistentVolumeClaim": {}}]}, ["a"], "desk"),
    ],
)
def test_a_program_that_runs_on_the_desk_joins_its_devices_unless_it_is_tied(spec, homes, node):
    manifest = deployment(64, **spec)
    placement.pin(manifest, homes, deployment(64, **spec), ["desk"])
    assert manifest["spec"]["template"]["spec"].get("nodeName") == node
