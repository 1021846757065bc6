"""Deploys what a project wants: takes the lock, makes the plan, carries it out, and waits for the program."""

import asyncio
import copy
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Severity
from kube32.contract import NAMES
from kube32.deploy import deploying, entity_checks, homing, inventory, lock, origins, planning
from kube32.deploy.actions import Report
from kube32.deploy.page import address as page_address
from kube32.deploy.plan import Options, Plan
from kube32.deploy.safe_edit import restore
from kube32.model import projects
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_true,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.template_hash import template_hash
from kube32.operations import objects, rollout
from kube32.operations.rules import compiling
from kube32.project import manifests
from kube32.project import program as project_program
from kube32.project.program import Program
from kube32.project.wanted import Wanted
from kube32.system import shell

_MOMENT_S = 3.0


@dataclass(frozen=True, slots=True)
class Deployed:
    """The stored object that runs the program, or {}. `afresh`: its earlier pods are replaced. `new`: it is created."""

    obj: Obj
    afresh: bool
    new: bool


def home(cluster: Cluster, wanted: Wanted) -> Cluster:
    """The cluster with the project's namespace."""
    return replace(cluster, namespace=wanted.namespace or cluster.namespace)


def reporter(*, quiet: bool) -> Report:
    """What prints each change."""
    return lambda line: None if quiet else print(line, flush=True)


async def plan(cluster: Cluster, wanted: Wanted, options: Options) -> Plan:
    """Changes neither the cluster nor `wanted`. Raises UserError if the project cannot be deployed."""
    # The planner finds out which notes are new.
    cluster.findings.extend(each for each in wanted.findings if each.severity is not Severity.NOTE)
    planned = await planning._make(home(cluster, wanted), copy.deepcopy(wanted), options)
    planned.findings.extend(each for each in wanted.findings if each.severity is Severity.NOTE)
    return planned


@asynccontextmanager
async def applied(
    cluster: Cluster, wanted: Wanted, options: Options, report: Report
) -> AsyncIterator[tuple[Plan, Deployed]]:
    """Carries the plan out, and keeps the lock while the caller waits for the program."""
    cluster = home(cluster, wanted)
    subject = f"project {wanted.project}" if wanted.project else ""
    if wanted.rules and not subject:
        name = await compiling.running_name(cluster, wanted.rules, wanted.rules_text)
        subject = await lock.subject_of_rules(cluster, name)
    async with lock.held(cluster, subject):
        planned = await plan(cluster, wanted, options)
        async with restore.after_failure(cluster, planned):
            await deploying.carry_out(cluster, planned, report)
            if wanted.folder:
                await origins.record(cluster, planned, wanted.folder)
            for line in project_program.socket_summary(planned.program):
                report(line)
            if planned.page:
                await _report_page(cluster, planned, report)
            yield planned, await _deployed(cluster, planned)


async def run(
    cluster: Cluster,
    wanted: Wanted,
    options: Options,
    *,
    quiet: bool,
    translate: rollout.Translate | None = None,
) -> list[Obj]:
    """Returns when everything runs: the program's stored object, or else the Devices. Raises UserError, ApiError."""
    async with applied(cluster, wanted, options, reporter(quiet=quiet)) as (planned, sent):
        if planned.program is None:
            return [step.manifest for step in planned.steps[: len(wanted.entries)]]
        main = planned.main
        node = homing.node_after(planned, main) if main and main.node and not main.restarts else ""
        if planned.inventory.is_down(node):
            cluster.findings.warn(f"{objects.short_title(sent.obj)} is on node {node}, which is not Ready")
        else:
            await settle(cluster, planned.program, sent.obj, quiet, translate)
        return [sent.obj]


async def _report_page(cluster: Cluster, planned: Plan, report: Report) -> None:
    stored = [change.after for change in planned.changes]
    if address := page_address.find(stored, planned.inventory.nodes or {}):
        if address.host:
            await _opens(cluster, address.service, address.host, address.port)
        report(f"page: {address.url}{address.caveat}")
        if local_url := await asyncio.to_thread(address.local_url):
            report(f"page: {local_url} (also after the board's address has changed)")


async def _deployed(cluster: Cluster, planned: Plan) -> Deployed:
    if (program := planned.program) is None:
        return Deployed({}, afresh=False, new=False)
    if (main := planned.main) is None:
        step = next(step for step in planned.steps if step.manifest is program.main)
        return Deployed(
            await objects.stored(cluster, program.main), bool(step.before) and step.restarts, not step.before
        )
    is_edited = main.kind == "Pod" or spec_of(main.before).get("template") != spec_of(main.after)["template"]
    return Deployed(main.after, bool(main.before) and is_edited, main.kind == "Pod" or not main.before)


