"""Runs a test plan on the simulator and, if a board is given, on the firmware, and compares the two."""

import asyncio
import textwrap
import time
from collections.abc import Awaitable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from kube32.cli import deploy, manifests
from kube32.cli.cluster import Cluster, connected
from kube32.cli.errors import CliError
from kube32.cli.source_lines import SourceLines
from kube32.cli.testing import screenshots
from kube32.cli.testing.cluster import NAME, TemporaryCluster
from kube32.cli.testing.plan import Plan, Wait
from kube32.cli.testing.steps import Observation, Steps
from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.conformance.runner import Result
from kube32.formats.objects import name_of

SIDES = ("simulator", "firmware")
_FAILURES = (CliError, ApiError, TransportError, TimeoutError)


@dataclass(slots=True)
class Run:
    """One run of `kube32-cli test`. `results` grows as steps finish, so an interrupted run has a report too."""

    plan: Plan
    folder: Path
    output: Path
    lines: SourceLines
    results: list[Result]
    _seen: dict[str, dict[int, Observation]] = field(default_factory=dict)

    async def everywhere(self, board: str, hardware: str) -> None:
        """Raises CliError if a cluster does not start."""
        deploy.planned(self.folder, "", manifests.PodFlags())  # fails before a cluster starts
        options = {"simulator": ["--nodes", "2", *(["--hardware", hardware] if hardware else [])]}
        if board:
            options["firmware"] = ["--board", board]
        try:
            async with asyncio.TaskGroup() as group:
                for side, words in options.items():
                    group.create_task(self._on(side, words))
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None
        if board:
            self._compare()

    async def _on(self, side: str, options: list[str]) -> None:
        async with TemporaryCluster(*options) as nodes:
            await nodes.start()
            await connected(nodes.target, lambda cluster: self._in(cluster, nodes, side))

    async def _in(self, cluster: Cluster, nodes: TemporaryCluster, side: str) -> None:
        names = [name_of(node) for node in (await cluster.client.list("Node")).items]
        node = NAME if side == "simulator" else next(name for name in names if name != NAME)
        workload = _isolated(deploy.planned(self.folder, "", manifests.PodFlags(node=node)))
        meta = workload.main["metadata"]
        cluster = replace(cluster, namespace=meta.get("namespace") or cluster.namespace)
        steps = Steps(cluster, nodes, node, meta["name"], self.plan.timeout_s, self.output / side, self.lines)
        seen = self._seen[side] = {}
        has_failed = False
        for number, step in enumerate([*self.plan.setup, None, *self.plan.steps], -len(self.plan.setup) - 1):
            result = Result(f"{side}/{step.title if step else 'deploy'}")
            if has_failed:
                result.skipped = "an earlier step failed"
                self.results.append(result)
                continue
            begun = time.monotonic()
            try:
                work: Awaitable[Observation] = steps.run(step.action) if step else _deploy(steps, workload)
                seen[number] = await work
            except _FAILURES as error:
                has_failed = True
                result.problems = [getattr(error, "message", "") or str(error) or "timed out"]
                if step and isinstance(step.action, Wait) and step.action.kind == "text":
                    with suppress(*_FAILURES):
                        await steps.save_screen("failure.png")
                        result.problems.append(f"the screen is saved as {steps.output / 'failure.png'}")
                result.problems += await steps.log_tail()
            result.seconds = time.monotonic() - begun
            self._report(result)

    def _compare(self) -> None:
        for number, step in enumerate(self.plan.steps):
            simulator, firmware = (self._seen[side].get(number) for side in SIDES)
            if simulator is None or firmware is None:
                continue
            result = Result(f"comparison/{step.title}")
            if isinstance(simulator, bytes) and isinstance(firmware, bytes):
                if found := screenshots.difference(simulator, firmware):
                    result.problems = [
                        f"the simulator and firmware screenshots in {self.output} do not match: {found}"
                    ]
            elif simulator != firmware:
                result.problems = [
                    "the responses differ",
                    f"simulator: {simulator!s}",
                    f"firmware:  {firmware!s}",
                ]
            self._report(result)

    def _report(self, result: Result) -> None:
        self.results.append(result)
        side, _, title = result.name.partition("/")
        print(f"{side:10} {'FAILED' if result.problems else 'ok':6} {title}", flush=True)
        if result.problems:
            print(textwrap.indent("\n".join(result.problems), "    "), flush=True)


def summary(results: list[Result]) -> str:
    """The totals."""
    failed, skipped = sum(bool(r.problems) for r in results), sum(bool(r.skipped) for r in results)
    return f"{len(results) - failed - skipped} passed, {failed} failed, {skipped} skipped"


def _isolated(workload: deploy.Plan) -> deploy.Plan:
    """Removes what ties the objects to the user's cluster: ports of this computer, and node selectors."""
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
    return workload


async def _deploy(steps: Steps, workload: deploy.Plan) -> None:
    cluster = steps.cluster
    declared = any(obj["kind"] == "Namespace" for obj in workload.objects)
    if not declared and await cluster.client.find("Namespace", cluster.namespace) is None:
        await cluster.client.create("Namespace", {"metadata": {"name": cluster.namespace}})
    sent = await deploy.send(cluster, workload, replace=False, quiet=True)
    await deploy.settle(cluster, workload, sent.obj, True, steps.lines.translate)
    await steps.started()
