"""The verb deploy: a module and the objects that run it go to the cluster."""

import asyncio
import copy
import sys
from contextlib import suppress
from dataclasses import dataclass
from dataclasses import replace as replaced
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING

from kube32.cli import drivers, earlier, manifests, memory, rollout
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.modules import check_name, needs_of, push, read_module
from kube32.cli.output import print_json
from kube32.client.api import ApiError
from kube32.contract import K32S, NAMES, Resource, limits_for, resource_of
from kube32.formats import yaml_io
from kube32.formats.footprint import memory_limit, pool_overhead
from kube32.formats.needs import amounts
from kube32.formats.objects import Obj, labels_of, name_of, node_of, status_of
from kube32.formats.template_hash import template_hash
from kube32.formats.wasm_module import ModuleInfo
from kube32.sdk.errors import SdkError
from kube32.sdk.projects import MANIFEST, Project
from kube32.system import shell
from kube32.wasm.minimum import MinimumMemory, minimum_memory

if TYPE_CHECKING:
    from kube32.cli.python.pods import Script

_MANAGER = "kube32-cli"
_MOMENT_S = 3.0
_LOOK_S = 0.05
_UPDATE_ATTEMPTS = 10


@dataclass(slots=True)
class Plan:
    """What is to be deployed. `main` is that of the `objects` whose pods run the module."""

    name: str
    file: Path
    data: bytes
    info: ModuleInfo
    flags: manifests.PodFlags
    objects: list[Obj]
    main: Obj
    from_file: bool
    script: "Script | None" = None
    """If the module is the Python runtime, the program that it is to run."""

    @property
    def minimum(self) -> MinimumMemory:
        """The memory that the pod needs."""
        return self.script.minimum if self.script else minimum_memory(self.data, self.info)


def planned(source: Path, name: str, flags: manifests.PodFlags) -> Plan:
    """The objects for a module, or for a folder with one. Raises CliError."""
    if Project(source).is_python:
        from kube32.cli.python import pods

        return pods.planned(source, name, flags)
    objects: list[Obj] = []
    file, shown = source, str(source)
    if source.is_dir():
        project = Project(source)
        try:
            objects, file, shown = project.manifests, project.module, str(source / MANIFEST)
            if not objects and (source / MANIFEST).exists():
                print(
                    f"kube32-cli: {shown} defines no objects, so only the module is deployed",
                    file=sys.stderr,
                )
            if objects and name:
                raise CliError(f"{shown} already sets the name: omit --name")
            if not file.exists() and project.language:  # which is refused if there is nothing to build
                raise CliError(f"{file} does not exist. Build it with: kube32-cli build{_argument(source)}")
            if newer := project.newer_source():
                print(
                    f"kube32-cli: {newer} is newer than {file}; run kube32-cli build to include the change",
                    file=sys.stderr,
                )
        except SdkError as error:
            raise CliError(str(error), error.code) from None
    data, info = read_module(file)
    name = check_name(name or file.stem)
    from_file = not objects
    if from_file:
        objects = [manifests.new_pod(name)]
    main = next(filter(manifests.pod_of, objects), None) or next(
        filter(drivers.has_own_driver, objects), None
    )
    if main is None:
        raise CliError(
            f"{shown}: no object is a Pod, a workload with spec.template.spec.containers, or a Device with "
            "spec.image; add one, or check the spelling of these fields"
        )
    plan = Plan(name, file, data, info, flags, objects, main, from_file)
    _fill(plan)
    return plan


def _fill(plan: Plan) -> None:
    """Has the objects run the module, with what it needs and the flags say."""
    if plan.script:
        plan.script.fill(plan)
        return
    pod = manifests.pod_of(plan.main)
    if pod is None:
        drivers.run_module(plan.main, plan.name, plan.info.digest, plan.flags)
        return
    manifests.run_module(pod, plan.name, plan.data, plan.info, plan.flags)
    manifests.avoid_rolling_update(plan.main)
    if needs_of(plan.info).files:
        manifests.add_claim(pod, plan.name)
    if plan.flags.port:
        manifests.expose(plan.objects, pod, plan.name, plan.flags.port)


