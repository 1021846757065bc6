"""Names, prints and applies single objects as kubectl does."""

import asyncio

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import device_warning
from kube32.console.output import print_json
from kube32.contract import Resource, resource_of
from kube32.formats import yaml_io
from kube32.model.objects import Obj, name_of, namespace_of, node_of, spec_of, uid_of
from kube32.system.loop import loop_time

MANAGER = "kube32-cli"
RECREATE = {"type": "Recreate"}
POLL_S = 0.05
_STOP_S = 120


def print_objects(objects: list[Obj], as_json: bool) -> None:
    """Prints manifests as YAML documents, or as a List in JSON."""
    if as_json:
        print_json({"apiVersion": "v1", "kind": "List", "items": objects})
    else:
        print(yaml_io.dump(*objects), end="")


def resource_for(obj: Obj) -> Resource:
    """Raises UserError for an unknown kind."""
    try:
        resource = resource_of(obj["kind"])
    except KeyError:
        resource = None
    if resource is None or resource.api_version != obj["apiVersion"]:
        raise UserError(
            f"{obj['apiVersion']} {obj['kind']} {obj['metadata']['name']}: "
            "kube32-cli cannot deploy this kind or version; check their spelling, or apply the object with kubectl"
        )
    return resource


def title(obj: Obj) -> str:
    """As in deployment.apps/hello."""
    resource = resource_for(obj)
    kind = f"{resource.singular}.{resource.group}".rstrip(".")
    return f"{kind}/{name_of(obj)}"


def short_title(obj: Obj) -> str:
    """As in deployment/hello."""
    return f"{obj['kind'].lower()}/{name_of(obj)}"


def annotate(obj: Obj, key: str, value: str) -> None:
    """Sets an annotation of a manifest."""
    obj["metadata"]["annotations"] = {**(obj["metadata"].get("annotations") or {}), key: value}


def is_applied_by_us(obj: Obj) -> bool:
    """Whether kube32-cli has applied a stored object. Unlike labels, this record is not copied to other objects."""
    return any(entry.get("manager") == MANAGER for entry in obj["metadata"].get("managedFields") or ())


async def stored(cluster: Cluster, obj: Obj) -> Obj:
    """The cluster's version of a manifest, or {}."""
    try:
        return await cluster.client.get(
            resource_for(obj), name_of(obj), namespace_of(obj) or cluster.namespace
        )
    except ApiError as error:
        if not error.is_not_found:
            raise
        return {}


async def preview(cluster: Cluster, obj: Obj) -> Obj:
    """What the API server would store. Raises ApiError if it would refuse the object."""
    namespace = namespace_of(obj) or cluster.namespace
    try:
        return await cluster.client.apply(resource_for(obj), obj, namespace, manager=MANAGER, dry_run=True)
    except ApiError as error:
        if not error.is_not_found:  # its namespace may be created with it
            raise
        return obj


async def apply(cluster: Cluster, obj: Obj, before: Obj) -> Obj:
    """Returns the stored object. Fields that others have set, such as the replicas, stay."""
    resource, namespace, name = resource_for(obj), namespace_of(obj) or cluster.namespace, name_of(obj)
    if spec_of(obj).get("strategy") == RECREATE and "rollingUpdate" in spec_of(before).get("strategy", {}):
        # An apply keeps the defaulted rollingUpdate, which is invalid with Recreate.
        patch = {"spec": {"strategy": {**RECREATE, "rollingUpdate": None}}}
        await cluster.client.patch(resource, name, patch, namespace)

    def pass_on(message: str) -> None:
        if resource.kind == "Device":
            cluster.findings.add(device_warning(name, message))

    return await cluster.client.apply(resource, obj, namespace, manager=MANAGER, warn=pass_on)


def content_of(obj: Obj) -> Obj:
    """An object without its metadata and status."""
    return {key: value for key, value in obj.items() if key not in ("metadata", "status")}


def outcome(before: Obj, after: Obj) -> str:
    """created, configured or unchanged."""
    if not before:
        return "created"
    is_same = all(
        before["metadata"].get(key) == after["metadata"].get(key) for key in ("labels", "annotations")
    )
    return "unchanged" if is_same and content_of(before) == content_of(after) else "configured"


async def wait_until_gone(cluster: Cluster, pods: list[Obj]) -> None:
    """Returns when the pods' pins, slots and memory are free. Raises UserError."""
    deadline = loop_time() + _STOP_S
    for pod in pods:
        while uid_of(await stored(cluster, pod)) == uid_of(pod):
            if loop_time() > deadline:
                raise UserError(
                    f"node {node_of(pod)} has not confirmed that pod {name_of(pod)} has stopped", 1
                )
            await asyncio.sleep(POLL_S)
