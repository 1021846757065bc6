"""A check: whether a pod could move, and to which nodes. Nothing happens to the pod."""

from http import HTTPStatus

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.contract import KUBELET, Limits, resource_of, text
from kube32.controllers.checkpoint.failure import StepFailed, blocked
from kube32.controllers.checkpoint.preparation import Plan, Preparation
from kube32.controllers.checkpoint.record import CheckpointRecord, persevere
from kube32.controllers.placer import Placer
from kube32.controllers.scheduling import about_node, reasons_against
from kube32.model.objects import Obj, containers, is_true, name_of, node_of, spec_of

_ANSWER_S = 5.0


class Checks:
    """Carries out Checkpoints with the action Check."""

    def __init__(
        self,
        client: ApiClient,
        preparation: Preparation,
        placer: Placer,
        limits: Limits | None = None,
    ) -> None:
        self._limits = limits
        self._client = client
        self._preparation = preparation
        self._placer = placer

    async def carry_out(self, record: CheckpointRecord) -> None:
        """Writes what a move would do: Completed with its target, or Failed with its message and every blocker."""
        pod = await self._preparation.pod(record)
        nodes = [] if pod is None else await self._nodes(pod, spec_of(record.obj).get("target") or {})
        found = await self._ask_node(pod) if pod is not None and node_of(pod) else []
        try:
            plan = await self._plan(record, found)
        except StepFailed as error:
            blockers = list(dict.fromkeys([*error.blockers, *found]))
            message = blocked(blockers).message if error.blockers else error.message
            await record.write(phase="Failed", message=message, blockers=blockers or None, nodes=nodes)
            return
        note = self._note(plan)
        await record.write(
            phase="Completed", nodeName=plan.place.node, targetNode=plan.target, message=note, nodes=nodes
        )

    async def _plan(self, record: CheckpointRecord, found: list[str]) -> Plan:
        try:
            plan = await self._preparation.plan(record)
        except ApiError as error:
            if error.is_temporary:
                raise
            raise StepFailed(text.failures.api(cause=error.message)) from None
        if found:
            raise blocked(found)
        return plan

    def _note(self, plan: Plan) -> str | None:
        """Says so if the snapshot, which also has a header, can never be stored."""
        size = sum(int(plan.footprint.get(part, 0)) for part in ("memoryBytes", "filesBytes", "configBytes"))
        if self._limits is None or size < self._limits.snapshot_pool_bytes:
            return None
        return text.failures.exceeds_pool(size=size, limit=self._limits.snapshot_pool_bytes)

    async def _nodes(self, pod: Obj, target: Obj) -> list[Obj]:
        nodes = (await persevere(lambda: self._client.list("Node"))).items
        others = [node for node in nodes if name_of(node) != node_of(pod) and is_true(node, "Ready")]
        unfit = await self._placer.survey(pod, others)
        against = reasons_against(
            pod,
            nodes,
            self._placer.bookings.load,
            unfit=unfit,
            extra_selector=target.get("nodeSelector"),
            exclude=node_of(pod),
        )
        return [
            {"name": name, "reasons": [*map(about_node, found)]} for name, found in sorted(against.items())
        ]

    async def _ask_node(self, pod: Obj) -> list[str]:
        """Returns what only the pod's node knows, such as volumes that are too large. Not every node can tell."""
        container = str(containers(pod)[0].get("name"))
        path = KUBELET["blockers"].path(str(pod["metadata"]["namespace"]), name_of(pod), container)
        try:
            response = await self._client.raw(
                "GET",
                f"{resource_of('Node').object_path('', node_of(pod), 'proxy')}{path}",
                timeout_s=_ANSWER_S,
            )
            async with response:
                if response.status != HTTPStatus.OK:
                    return []
                return [str(blocker) for blocker in orjson.loads(await response.read())["blockers"]]
        except OSError, ApiError, ValueError, KeyError, TypeError:
            return []