def _limit(plan: Plan, obj: Obj) -> int | None:
    """The memory limit of the object's pods. None if it has none, or an invalid one, which the API server reports."""
    try:
        return memory_limit(manifests.container_of(manifests.pod_of(obj) or {}, plan.name))
    except ValueError:
        return None


def _check_memory(plan: Plan, obj: Obj) -> None:
    minimum = plan.minimum
    if plan.script:
        plan.script.add_defaults(plan)
    if obj["kind"] == "Device":
        drivers.settle_memory(obj, plan.name, minimum)
    else:
        memory.check_limit(plan.name, _limit(plan, obj), minimum)


def _argument(folder: Path) -> str:
    return "" if folder == Path() else f" {shell.quote(str(folder))}"


def show(plan: Plan, as_json: bool) -> None:
    """Prints the objects, as kubectl apply takes them. Raises CliError if their memory limit is too small."""
    _check_memory(plan, plan.main)
    devices = plan.script.devices if plan.script else None
    print_objects(
        [*devices.devices, *devices.rule_objects(), *plan.objects] if devices else plan.objects, as_json
    )


def print_objects(objects: list[Obj], as_json: bool) -> None:
    """Prints manifests as YAML documents, or as a List in JSON."""
    if as_json:
        print_json({"apiVersion": "v1", "kind": "List", "items": objects})
    else:
        print(yaml_io.dump(*objects), end="")


@dataclass(frozen=True, slots=True)
class Deployed:
    """The object that has the pods. `afresh`: there were pods of it, and their memory has ended with them. `new`: there
    was no such object.
    """

    obj: Obj
    afresh: bool
    new: bool


async def deploy(cluster: Cluster, plan: Plan, replace: bool, quiet: bool) -> Obj:
    """Sends everything, and waits until a Deployment runs it. Returns the object that has the pods."""
    sent = await send(cluster, plan, replace, quiet)
    await settle(cluster, plan, sent.obj, quiet)
    return sent.obj


def _home(cluster: Cluster, plan: Plan) -> Cluster:
    """The cluster with the namespace of the pods."""
    return replaced(cluster, namespace=plan.main["metadata"].get("namespace") or cluster.namespace)


async def settle(
    cluster: Cluster, plan: Plan, done: Obj, quiet: bool, translate: rollout.Translate | None = None
) -> None:
    """Waits until a Deployment or Device runs what was sent, and names the next command."""
    cluster = _home(cluster, plan)
    if done["kind"] == "Deployment" and done["spec"].get("replicas") == 0:
        start = f"kubectl scale{cluster.namespace_option} deployment/{name_of(done)} --replicas=1"
        print(
            f"kube32-cli: warning: it is scaled to zero, so nothing runs. To start it: {start}",
            file=sys.stderr,
        )
    if done["kind"] == "Deployment":
        advice = memory.fit_advice(_limit(plan, done), plan.minimum)
        await rollout.wait(cluster, done["metadata"]["name"], advice, translate)
    elif done["kind"] == "Device":
        await rollout.wait_for_driver(cluster, done, translate)
    if not quiet:
        print(f"next: {await _next(cluster, plan, done)}", flush=True)


