"""For each kind of the contract: dry runs, preconditions, paging, generations, version order and watch events.

A watch records the objects' history. Every response must agree with it, and every write must appear in it once.
"""

from collections.abc import AsyncIterator
from functools import partial
from typing import Any

import orjson

from kube32.conformance.errors import Skipped, Unmet
from kube32.conformance.history import History, difference, steps_of
from kube32.conformance.listing import check_lists
from kube32.conformance.samples import SAMPLES
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import DATA, Session, manifest
from kube32.contract import NAMES, RESOURCES, STORED, Resource
from kube32.formats import yaml_io
from kube32.model.objects import Obj, is_deleting, labels_of, name_of, uid_of, version_of

_DATA = yaml_io.load((DATA / "invariants.yaml").read_text(encoding="utf-8"))
_RELEASE = {"metadata": {"finalizers": None}}


def _sample(s: Session, kind: str, title: str, **labels: str) -> Obj:
    name = f"{s.namespace}-{title}"
    text = orjson.dumps(SAMPLES[kind] if kind in SAMPLES else _DATA["samples"][kind]).decode()
    obj = manifest(kind, name, **orjson.loads(text.replace("NAMESPACE", s.namespace).replace("NAME", name)))
    return _labelled(obj, conformance=s.namespace, **labels)


def _with(obj: Obj, **metadata: Any) -> Obj:
    return {**obj, "metadata": {**obj["metadata"], **metadata}}


def _labelled(obj: Obj, **labels: str) -> Obj:
    return _with(obj, labels={**labels_of(obj), **labels})


async def _until_added(events: AsyncIterator[Obj], label: str) -> list[Obj]:
    """The events up to that of the scenario's last write, so that a lost event is noticed without a timeout."""
    found = []
    async for event in events:
        found.append(event)
        if event["type"] == "ERROR":
            break
        if label in labels_of(event["object"]):
            return found
    raise Unmet(f"the watch ended before the last write; last event: {found[-1:]!s:.400}")


class _Objects:
    """Requests for the scenario's objects of one kind. Keeps the responses for the comparison with the history."""

    def __init__(self, s: Session, resource: Resource) -> None:
        self.s, self.resource, self.kind = s, resource, resource.kind
        self.collection, self.selector = s.path(self.kind), f"conformance={s.namespace}"
        self.returned: list[tuple[str, Obj]] = []
        self.lists: list[Obj] = []
        self.newest = 0

    def path(self, obj: Obj) -> str:
        return self.s.path(self.kind, name_of(obj))

    async def write(self, step: str, method: str, path: str, body: Any) -> Any:
        return self.written(step, await self.s.call(method, path, body))

    def written(self, step: str, obj: Obj) -> Obj:
        self.s.expect(
            f"{step}: resource version {version_of(obj)} is above {self.newest}",
            version_of(obj) > self.newest,
        )
        self.newest = version_of(obj)
        self.returned.append((step, obj))
        self.s.observe(f"generation after {step}", obj["metadata"].get("generation"))
        return obj

    async def create(self, obj: Obj) -> Any:
        if not self.resource.namespaced:
            self.s.delete_afterwards(self.kind, name_of(obj))
        if "finalizers" in obj["metadata"]:
            self.s.undo_with("PATCH", self.path(obj), _RELEASE)
        return await self.write("create", "POST", self.collection, obj)

    async def read(self, written: Obj) -> Any:
        """Gets and lists an object. Both must show the write that returned `written`, or a later one."""
        found = await self.s.call("GET", self.path(written))
        listed = await self.s.call("GET", f"{self.collection}?labelSelector={self.selector}")
        order = [version_of(obj) for obj in (written, found, listed)]
        self.s.expect("order of the resource versions of a write, a get and a list", order, sorted(order))
        self.newest = max(self.newest, *order)
        self.returned.append(("get", found))
        self.lists.append(listed)
        return found

    async def on_current(self, method: str, obj: Obj, body: Any) -> tuple[Obj, Any]:
        """Sends `body(current object)`, again if a controller writes first. Returns that object and the response."""
        while True:
            current = await self.s.call("GET", self.path(obj))
            response = await self.s.send(method, self.path(obj), body(current))
            if response.code < 300:
                return current, response.body
            if response.code != 409 or current == await self.s.call("GET", self.path(obj)):
                raise Unmet(f"{method} with the current resource version failed: {response}")


