"""What a test deploys: a project on the boards that its Devices name, and perhaps others on further boards."""

import copy
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, tzinfo
from pathlib import Path

from kube32.boards.capacity.needs import node_ports_of
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy import workflow
from kube32.deploy.plan import Options
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj, name_of, namespace_of, node_of
from kube32.operations.objects import short_title
from kube32.operations.source_lines import SourceLines
from kube32.page.objects import name_for as page_name_for
from kube32.project import device_project, manifests, nodes, rules_name
from kube32.project import folder as project_folder
from kube32.project import program as project_program
from kube32.project.program import Program
from kube32.project.wanted import Wanted
from kube32.rules.objects import DEFAULT_NAME, name_in
from kube32.testing import host_ports as testing_host_ports
from kube32.testing import step_checks
from kube32.testing.action import Facts
from kube32.testing.cluster import WORKER
from kube32.testing.plan import Plan


@dataclass(frozen=True, slots=True)
class Subject:
    """`name` is that of the workload or of the rules' pod, "" if there is neither. `send` returns when it runs."""

    name: str
    namespace: str
    devices: dict[str, Obj]
    send: Callable[[Cluster], Awaitable[None]]
    has_code: bool
    zone: tzinfo = UTC
    warnings: list[str] = field(default_factory=list)
    """The limits of the board that `send` has found may be exceeded."""
    _shares_name: bool = False
    _rules: dict[str, str] = field(default_factory=dict)
    """The pod of each project's rules, by the project's node."""
    _homes: dict[str, str] = field(default_factory=dict)
    """The node of each of the `devices` that is not on the tested board."""
    _projects: Sequence[Wanted] = ()
    _host_ports: dict[str, int] = field(default_factory=dict)
    """The port of this computer that stands for each host port of the workload, as of "53/udp"."""
    boards: Sequence[str] = ()
    """The project's nodes beside the tested board."""
    rules_use_clock: bool = False
    board_names: dict[str, str] = field(default_factory=dict)
    """The node of each board, by the name that its Devices give it, or else by the name of its project."""

    def check(self, plan: Plan) -> Facts:
        """Returns the facts for the checks of further steps. Raises UserError for the first step that cannot apply."""
        facts = Facts(self.devices, self.has_code, bool(self._rules), self._host_ports, self.board_names)
        for error in step_checks.problems(plan, facts):
            raise error
        return facts


def _neighbor_nodes(plan: Plan | None) -> list[str]:
    """The name of the board of each of the plan's other projects."""
    return [f"{WORKER}-{number}" for number, _ in enumerate(plan.neighbors if plan else (), 2)]


def read(folder: Path, plan: Plan | None = None) -> list[Wanted]:
    """The plan's other projects, and then the one in the folder. Raises UserError."""
    secrets = plan.secrets if plan else {}
    projects = [project_folder.read(folder, "", manifests.PodFlags(), secrets=secrets)]
    for neighbor, board in zip(plan.neighbors if plan else (), _neighbor_nodes(plan), strict=True):
        other = project_folder.read(neighbor.folder, "", manifests.PodFlags(node=board), secrets=secrets)
        if any(other.project == each.project for each in projects):
            raise neighbor.place.error(f"the test already has a project named {other.project}")
        taken = {name_in(each.rules, each.rules_text, each.rules_name) for each in projects if each.rules}
        if other.rules and DEFAULT_NAME in taken and rules_name.is_unnamed(other.rules, other.rules_text):
            other.rules_name = rules_name.named_after(other.project)
        if other.rules and name_in(other.rules, other.rules_text, other.rules_name) in taken:
            raise UserError(
                "another project's rules have the same name; set 'name' in the file", file=other.rules
            )
        projects.insert(-1, other)
    return projects


