"""The checks before a pod is touched: does it exist, may it move, and where to ("Moves", step 1)."""

from dataclasses import dataclass, field
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.transport import TransportError
from kube32.contract import resource_of, text
from kube32.controllers.checkpoint.failure import NoRoom, OtherPod, StepFailed, blocked
from kube32.controllers.checkpoint.record import CheckpointRecord, persevere
from kube32.controllers.checkpoint.snapshot import PodPlace
from kube32.controllers.checkpoint.target import check_source, pick_target
from kube32.controllers.placer import Placer
from kube32.controllers.scheduling import Placement
from kube32.model.blockers import (
    ModuleFacts,
    blockers_of,
    facts_of,
    pinned_digest,
)
from kube32.model.checkpoints import may_wait
from kube32.model.footprint import Footprint
from kube32.model.images import module_of
from kube32.model.inputs import inputs_of
from kube32.model.needs import runs_firmware
from kube32.model.objects import (
    Obj,
    containers,
    is_deleting,
    is_finished,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)


@dataclass(frozen=True, slots=True)
class Plan:
    """What to do: the pod as it was checked, its place, and for a move the target node, "" if the pod waits for one."""

    pod: Obj
    place: PodPlace
    target: str | None
    footprint: Footprint = field(default_factory=dict)


class Preparation:
    """Checks against the API as it is now, since watches may be behind."""

    def __init__(self, client: ApiClient, placer: Placer) -> None:
        self._client = client
        self._placer = placer

    async def pod(self, record: CheckpointRecord) -> Obj | None:
        """Returns the pod, None if there is none."""
        return await self._found("Pod", record.pod_name, record.namespace)

    async def plan(self, record: CheckpointRecord) -> Plan:
        """Returns what to do with the pod. Raises StepFailed, with every blocker, if it cannot be done."""
        pod = await self.pod(record)
        if pod is None:
            raise StepFailed(text.failures.pod_missing(pod=record.pod_name))
        if spec_of(record.obj).get("podUID") not in (None, "", uid_of(pod)):
            raise OtherPod(text.failures.pod_other(pod=name_of(pod), found=uid_of(pod)))
        if is_deleting(pod):
            raise StepFailed(text.failures.pod_deleting(pod=name_of(pod)))
        container = _container(record, pod)
        found = blockers_of(pod, await self._module(pod))
        if found:
            raise blocked(found)
        if not node_of(pod):
            raise StepFailed(text.failures.pod_unbound(pod=name_of(pod)))
        if is_finished(pod):
            # Of any other pod the node knows better: a restarted control plane may have forgotten that it runs.
            phase = status_of(pod)["phase"]
            raise StepFailed(text.failures.pod_not_running(pod=name_of(pod), phase=phase))
        nodes = (await persevere(lambda: self._client.list("Node"))).items
        check_source(pod, nodes)
        footprint = await self._placer.footprint(pod, container)
        target = None
        if record.is_move or record.is_check:
            if missing := await self._missing_inputs(pod, footprint):
                raise blocked(missing, text.causes.input_missing())
            target = await self._target(record, pod, nodes, footprint)
        place = PodPlace(record.namespace, name_of(pod), uid_of(pod), container, node_of(pod))
        return Plan(pod, place, target, footprint)

    async def runs_firmware(self, node: str) -> bool:
        """Whether the node is a board or k32node."""
        return runs_firmware(await self._found("Node", node) or {})

    async def retarget(self, record: CheckpointRecord, pod: Obj, footprint: Footprint) -> str:
        """Chooses again for a pod whose snapshot holds more than its node had reported. Raises StepFailed."""
        self._placer.note_snapshot(pod, footprint)
        nodes = (await persevere(lambda: self._client.list("Node"))).items
        return await self._target(record, pod, nodes, footprint)

    async def _target(
        self, record: CheckpointRecord, pod: Obj, nodes: list[Obj], footprint: Footprint
    ) -> str:
        wanted, load = spec_of(record.obj).get("target") or {}, self._placer.bookings.load
        try:
            placement = await self._placer.pick(
                pod, footprint, lambda unfit: Placement(pick_target(pod, wanted, nodes, load, unfit))
            )
        except NoRoom:
            if not may_wait(record.obj):
                raise
            return ""
        return placement.node or ""

    async def _missing_inputs(self, pod: Obj, footprint: Footprint) -> list[str]:
        """Blockers for the objects that the target would read from the cluster in vain."""
        found = []
        for needed in inputs_of(pod):
            if needed.is_read_again(footprint):
                found += needed.blockers(await self._found(needed.kind, needed.name, namespace_of(pod)))
        return list(dict.fromkeys(found))

    async def _found(self, kind: str, name: str, namespace: str = "") -> Obj | None:
        try:
            return await persevere(lambda: self._client.get(kind, name, namespace))
        except ApiError as error:
            if error.is_not_found:
                return None
            raise

    async def _module(self, pod: Obj) -> ModuleFacts:
        digest, name = pinned_digest(pod), module_of(str(containers(pod)[0].get("image", "")))
        module = await self._found("Module", name)
        return facts_of(pod, module, stored=not digest or await self._is_stored(name, digest))

    async def _is_stored(self, name: str, digest: str) -> bool:
        """Whether nodes without the module can still download it. Only the headers are read."""
        path = resource_of("Module").object_path("", name, "data")
        response = await self._client.raw("GET", path, query={"digest": digest})
        async with response:
            if response.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
                raise TransportError(f"GET {path} returned HTTP {response.status}")
            return response.status == HTTPStatus.OK


def _container(record: CheckpointRecord, pod: Obj) -> str:
    """Returns the name of the container to save. Raises StepFailed unless it is the only one, or a save names it."""
    named = spec_of(record.obj).get("containerName")
    names = [str(c.get("name")) for c in containers(pod)]
    if named and named not in names:
        raise StepFailed(text.failures.container_missing(pod=name_of(pod), container=named))
    if len(names) > 1 and (record.is_move or record.is_check):
        raise StepFailed(text.failures.move_many(pod=name_of(pod), count=len(names)))
    if len(names) != 1 and not named:
        raise StepFailed(text.failures.container_many(pod=name_of(pod), count=len(names)))
    return str(named or names[0])
