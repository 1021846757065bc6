"""Validates a pod's volumes: each has exactly one source, and paths stay inside the volume."""

from collections.abc import Iterable

from kube32.api.admission import names
from kube32.api.admission.problems import Problems
from kube32.contract import text
from kube32.contract.admission import LISTS
from kube32.formats import quantity
from kube32.model.objects import Obj

# Fields that a volume source needs beyond those that its schema requires.
_NAMED_BY = {"configMap": "name", "secret": "secretName"}
_PROJECTED = LISTS["projections"]
_HIGHEST_MODE = 0o777
_FILE_FIELDS = LISTS["file_field_paths"]


def check_volumes(volumes: list[Obj], problems: Problems) -> list[str]:
    """Validates the volumes of a pod and returns their names."""
    seen: list[str] = []
    for index, volume in enumerate(volumes):
        path = f"spec.volumes[{index}]"
        name = volume.get("name", "")
        if name:
            problems.invalids(f"{path}.name", name, names.label(name))
        if name in seen:
            problems.duplicate(f"{path}.name", name)
        seen.append(name)
        _check_source(volume, path, problems)
    return seen


def _check_source(volume: Obj, path: str, problems: Problems) -> None:
    sources = [key for key in volume if key != "name"]
    if not sources:
        problems.required(path, text.validation.volume_type_none())
        return
    for extra in sources[1:]:
        problems.forbidden(f"{path}.{extra}", text.validation.volume_type_many())
    kind = sources[0]
    source: Obj = volume[kind]
    needed = _NAMED_BY.get(kind)
    if needed and not source.get(needed):
        problems.required(f"{path}.{kind}.{needed}")
    _check_mode(source.get("defaultMode"), f"{path}.{kind}.defaultMode", problems)
    _check_items(source, kind, f"{path}.{kind}", problems)
    if kind == "emptyDir" and source.get("sizeLimit") and quantity.parse(source["sizeLimit"]) < 0:
        problems.invalid(f"{path}.emptyDir.sizeLimit", source["sizeLimit"], text.validation.not_negative())
    if kind == "persistentVolumeClaim" and source.get("claimName"):
        problems.invalids(
            f"{path}.{kind}.claimName", source["claimName"], names.subdomain(source["claimName"])
        )
    if kind == "projected":
        _check_projected(source, f"{path}.projected", problems)


def _check_mode(mode: int | None, path: str, problems: Problems) -> None:
    if mode is not None and not 0 <= mode <= _HIGHEST_MODE:
        problems.invalid(path, mode, text.validation.file_mode())


def _check_items(source: Obj, kind: str, path: str, problems: Problems) -> None:
    for index, item in enumerate(source.get("items") or ()):
        at = f"{path}.items[{index}]"
        if item.get("path"):
            check_inner_path(item["path"], f"{at}.path", problems)
        _check_mode(item.get("mode"), f"{at}.mode", problems)
        if kind == "downwardAPI":
            _check_field(item, at, problems)


def _check_field(item: Obj, path: str, problems: Problems) -> None:
    """Validates a downwardAPI item: a file that contains one field of the pod."""
    field, resource = item.get("fieldRef"), item.get("resourceFieldRef")
    if field is not None and resource is not None:
        problems.invalid(path, "resource", text.validation.item_field_both())
    elif field is None and resource is None:
        problems.required(path, text.validation.item_field_none())
    elif field is not None:
        name = field.get("fieldPath", "")
        known = name in _FILE_FIELDS or names.is_subscript(name)
        if name and not known:
            problems.unsupported(f"{path}.fieldRef.fieldPath", name, _FILE_FIELDS)
    elif resource is not None:
        if not resource.get("containerName"):
            problems.required(f"{path}.resourceFieldRef.containerName")
        check_resource_field(resource, f"{path}.resourceFieldRef", problems)


def check_resource_field(reference: Obj, path: str, problems: Problems) -> None:
    """Validates a reference to a container's resource request or limit."""
    name = reference.get("resource", "")
    if name and name not in RESOURCE_FIELDS:
        problems.unsupported(f"{path}.resource", name, RESOURCE_FIELDS)


RESOURCE_FIELDS = LISTS["resource_fields"]


def _check_projected(projected: Obj, path: str, problems: Problems) -> None:
    """Checks that each projected source has exactly one type and that no two sources write the same file."""
    files: list[str] = []
    for index, source in enumerate(projected.get("sources") or ()):
        at = f"{path}.sources[{index}]"
        kinds = [kind for kind in source if source[kind] is not None]
        if not kinds:
            problems.required(at, text.validation.projection_none())
            continue
        for extra in kinds[1:]:
            problems.forbidden(f"{at}.{extra}", text.validation.volume_type_many())
        kind = kinds[0]
        if kind not in _PROJECTED:
            problems.forbidden(f"{at}.{kind}", text.validation.projection_none())
            continue
        _check_projection(source[kind], kind, f"{at}.{kind}", problems)
        files += _check_files(source[kind], kind, f"{at}.{kind}", files, problems)


def _check_projection(source: Obj, kind: str, path: str, problems: Problems) -> None:
    if kind in ("secret", "configMap") and not source.get("name"):
        problems.required(f"{path}.name")
    _check_items(source, kind, path, problems)
    if kind != "serviceAccountToken":
        return
    if source.get("path"):
        check_inner_path(source["path"], f"{path}.path", problems)
    least = problems.limits.token_min_seconds
    if source.get("expirationSeconds", least) < least:
        message = text.validation.token_seconds()
        problems.invalid(f"{path}.expirationSeconds", source["expirationSeconds"], message)


def _check_files(source: Obj, kind: str, path: str, known: Iterable[str], problems: Problems) -> list[str]:
    """Returns the file paths that a source writes. A path that another source writes too is an error."""
    if kind == "serviceAccountToken":
        named = {f"{path}.path": source.get("path", "")}
    else:
        named = {
            f"{path}.items[{i}].path": item.get("path", "")
            for i, item in enumerate(source.get("items") or ())
        }
    found: list[str] = []
    for at, value in named.items():
        if value and (value in known or value in found):
            problems.invalid(at, value, text.validation.path_conflict())
        found.append(value)
    return found


def check_inner_path(value: str, path: str, problems: Problems) -> None:
    """Checks a path inside a volume: it must be relative and must not contain ".."."""
    if value.startswith("/"):
        problems.invalid(path, value, text.validation.relative_path())
    if ".." in value.split("/"):
        problems.invalid(path, value, text.validation.path_climbs())
