"""Both control planes decide alike: where a migrating pod is, which nodes can restore it, and which takes it."""

import random

import pytest

from kube32 import __version__
from kube32.contract import NAMES, limits_for
from kube32.controllers.checkpoint.whereabouts import Whereabouts, whereabouts
from kube32.controllers.fit import obstacles
from kube32.controllers.node_queries import _parse
from kube32.controllers.scheduling import choose
from kube32.model.footprint import ceilings
from kube32.model.releases import release_of
from tests.unit.controllers.scheduling_objects import node, pod

NOT_REPLACED, IN_TRANSIT, STARTED, GONE = Whereabouts
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def migrant(on, restore_from=None, run="", **metadata):
    annotations = {NAMES.ann_restore_from: restore_from} if restore_from else {}
    return {
        "metadata": {"name": "p", "annotations": annotations, **metadata},
        "spec": {"nodeName": on} if on else {},
        "status": {"containerStatuses": [{"containerID": run}]},
    }


# The pod of the migration "ckpt" from node a; where it is in phase Saving; and in Moving or Saved.
WHEREABOUTS = [
    (None, GONE, GONE),
    (migrant("a", run="1"), NOT_REPLACED, GONE),
    (migrant("a"), NOT_REPLACED, GONE),
    (migrant("a", "older", "1"), NOT_REPLACED, GONE),
    (migrant("a", run="1", deletionTimestamp="2026-01-01T00:00:00Z"), GONE, GONE),
    (migrant("b", run="1"), GONE, GONE),
    (migrant("b", "older"), GONE, GONE),
    (migrant(""), GONE, GONE),
    (migrant("b", "ckpt"), IN_TRANSIT, IN_TRANSIT),
    (migrant("a", "ckpt"), IN_TRANSIT, IN_TRANSIT),
    (migrant("", "ckpt"), IN_TRANSIT, IN_TRANSIT),
    (migrant("b", "ckpt", deletionTimestamp="2026-01-01T00:00:00Z"), GONE, GONE),
    (migrant("b", "ckpt", "1"), STARTED, STARTED),
    (migrant("a", "ckpt", "1"), STARTED, STARTED),
]


async def test_whereabouts(cell):
    for subject, saving, later in WHEREABOUTS:
        phases = {
            None: NOT_REPLACED,
            "Pending": NOT_REPLACED,
            "Saving": saving,
            "Moving": later,
            "Saved": later,
        }
        for phase, expected in phases.items():
            checkpoint = {"metadata": {"name": "ckpt"}, "status": {"phase": phase, "nodeName": "a"}}
            in_firmware = list(Whereabouts)[
                cell.server.command("whereabouts", pod=subject, checkpoint=checkpoint)
            ]
            assert whereabouts(subject, checkpoint) is in_firmware is expected, (subject, phase)


def some(chance, share, members):
    return {name: value for name, value in members.items() if chance.random() < share}


def holder(chance, name, limits):
    """A pod and its footprint, near the limits."""
    memory = {"memory": chance.choice(["1001", "64Ki", "200Ki"]), NAMES.resource_psram: "128Ki"}
    found = pod(name, container={"resources": {"limits": some(chance, 0.5, memory)}})
    found["metadata"]["annotations"] = some(chance, 0.5, {NAMES.ann_wasm_sha256: "AB"})
    sizes = {field: limit + chance.choice([0, 0, 1]) for field, limit in limits.items()}
    return found, {"memoryBytes": 1000, **some(chance, 0.3, {**sizes, "memoryMaxPages": 2, "assets": "site"})}


async def test_obstacles(cell):
    chance, fitting = random.Random(1), 0
    for _ in range(400):
        limits = ceilings(limits_for(chance.choice(["board", "sim"])))
        optional = {"largestBytes": 65536, "podOverheadBytes": 9000, "modules": ["ab"], "assets": ["site"]}
        capacity = {
            "limits": some(chance, 0.9, limits),
            "freeBytes": chance.randrange(300_000),
            "pods": some(chance, 0.3, {"default/p": 65536, "default/q": 500}),
            "assets": [],
            **some(chance, 0.5, optional),
        }
        (subject, footprint), *incoming = (
            holder(chance, name, limits) for name in "pqr"[: chance.randint(1, 3)]
        )
        others = [{"pod": other, "footprint": its} for other, its in incoming]
        found = cell.server.command(
            "obstacles", pod=subject, footprint=footprint, capacity=capacity, incoming=others
        )
        assert found == obstacles(subject, footprint, _parse(capacity), incoming)
        fitting += not found
    assert 40 < fitting < 360


def random_node(chance, name):
    pick = chance.choice
    taint = {
        "key": "k",
        "value": pick(["", "v"]),
        "effect": pick(["NoSchedule", "NoExecute", "PreferNoSchedule"]),
    }
    marks = {
        NAMES.ann_interp_mops: pick(["8.2", "1400", "x"]),
        NAMES.ann_capabilities: "SD, DISPLAY",
        NAMES.ann_storage: pick(["false", "true"]),
        NAMES.ann_flash_storage: pick(["188416", "188416", "foreign"]),
    }
    return node(
        name,
        ready=pick(["True"] * 9 + ["Unknown"]),
        labels=some(chance, 0.8, {"zone": pick("12")}),
        annotations=some(chance, 0.5, marks),
        offered=some(
            chance, 0.3, {"pods": "1", "memory": "1Mi", "ephemeral-storage": "1", "example.com/x": "1"}
        ),
        **some(chance, 0.2, {"unschedulable": True, "taints": [taint]}),
    )


