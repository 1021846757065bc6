"""Applies the capacity check to the physical board that a simulated node stands for.

A simulated node has a computer's limits, so the planner's own check passes what the board could not run.
"""

import copy
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from kube32.cli import manifests
from kube32.cli.errors import CliError
from kube32.cli.memory import quantity
from kube32.cli.projects import _board_needs, _objects, _page_content, _program, _secrets, _storage, capacity
from kube32.cli.projects._change import Change
from kube32.cli.projects._wanted import Wanted
from kube32.cli.projects.capacity import _Start
from kube32.cli.projects.inventory import Inventory, project_of
from kube32.cli.projects.plan import Plan, Step
from kube32.contract import K32S, NAMES, hardware
from kube32.controllers.load import Load
from kube32.controllers.resources import requests
from kube32.controllers.scheduling import choose
from kube32.formats import _board_limits
from kube32.formats._board_limits import BoardLimits
from kube32.formats.boards import BoardError
from kube32.formats.footprint import allocatable_bytes, memory_limit, pool_overhead, reserved_bytes
from kube32.formats.legacy import runs_legacy_abi
from kube32.formats.objects import (
    Obj,
    containers,
    is_deleting,
    is_finished,
    labels_of,
    name_of,
    node_of,
    spec_of,
)
from kube32.sdk.projects import MANIFEST

if TYPE_CHECKING:
    from kube32.cli.python._sizing import PythonPod  # slow to import


@dataclass(frozen=True, slots=True)
class _Occupancy:
    """All `pods` that a board has after the deployment. `python` are those of the project that run Python."""

    node: str
    board: BoardLimits
    pods: list[_Start]
    python: "list[PythonPod]"

    @property
    def lacking_bytes(self) -> int:
        budget, limits = self.board.memory_bytes, self.board.limits
        empty = {"freeBytes": budget, "podOverheadBytes": pool_overhead(limits), "pods": {}}
        scheduled = any(not node_of(start.pod) for start in self.pods)
        requested = sum(requests(start.pod).get("memory", 0) for start in self.pods) if scheduled else 0
        return max(
            capacity._lacking_bytes(empty, self.pods, set()), requested - allocatable_bytes(budget, limits)
        )

    def lowered(self) -> "list[tuple[PythonPod, int]]":
        """The limits that a deployment to the board would choose in place of the defaults."""
        if not self.python:
            return []
        from kube32.cli.python import _sizing  # slow to import

        ceiling = _sizing.ceiling_for(self.python, self.lacking_bytes)
        if ceiling is None:
            return []
        return [(pod, pod.within(ceiling)) for pod in self.python if pod.within(ceiling) < pod.limit]


def check(
    wanted: Wanted, board: str, *, is_worker: bool = False, others: list[Obj] | None = None
) -> list[str]:
    """Why the project, with valid Devices, would not work alone on a board. It needs no cluster. Raises CliError.

    `others` are the Devices elsewhere that its rules may use.
    """
    try:
        limits = _board_limits.named(board, is_worker=is_worker)
    except BoardError as error:
        raise CliError(str(error)) from None
    if limits is None:
        return []
    wanted = copy.deepcopy(wanted)
    plan = _plan_without_cluster(wanted, board, others)
    pods = [replace(start, node=board) for start in capacity._turnover(plan)[0]]
    occupancy = _Occupancy(board, limits, pods, _python_pods(plan, wanted, {board, ""}))
    found = [*_missing_hardware(occupancy), *_problems(plan, occupancy, has_program=True)]
    for pod, size in occupancy.lowered():
        pod.resize(size)
    return found + _reading_problems(wanted)


def least_python_bytes(wanted: Wanted) -> int:
    """The least memory with which the project's Python program and Python drivers are deployed."""
    from kube32.cli.python import _sizing  # slow to import

    wanted = copy.deepcopy(wanted)
    if wanted.program and wanted.program.script:
        wanted.program.script.add_defaults(wanted.program)
    return sum(reserved_bytes(pod.within(0), None) for pod in _sizing.pods_of(wanted))


def lower_defaults(plan: Plan, wanted: Wanted) -> list[Obj]:
    """Gives Python on a simulated board the memory that it gets on the real one. Returns the edited manifests."""
    resized = []
    for occupancy in _occupancies(plan, wanted):
        for pod, size in occupancy.lowered():
            plan.warnings.append(
                f"{_objects.short_title(pod.obj)} gets {quantity(size)} of memory instead of "
                f"{quantity(pod.limit)}, as on {occupancy.board.title}"
            )
            pod.resize(size)
            resized.append(pod.obj)
    return resized


