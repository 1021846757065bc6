"""The scale subresource: reads and changes the number of replicas through an autoscaling/v1 Scale.

Deployments use the same fields as in Kubernetes. Custom kinds use the paths in their definition.
"""

from dataclasses import replace
from typing import Any

import orjson

from kube32.api.admission.fields import check_fields
from kube32.api.apply import managed
from kube32.api.call import Call, answer
from kube32.api.custom.columns import columns_of
from kube32.api.custom.resource import CustomResource, Names, ScalePaths
from kube32.api.http import Response
from kube32.api.schema import bodies
from kube32.api.status import Cause, dump, internal, invalid, unprocessable, unsupported_media
from kube32.api.verbs import apply as apply_handle
from kube32.api.verbs import patch, writes
from kube32.contract import Resource, text
from kube32.model.objects import Obj
from kube32.store import Entry

KIND, API_VERSION = "Scale", "autoscaling/v1"
_PATHS = ScalePaths(".spec.replicas", ".status.replicas")
_COPIED = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
_COLUMNS, _PRINTERS = columns_of(
    {
        "additionalPrinterColumns": [
            {"name": "Desired", "type": "integer", "jsonPath": ".spec.replicas"},
            {"name": "Available", "type": "integer", "jsonPath": ".status.replicas"},
            {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
        ]
    }
)


async def handle(call: Call) -> Response:
    """Returns 200 with the Scale of an object. Raises ApiFailure 400, 403, 404, 409, 413, 415, 422 or 500."""
    if call.info.verb == "get":
        return _answer(call, call.existing())
    write = _put if call.info.verb == "update" else _patch
    return _answer(call, await write(call))


def _answer(call: Call, entry: Entry) -> Response:
    scale = scale_of(call.resource, entry.obj)
    shown = Entry(entry.key, dump(scale), entry.revision, scale)
    return answer(replace(call, resource=_as_scale(call.resource)), 200, shown)


def _as_scale(resource: Resource) -> CustomResource:
    """Describes Scale as a resource, to print it as a Table."""
    names = Names(KIND.lower(), f"{KIND}List")
    group, version = API_VERSION.split("/")
    return CustomResource(
        group,
        version,
        KIND,
        resource.plural,
        resource.namespaced,
        resource.key,
        "",
        "",
        _COLUMNS,
        names=names,
        storage_version=version,
        printers=_PRINTERS,
    )


def scale_of(resource: Resource, obj: Obj) -> Obj:
    """Returns the Scale of an object. Raises ApiFailure 500 if a custom object has no number of replicas."""
    paths = _paths(resource)
    wanted = _at(obj, paths.spec_replicas)
    if wanted is None and resource.builtin:
        wanted = 1
    if isinstance(wanted, bool) or not isinstance(wanted, int):
        raise internal(text.custom.scale_missing(path=paths.spec_replicas))
    found = _at(obj, paths.status_replicas)
    status: Obj = {"replicas": found if isinstance(found, int) else 0}
    selector = _selector(resource, obj, paths)
    if selector:
        status["selector"] = selector
    metadata = {k: obj["metadata"][k] for k in _COPIED if k in obj["metadata"]}
    return {
        "kind": KIND,
        "apiVersion": API_VERSION,
        "metadata": metadata,
        "spec": {"replicas": wanted} if wanted else {},
        "status": status,
    }


def _paths(resource: Resource) -> ScalePaths:
    found = resource.scale if isinstance(resource, CustomResource) else None
    return found or _PATHS


def _at(obj: Obj, path: str) -> Any:
    value: Any = obj
    for name in path.removeprefix(".").split("."):
        value = value.get(name) if isinstance(value, dict) else None
    return value


def _selector(resource: Resource, obj: Obj, paths: ScalePaths) -> str:
    if not resource.builtin:
        found = _at(obj, paths.label_selector) if paths.label_selector else None
        return found if isinstance(found, str) else ""
    selector: Obj = (obj.get("spec") or {}).get("selector") or {}
    terms = [f"{key}={value}" for key, value in sorted((selector.get("matchLabels") or {}).items())]
    for row in selector.get("matchExpressions") or ():
        key, values = row.get("key", ""), ",".join(sorted(row.get("values") or ()))
        form = {"In": "{0} in ({1})", "NotIn": "{0} notin ({1})", "Exists": "{0}"}
        terms.append(form.get(row.get("operator", ""), "!{0}").format(key, values))
    return ",".join(terms)


async def _put(call: Call) -> Entry:
    data, media = await call.body(), bodies.media_type(call.request)
    scale = bodies.decode(data, media, call.resource, call.limits, KIND, API_VERSION)
    _check_fields(call, scale, data if media == bodies.JSON else None)
    return writes.retry(call, lambda current: _scaled(call, current, scale))


async def _patch(call: Call) -> Entry:
    media = bodies.media_type(call.request)
    if media == patch.APPLY_PATCHES[0] and managed.is_offered(call.limits):
        return await apply_handle.handle_scale(call, KIND, API_VERSION, _paths(call.resource).spec_replicas)
    offered = (patch.JSON_PATCH, patch.MERGE_PATCH, patch.STRATEGIC_PATCH)
    if media not in (offered if call.resource.builtin else offered[:2]):
        raise unsupported_media(text.custom.strategic_patch())
    data = await call.body()
    patch.read(data, media)

    def scaled(current: Entry) -> Obj:
        call.warnings.clear()
        document = scale_of(call.resource, current.obj)
        # A patch without a resourceVersion is applied again if another write came first.
        del document["metadata"]["resourceVersion"]
        limit = call.limits.api_body_bytes
        # A Scale has no lists, so a strategic merge patch is the same as a merge patch.
        how = patch.MERGE_PATCH if media == patch.STRATEGIC_PATCH else media
        scale = patch.applied(call.resource, document, patch.read(data, media), how, limit)
        bodies.check_metadata(scale)
        _check_fields(call, scale)
        return _scaled(call, current, scale)

    return writes.retry(call, scaled)


def _check_fields(call: Call, scale: Obj, raw: bytes | None = None) -> None:
    mode = call.request.q("fieldValidation")
    call.warnings.extend(check_fields(KIND, scale, mode, raw))


def _scaled(call: Call, current: Entry, scale: Obj) -> Obj:
    """Returns the object with the replicas of the Scale, and with the Scale's resourceVersion if it has one."""
    name = current.obj["metadata"]["name"]
    wanted = (scale.get("spec") or {}).get("replicas") or 0
    if wanted < 0:
        said = f"Invalid value: {wanted}: {text.validation.not_negative()}"
        raise invalid("Scale.autoscaling", name, [Cause("spec.replicas", "FieldValueInvalid", said)])
    new: Obj = orjson.loads(current.value)
    meta = scale.get("metadata") or {}
    for field in ("resourceVersion", "uid", "name", "namespace"):
        if meta.get(field):
            new["metadata"][field] = meta[field]
    _set(new, _paths(call.resource).spec_replicas, wanted)
    return new


def _set(obj: Obj, path: str, value: int) -> None:
    *parents, last = path.removeprefix(".").split(".")
    for name in parents:
        obj = obj.setdefault(name, {})
        if not isinstance(obj, dict):
            raise unprocessable(text.custom.scale_missing(path=path))
    obj[last] = value