async def _dry_creations(objects: _Objects) -> None:
    s, obj = objects.s, _sample(objects.s, objects.kind, "dry", dry="run")
    # The name of a CustomResourceDefinition follows from its spec.
    generated = (
        [_with(obj, name="", generateName=f"{s.namespace}-")] * 2 * name_of(obj).startswith(s.namespace)
    )
    names = [name_of(await s.call("POST", f"{objects.collection}?dryRun=All", o)) for o in (obj, *generated)]
    s.expect(f"number of distinct names in {names}", len(set(names)), len(names))
    written = await s.items(objects.kind, f"?labelSelector={objects.selector}")
    for each in written:
        s.failures.append(f"a dry run created {name_of(each)}")
        await s.delete(objects.kind, name_of(each))


async def _dry_runs(objects: _Objects, obj: Obj) -> None:
    s, path = objects.s, objects.path(obj)
    whole, patch = (
        _with(_labelled(obj, dry="run"), resourceVersion=""),
        {"metadata": {"labels": {"dry": "run"}}},
    )
    for method, body in (("PUT", whole), ("PATCH", patch)):
        result = await s.call(method, f"{path}?dryRun=All", body)
        s.expect(f"label in the result of a dry-run {method}", labels_of(result).get("dry"), "run")
        s.expect(f"label after a dry-run {method}", labels_of(await s.call("GET", path)).get("dry"), None)
    for policy, finalizer in (("Orphan", NAMES.finalizer_orphan), ("Foreground", NAMES.finalizer_foreground)):
        result = await s.call("DELETE", f"{path}?dryRun=All&propagationPolicy={policy}")
        s.observe(f"finalizer for {policy}", finalizer in result["metadata"].get("finalizers", ()))
        await _expect_intact(s, "a dry-run DELETE", path)
    deletions: list[tuple[str, Any]] = [(path, {"dryRun": ["All"]})]
    if objects.resource.namespaced:  # a faulty server must not get the chance to delete the user's objects
        deletions.append((f"{objects.collection}?dryRun=All", None))
        deletions.append((f"{objects.collection}?labelSelector=absent", None))
    for target, body in deletions:
        await s.call("DELETE", target, body)
        await _expect_intact(s, f"DELETE {target} {body or ''}", path)


async def _expect_intact(s: Session, step: str, path: str) -> None:
    found = await s.send("GET", path)
    if found.code != 200 or is_deleting(found.body):
        raise Unmet(f"{step.strip()} deleted the object")


async def _preconditions(objects: _Objects, old: Obj) -> None:
    """`old` is an earlier version of an object."""
    s, path = objects.s, objects.path(old)
    for title, wrong in (
        ("a stale resource version", {"resourceVersion": old["metadata"]["resourceVersion"]}),
        ("another UID", {"uid": "other"}),
    ):
        whole = _with(old, **{"resourceVersion": "", **wrong})
        requests = [
            ("PUT", "", whole),
            ("PATCH", "", {"metadata": wrong}),
            ("DELETE", "", {"preconditions": wrong}),
        ]
        if "status" in objects.resource.subresources:
            requests.insert(0, ("PUT", "/status", whole))
        for method, suffix, body in requests:
            await s.compare(
                f"{method}{suffix} with {title}", 409, method, path + suffix, body, ignore=("message",)
            )
        await _expect_intact(s, f"DELETE with {title}", path)


async def _updates(objects: _Objects, obj: Obj) -> None:
    s, path = objects.s, objects.path(obj)
    before, after = await objects.on_current("PUT", obj, lambda current: current)
    s.expect("resource version after a no-op update", version_of(after), version_of(before))
    _, after = await objects.on_current("PUT", obj, partial(_labelled, updated="yes"))
    await objects.read(objects.written("update", after))
    s.expect(
        "the object has metadata.generation",
        "generation" in obj["metadata"],
        objects.kind in _DATA["changes"],
    )
    if change := _DATA["changes"].get(objects.kind):
        ignored = await s.call("PATCH", f"{path}/status", change)
        s.expect("spec change caused by a PATCH of /status", difference(ignored["spec"], after["spec"]), "")
        changed = await objects.write("a change of the spec", "PATCH", path, change)
        s.expect(
            "generations", [each["metadata"].get("generation") for each in (obj, after, changed)], [1, 1, 2]
        )
    for value in (None, "again"):
        patch = {"metadata": {"labels": {"chosen": value}}}
        patched = await objects.write("a change of labels", "PATCH", path, patch)
        s.expect("patched label", labels_of(patched).get("chosen"), value)
    await objects.read(patched)