def problems(plan: Plan, wanted: Wanted) -> list[str]:
    """What may keep a plan that has passed the capacity check from working on its boards, simulated or not."""
    found = [*_storage.warnings(plan), *_reading_problems(wanted)]
    for occupancy in _occupancies(plan, wanted):
        found += _problems(plan, occupancy, has_program=_program_node(plan) == occupancy.node)
        found += [
            f"{_objects.short_title(pod.obj)} has {quantity(pod.limit)} of memory here, but would get only "
            f"{quantity(size)} on {occupancy.board.title}; to try it with that, add --strict"
            for pod, size in occupancy.lowered()
        ]
    starts, _ = capacity._turnover(plan)
    for name, node in (plan.inventory.nodes or {}).items():
        found += _board_needs.on_node(plan, node, [start for start in starts if start.node == name])
    return list(dict.fromkeys(found))


def _problems(plan: Plan, occupancy: _Occupancy, *, has_program: bool) -> list[str]:
    board = occupancy.board
    found = [capacity._slot_shortage(board.title, board.pods, len(occupancy.pods))]
    if occupancy.lacking_bytes and not occupancy.lowered():
        found.append(_memory_shortage(plan, occupancy))
    found += _board_needs.on_board(plan, board, occupancy.pods)
    if plan.program and has_program:
        found += _board_needs.of_module(plan.program, board)
    return list(dict.fromkeys(filter(None, found)))


def _reading_problems(wanted: Wanted) -> list[str]:
    if not wanted.python_programs:
        return []
    from kube32.cli.python import _sizing  # slow to import

    return list(_sizing.reading_problems(_sizing.pods_of(wanted)))


def _memory_shortage(plan: Plan, occupancy: _Occupancy) -> str:
    board = occupancy.board
    lacking = occupancy.lacking_bytes - sum(pod.limit - pod.within(0) for pod in occupancy.python)
    parts = [
        f"{board.title} has {quantity(board.memory_bytes)} of memory for pods, and would lack {lacking} bytes. "
        "Drop a Device, or give a pod less memory"
    ]
    if plan.program and plan.main:
        parts.append(_program.memory_advice(plan.program, plan.main.manifest))
    if board.is_control_plane:
        as_worker = _board_limits.of(board.board, is_worker=True)
        parts.append(f"as a worker, the board has {quantity(as_worker.memory_bytes)}")
    return "; ".join(filter(None, parts))


def _is_simulated(node: Obj) -> bool:
    """The firmware on Linux also has simulated pins, but it applies its own limits."""
    return labels_of(node).get(hardware.NAMES.label_simulator) == "true" and runs_legacy_abi(node)


def _occupancies(plan: Plan, wanted: Wanted) -> Iterator[_Occupancy]:
    """Of each simulated board on which the project has a pod."""
    nodes = {name: node for name, node in (plan.inventory.nodes or {}).items() if _is_simulated(node)}
    if not nodes:
        return
    starts, gone = capacity._turnover(plan)
    starts = [replace(start, node=start.node or _required_board(plan, start.pod)) for start in starts]
    alive = [pod for key, pod in plan.inventory.pods.items() if key not in gone and not is_deleting(pod)]
    staying = [_as_start(plan, pod) for pod in alive if not is_finished(pod)]
    own = [start for start in staying if plan.project and project_of(start.pod) == plan.project]
    program_node = _program_node(plan)
    used = {program_node, *(step.node for step in plan.steps), *(start.node for start in starts + own)}
    for name in sorted(used & nodes.keys()):
        if board := _board_of(plan, nodes[name]):
            places = {name, ""} if name == program_node else {name}
            pods = [start for start in staying + starts if start.node == name]
            yield _Occupancy(name, board, pods, _python_pods(plan, wanted, places))


def _board_of(plan: Plan, node: Obj) -> BoardLimits | None:
    labels = labels_of(node)
    try:
        is_worker = NAMES.label_control_plane not in labels
        return _board_limits.named(labels.get(NAMES.label_board, ""), is_worker=is_worker)
    except BoardError as error:
        plan.warnings.append(
            f"the limits of node {name_of(node)}'s board are not checked: {error}; "
            "for a custom board, set KUBE32_BOARDS"
        )
        return None


