"""Applies strategic merge patches: lists are merged by the keys in the schemas, and directives control details."""

from typing import Any

from kube32.api.schema import schemas
from kube32.api.verbs.patch_json import PatchError
from kube32.contract import Resource, text
from kube32.model.objects import Obj

_PATCH = "$patch"
_RETAIN = "$retainKeys"
_DELETE_FROM = "$deleteFromPrimitiveList/"
_ORDER = "$setElementOrder/"


def apply(resource: Resource, document: Obj, patch: Obj) -> Obj:
    """Returns the result of the patch. `document` is modified. Raises PatchError if the patch is invalid."""
    return _Merge(resource).objects(document, patch, ())


class _Merge:
    """One merge for objects of a kind, whose schema has the merge keys. Paths are field names without indexes."""

    __slots__ = ("resource",)

    def __init__(self, resource: Resource) -> None:
        self.resource = resource

    def objects(self, original: Obj, patch: Obj, path: tuple[str, ...]) -> Obj:
        """Merges a patch into an object."""
        directive = patch.get(_PATCH, "merge")
        if directive == "replace":
            return {k: v for k, v in patch.items() if k != _PATCH}
        if directive == "delete":
            return {}
        if directive != "merge":
            raise PatchError(f"{_where(path)}: unknown {_PATCH} {directive!r}")
        _retain(original, patch, path)
        for key, value in patch.items():
            if key.startswith(_DELETE_FROM):
                self._delete_from(original, key.removeprefix(_DELETE_FROM), value, path)
        for key, value in patch.items():
            if not key.startswith("$"):
                self._field(original, key, value, patch.get(_ORDER + key), (*path, key))
            elif key.startswith(_ORDER) and key.removeprefix(_ORDER) not in patch:
                self._reorder(original, key.removeprefix(_ORDER), value, path)
            elif key not in (_PATCH, _RETAIN) and not key.startswith((_ORDER, _DELETE_FROM)):
                raise PatchError(text.requests.directive_unknown(where=_where(path), key=key))
        return original

    def _field(self, original: Obj, key: str, value: Any, order: Any, path: tuple[str, ...]) -> None:
        if value is None:
            original.pop(key, None)
            return
        current = original.get(key)
        if isinstance(value, dict):
            original[key] = self.objects(current if isinstance(current, dict) else {}, value, path)
        elif isinstance(value, list):
            original[key] = self._list(current if isinstance(current, list) else [], value, order, path)
        else:
            original[key] = value

    def _list(self, original: list[Any], patch: list[Any], order: Any, path: tuple[str, ...]) -> list[Any]:
        key = schemas.merge_key(self.resource, path)
        if key is None:
            return patch
        if key == "":
            merged = list(original)
            merged += [v for n, v in enumerate(patch) if v not in original and v not in patch[:n]]
        else:
            merged = self._items(original, patch, key, path)
        return merged if order is None else _ordered(merged, original, order, key, path)

    def _items(self, original: list[Any], patch: list[Any], key: str, path: tuple[str, ...]) -> list[Any]:
        """Merges a list of objects that are identified by `key`."""
        plain: list[Obj] = []
        merged = list(original)
        for item in patch:
            if not isinstance(item, dict):
                raise PatchError(text.requests.merge_item_type(where=_where(path), key=key))
            directive = item.get(_PATCH)
            if directive == "replace":
                merged = []
            elif directive == "delete":
                wanted = _key_of(item, key, path)
                merged = [m for m in merged if not (isinstance(m, dict) and m.get(key) == wanted)]
            elif directive is not None:
                raise PatchError(f"{_where(path)}: unknown {_PATCH} {directive!r} in a list")
            else:
                plain.append(item)
        for item in plain:
            wanted = _key_of(item, key, path)
            for at, there in enumerate(merged):
                if isinstance(there, dict) and there.get(key) == wanted:
                    merged[at] = self.objects(there, item, path)
                    break
            else:
                merged.append(self.objects({}, item, path))
        return merged

    def _delete_from(self, original: Obj, key: str, values: Any, path: tuple[str, ...]) -> None:
        current = original.get(key)
        if not isinstance(values, list):
            raise PatchError(
                text.requests.directive_type(where=_where(path), directive=_DELETE_FROM, key=key)
            )
        if isinstance(current, list):
            original[key] = [v for v in current if v not in values]

    def _reorder(self, original: Obj, key: str, order: Any, path: tuple[str, ...]) -> None:
        """Applies $setElementOrder to a list whose items do not change."""
        current = original.get(key)
        merge_key = schemas.merge_key(self.resource, (*path, key))
        if isinstance(current, list) and merge_key is not None:
            original[key] = _ordered(current, current, order, merge_key, (*path, key))


def _where(path: tuple[str, ...]) -> str:
    return f"strategic merge patch at {'.'.join(path)}" if path else "strategic merge patch"


def _key_of(item: Obj, key: str, path: tuple[str, ...]) -> Any:
    if item.get(key) is None:
        raise PatchError(text.requests.merge_key_missing(where=_where(path), key=key))
    return item[key]


def _retain(original: Obj, patch: Obj, path: tuple[str, ...]) -> None:
    """Applies $retainKeys: removes all fields that it does not list."""
    keys = patch.get(_RETAIN)
    if keys is None:
        return
    if not isinstance(keys, list):
        raise PatchError(f"{_where(path)}: {_RETAIN} is not a list")
    for key in patch:
        if not key.startswith("$") and key not in keys:
            raise PatchError(text.requests.not_retained(where=_where(path), key=key, directive=_RETAIN))
    for key in [k for k in original if k not in keys]:
        del original[key]


def _ordered(
    merged: list[Any],
    server: list[Any],
    order: Any,
    key: str,
    path: tuple[str, ...],
) -> list[Any]:
    """Sorts items by $setElementOrder. Items that it does not list keep their place among the server's items."""
    if not isinstance(order, list):
        raise PatchError(text.requests.directive_type(where=_where(path), directive=_ORDER, key=path[-1]))

    def identity(item: Any) -> Any:
        return item.get(key) if key and isinstance(item, dict) else item

    wanted = [identity(item) for item in order]
    places = [identity(item) for item in server]
    named = [item for item in merged if identity(item) in wanted]
    named.sort(key=lambda item: wanted.index(identity(item)))
    others = [item for item in merged if identity(item) not in wanted]
    result: list[Any] = []
    for item in named:
        here = identity(item)
        while others and here in places and identity(others[0]) in places:
            if places.index(identity(others[0])) > places.index(here):
                break
            result.append(others.pop(0))
        result.append(item)
    return result + others