async def send(cluster: Cluster, plan: Plan, replace: bool, quiet: bool) -> Deployed:
    """Sends everything. With `replace`, a pod that has the name ends first."""
    cluster = _home(cluster, plan)
    current = await cluster.found("Deployment", plan.name) if plan.from_file else None
    if current is None:
        await _remember(cluster, plan)
        _check_memory(plan, plan.main)
    else:
        manifests.run_module(current["spec"]["template"], plan.name, plan.data, plan.info, plan.flags)
        _check_memory(plan, current)
    await _check(cluster, plan)
    await _check_capacity(cluster, plan, current or plan.main)
    manifests.avoid_rolling_update(plan.main, await _is_node_small(cluster, plan, plan.main))
    before: Obj | None
    afresh = new = False
    if plan.script:
        await plan.script.prepare(cluster, plan, quiet)
    if current is None and plan.main["kind"] == "Pod":
        afresh = await _make_room(cluster, plan.main["metadata"]["name"], replace)
        if not (plan.flags.embed or plan.script):
            await push(cluster, plan.file, plan.name)
    elif plan.main["kind"] == "Device" and not plan.script:
        await push(cluster, plan.file, plan.name)
    done: Obj = {}
    for obj in plan.objects:
        if obj is plan.main and current is not None:
            before, sent = await _update_deployment(cluster, plan)
        else:
            before, sent = await _apply(cluster, obj)
        if obj is plan.main:
            done, afresh, new = sent, afresh or _runs_other_pods(before, sent), before is None
        if not quiet:
            print(f"{_kind(sent)}/{sent['metadata']['name']} {_outcome(before, sent)}", flush=True)
    if "k32_event" in plan.info.exports and not (plan.script or manifests.topics_of(done)):
        print(
            f"kube32-cli: {plan.file} exports k32_event, but the pod gets no events: subscribe to topics "
            f"with --topics A,B, or in the pod's annotation {NAMES.ann_topics}",
            file=sys.stderr,
        )
    if plan.flags.removed_env:
        _check_env_removed(plan, done)
    return Deployed(done, afresh, new)


def _check_env_removed(plan: Plan, done: Obj) -> None:
    """Warns about variables that an apply keeps because another field manager owns them."""
    remaining = plan.flags.removed_env & manifests.env_names(manifests.pod_of(done) or {}, plan.name)
    metadata = done["metadata"]
    for variable in sorted(remaining):
        print(
            f"kube32-cli: {variable} is still set, because another client manages it. To remove it: "
            f"kubectl set env -n {metadata['namespace']} {_kind(done)}/{metadata['name']} {variable}-",
            file=sys.stderr,
        )


async def _update_deployment(cluster: Cluster, plan: Plan) -> tuple[Obj, Obj]:
    """Makes an existing Deployment run the module. Returns it before and after.

    Its controller writes the status at any time, so a conflict starts the update again from the new version.
    """
    attempts = 0
    while True:
        before = await cluster.client.get("Deployment", plan.name, cluster.namespace)
        changed = copy.deepcopy(before)
        manifests.run_module(changed["spec"]["template"], plan.name, plan.data, plan.info, plan.flags)
        manifests.avoid_rolling_update(changed, await _is_node_small(cluster, plan, changed))
        try:
            return before, await cluster.client.update("Deployment", changed)
        except ApiError as error:
            attempts += 1
            if not error.is_conflict or attempts == _UPDATE_ATTEMPTS:
                raise
        await asyncio.sleep(attempts * _LOOK_S)


async def _check(cluster: Cluster, plan: Plan) -> None:
    """Refuses what would otherwise be found out halfway: a missing node, a port in use, or a Device of a project."""
    if plan.flags.node:
        await cluster.check_node(plan.flags.node)
    for obj in plan.objects:
        if obj["kind"] == "Service":
            await validate(cluster, obj)
        elif obj["kind"] == "Device":
            namespace = obj["metadata"].get("namespace") or cluster.namespace
            owner = labels_of(await cluster.client.find("Device", name_of(obj), namespace) or {})
            if owner.get(NAMES.label_project) not in (None, labels_of(obj).get(NAMES.label_project)):
                raise CliError(
                    f"the Device {name_of(obj)} belongs to project {owner[NAMES.label_project]}; rename it", 1
                )


async def validate(cluster: Cluster, obj: Obj) -> None:
    """Raises ApiError if the API server would refuse the object. Changes nothing."""
    namespace = obj["metadata"].get("namespace") or cluster.namespace
    try:
        await cluster.client.apply(_resource(obj), obj, namespace, manager=_MANAGER, dry_run=True)
    except ApiError as error:
        # A namespace that is made together with it; an older server without server-side apply.
        if error.code not in (HTTPStatus.NOT_FOUND, HTTPStatus.UNSUPPORTED_MEDIA_TYPE):
            raise


