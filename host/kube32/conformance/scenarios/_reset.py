"""What survives a hard reset of a board. The reset comes through its cable, so the board keeps its power."""

from kube32.conformance import fault_steps
from kube32.conformance._conditions import Needs
from kube32.conformance.errors import Unmet
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios import files, saved_state
from kube32.conformance.session import OCTETS, Session, manifest
from kube32.conformance.side import Side
from kube32.contract import NAMES
from kube32.model.objects import annotation


def _can_reset(side: Side) -> bool:
    return side._reset is not None and bool(side.subject)


def _has_storage(side: Side) -> bool:
    return annotation(side.schedulable[0].obj, NAMES.ann_storage) == "true"


_PORT = Needs("a port that can reset the board", _can_reset)
_JOURNAL = Needs(
    "a board that is the control plane", lambda side: side.schedulable[0].is_control_plane, _PORT
)
_STORAGE = Needs("a board with storage", _has_storage, _PORT)


async def _reset(s: Session) -> None:
    """Returns once the node has booted again and takes pods."""
    path = s.path("Node", s.nodes[0], "proxy/nodeLog")

    async def boot() -> str:
        try:
            return str((await s.call("GET", path))["boot"])
        except Unmet:
            return before

    assert s.side._reset is not None
    before = str((await s.call("GET", path))["boot"])
    s.cleanup.push_async_callback(fault_steps.nodes_are_back, s)
    await s.side._reset(s.nodes[0])
    await s.side.client.transport.renew()
    await s.until(f"node {s.nodes[0]} to boot after the reset", boot, lambda found: found != before)
    await fault_steps.nodes_are_back(s)


@scenario(on_node=True, _resets=True, may_skip=True, only_if=_JOURNAL)
async def journal(s: Session) -> None:
    """Every acknowledged write is there afterwards, up to the last one."""
    await s.create("Secret", "deleted")
    await s.create("ConfigMap", "updated")
    await s.delete("Secret", "deleted")
    changed = manifest("ConfigMap", "updated", data={"last": "write"})
    updated = await s.call("PUT", s.path("ConfigMap", "updated"), changed)
    await _reset(s)
    s.expect("the updated ConfigMap after the reset", await s.get("ConfigMap", "updated"), updated)
    await s.compare("the deleted Secret after the reset", 404, "GET", s.path("Secret", "deleted"))


@scenario(on_node=True, _resets=True, may_skip=True, only_if=_STORAGE)
async def stored_files(s: Session) -> None:
    kept, deleted = (f"blobs/{s.namespace}-{name}.bin" for name in ("kept", "deleted"))
    content = bytes(range(251)) * 12
    await files._put(s, {kept: b"old", deleted: b"old"})
    await s.call("DELETE", files._stored(s, deleted))
    await s.call("PUT", files._stored(s, kept), content, OCTETS)
    await _reset(s)
    s.expect("the file after the reset", (await s.send("GET", files._stored(s, kept))).data, content)
    s.expect("status of the deleted file", (await s.send("GET", files._stored(s, deleted))).code, 404)


@scenario("Deployment", on_node=True, pods=1, _resets=True, may_skip=True, only_if=_PORT)
async def saved_value(s: Session) -> None:
    pod = await saved_state._deploy(s, "saver", s.nodes[0])
    s.expect("state after a save", await saved_state._state(s, pod, "POST"), (4, 1))
    await _reset(s)

    async def read() -> tuple[int, ...]:
        return await saved_state._state(s, await saved_state._pod_of(s, "saver"))

    s.expect("state after the reset", await s.until("the pod to respond", read), (4, 1))