def subject_of(read: Sequence[Wanted], node: str, lines: SourceLines, *, strict: bool = False) -> Subject:
    """A copy of the projects that were `read`, of which the last has `node` as its tested board. Raises UserError."""
    projects = copy.deepcopy(list(read))
    wanted = projects[-1]
    boards = _further_boards(wanted)
    board_names = {next(iter(nodes.of_devices(wanted)), wanted.project): node} | boards
    board_names = {project.project: project.node for project in projects[:-1]} | board_names
    for project in projects[:-1]:
        _move(project, project.node, {})
    _move(wanted, node, boards)
    for project in projects:
        _close_ports(project)
    host_ports = [_move_host_ports(project) for project in projects]
    ordered = _in_order(projects)
    warnings: list[str] = []

    async def send(cluster: Cluster) -> None:
        for project, _ in ordered:
            space = project.namespace or "default"
            declared = any(obj["kind"] == "Namespace" for obj in project.objects)
            if not declared and await cluster.client.find("Namespace", space) is None:
                await cluster.client.create("Namespace", {"metadata": {"name": space}})
            has_program = project.program is not None
            options = Options(
                plugs_parts=has_program, strict=strict, warn_of_limit=lambda each: warnings.append(str(each))
            )
            home = replace(cluster, namespace=space)
            temporary = replace(project, folder=None)  # it leaves no record on this computer
            await workflow.run(home, temporary, options, quiet=True, translate=lines.translate)

    namespace = wanted.namespace or "default"
    devices: dict[str, Obj] = {}
    rule_pods: dict[str, Obj] = {}
    for project, rules in ordered:
        space = project.namespace or "default"
        objects = [obj for obj in project.objects + rules if (namespace_of(obj) or space) == namespace]
        devices |= _devices_in(objects)
        if rules and space == namespace:
            rule_pods[project.node or node] = next(obj for obj in rules if obj["kind"] == "Pod")
    main = wanted.program.main if wanted.program else rule_pods.get(node, {})
    has_workload = bool(main) and main["kind"] != "Device"
    return Subject(
        name_of(main) if main else "",
        namespace,
        devices,
        send,
        wanted.program is not None,
        wanted.zone or UTC,
        warnings,
        _shares_name=has_workload and name_of(main) in devices,
        _rules={board: name_of(pod) for board, pod in rule_pods.items()},
        _homes={name: node_of(obj) for name, obj in devices.items() if node_of(obj) not in ("", node)},
        _projects=projects,
        _host_ports=host_ports[-1],
        boards=list(boards.values()),
        rules_use_clock=any("timezone" in obj.get("data", ()) for _, rules in ordered for obj in rules),
        board_names=board_names,
    )


def _further_boards(wanted: Wanted) -> dict[str, str]:
    """The test's name for each node of the Devices but the first, which is the tested board. Raises UserError."""
    named = nodes.of_devices(wanted)
    nodes.check_count(len(named))
    boards = {}
    for number, node in enumerate(named[1:], 2):
        is_usable = node[0].isalpha() and is_dns_label(f"{WORKER}-{node}")  # other projects' have numbers
        boards[node] = f"{WORKER}-{node}" if is_usable else f"{WORKER}-1-{number}"
    return boards


def _move(wanted: Wanted, node: str, boards: dict[str, str]) -> None:
    """Puts what names one of `boards` on that, and the rest on `node`. Without any, that is what --node does."""
    if boards:
        wanted.renamed_nodes = dict.fromkeys(nodes.of_project(wanted), node) | boards
    else:
        wanted.node = node
    wanted.home = wanted.home and boards.get(wanted.home, node)
    for device in wanted.devices:
        device_project.bind(device, boards.get(nodes.named_by(device), node))
    if wanted.page and (wanted.page.node or not boards):
        wanted.page.node = boards.get(wanted.page.node, node)
    if (program := wanted.program) and program.flags.node != node:
        program.flags = replace(program.flags, node=node)
        project_program.fill(program)


def _close_ports(wanted: Wanted) -> None:
    if wanted.program:
        wanted.closed_ports = {short_title(obj): node_ports_of(obj) for obj in wanted.program.objects}
        _isolate(wanted.program)
    if wanted.page:  # it takes its share of the board, but needs neither a port nor secrets.yaml
        wanted.closed_ports[f"service/{page_name_for(wanted.project)}"] = int(wanted.page.port is not None)
        wanted.page.port, wanted.page.is_public = None, True


def _move_host_ports(wanted: Wanted) -> dict[str, int]:
    program = wanted.program
    pod = manifests.pod_of(program.main) if program else None
    if program is None or pod is None:
        return {}
    moved = testing_host_ports.move_to_free_ports(pod)
    if program.sockets:  # deploy applies this grant again
        listen = tuple(replace(port, port=moved.get(str(port), port.port)) for port in program.sockets.listen)
        program.sockets = replace(program.sockets, listen=listen)
    return moved


def _in_order(projects: Sequence[Wanted]) -> list[tuple[Wanted, list[Obj]]]:
    """Each project with the objects of its rules, after the projects whose Devices these use. Raises UserError."""
    ordered: list[tuple[Wanted, list[Obj]]] = []
    known: list[Obj] = []
    pending = list(projects)
    failures = 0
    while pending:
        project = pending.pop(0)
        try:
            rules = project.rule_objects(known)
        except UserError:
            failures += 1
            if failures > len(pending):  # the others have failed too
                raise
            pending.append(project)
            continue
        failures = 0
        ordered.append((project, rules))
        known += _devices_in(project.objects + rules).values()
    return ordered


def _devices_in(objects: list[Obj]) -> dict[str, Obj]:
    return {name_of(obj): obj for obj in objects if obj["kind"] == "Device"}


def _isolate(workload: Program) -> None:
    """Removes what ties the objects to the user's cluster: ports of this computer, and choices of nodes."""
    for obj in workload.objects:
        spec = obj.get("spec") or {}
        if obj["kind"] == "Service" and spec.get("type") in ("NodePort", "LoadBalancer"):
            spec["type"] = "ClusterIP"
            spec.pop("externalTrafficPolicy", None)
            for port in spec.get("ports") or []:
                port.pop("nodePort", None)
    if pod := manifests.pod_of(workload.main):
        for key in ("nodeSelector", "affinity"):
            pod["spec"].pop(key, None)