async def _deletion(objects: _Objects, held: Obj) -> None:
    def preconditions(current: Obj) -> Obj:
        return {"preconditions": {key: current["metadata"][key] for key in ("uid", "resourceVersion")}}

    s = objects.s
    await objects.on_current("DELETE", held, preconditions)
    found = await s.send("GET", objects.path(held))
    s.expect("a finalizer delays the deletion", found.code == 200 and is_deleting(found.body))
    await s.send("PATCH", objects.path(held), _RELEASE)
    await s.gone(objects.kind, name_of(held))


async def _stored(resource: Resource, s: Session) -> None:
    objects, kind = _Objects(s, resource), resource.kind
    titles = "b" if kind == "Node" else "cb"  # a board's cluster has few nodes
    if kind == "Node" and s.side.psram_bytes and len(s.side.nodes) + 2 > s.side.limits.cluster_nodes:
        raise Skipped(f"the {s.side.label} cluster has no capacity for two more nodes")
    await _dry_creations(objects)
    others = [await objects.create(_sample(s, kind, title)) for title in titles]
    watch = f"{objects.collection}?watch=1&labelSelector={objects.selector}"
    async with s.watch(watch) as everything:
        obj = await objects.create(
            _with(_sample(s, kind, "a", chosen="yes"), finalizers=["example.com/hold"])
        )
        async with s.watch(f"{watch},chosen&resourceVersion={version_of(obj)}") as chosen:
            await objects.read(obj)
            await check_lists(s, resource, objects.selector, [name_of(each) for each in (obj, *others)])
            await _dry_runs(objects, obj)
            await _updates(objects, obj)
            await _preconditions(objects, obj)
            await _deletion(objects, obj)
            again = await objects.create(_sample(s, kind, "a", chosen="yes", last="yes"))
            selected = await _until_added(chosen, "last")
        events = await _until_added(everything, "last")
    created = [*others, obj, again]
    s.expect("number of distinct UIDs", len(set(map(uid_of, created))), len(created))
    history = History(events, len(others))
    s.failures += history.violations()
    expected = history.selected(version_of(obj), lambda each: "chosen" in labels_of(each))
    s.expect("events of a watch with labelSelector and resourceVersion", steps_of(selected), expected)
    for step, returned in objects.returned:
        if (state := history.at(version_of(returned))) is not None:
            s.expect(
                f"difference between the response to {step} and the watch",
                difference(returned, state.get(name_of(returned))),
                "",
            )
    for listed in objects.lists:
        items = {name_of(item): item for item in listed["items"]}
        s.expect(
            "difference between a list and the watch", difference(items, history.at(version_of(listed))), ""
        )


async def _derived(resource: Resource, source: str, s: Session) -> None:
    """A read-only kind, whose objects follow from those of the kind `source`."""
    path, is_computed = resource.collection_path(s.namespace), not resource.form

    async def create(title: str, **labels: str) -> Any:
        obj = _sample(s, source, title, **labels)
        if template := obj.get("spec", {}).get("template"):  # a ReplicaSet has the labels of the template
            template["metadata"]["labels"] |= labels_of(obj)
        return await s.call("POST", s.path(source), obj)

    async def names(count: int) -> list[str]:
        listed = await s.until(
            f"{count} objects", lambda: s.call("GET", path), lambda found: len(found["items"]) == count
        )
        return list(map(name_of, listed["items"]))

    first, second = await create("a"), await create("b")
    await names(2)
    async with s.watch(f"{path}?watch=1") as stream:
        await create("c")
        await check_lists(s, resource, f"conformance={s.namespace}", await names(3))
        await s.patch(source, name_of(first), metadata={"labels": {"patched": "yes"}})
        await s.delete(source, name_of(second))
        await names(2)
        await create("d", last="yes")
        events = await _until_added(stream, "last")
    s.failures += History(events, 2).violations(is_computed=is_computed)
    types = [event["type"] for event in events if event["type"] != "MODIFIED"]
    s.expect("events", types, ["ADDED", "ADDED", "ADDED", "DELETED", "ADDED"])


def _scenario(resource: Resource) -> Scenario:
    name = f"invariants/{resource.plural}" + f".{resource.group}" * bool(resource.form)
    if resource.storage == STORED and not resource.form:
        steps = partial(_stored, resource)
    else:
        steps = partial(
            _derived, resource, resource.kind if resource.form else _DATA["sources"][resource.kind]
        )
    return Scenario(name, steps, (resource.kind,), disruptive=resource.kind == "Node")


SCENARIOS = [_scenario(r) for r in RESOURCES if "watch" in r.verbs and r.kind != "ReplicationController"]