def _required_board(plan: Plan, pod: Obj) -> str:
    """The scheduler's choice among the simulated boards, or "" if another kind of node can run the pod."""
    nodes = list((plan.inventory.nodes or {}).values())
    if choose(pod, [node for node in nodes if not _is_simulated(node)], ()).node:
        return ""
    return choose(pod, nodes, ()).node or ""


def _program_node(plan: Plan) -> str:
    if (main := plan.main) is None:
        steps = [step for step in plan.steps if plan.program and step.manifest is plan.program.main]
        return steps[0].node if steps else ""
    pod = manifests.pod_of(main.after) or {}
    metadata = {"name": name_of(main.after)} | pod.get("metadata", {})  # a template has no name
    return main.node or _required_board(plan, pod | {"metadata": metadata})


def _as_start(plan: Plan, pod: Obj) -> _Start:
    """A running pod. A container without a limit takes at least one page."""
    memory = sum(reserved_bytes(memory_limit(each), None) or K32S.page_bytes for each in containers(pod))
    node = node_of(pod)
    is_pinned = NAMES.ann_pinned_to in pod["metadata"].get("annotations", {})
    if pod["metadata"].get("ownerReferences") and not is_pinned:
        pod = pod | {"spec": spec_of(pod) | {"nodeName": ""}}
        node = node if _required_board(plan, pod) else ""
    return _Start(f"pod/{name_of(pod)}", pod, node, memory=memory)


def _python_pods(plan: Plan, wanted: Wanted, nodes: set[str]) -> "list[PythonPod]":
    if not wanted.python_programs:
        return []
    from kube32.cli.projects import _python_memory  # slow to import
    from kube32.cli.python import _sizing

    return [pod for pod in _sizing.pods_of(wanted) if _python_memory._place_of(plan, pod)[0] in nodes]


def _plan_without_cluster(wanted: Wanted, node: str, others: list[Obj] | None) -> Plan:
    """The plan for an empty cluster with one node. It completes the objects of `wanted` in place."""
    program = wanted.program
    plan = Plan(wanted.project, Inventory("default", {}, {}, {}, None), program=program)
    wanted.node = node
    for device in wanted.devices:
        spec_of(device)["nodeName"] = node
    if program:
        _program.settle_memory(program, program.main)
    objects = [(entry.device, entry.place) for entry in wanted.entries]
    objects += [(obj, MANIFEST) for obj in wanted.objects[len(objects) :]]
    rules = wanted.rule_objects(others)
    objects += [(obj, str(wanted.rules)) for obj in rules]
    objects += [(obj, "") for obj in _page_content.manifests_of(wanted, rules)]
    if wanted.secrets is not None:
        secret = _secrets.manifest(_secrets.name_for(wanted.project), _secrets.encoded(wanted.secrets), {})
        _secrets.attach(wanted, secret)
        objects.append((secret, _secrets.FILE))
    for obj, place in objects:
        if obj["kind"] == "Device":
            plan.steps.append(Step(obj, place, {}, obj, node))
            continue
        if pod := manifests.pod_of(obj):
            spec_of(pod)["nodeName"] = node
        plan.changes.append(Change(obj, {}, obj, [], is_main=program is not None and obj is program.main))
    return plan


def _missing_hardware(occupancy: _Occupancy) -> Iterator[str]:
    """In a cluster, the planner has already checked this against the node's own pins and parts."""
    name, board, load = occupancy.node, occupancy.board, Load(())
    offered = [*NAMES.resources_everywhere, NAMES.resource_sd, NAMES.resource_psram]
    offered += board.layout.capacity(board.pods) if board.layout else ()
    annotations = {NAMES.ann_hardware: board.layout.offer} if board.layout else {}
    node = {
        "metadata": {"name": name, "annotations": annotations},
        "status": {"allocatable": dict.fromkeys(offered, str(board.pods))},
    }
    for start in occupancy.pods:
        bound = replace(start, pod=start.pod | {"spec": spec_of(start.pod) | {"nodeName": name}})
        _, cause = capacity._place(bound, {name: node}, load)
        if cause:
            yield f"{start.subject}: {cause}"
        else:
            load.put(bound.pod)
