"""Handles PATCH with JSON, merge and strategic merge patches. Apply patches are in verbs/apply.py.

If another write comes first, the server applies the patch again.
"""

from typing import Any

import orjson

from kube32.api.apply import managed
from kube32.api.call import Call, answer
from kube32.api.http import Response
from kube32.api.schema import bodies
from kube32.api.status import ApiFailure, bad_request, unsupported_media
from kube32.api.verbs import apply as apply_handle
from kube32.api.verbs import patch_json, patch_strategic, writes
from kube32.contract import Resource, text
from kube32.model.objects import Obj
from kube32.store import Entry

JSON_PATCH = "application/json-patch+json"
MERGE_PATCH = "application/merge-patch+json"
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
APPLY_PATCHES = ("application/apply-patch+yaml", "application/apply-patch+cbor")
_TYPES = (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH)


async def handle(call: Call) -> Response:
    """Returns 200 with the stored object. Raises ApiFailure 400, 403, 404, 409, 413, 415 or 422."""
    media = bodies.media_type(call.request)
    if media in APPLY_PATCHES and not managed.is_offered(call.limits):
        raise unsupported_media(text.answers.apply_patch())
    if media == APPLY_PATCHES[0]:
        return await apply_handle.handle(call)
    if media == STRATEGIC_PATCH and not call.strategy.takes_strategic_patch:
        raise unsupported_media(text.custom.strategic_patch())
    if media not in _TYPES:
        raise unsupported_media(text.requests.unknown_patch_format() + ", ".join((*_TYPES, APPLY_PATCHES[0])))
    data = await call.body()
    call.existing()
    sent = read(data, media)
    if await call.take_modules(sent):
        data = orjson.dumps(sent)

    def patched(current: Entry) -> Obj:
        call.warnings.clear()
        return _patched(call, current, read(data, media), media)

    return answer(call, 200, writes.retry(call, patched))


def read(data: bytes, media: str) -> Any:
    """Parses a patch. Raises ApiFailure 400 if it is malformed."""
    try:
        patch = bodies.parse_json(data)
    except ValueError as error:
        raise bad_request(text.requests.patch_syntax(cause=error)) from None
    wanted = list if media == JSON_PATCH else dict
    if not isinstance(patch, wanted):
        said = "array" if wanted is list else "object"
        raise bad_request(text.requests.patch_type(found=bodies.type_name(patch), wanted=said))
    return patch


def _patched(call: Call, current: Entry, patch: Any, media: str) -> Obj:
    """Applies the patch to the stored object and decodes the result."""
    document = orjson.loads(current.value)
    result = applied(call.resource, document, patch, media, call.limits.api_body_bytes)
    if result.get("kind") != call.resource.kind or result.get("apiVersion") != call.resource.api_version:
        raise bad_request(text.requests.patch_kind())
    bodies.check_metadata(result)
    call.check_fields(result)
    return result


def applied(resource: Resource, document: Obj, patch: Any, media: str, limit: int) -> Obj:
    """Returns the patched document. Raises ApiFailure 400 or 422."""
    try:
        result = apply(resource, document, patch, media, limit)
    except patch_json.PatchFailed as error:
        raise ApiFailure(422, text.requests.patch_rejected(cause=error), details={}) from None
    except patch_json.PatchError as error:
        raise bad_request(str(error)) from None
    if not isinstance(result, dict):
        raise bad_request(text.requests.patch_result())
    return result


def apply(resource: Resource, document: Obj, patch: Any, media: str, limit: int) -> Any:
    """Returns the patched document. Raises PatchError, PatchFailed."""
    try:
        if media == JSON_PATCH:
            return patch_json.apply(document, patch, limit)
        if media == MERGE_PATCH:
            return patch_json.merge(document, patch)
        return patch_strategic.apply(resource, document, patch)
    except RecursionError:
        raise patch_json.PatchError("the patch is nested too deeply") from None
    except orjson.JSONEncodeError as error:
        raise patch_json.PatchError(f"cannot apply the patch: {error}") from None
