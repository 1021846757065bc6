"""Steps that scenarios share: uploading modules, running the probe pod, checkpoints and migrations."""

import base64
import struct
from functools import cache
from typing import Any, NamedTuple

import wasmtime

from kube32.conformance import remote_calls
from kube32.conformance.errors import Unmet
from kube32.conformance.normalize import without, without_numbers
from kube32.conformance.session import DATA, OCTETS, Session, manifest
from kube32.contract import NAMES, paths
from kube32.formats import k32s
from kube32.model.footprint import ANY_NODE
from kube32.model.objects import Obj, is_true

_STATE = struct.Struct("<9iq2i4s2i")


class State(NamedTuple):
    """The response of data/probe.wat."""

    counter: int
    global_counter: int
    table_set: int
    inits: int
    restores: int
    events: int
    channel: int
    sent: int
    ticks: int
    time_ms: int
    last_event: int
    """The first byte of its payload."""
    restores_at_last_event: int
    setting: bytes
    random: int
    in_call: int


def state_in(snapshot: k32s.Snapshot) -> State:
    """The state in a probe's snapshot."""
    return State(*_STATE.unpack_from(snapshot.memory))


@cache
def module_bytes(name: str) -> bytes:
    """A module of data/, or one of the examples."""
    if name == remote_calls.MODULE:
        return bytes(wasmtime.wat2wasm(remote_calls.source()))
    source = DATA / f"{name}.wat"
    if source.exists():
        return bytes(wasmtime.wat2wasm(source.read_text(encoding="utf-8")))
    return (paths.ROOT / "examples" / name / f"{name}.wasm").read_bytes()


async def image(s: Session, module: str = "probe") -> str:
    """The image of a module that `module_bytes` knows."""
    return await uploaded(s, module, module_bytes(module))


async def uploaded(s: Session, title: str, data: bytes) -> str:
    """Uploads a module once per run, under a name that cannot replace one of the user's. Returns its image."""
    name = f"{s.settings.run}-{title}"
    if name not in s.side.modules:
        s.side.modules.add(name)
        await s.call("POST", s.path("Module"), manifest("Module", name))
        try:
            await s.call("PUT", s.path("Module", name, "data"), data, OCTETS)
        except Unmet:  # or a later scenario would wait for a Module without data
            await s.delete("Module", name)
            s.side.modules.discard(name)
            raise
    return f"{NAMES.image_prefix}{name}"


async def template(
    s: Session,
    app: str,
    module: str = "probe",
    memory: str = "4Ki",
    container: Obj | None = None,
    **spec: Any,
) -> Obj:
    """A pod template with the labels app and conformance."""
    limits = {"memory": memory, NAMES.resource_hardware_ipc: "1"}
    main = {
        "name": "main",
        "image": await image(s, module),
        "resources": {"limits": limits},
        **(container or {}),
    }
    return {
        "metadata": {"labels": {"app": app, "conformance": s.namespace}},
        "spec": {"containers": [main], "terminationGracePeriodSeconds": 1, **spec},
    }


async def create_pod(s: Session, name: str, annotations: Obj | None = None, **options: Any) -> Any:
    """Creates a pod, on the first node unless nodeName is given. `options` are those of `template`."""
    pod = await template(s, name, **{"nodeName": s.nodes[0], **options})
    if annotations:
        pod["metadata"]["annotations"] = annotations
    return await s.create("Pod", name, **pod)


def inline(source: str) -> Obj:
    """The options of `create_pod` for a module that is embedded in the pod. `source` is WebAssembly text."""
    return {
        "annotations": {NAMES.ann_wasm_base64: base64.b64encode(wasmtime.wat2wasm(source)).decode()},
        "container": {"image": f"{NAMES.image_inline}main"},
    }


def on_nodes(*names: str) -> Obj:
    """An affinity that keeps a pod on these nodes."""
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": names}]}
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}


async def ready(s: Session, name: str) -> Any:
    return await s.wait("Pod", name, "to be Ready", lambda pod: is_true(pod, "Ready"))


async def in_phase(s: Session, kind: str, name: str, *phases: str) -> Any:
    return await s.wait(
        kind, name, f"to be {' or '.join(phases)}", lambda obj: obj["status"]["phase"] in phases
    )


async def run_pod(s: Session, name: str, annotations: Obj | None = None, **options: Any) -> Any:
    """Creates a pod and returns it once it is Ready."""
    await create_pod(s, name, annotations, **options)
    return await ready(s, name)


async def run_deployment(s: Session, name: str, replicas: int, **options: Any) -> Any:
    """Creates a Deployment of probes and returns it once it is rolled out."""
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}}
    await s.create("Deployment", name, spec={**spec, "template": await template(s, name, **options)})
    return await rolled_out(s, name)


async def rolled_out(s: Session, name: str) -> Any:
    def is_complete(obj: Obj) -> bool:
        status = obj["status"]
        counts = {status.get(key, 0) for key in ("replicas", "updatedReplicas", "availableReplicas")}
        is_current = status["observedGeneration"] == obj["metadata"]["generation"]
        return is_current and counts == {obj["spec"]["replicas"]} and not status.get("terminatingReplicas")

    return await s.wait("Deployment", name, "to be rolled out", is_complete)


