"""The writes that the agent of node a may and may not make. kube32-sim and Kubernetes must give the same verdicts."""

from kairon.kinds.tables import MACHINE, MIGRATION, NAMES
from kube32.client.api import ApiError

GROUP = NAMES.group
CLAIM = "PersistentVolumeClaim"
TICKET = f"{NAMES.ann_ticket}-1"
TAINT = {"key": "example.com/quarantine", "effect": "NoSchedule"}
OWNER = {"apiVersion": "v1", "kind": "Node", "name": "gone", "uid": "1"}


def annotated(key, value="1"):
    return {"metadata": {"annotations": {key: value}}}


def labelled(key, value="1"):
    return {"metadata": {"labels": {key: value}}}


def finalized(name):
    return {"metadata": {"finalizers": [name]}}


# Each row is the kind, NAMESPACE/NAME, and a merge patch. A patch of the status goes to that subresource.
ALLOWED = [
    ("Node", "/a", labelled(NAMES.label_capable)),
    ("Node", "/a", {"status": {"capacity": {"cpu": "2"}}}),
    ("Lease", "kairon-system/kairon-node-a", annotated(NAMES.ann_relay)),
    ("Event", "default/from-a", {"count": 2}),
    (MACHINE, "default/on-a", finalized(NAMES.finalizer_runtime)),
    (MACHINE, "default/on-a", annotated(NAMES.ann_quiesce_status)),
    (MACHINE, "default/on-a", annotated(TICKET, None)),
    (MACHINE, "default/on-a", {"status": {"phase": "Running"}}),
    (MACHINE, "default/left-a", {"status": {"runtimeID": ""}}),
    (MIGRATION, "default/from-a", finalized(NAMES.finalizer_transfer)),
    (MIGRATION, "default/from-a", {"status": {"message": "sending"}}),
    (CLAIM, "default/of-a", annotated(NAMES.ann_disk_made_by, "a")),
    (MACHINE, "default/on-a", labelled(NAMES.label_assigned_node, "b") | {"spec": {"nodeName": "b"}}),
]
REFUSED = [
    ("Node", "/b", annotated(f"{NAMES.ann_ticket}-2")),
    ("Node", "/b", {"status": {"capacity": {"cpu": "2"}}}),
    ("Node", "/a", {"spec": {"unschedulable": None}}),
    ("Node", "/a", {"spec": {"taints": []}}),
    ("Node", "/a", labelled("node-restriction.kubernetes.io/trusted")),
    ("Node", "/a", {"metadata": {"ownerReferences": [OWNER]}}),
    ("Lease", "kairon-system/kairon-node-b", annotated(NAMES.ann_relay)),
    ("Lease", "kairon-system/kairon-controller", {"spec": {"holderIdentity": "a"}}),
    ("Event", "default/from-b", {"reportingInstance": "a"}),
    (MACHINE, "default/on-b", annotated(f"{NAMES.ann_ticket}-2")),
    (MACHINE, "default/on-b", {"spec": {"nodeName": "a"}}),
    (MACHINE, "default/on-b", {"status": {"nodeName": "a"}}),
    (MACHINE, "default/on-b", {"status": {"runtimeID": ""}}),
    (MACHINE, "default/left-a", {"status": {"relay": "127.0.0.1:1 00"}}),
    (MACHINE, "default/on-a", annotated(f"{NAMES.ann_ticket}-2")),
    (MACHINE, "default/on-a", labelled("app")),
    (MACHINE, "default/on-a", finalized("example.com/forever")),
    (MACHINE, "default/on-a", {"spec": {"volumes": [{"name": "data", "claimName": "of-b"}]}}),
    (MIGRATION, "default/from-b", {"status": {"phase": "Cutover"}}),
    (MIGRATION, "default/from-a", {"spec": {"machineName": "on-b"}}),
    (MIGRATION, "default/from-a", {"status": {"targetNode": "c"}}),
    (MIGRATION, "default/over", {"status": {"phase": "Stopping"}}),
    (CLAIM, "default/of-b", annotated(NAMES.ann_used_by)),
    (CLAIM, "default/unused", annotated(NAMES.ann_disk_made_by, "a")),
    (CLAIM, "default/of-a", annotated(NAMES.ann_source_uid)),
    (CLAIM, "default/of-a", {"metadata": {"ownerReferences": [OWNER]}}),
]


async def create(client, kind, key, status=None, **fields):
    namespace, name = key.split("/")
    typed = {} if isinstance(kind, str) else {"apiVersion": kind.api_version, "kind": kind.kind}
    metadata = {"name": name, **fields.pop("metadata", {})}
    await client.create(kind, {**typed, "metadata": metadata, **fields}, namespace)
    if status:
        await client.patch(kind, name, {"status": status}, namespace, subresource="status")


async def populate(admin):
    """Creates the objects of the rows. No controller may be running."""
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    await create(admin, CLAIM, "default/unused", spec=claim)
    await create(admin, "Lease", "kairon-system/kairon-controller", spec={})
    for node in "ab":
        await create(admin, "Node", f"/{node}", spec={"unschedulable": True, "taints": [TAINT]})
        await create(admin, "Lease", f"kairon-system/kairon-node-{node}", spec={})
        await create(admin, CLAIM, f"default/of-{node}", spec=claim)
        about = {"kind": "Machine", "namespace": "default", "name": f"on-{node}"}
        await create(admin, "Event", f"default/from-{node}", involvedObject=about, reportingInstance=node)
        spec = {"nodeName": node, "volumes": [{"name": "data", "claimName": f"of-{node}"}]}
        status = {"nodeName": node, "runtimeID": "1"}
        await create(admin, MACHINE, f"default/on-{node}", status, spec=spec, **annotated(TICKET))
        status = {"phase": "Running", "sourceNode": node, "targetNode": "z"}
        await create(admin, MIGRATION, f"default/from-{node}", status, spec={"machineName": f"on-{node}"})
    await create(
        admin, MACHINE, "default/left-a", {"nodeName": "a", "runtimeID": "1"}, spec={"nodeName": "b"}
    )
    status = {"phase": "Succeeded", "sourceNode": "a", "targetNode": "b"}
    await create(admin, MIGRATION, "default/over", status, spec={"machineName": "left-a"})


async def is_refused(request):
    """Whether the rules for agents refuse a request. Any other error is raised."""
    try:
        await request
    except ApiError as error:
        if error.code != 403 or "Kairon agent" not in error.message:
            raise
        return True
    return False


def patch(client, kind, key, body):
    namespace, name = key.split("/")
    return client.patch(kind, name, body, namespace, subresource="status" if "status" in body else "")


async def check(agent):
    """Checks every row with a client of node a. The last allowed write hands the machine on-a over."""
    assert [row for row in REFUSED if not await is_refused(patch(agent, *row))] == []
    assert await is_refused(create(agent, "Node", "/c"))
    assert await is_refused(create(agent, "Lease", "kube-node-lease/b", spec={}))
    assert [row for row in ALLOWED if await is_refused(patch(agent, *row))] == []
    assert await is_refused(patch(agent, MACHINE, "default/on-a", {"spec": {"nodeName": "a"}}))


async def shared_token(admin, node):
    """Creates the Secret that `kaironctl certificate` of 0.9.0 created, and returns its name."""
    name, account = f"kairon-node-{node}", annotated("kubernetes.io/service-account.name", "kairon")
    await create(
        admin, "Secret", f"kairon-system/{name}", type="kubernetes.io/service-account-token", **account
    )
    return name
