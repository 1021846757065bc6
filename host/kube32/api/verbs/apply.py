"""Server-side apply: handles PATCH with application/apply-patch+yaml.

Merges the applied object into the stored one, or creates it (Kubernetes documentation, "Server-Side Apply").
"""

import orjson

from kube32.api.admission import metadata
from kube32.api.admission.fields import check_fields
from kube32.api.apply import (
    body,
    engine,
    field_sets,
    last_applied,
    managed,
    nodes,
    options,
    owners,
    reconcile,
)
from kube32.api.apply.engine import Conflicts, Scope, Writer
from kube32.api.apply.field_sets import FieldSet
from kube32.api.apply.nodes import Node
from kube32.api.apply.object_fields import NotTyped
from kube32.api.apply.owners import BEFORE_FIRST_APPLY, Owners
from kube32.api.call import Call, answer
from kube32.api.http import Response
from kube32.api.status import ApiFailure, bad_request, conflict, not_found
from kube32.api.verbs import writes
from kube32.contract import text
from kube32.model.objects import Obj
from kube32.store import Entry


async def handle(call: Call) -> Response:
    """Returns 200 with the stored object, or 201 if it is new. Raises ApiFailure 400, 403, 404, 409, 413 or 422."""
    manager, force = options.applier_of(call)
    resource = call.resource
    node = nodes.of(resource, call.cluster.catalog)
    sent = body.read(call, await call.body(), resource.kind, resource.api_version)
    body.check_typed(call, sent, node)
    await call.take_modules(sent)
    config = orjson.loads(orjson.dumps(sent))
    call.check_fields(config)
    status, entry = _write(_Apply(call, sent, config, manager, force))
    return answer(call, status, entry)


async def handle_scale(call: Call, kind: str, api_version: str, path: str) -> Entry:
    """Applies a Scale. `path` is the object's field for the replicas (".spec.replicas").

    Raises the same as `handle`.
    """
    manager, force = options.applier_of(call)
    scale = body.read(call, await call.body(), kind, api_version)
    body.check_typed(call, scale, nodes.of_kind(kind))
    call.warnings.extend(check_fields(kind, scale, call.request.q("fieldValidation")))
    if not scale["metadata"].get("name"):
        scale["metadata"]["name"] = call.info.name
    config: Obj = {"metadata": scale["metadata"]}
    replicas = (scale.get("spec") or {}).get("replicas")
    if replicas is not None:
        *parents, last = path.removeprefix(".").split(".")
        place = config
        for name in parents:
            place = place.setdefault(name, {})
        place[last] = replicas
    return _write(_Apply(call, scale, config, manager, force))[1]


def _write(apply: "_Apply") -> tuple[int, Entry]:
    try:
        return apply.run()
    except NotTyped as error:
        raise bad_request(f"failed to apply: {error}") from None
    except RecursionError:
        raise bad_request("the applied object is nested too deeply") from None


