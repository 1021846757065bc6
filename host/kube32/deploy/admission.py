"""Validates a project's object with the API server's own code, and words each mistake for its author."""

import copy
import re
from bisect import bisect_left, insort
from dataclasses import dataclass, field

from kube32.api.admission import no_effect
from kube32.api.kinds import standalone
from kube32.api.schema import scalars, schemas
from kube32.api.status import ApiFailure
from kube32.console.errors import UserError
from kube32.console.findings import Finding
from kube32.contract import NAMES, limits_for
from kube32.contract.devices import DESCRIPTIONS
from kube32.formats.spelling import quoted, unknown
from kube32.model.objects import Obj, name_of, spec_of
from kube32.model.programs import as_reference, is_plain
from kube32.operations.objects import resource_for, short_title
from kube32.project import device_settings, manifests
from kube32.project.lines import Lines

_ANY_NODE = "any"
_UNKNOWN_SETTING = ("spec.config", "FieldValueForbidden")
_LONGEST_PATH = 300  # a longer one ends with a key of the user's
_EXPECTED = {
    "string": "text; put it in quotes",
    "bool": "true or false",
    "int32": "a whole number",
    "int64": "a whole number",
    "number": "a number",
    "int-or-string": "a whole number or text",
    "quantity": "a quantity such as 32Ki",
    "bytes": "text in base64",
}


@dataclass(slots=True)
class Verdict:
    """Without `errors`, `stored` is the object with its defaults."""

    stored: Obj
    errors: list[UserError] = field(default_factory=list)
    warnings: list[Finding] = field(default_factory=list)


def validate(manifest: Obj, lines: Lines, *, warns_of_config: bool = True) -> Verdict:
    """Raises UserError for an unknown kind."""
    resource, obj = resource_for(manifest), copy.deepcopy(manifest)
    subject = name_of(obj) if resource.kind == "Device" else short_title(obj)
    problems: dict[str, str] = {}
    if resource.kind == "Device":
        problems |= device_settings.driver_problems(spec_of(obj)) or _missing_settings(spec_of(obj))
    _check_types(obj, schemas.Type("object", resource.schema_name), "", problems)
    faulty = sorted(problems)
    for path, message in _refusals(obj):
        if not _overlaps(path, faulty):
            problems[path] = message
            insort(faulty, path)
    verdict = Verdict(obj)
    for path, message in problems.items():
        verdict.errors.append(lines.place_of(manifest, path).error(f"{subject}: {message}"))
    for message in () if problems else no_effect.warnings(resource, obj):
        path = re.split("[: ]", message)[0]
        if warns_of_config or not path.startswith("spec.config["):
            verdict.warnings.append(lines.place_of(manifest, path).warning(f"{subject}: {message}"))
    return verdict


def _overlaps(path: str, others: list[str]) -> bool:
    """Whether the path starts with one of the sorted `others`, or one of them with the path."""
    starts = (path[:end] for end in range(min(len(path), _LONGEST_PATH)))
    if any(_first_from(start, others) == start for start in starts):
        return True
    return (following := _first_from(path, others)) is not None and following.startswith(path)


def _first_from(path: str, others: list[str]) -> str | None:
    at = bisect_left(others, path)
    return others[at] if at < len(others) else None


def _missing_settings(spec: Obj) -> dict[str, str]:
    """For a built-in driver without a config, which the file's reader does not start."""
    if spec.get("image") or spec.get("config"):
        return {}
    return {
        f"spec.config[{key}]": f"the driver {spec['driver']} needs config: {{{key}: ...}}"
        for key, setting in DESCRIPTIONS[spec["driver"]]["config"].items()
        if setting["doc"].endswith("; required")
    }


def _refusals(obj: Obj) -> list[tuple[str, str]]:
    """Each path with its message. This sets the object's defaults."""
    resource, limits = resource_for(obj), limits_for("laptop")
    schemas.decode(resource, obj)
    _detach_module(manifests.pod_of(obj) or {})
    _detach_program(manifests.pod_of(obj) or {})
    if resource.namespaced:
        obj["metadata"].setdefault("namespace", "default")
    if resource.kind == "Device" and not spec_of(obj).get("nodeSelector"):
        obj["spec"] = spec_of(obj) | {"nodeName": spec_of(obj).get("nodeName") or _ANY_NODE}
    try:
        standalone.default(resource, obj, limits)
        if resource.kind == "Job":
            obj["metadata"]["uid"] = "0"
            standalone.generate_selector(obj)
        standalone.validate_create(resource, obj, limits)
    except ApiFailure as failure:
        causes = (failure.details or {}).get("causes", ())
        # The file's reader reports an unknown setting at its own line, with a suggestion.
        others = [each for each in causes if (each["field"], each["reason"]) != _UNKNOWN_SETTING]
        found = [(cause["field"], f"{cause['field']}: {cause['message']}") for cause in others]
        return found if causes else [("", failure.message)]
    return []


def _detach_module(pod: Obj) -> None:
    """The API server stores an inline module before it validates the pod."""
    if pod.get("metadata", {}).get("annotations", {}).pop(NAMES.ann_wasm_base64, ""):
        for container in spec_of(pod)["containers"]:
            container["image"] = container.get("image", "").replace(NAMES.image_inline, NAMES.image_prefix)


def _detach_program(pod: Obj) -> None:
    """The API server also stores a Python program, so it does not count as an annotation."""
    annotations = pod.get("metadata", {}).get("annotations", {})
    if is_plain(program := annotations.get(NAMES.ann_python_code, "")) and program:
        annotations[NAMES.ann_python_code] = as_reference(program)


def _check_types(value: object, kind: schemas.Type, path: str, problems: dict[str, str]) -> bool:
    """Returns whether the value has the type. It clears the members that do not, so that validation can continue."""
    if value is None:
        return True
    if expected := _mismatch(value, kind, path):
        problems.setdefault(path, f"{path} must be {expected}")
        return False
    if kind.kind == "object" and isinstance(value, dict):
        fields = schemas.shapes()[kind.name].fields
        for key in value:
            inner = f"{path}.{key}".lstrip(".")
            if key not in fields:
                problems[inner] = str(unknown("field", key, fields, path))
            elif not _check_types(value[key], fields[key].type, inner, problems):
                value[key] = None
    elif kind.item and isinstance(value, dict | list):
        for key in value if isinstance(value, dict) else range(len(value)):
            if not _check_types(value[key], kind.item, f"{path}[{key}]", problems):
                value[key] = None
    return True


def _mismatch(value: object, kind: schemas.Type, path: str) -> str:
    """What the value should be, or ""."""
    if kind.kind == "list":
        return "" if isinstance(value, list) else "a list"
    if kind.kind != "scalar":
        return "" if isinstance(value, dict) else "a mapping"
    try:
        scalars.DECODERS[kind.name](value)
    except scalars.WrongType, ValueError:
        expected = _EXPECTED.get(kind.name, f"a valid {kind.name}")
        if isinstance(value, str) and expected.endswith("number"):
            advice = "; remove the quotes" if value.isdigit() else device_settings.number_advice(path, value)
            return f"{expected}, not {quoted(value)}{advice}"
        return expected
    return ""
