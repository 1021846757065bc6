"""Collects validation errors in the wording of Kubernetes' field errors, and checks an object against its schema."""

import json
from collections.abc import Iterable
from typing import Any

from kube32.api.schema import schemas
from kube32.api.status import ApiFailure, Cause, invalid
from kube32.contract import Limits, Resource, text

_SHOWN = 256
# Controllers and kubelets write the status; they may leave out fields that are false or zero.
_UNCHECKED = ("status",)


class Problems:
    """The validation errors found so far in one object."""

    __slots__ = ("causes", "limits", "prefix")

    def __init__(self, limits: Limits) -> None:
        self.limits = limits
        self.causes: list[Cause] = []
        self.prefix = ""

    def within(self, path: str) -> "Problems":
        """Returns a view of this collection for the object at `path`: paths added to it start there."""
        inner = Problems(self.limits)
        inner.causes = self.causes
        inner.prefix = f"{self.prefix}{path}."
        return inner

    def required(self, path: str, detail: str = "") -> None:
        """Adds an error: the field is missing."""
        self.add(path, "Required", text.admission.required() + (f": {detail}" if detail else ""))

    def invalid(self, path: str, value: Any, detail: str) -> None:
        """Adds an error: the value is not allowed."""
        self.add(path, "Invalid", text.admission.invalid(value=shown(value), detail=detail))

    def invalids(self, path: str, value: Any, details: Iterable[str]) -> None:
        """Adds one error for each rule that the value breaks."""
        for detail in details:
            self.invalid(path, value, detail)

    def unsupported(self, path: str, value: Any, supported: Iterable[str]) -> None:
        """Adds an error: the value is not one of the supported ones."""
        names = ", ".join(f'"{s}"' for s in sorted(supported))
        self.add(path, "NotSupported", text.admission.unsupported(value=shown(value), supported=names))

    def duplicate(self, path: str, value: Any) -> None:
        """Adds an error: the value occurs twice."""
        self.add(path, "Duplicate", text.admission.duplicate(value=shown(value)))

    def forbidden(self, path: str, detail: str) -> None:
        """Adds an error: the field must not be set, or must not change."""
        self.add(path, "Forbidden", text.admission.forbidden(detail=detail))

    def not_found(self, path: str, value: Any) -> None:
        """Adds an error: the value refers to something that does not exist."""
        self.add(path, "NotFound", text.admission.not_found(value=shown(value)))

    def too_long(self, path: str, limit: int) -> None:
        """Adds an error: the value is longer than `limit` bytes."""
        self.add(path, "TooLong", text.admission.too_long(limit=limit))

    def between(self, path: str, value: int, low: int, high: int) -> None:
        """Adds an error unless the value lies between `low` and `high`, both included."""
        if not low <= value <= high:
            self.invalid(path, value, text.validation.range(low=low, high=high))

    def add(self, path: str, kind: str, message: str) -> None:
        """Adds an error with its own message. `kind` is Kubernetes' error type, such as "Invalid"."""
        self.causes.append(Cause(f"{self.prefix}{path}", f"FieldValue{kind}", message))

    def failure(self, resource: Resource | str, name: str) -> ApiFailure | None:
        """Returns a 422 that lists all errors, or None if there are none."""
        return invalid(resource, name, self.causes) if self.causes else None

    def refuse(self, resource: Resource, obj: dict[str, Any]) -> None:
        """Raises the 422 if any errors were found."""
        failure = self.failure(resource, (obj.get("metadata") or {}).get("name", ""))
        if failure is not None:
            raise failure


def shown(value: Any) -> str:
    """Formats a value for an error message; long values are cut."""
    written = json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    return written if len(written) <= _SHOWN else f"{written[:_SHOWN]}..."


def check_schema(resource: Resource | str, obj: dict[str, Any], problems: Problems) -> None:
    """Checks required fields and enums of everything except the status."""
    shape = schemas.shape_of(resource)
    for key, field in shape.fields.items():
        if key not in _UNCHECKED:
            _check_field(field, obj, key, problems)


def _check_field(field: schemas.Field, obj: dict[str, Any], path: str, problems: Problems) -> None:
    value = obj.get(field.name)
    if value is None or (value in ("", []) and field.name != "value"):
        if field.required:
            problems.required(path)
        return
    if field.enum and value not in field.enum:
        problems.unsupported(path, value, field.enum)
        return
    _check_value(field.type, value, path, problems)


def _check_value(kind: schemas.Type, value: Any, path: str, problems: Problems) -> None:
    if kind.kind == "object":
        for field in schemas.shapes()[kind.name].fields.values():
            if field.required or field.name in value:
                _check_field(field, value, f"{path}.{field.name}", problems)
    elif kind.item is not None and kind.item.kind != "scalar":
        if kind.kind == "list":
            for index, element in enumerate(value):
                _check_value(kind.item, element, f"{path}[{index}]", problems)
        else:
            for key, element in value.items():
                _check_value(kind.item, element, f"{path}[{key}]", problems)
