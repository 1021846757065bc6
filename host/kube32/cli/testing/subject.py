"""What a test deploys: a project, with everything on one node."""

from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass, field
from datetime import UTC, tzinfo
from pathlib import Path

from kube32.cli import device_project, manifests
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import _board_fit, _deploy, _folder
from kube32.cli.projects._program import Program
from kube32.cli.projects.plan import Options
from kube32.cli.source_lines import SourceLines
from kube32.cli.testing._mock_calls import ExpectedCall
from kube32.cli.testing.device_steps import Click, Expect, Operate
from kube32.cli.testing.plan import Disruption, Plan, Request, Wait
from kube32.formats.objects import Obj, name_of, spec_of


@dataclass(frozen=True, slots=True)
class Subject:
    """`name` is that of the workload or of the rules' pod, "" if there is neither. `send` returns when it runs."""

    name: str
    namespace: str
    devices: dict[str, Obj]
    send: Callable[[Cluster], Awaitable[None]]
    has_code: bool
    zone: tzinfo = UTC
    python_bytes: int = 0
    warnings: list[str] = field(default_factory=list)
    """The limits of the board that `send` has found exceeded."""
    _shares_name: bool = False

    def check(self, plan: Plan) -> None:
        """Raises CliError for the first step that cannot apply."""
        for problem in _step_problems(plan, self.devices, has_code=self.has_code, has_log=bool(self.name)):
            raise CliError(problem)


def _step_problems(plan: Plan, devices: dict[str, Obj], *, has_code: bool, has_log: bool) -> Iterator[str]:
    has_log = has_log or any("python" in spec_of(device) for device in devices.values())
    for step in plan.steps:
        action, problem = step.action, ""
        if isinstance(action, Click | Expect | Operate) and action.device:
            spec = spec_of(devices.get(action.device, {}))
            if action.device.partition(".")[0] not in devices:
                problem = f"unknown Device; the project has {', '.join(devices) or 'none'}"
            elif isinstance(action, Click) and not (
                spec.get("driver") == "button" and "pin" in (spec.get("pins") or {})
            ):
                problem = "click needs a GPIO number, or a Device with the driver button"
        elif not has_code and (isinstance(action, Request) or action == Disruption("migrate")):
            problem = "this step needs a project with source code"
        elif not has_log and isinstance(action, Wait) and action.kind == "log":
            problem = "the project has no rules, and so no log"
        elif isinstance(action, ExpectedCall) and not plan.first(action.is_served_by):
            problem = "the test has no mock for this host; add a mock step before this one"
        if problem:
            yield f"{step.title}: {problem}"


def subject_of(folder: Path, node: str, lines: SourceLines, *, strict: bool = False) -> Subject:
    """The project in a folder, with everything on `node`. Raises CliError."""
    wanted = _folder.read(folder, "", manifests.PodFlags(node=node))
    if program := wanted.program:
        _isolate(program, node)
    if wanted.page:  # it takes its share of the board, but needs neither a port nor secrets.yaml
        wanted.page.port, wanted.page.is_public = None, True
    warnings: list[str] = []

    async def send(cluster: Cluster) -> None:
        declared = any(obj["kind"] == "Namespace" for obj in wanted.objects)
        if not declared and await cluster.client.find("Namespace", cluster.namespace) is None:
            await cluster.client.create("Namespace", {"metadata": {"name": cluster.namespace}})
        options = Options(plugs_parts=program is not None, strict=strict, warn_of_limit=warnings.append)
        await _deploy.run(cluster, wanted, options, quiet=True, translate=lines.translate)

    namespace, rules = wanted.namespace or "default", wanted.rule_objects()
    objects = [obj for obj in wanted.objects if obj["metadata"].get("namespace", namespace) == namespace]
    main = program.main if program else next((obj for obj in rules if obj["kind"] == "Pod"), {})
    has_workload = bool(main) and main["kind"] != "Device"
    return Subject(
        name_of(main) if main else "",
        namespace,
        _devices_in(objects + rules),
        send,
        program is not None,
        wanted.zone or UTC,
        _board_fit.least_python_bytes(wanted),
        warnings,
        _shares_name=has_workload and name_of(main) in _devices_in(objects + rules),
    )


def _devices_in(objects: list[Obj]) -> dict[str, Obj]:
    return {name_of(obj): obj for obj in objects if obj["kind"] == "Device"}


def _isolate(workload: Program, node: str) -> None:
    """Removes what ties the objects to the user's cluster: ports of this computer, and choices of nodes."""
    for obj in workload.objects:
        spec = obj.get("spec") or {}
        if obj["kind"] == "Device":
            device_project.bind(obj, node)
        if obj["kind"] == "Service" and spec.get("type") in ("NodePort", "LoadBalancer"):
            spec["type"] = "ClusterIP"
            spec.pop("externalTrafficPolicy", None)
            for port in spec.get("ports") or []:
                port.pop("nodePort", None)
    if pod := manifests.pod_of(workload.main):
        for key in ("nodeSelector", "affinity"):
            pod["spec"].pop(key, None)
