"""For each stored kind: every verb, its table, and the admission of many valid and invalid variations."""

from functools import partial

from kube32.conformance.samples import SAMPLES, sample, variations
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import TABLE, Session
from kube32.conformance.tables import observe_table
from kube32.contract import resource_of

# Controllers change these at any time after the creation.
_OF_CONTROLLERS = ("status", "managedFields", "annotations", "generation", "taints")
_VARIATIONS = {"Pod": 300, "Service": 80, "Job": 80, "Deployment": 60, "Ingress": 50}


async def _verbs(kind: str, s: Session) -> None:
    obj = sample(s, kind)
    name = obj["metadata"]["name"]
    collection, path = s.path(kind), s.path(kind, name)
    selected = f"{collection}?fieldSelector=metadata.name={name}"
    s.delete_afterwards(kind, name)
    await s.compare("create", 201, "POST", collection, obj)
    await s.compare("create again", 409, "POST", collection, obj)
    compare = partial(s.compare, ignore=_OF_CONTROLLERS)
    stored = await compare("get", 200, "GET", path)
    await compare("list", 200, "GET", selected)
    await compare("patch", 200, "PATCH", path, {"metadata": {"labels": {"patched": "yes"}}})
    await s.compare("update with a stale resource version", 409, "PUT", path, stored)
    del stored["metadata"]["resourceVersion"]
    await compare("update", 200, "PUT", path, stored)
    if kind in ("Node", "Job", "Ingress", "Device"):  # their cells change with the first pass of a controller
        s.observe("columns", (await s.call("GET", selected, headers=TABLE))["columnDefinitions"])
    else:
        await observe_table(s, kind, name)
    for change, varied in variations(obj, _VARIATIONS.get(kind, 30) // 3, f"update {kind}"):
        await compare(f"patch {change}", None, "PATCH", f"{path}?dryRun=All", varied)
    await s.compare(
        "delete with a wrong UID precondition", 409, "DELETE", path, {"preconditions": {"uid": "other"}}
    )
    await compare("delete", 200, "DELETE", path)
    await s.gone(kind, name)
    await s.compare("get after deletion", 404, "GET", path)


async def _admission(kind: str, s: Session) -> None:
    for change, varied in variations(sample(s, kind), _VARIATIONS.get(kind, 30), f"create {kind}"):
        s.normalize.restart()
        await s.compare(f"create {change}", None, "POST", f"{s.path(kind)}?dryRun=All", varied)


async def _kind(kind: str, s: Session) -> None:
    await _admission(kind, s)
    s.normalize.restart()
    await _verbs(kind, s)


SCENARIOS = [
    Scenario(f"kinds/{resource_of(kind).plural}", partial(_kind, kind), (kind,), disruptive=kind == "Node")
    for kind in SAMPLES
]