class _Apply:
    """One apply. It is retried if another write came first."""

    def __init__(self, call: Call, sent: Obj, config: Obj, manager: str, force: bool) -> None:
        self._call = call
        self._sent = sent
        self._force = force
        self._is_reduced = not managed.tracks_updates(call.limits)
        self._node: Node = nodes.of(call.resource, call.cluster.catalog)
        self._scope: Scope = managed.scope_of(call.resource, call.info.subresource)
        self._writer: Writer = managed.writer_of(call, manager)
        self._config: bytes = orjson.dumps(config)

    def run(self) -> tuple[int, Entry]:
        """Returns the status code of the response and the stored object."""
        call = self._call
        while True:
            current = call.store.get(call.key)
            if current is not None:
                current = call.strategy.shown(call.resource, current)
            warned = len(call.warnings)
            try:
                if current is None:
                    return 201, self._create()
                return 200, writes.replace(call, current, self._applied(current))
            except ApiFailure as failure:
                if not self._overtaken(current, failure):
                    raise
                del call.warnings[warned:]

    def _overtaken(self, current: Entry | None, failure: ApiFailure) -> bool:
        if current is not None:
            return writes.overtaken(self._call, current, failure)
        return failure.reason == "AlreadyExists"

    def _create(self) -> Entry:
        call, resource, name = self._call, self._call.resource, self._call.info.name
        if call.info.subresource:
            raise not_found(resource, name)
        config: Obj = orjson.loads(self._config)
        meta = config["metadata"]
        if meta.get("uid"):
            why = text.requests.apply_uid(uid=meta["uid"])
            raise conflict(resource, name, why)
        if meta.get("resourceVersion"):
            raise conflict(resource, name)
        if not meta.get("name"):
            raise bad_request(text.requests.apply_name(name=name))
        metadata.place(resource, meta, call.info.namespace, name)
        call.cluster.access.authorize_create(call.user, call.info)
        _, made = engine.apply(self._node, {}, config, self._scope, self._writer, {}, force=True)
        call.applied = owners.entries_of(made)
        return writes.create(call, config)

    def _applied(self, current: Entry) -> Obj:
        """Returns the stored object with the sent one applied. The new managedFields are left in `call.applied`."""
        live: Obj = orjson.loads(current.value)
        entries = live["metadata"].pop("managedFields", None)
        if self._is_reduced:
            before = owners.stored(entry for entry in entries or () if entry["operation"] == owners.APPLY)
        else:
            before = owners.stored(entries) if entries else self._before_first(live)
        if not self._call.resource.builtin:
            before = reconcile.reconciled(before, live, self._node)
        config: Obj = orjson.loads(self._config)
        config["metadata"].setdefault("name", self._call.info.name)
        new, made = self._merge(live, config, before)
        if self._writer.manager == last_applied.KUBECTL and not self._call.info.subresource:
            last_applied.follow(new, self._sent)
        self._call.applied = owners.entries_of(made)
        return new

    def _before_first(self, live: Obj) -> Owners:
        """Returns the owners of an object without managedFields: everything belongs to "before-first-apply"."""
        writer = managed.writer_of(self._call, BEFORE_FIRST_APPLY)
        return engine.created(self._node, live, self._scope, writer, {})

    def _merge(self, live: Obj, config: Obj, before: Owners) -> tuple[Obj, Owners]:
        node, scope, writer = self._node, self._scope, self._writer
        try:
            return engine.apply(
                node, live, config, scope, writer, before, force=self._force, is_reduced=self._is_reduced
            )
        except Conflicts as conflicts:
            if writer.manager == last_applied.KUBECTL and not self._is_reduced:
                conflicts = conflicts.without(self._client_side(live))
            if conflicts.found:
                raise _refused(conflicts) from None
        return engine.apply(node, live, config, scope, writer, before, force=True)

    def _client_side(self, live: Obj) -> FieldSet:
        """Returns the fields that kubectl owns through client-side apply."""
        resource, strategy = self._call.resource, self._call.strategy
        return last_applied.allowed(
            live, self._node, self._scope, lambda obj: strategy.check_fields(resource, obj, "Ignore")
        )


def _refused(conflicts: Conflicts) -> ApiFailure:
    """The 409 that lists every conflicting field and its owner."""
    rows = [
        (str(owner), [field_sets.shown(path) for path in field_sets.paths(places)])
        for owner, places in conflicts.found
    ]
    causes = [
        {"reason": "FieldManagerConflict", "message": f"conflict with {owner}", "field": path}
        for owner, paths in rows
        for path in paths
    ]
    if len(causes) == 1:
        said = f"1 conflict: {causes[0]['message']}: {causes[0]['field']}"
    else:
        lines = [
            line for owner, paths in rows for line in (f"conflicts with {owner}:", *(f"- {p}" for p in paths))
        ]
        said = f"{len(causes)} conflicts: " + "\n".join(lines)
    return ApiFailure(409, text.requests.apply_conflicts(conflicts=said), details={"causes": causes})
