"""Creates a workload's PVCs and has them bound before its pod exists, so that the pod need not wait for them."""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.controllers.claims import facts
from kube32.deploy.change import Change
from kube32.model.objects import name_of, namespace_of
from kube32.operations import objects
from kube32.project import manifests
from kube32.system.loop import loop_time

_KIND = "PersistentVolumeClaim"
_BINDING_S = 3


async def prepare(cluster: Cluster, change: Change) -> None:
    """After a refusal, the control plane does the same once the pod exists."""
    namespace = namespace_of(change.after) or cluster.namespace
    for use in facts.claims_of(manifests.pod_of(change.after) or {}):
        if use.template is None:
            with suppress(ApiError):
                await _prepare(cluster, change, namespace, use.name)


async def _prepare(cluster: Cluster, change: Change, namespace: str, name: str) -> None:
    client = cluster.client
    claim = await client.find(_KIND, name, namespace)
    if claim is None:
        claim = await client.create(_KIND, facts.made_for(name_of(change.after), namespace, name), namespace)
    is_ours = facts.class_of(claim) in (None, NAMES.storage_class)
    if not (change.node and is_ours) or facts.holder_of(claim) or facts.is_bound(claim):
        return
    await client.patch(
        _KIND, name, {"metadata": {"annotations": {NAMES.ann_selected_node: change.node}}}, namespace
    )
    deadline = loop_time() + _BINDING_S
    while not facts.is_bound(await client.get(_KIND, name, namespace)):
        if loop_time() > deadline:
            return
        await asyncio.sleep(objects.POLL_S)
