"""Applies JSON Patch (RFC 6902) and JSON Merge Patch (RFC 7386)."""

from collections.abc import Callable
from typing import Any, cast

import orjson

from kube32.contract import text

_MAX_OPERATIONS = 10000
_NO_VALUE = object()


class PatchError(ValueError):
    """The patch is malformed. str() says where."""


class PatchFailed(PatchError):
    """The patch is well-formed but does not apply to this object."""


def merge(target: Any, patch: Any) -> Any:
    """Returns the result of a merge patch. `target` is modified and may be part of the result."""
    if not isinstance(patch, dict):
        return patch
    result = target if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            result.pop(key, None)
        else:
            result[key] = merge(result.get(key), value)
    return result


def apply(document: Any, patch: Any, limit: int) -> Any:
    """Returns the result of a JSON Patch. `document` is modified, even if the patch fails.

    `limit` is the number of bytes that "copy" operations may add. Raises PatchError if the patch is malformed,
    PatchFailed if an operation does not apply. Both name the operation.
    """
    if not isinstance(patch, list):
        raise PatchError("a JSON patch must be an array of operations")
    if len(patch) > _MAX_OPERATIONS:
        raise PatchError(
            f"The allowed maximum operations in a JSON patch is {_MAX_OPERATIONS}, got {len(patch)}"
        )
    copied = 0
    for index, operation in enumerate(patch):
        if not isinstance(operation, dict):
            raise PatchError(text.requests.operation_type(index=index))
        step = _Step(index, operation)
        if step.op == "copy":
            copied += len(orjson.dumps(_get(document, step.tokens("from"), step)))
            if copied > limit:
                raise PatchError(text.requests.copies_too_large(step=step, limit=limit))
        document = step.apply(document)
    return document


class _Step:
    """One operation of a JSON Patch. str() names it in error messages."""

    __slots__ = ("index", "op", "operation")

    def __init__(self, index: int, operation: dict[str, Any]) -> None:
        self.index = index
        self.operation = operation
        op = operation.get("op")
        self.op = op if isinstance(op, str) else ""
        if self.op not in _OPERATIONS:
            shown = orjson.dumps(op).decode() if "op" in operation else "missing"
            raise PatchError(text.requests.operation_unknown(index=index, op=shown))

    def __str__(self) -> str:
        path = self.operation.get("path")
        return text.requests.operation(op=self.op, index=self.index) + (
            f' at path "{path}"' if isinstance(path, str) else ""
        )

    def tokens(self, name: str) -> list[str]:
        """Returns the tokens of a JSON pointer."""
        pointer = self.operation.get(name)
        if not isinstance(pointer, str):
            raise PatchError(text.requests.operand_missing(step=self, name=name))
        if pointer and not pointer.startswith("/"):
            raise PatchError(text.requests.pointer_syntax(step=self, name=name, pointer=pointer))
        return [t.replace("~1", "/").replace("~0", "~") for t in pointer.split("/")[1:]]

    def value(self) -> Any:
        """Returns a copy of the operation's value."""
        value = self.operation.get("value", _NO_VALUE)
        if value is _NO_VALUE:
            raise PatchError(f"{self}: value is missing")
        return _copy(value)

    def fail(self, why: str) -> PatchFailed:
        """The error for an operation that does not apply."""
        return PatchFailed(text.requests.operation_failed(step=self, why=why))

    def apply(self, document: Any) -> Any:
        """Applies the operation and returns the document."""
        return _OPERATIONS[self.op](document, self)


def _copy(value: Any) -> Any:
    return orjson.loads(orjson.dumps(value)) if isinstance(value, (dict, list)) else value


def _get(document: Any, tokens: list[str], step: _Step) -> Any:
    for token in tokens:
        if isinstance(document, dict):
            if token not in document:
                raise step.fail(text.requests.pointer_missing(token=token))
            document = document[token]
        elif isinstance(document, list):
            document = document[_index(token, len(document) - 1, step)]
        else:
            raise step.fail(text.requests.pointer_scalar(token=token))
    return document


def _index(token: str, last: int, step: _Step) -> int:
    if not token.isascii() or not token.isdigit() or (token[0] == "0" and token != "0") or len(token) > 9:
        raise step.fail(text.requests.pointer_index(token=token))
    if int(token) > last:
        raise step.fail(text.requests.pointer_range(token=token))
    return int(token)


def _add(document: Any, tokens: list[str], value: Any, step: _Step) -> Any:
    if not tokens:
        return value
    parent, token = _get(document, tokens[:-1], step), tokens[-1]
    if isinstance(parent, dict):
        parent[token] = value
    elif isinstance(parent, list):
        parent.insert(len(parent) if token == "-" else _index(token, len(parent), step), value)
    else:
        raise step.fail(text.requests.pointer_scalar(token=token))
    return document


def _remove(document: Any, tokens: list[str], step: _Step) -> Any:
    if not tokens:
        raise step.fail(text.requests.remove_root())
    _get(document, tokens, step)
    parent, token = _get(document, tokens[:-1], step), tokens[-1]
    del parent[token if isinstance(parent, dict) else int(token)]
    return document


def _do_add(document: Any, step: _Step) -> Any:
    return _add(document, step.tokens("path"), step.value(), step)


def _do_remove(document: Any, step: _Step) -> Any:
    return _remove(document, step.tokens("path"), step)


def _do_replace(document: Any, step: _Step) -> Any:
    tokens, value = step.tokens("path"), step.value()
    if not tokens:
        return value
    _get(document, tokens, step)
    parent = _get(document, tokens[:-1], step)
    parent[tokens[-1] if isinstance(parent, dict) else int(tokens[-1])] = value
    return document


def _do_move(document: Any, step: _Step) -> Any:
    source, target = step.tokens("from"), step.tokens("path")
    value = _get(document, source, step)
    if target[: len(source)] == source and len(target) > len(source):
        raise step.fail(text.requests.move_into_itself())
    if source == target:
        return document
    return _add(_remove(document, source, step), target, value, step)


def _do_copy(document: Any, step: _Step) -> Any:
    value = _copy(_get(document, step.tokens("from"), step))
    return _add(document, step.tokens("path"), value, step)


def _do_test(document: Any, step: _Step) -> Any:
    if not _equal(_get(document, step.tokens("path"), step), step.value()):
        raise step.fail(text.requests.test_failed())
    return document


def _equal(a: Any, b: Any) -> bool:
    """Whether two JSON values are equal: 1 equals 1.0, but not true."""
    if isinstance(a, bool) or isinstance(b, bool):
        return a is b
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(_equal(v, b[k]) for k, v in a.items())
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(_equal(x, y) for x, y in zip(a, b, strict=True))
    return cast(bool, a == b)


_OPERATIONS: dict[str, Callable[[Any, _Step], Any]] = {
    "add": _do_add,
    "remove": _do_remove,
    "replace": _do_replace,
    "move": _do_move,
    "copy": _do_copy,
    "test": _do_test,
}