async def apply(cluster: Cluster, obj: Obj, *, quiet: bool) -> Obj:
    """Applies an object, reports it as kubectl does, and returns the stored one."""
    before, sent = await _apply(cluster, obj)
    if not quiet:
        print(f"{_kind(sent)}/{sent['metadata']['name']} {_outcome(before, sent)}", flush=True)
    return sent


async def _check_capacity(cluster: Cluster, plan: Plan, obj: Obj) -> None:
    """Refuses to replace pods with ones that cannot be scheduled. A new object may wait for a larger node.

    A new bare pod gets a warning, because no rollout follows that would report it.
    """
    pod = manifests.pod_of(obj)
    if pod is None:
        return
    is_new = await cluster.found(obj["kind"], obj["metadata"]["name"]) is None
    if is_new and obj["kind"] != "Pod":
        return
    try:
        nodes = await cluster.client.list("Node")
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return
    advice = memory.fit_advice(_limit(plan, obj), plan.minimum)
    if not is_new:
        memory.check_capacity(pod, nodes.items, advice)
    elif shortage := memory.shortage(pod, nodes.items, advice):
        print(f"kube32-cli: warning: the pod will stay Pending: it {shortage}", file=sys.stderr)


async def _is_node_small(cluster: Cluster, plan: Plan, obj: Obj) -> bool:
    """Whether a Deployment names a node that cannot hold an old and a new pod at the same time."""
    pod = manifests.pod_of(obj) or {}
    if obj["kind"] != "Deployment" or not node_of(pod):
        return False
    try:
        node = await cluster.client.get("Node", node_of(pod))
    except ApiError as error:
        if error.code not in (HTTPStatus.NOT_FOUND, HTTPStatus.FORBIDDEN):
            raise
        return False
    limit = _limit(plan, obj)
    needed = plan.info.memory_minimum * K32S.page_bytes if limit is None else limit
    # A board's allocatable memory allows for the overhead of one container only.
    both = 2 * needed + pool_overhead(limits_for("board"))
    return both > amounts(status_of(node).get("allocatable")).get("memory", both)


async def _remember(cluster: Cluster, plan: Plan) -> None:
    """Adds what the last deployment of the same object was told."""
    before = await cluster.found(_resource(plan.main).kind, plan.main["metadata"]["name"])
    plan.flags, said = earlier.remember(plan.main, plan.name, plan.flags, before)
    if said:
        print(
            f"kube32-cli: reusing earlier options: {said} (to clear one, give an empty value; for --env, KEY-)",
            file=sys.stderr,
        )
        _fill(plan)


def _runs_other_pods(before: Obj | None, after: Obj) -> bool:
    """Whether a workload has another template than before, or a Device another spec."""
    if after["kind"] == "Device":
        return before is not None and before["spec"] != after["spec"]
    templates = [((obj or {}).get("spec") or {}).get("template") for obj in (before, after)]
    hashes = [template_hash(template) for template in templates if template]
    return len(hashes) == 2 and hashes[0] != hashes[1]


async def _make_room(cluster: Cluster, name: str, replace: bool) -> bool:
    """A pod cannot get another module: the one of this name has to end first. Returns whether there was one."""
    current = await cluster.found("Pod", name)
    if current is None:
        return False
    if not replace:
        raise CliError(
            f'pods "{name}" already exists. Use --replace to delete it, with its state, and start the new one',
            1,
        )
    await cluster.client.delete("Pod", name, cluster.namespace, uid=current["metadata"]["uid"])
    await _gone(cluster, current)
    print(f"pod/{name} deleted, with its state", file=sys.stderr)
    return True


async def _gone(cluster: Cluster, pod: Obj) -> None:
    """Waits until the pod does not exist any more."""
    meta = pod["metadata"]
    while True:
        left = await cluster.found("Pod", meta["name"])
        if left is None or left["metadata"]["uid"] != meta["uid"]:
            return
        await asyncio.sleep(0.05)