async def settle(
    cluster: Cluster, plan: Program, done: Obj, quiet: bool, translate: rollout.Translate | None = None
) -> None:
    """Waits until a Deployment or Device runs what was sent, and names the next command."""
    cluster = replace(cluster, namespace=namespace_of(done) or cluster.namespace)
    if done["kind"] == "Deployment" and done["spec"].get("replicas") == 0:
        start = f"kubectl scale{cluster.namespace_option} deployment/{name_of(done)} --replicas=1"
        cluster.findings.warn(f"it is scaled to zero, so nothing runs. To start it: {start}")
    if done["kind"] == "Deployment":
        advice = project_program.memory_advice(plan, done)
        try:
            await rollout.wait(cluster, done["metadata"]["name"], advice, translate)
        except UserError as error:
            raise await _with_earlier_version(cluster, done, error) from None
    elif done["kind"] == "Device":
        await rollout.wait_for_driver(cluster, done, translate)
        cluster.findings.extend(await entity_checks.warnings(cluster.client, done))
        await entity_checks.check_limits(cluster, done)
    if not quiet:
        print(f"next: {await _next(cluster, plan, done)}", flush=True)


async def _with_earlier_version(cluster: Cluster, deployment: Obj, error: UserError) -> UserError:
    """The error of a failed rollout, with what runs now."""
    pods = (await cluster.client.list("Pod", cluster.namespace)).items
    own = [pod for pod in pods if (controller_of(pod) or {}).get("uid") == uid_of(deployment)]
    ready = [pod for pod in own if is_true(pod, "Ready") and not is_deleting(pod)]
    newest = template_hash(spec_of(deployment)["template"])
    if any(labels_of(pod).get("pod-template-hash") != newest for pod in ready):
        return UserError(f"{error}; the previous version keeps running", error.code)
    is_edit = deployment["metadata"]["generation"] > 1
    return restore.NothingRuns(error) if is_edit and not ready else error


def _may_take_requests(plan: Program) -> bool:
    """A Python program whose sockets are not for HTTP may still have the Service of an earlier version."""
    if not (plan.script and plan.sockets):
        return True
    return bool(plan.sockets.http_port) or "kube32.route" in plan.script.program.needs.names


async def _next(cluster: Cluster, plan: Program, done: Obj) -> str:
    """The command that shows the pod at work."""
    name = next((obj["metadata"]["name"] for obj in plan.objects if obj["kind"] == "Service"), plan.name)
    service = await cluster.found("Service", name) if _may_take_requests(plan) else None
    if service is not None and service["spec"].get("type") == "NodePort":
        address, port = await _node_address(cluster, done), service["spec"]["ports"][0]["nodePort"]
        if address:
            if done["kind"] == "Deployment":
                await _opens(cluster, name, address.strip("[]"), port)
            return f"{shell.CURL} http://{address}:{port}/"
        return f"kubectl get --raw /api/v1/namespaces/{cluster.namespace}/services/{name}/proxy/"
    if done["kind"] == "Device":
        return f"kubectl get --raw /api/v1/namespaces/{cluster.namespace}/services/{done['metadata']['name']}/proxy/"
    if project := projects.project_of(done):
        return f"kube32-cli{cluster.namespace_option} logs {project}"
    space = "" if cluster.namespace == "default" else f"-n {cluster.namespace} "
    if done["kind"] == "Pod":
        return f"kubectl {space}wait --for=condition=Ready pod/{plan.name}"
    return f"kubectl {space}get {objects.title(done).replace('/', ' ')}"


async def _opens(cluster: Cluster, service: str, address: str, port: int) -> None:
    """Waits a moment for a Service whose pods have just become ready: it hears of them a little later."""
    with suppress(TimeoutError):
        async with asyncio.timeout(_MOMENT_S):
            while True:
                endpoints = await cluster.found("Endpoints", service) or {}
                if any(subset.get("addresses") for subset in endpoints.get("subsets") or []):
                    with suppress(OSError):
                        _, writer = await asyncio.open_connection(address, port)
                        writer.close()
                        return
                await asyncio.sleep(objects.POLL_S)


async def _node_address(cluster: Cluster, done: Obj) -> str:
    """That of a Ready node, preferably the program's or the control plane; "" if the user may not list nodes."""
    own = node_of(manifests.pod_of(done) or {})
    nodes = await inventory._if_allowed(cluster, "Node") or []
    nodes.sort(
        key=lambda n: (
            not is_true(n, "Ready"),
            name_of(n) != own,
            NAMES.label_control_plane not in labels_of(n),
        )
    )
    addresses = [address for node in nodes for address in status_of(node).get("addresses") or []]
    found = next((str(a["address"]) for a in addresses if a["type"] == "InternalIP"), "")
    return f"[{found}]" if ":" in found else found