async def probe(s: Session, name: str, command: str = "count", kind: str = "Pod") -> State:
    """Sends a command to a probe pod, or to a Service of probe pods."""
    response = await s.send("GET", s.path(kind, name, f"proxy/{command}"))
    if response.code != 200 or len(response.data) != _STATE.size:
        raise Unmet(f"GET /{command} of {kind} {name}: {response}")
    return State(*_STATE.unpack(response.data))


def has_live_footprint(status: Obj) -> bool:
    """Whether the node reported the pod's footprint. The control plane does not wait for a slow node."""
    return "moduleBytes" in status.get("footprint", {})


async def checkpoint(s: Session, name: str, pod: str, phase: str, **spec: Any) -> Any:
    """Creates a Checkpoint, waits for its result, which must be `phase`, and observes and returns its status."""
    await s.create("Checkpoint", name, spec={"podName": pod, **spec})
    status = (await in_phase(s, "Checkpoint", name, phase, "Completed", "Failed"))["status"]
    if status["phase"] != phase:
        raise Unmet(f"Checkpoint {name}: expected {phase}, got {status['phase']}: {status.get('message')}")
    # The size depends on the timestamps in the pod's log. The expiry is added later.
    seen = without(status, "snapshotSha256", "sizeBytes", "expiresAt", "dataGone", "dataLasts", "nodes")
    if has_live_footprint(status):
        s.observe(f"footprint of {name}", status["footprint"], optional=True)
    seen.pop("footprint", None)
    s.observe(f"Checkpoint {name}", {**seen, "message": without_numbers(status.get("message", ""))})
    return status


async def move(s: Session, name: str, pod: str, node: str, phase: str = "Completed") -> Any:
    return await checkpoint(s, name, pod, phase, action="Move", target={"nodeName": node})


async def triggered(s: Session, trigger: str, phase: str) -> Any:
    """Waits until the control plane has one Checkpoint with this trigger label, in `phase`."""
    found = await s.until(
        f"a {phase} Checkpoint with the trigger {trigger}",
        lambda: s.items("Checkpoint", f"?labelSelector={NAMES.label_trigger}={trigger}"),
        lambda items: [item["status"]["phase"] for item in items] == [phase],
    )
    s.normalize.generated(found[0]["metadata"]["name"], "")
    return found[0]


async def import_snapshot(s: Session, name: str, data: bytes | None = None) -> str:
    """Creates a Checkpoint for an upload. Returns the path of its data."""
    await s.create(
        "Checkpoint", name, metadata={"labels": {NAMES.label_trigger: "import"}}, spec={"podName": name}
    )
    path = s.path("Checkpoint", name, "data")
    if data is not None:
        await s.call("PUT", path, data, OCTETS)
    return path


async def observe_event(s: Session, name: str, reason: str) -> str:
    """Waits for an Event, observes it and returns its message."""
    event = await s.event(name, reason)
    seen = [event["type"], event["source"].get("component"), without_numbers(event["message"])]
    s.observe(f"Event {reason} of {name}", seen)
    return str(event["message"])


def kubelet_path(s: Session, endpoint: str, pod: str, node: str = "") -> str:
    """An endpoint of a node's kubelet for a pod's container. The default is the first node."""
    return s.path("Node", node or s.nodes[0], f"proxy/{endpoint}/{s.namespace}/{pod}/main")


async def is_held_by_call(s: Session, pod: str, leave: str = "frozen", node: str = "") -> bool:
    """Whether a brief freeze is refused for an outbound call. A freeze that succeeds is undone."""
    response = await s.send("POST", f"{kubelet_path(s, 'checkpoint', pod, node)}?leave={leave}&timeoutMs=300")
    if response.code == 200 and leave == "frozen":
        await s.call("POST", kubelet_path(s, "thaw", pod, node))
    if response.code != 200 and (response.code, response.body.get("cause")) != (504, "OutboundCall"):
        raise Unmet(f"cannot take a snapshot of pod {pod}: {response}")
    return response.code != 200


async def force_freeze(s: Session, pod: str, node: str = "") -> None:
    """Freezes a pod as a drain's last attempt does, expects the Event of an ended call, and thaws the pod."""
    await snapshot(s, pod, node, "?leave=frozen&timeoutMs=300&force=true")
    await observe_event(s, pod, "CallEnded")
    await s.call("POST", kubelet_path(s, "thaw", pod, node))


async def snapshot(s: Session, pod: str, node: str = "", query: str = "") -> k32s.Snapshot:
    """Takes a snapshot through the kubelet."""
    response = await s.send("POST", kubelet_path(s, "checkpoint", pod, node) + query)
    if response.code != 200:
        raise Unmet(f"cannot take a snapshot of pod {pod}: {response}")
    return k32s.decode(response.data, limits=ANY_NODE)