def _resource(obj: Obj) -> Resource:
    try:
        resource = resource_of(obj["kind"])
    except KeyError:
        resource = None
    if resource is None or resource.api_version != obj["apiVersion"]:
        raise CliError(
            f"{obj['apiVersion']} {obj['kind']} {obj['metadata']['name']}: "
            "kube32-cli cannot deploy this kind or version; check their spelling, or apply the object with kubectl"
        )
    return resource


def _kind(obj: Obj) -> str:
    """As kubectl names it: deployment.apps."""
    resource = _resource(obj)
    return f"{resource.singular}.{resource.group}".rstrip(".")


async def _apply(cluster: Cluster, obj: Obj) -> tuple[Obj | None, Obj]:
    """Applies an object; what others have set in it, such as the replicas, stays. Returns it before and after."""
    resource, namespace = _resource(obj), obj["metadata"].get("namespace") or cluster.namespace
    name = obj["metadata"]["name"]
    before = await replaced(cluster, namespace=namespace).found(resource.kind, name)
    is_recreated = resource.kind == "Deployment" and (obj.get("spec") or {}).get("strategy") == {
        "type": "Recreate"
    }
    if is_recreated and before is not None and "rollingUpdate" in before["spec"].get("strategy", {}):
        # An apply keeps the defaulted rollingUpdate, which is invalid with Recreate.
        patch = {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}}
        await cluster.client.patch(resource, name, patch, namespace)

    def warn(message: str) -> None:
        if resource.kind == "Device":
            print(f"kube32-cli: warning: device/{name}: {message}", file=sys.stderr, flush=True)

    try:
        return before, await cluster.client.apply(resource, obj, namespace, manager=_MANAGER, warn=warn)
    except ApiError as error:
        if error.code != HTTPStatus.UNSUPPORTED_MEDIA_TYPE:
            raise
    # The board profiles of earlier releases have no server-side apply.
    if before is None:
        return before, await cluster.client.create(resource, obj, namespace)
    return before, await cluster.client.patch(resource, name, obj, namespace, type="strategic")


def _outcome(before: Obj | None, after: Obj) -> str:
    """As kubectl says it."""
    if before is None:
        return "created"
    same = before["metadata"]["resourceVersion"] == after["metadata"]["resourceVersion"]
    if after["kind"] == "Device" and not same:  # its health can change between the two reads
        same = before["spec"] == after["spec"] and all(
            before["metadata"].get(key) == after["metadata"].get(key) for key in ("labels", "annotations")
        )
    return "unchanged" if same else "configured"


async def _next(cluster: Cluster, plan: Plan, done: Obj) -> str:
    """The command that shows the pod at work."""
    name = next((obj["metadata"]["name"] for obj in plan.objects if obj["kind"] == "Service"), plan.name)
    service = await cluster.found("Service", name)
    if service is not None and service["spec"].get("type") == "NodePort":
        address, port = await _node_address(cluster), service["spec"]["ports"][0]["nodePort"]
        if address:
            if done["kind"] == "Deployment":
                await _opens(cluster, name, address.strip("[]"), port)
            return f"curl http://{address}:{port}/"
        return f"kubectl get --raw /api/v1/namespaces/{cluster.namespace}/services/{name}/proxy/"
    if done["kind"] == "Device":
        return f"kubectl get --raw /api/v1/namespaces/{cluster.namespace}/services/{done['metadata']['name']}/proxy/"
    space = "" if cluster.namespace == "default" else f"-n {cluster.namespace} "
    if done["kind"] == "Pod":
        return f"kubectl {space}wait --for=condition=Ready pod/{plan.name}"
    return f"kubectl {space}get {_kind(done)} {done['metadata']['name']}"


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
                await asyncio.sleep(_LOOK_S)


async def _node_address(cluster: Cluster) -> str:
    """The address of a node, "" if this user may not see nodes."""
    try:
        nodes = await cluster.client.list("Node")
    except ApiError as error:
        if error.code == HTTPStatus.FORBIDDEN:
            return ""
        raise
    addresses = [a for node in nodes.items for a in (node.get("status") or {}).get("addresses") or []]
    found = next((str(a["address"]) for a in addresses if a["type"] == "InternalIP"), "")
    return f"[{found}]" if ":" in found else found
