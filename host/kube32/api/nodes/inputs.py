"""Finds the objects whose absence would keep a pod from starting on another node (model/inputs.py)."""

from contextlib import aclosing, suppress

import orjson

from kube32.api.http import BodyCut
from kube32.api.nodes.kubelets import KubeletConnector
from kube32.api.status import ApiFailure
from kube32.contract import KUBELET, resource_of
from kube32.model.inputs import inputs_of
from kube32.model.objects import Obj, containers, key_of, namespace_of, node_of
from kube32.store import Store

_ANSWER_MS = 3000


async def missing_inputs(store: Store, kubelets: KubeletConnector, pod: Obj) -> list[str]:
    """The blockers. The pod's node is queried only if an object is missing."""
    missing = {}
    for needed in inputs_of(pod):
        entry = store.get(resource_of(needed.kind).object_key(namespace_of(pod), needed.name))
        if blockers := needed.blockers(None if entry is None else entry.obj):
            missing[needed] = blockers
    footprint = await _footprint(kubelets, pod) if missing else {}
    found = (blockers for needed, blockers in missing.items() if needed.is_read_again(footprint))
    return list(dict.fromkeys(blocker for blockers in found for blocker in blockers))


async def _footprint(kubelets: KubeletConnector, pod: Obj) -> Obj:
    """Empty if the node does not report it."""
    path = KUBELET["footprint"].path(*key_of(pod), str(containers(pod)[0].get("name")))
    with suppress(ApiFailure, BodyCut, ValueError, TypeError):
        stream = await kubelets.request(node_of(pod), "GET", path, answer_ms=_ANSWER_MS)
        async with aclosing(stream):
            if stream.status == 200:
                return dict(orjson.loads(b"".join([chunk async for chunk in stream])))
    return {}