def random_pod(chance, name, on=""):
    pick = chance.choice
    operator = pick(["In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"])
    term = some(
        chance,
        0.6,
        {
            "matchExpressions": [{"key": "zone", "operator": operator, "values": [pick("12")]}],
            "matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": ["a"]}],
        },
    )
    peers = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": pick("xy")}}}
    peers |= some(chance, 0.2, {"namespaces": ["other"], "namespaceSelector": {}, "labelSelector": {}})
    near = {REQUIRED: [peers], PREFERRED: [{"weight": 25, "podAffinityTerm": peers}]}
    nodes = {REQUIRED: {"nodeSelectorTerms": [term]}, PREFERRED: [{"weight": 7, "preference": term}]}
    affinity = {"nodeAffinity": nodes, "podAffinity": near, "podAntiAffinity": near}
    init = {"resources": {"limits": {"memory": "20Ki"}}}
    spec = {
        "nodeSelector": {"zone": "1"},
        "initContainers": chance.sample([init, {**init, "restartPolicy": "Always"}], 2),
        "overhead": {"cpu": "0.25"},
        "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}],
        "container": {"securityContext": {"capabilities": {"add": ["SERVICE_CALL", "DISPLAY"]}}},
    }
    found = pod(
        name,
        on,
        asks=some(
            chance, 0.25, {"cpu": "500m", "memory": "32Ki", "ephemeral-storage": "2", "example.com/x": "1"}
        ),
        affinity={kind: some(chance, 0.15, terms) for kind, terms in affinity.items()},
        tolerations=[
            some(chance, 0.4, {"key": "k", "operator": "Exists", "value": "v", "effect": "NoSchedule"})
        ],
        **some(chance, 0.15, spec),
    )
    metadata = {
        "labels": {"app": pick("xy")},
        "ownerReferences": [{"uid": "1"}],
        "annotations": {NAMES.ann_placement: "fastest"},
    }
    found["metadata"] |= some(chance, 0.5, metadata)
    found["status"] = some(chance, 0.1 if on else 0, {"phase": "Failed"})
    return found


async def test_an_uncordoned_node_takes_pods_before_its_taint_is_removed(cell):
    nodes = [node("a", taints=[{"key": NAMES.taint_unschedulable, "effect": "NoSchedule"}])]
    in_firmware = cell.server.command("choose", pod=pod(), nodes=nodes, pods=[], allow_cordoned=False)[0]
    assert (choose(pod(), nodes, [], allow_cordoned=False).node, in_firmware) == ("a", "a")


@pytest.mark.parametrize(
    ("behind", "needs", "owner", "selector", "reason"),
    [
        (1, None, "Job", {}, ""),
        (-1, 0, "Job", {}, ""),
        (1, 0, "Job", {}, "needed an update"),
        (2, None, "Job", {"kubernetes.io/hostname": "a"}, "more than one minor release"),
        (-2, None, "Job", {}, "more than one minor release"),
        (2, None, "Device", {}, "more than one minor release"),
        (2, 0, "Device", {"kubernetes.io/hostname": "a"}, ""),
    ],
)
async def test_the_version_window(cell, behind, needs, owner, selector, reason):
    major, minor = release_of(__version__)
    candidate, subject = node("a", labels={"kubernetes.io/hostname": "a"}), pod(nodeSelector=selector)
    candidate["status"]["nodeInfo"] = {"kubeletVersion": f"v{major}.{minor - behind}.3"}
    subject["metadata"]["ownerReferences"] = [{"kind": owner, "name": "o", "uid": "1", "controller": True}]
    if needs is not None:
        subject["metadata"]["annotations"] = {NAMES.ann_min_release: f"{major}.{minor}"}
    found = choose(subject, [candidate], [])
    assert (found.node, reason in found.reason) == (None if reason else "a", True)
    assert cell.server.command("choose", pod=subject, nodes=[candidate], pods=[]) == [
        found.node or "",
        found.reason,
    ]


async def test_choose(cell):
    chance, chosen = random.Random(1), set()
    constraints = {
        "extra_selector": {"zone": "2"},
        "exclude": ["a"],
        "allow_cordoned": False,
        "volumes_on": ["b"],
        "unfit": {"c": ["x", "y"]},
    }
    for _ in range(400):
        nodes = [random_node(chance, name) for name in "abcd"[: chance.choice([0, 2, 3, 3, 4, 4, 4, 4])]]
        pods = [random_pod(chance, name, chance.choice("abcd")) for name in "qrst"]
        subject, options = random_pod(chance, "p"), some(chance, 0.15, constraints)
        expected = choose(subject, nodes, pods, **options)
        assert cell.server.command("choose", pod=subject, nodes=nodes, pods=pods, **options) == [
            expected.node or "",
            expected.reason,
        ]
        chosen.add(expected.node)
    assert chosen == {None, *"abcd"}
