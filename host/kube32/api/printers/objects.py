"""Table cells of all other kinds: configuration, claims, access, modules, checkpoints and metrics."""

from decimal import Decimal

from kube32.api.printers.base import NONE, Cell, Printer, mapping, maps, number, string, strings
from kube32.contract import NAMES, text
from kube32.contract.devices import DRIVERS
from kube32.formats import quantity
from kube32.formats.duration import human
from kube32.formats.times import unix_seconds
from kube32.model.devices import FIRST_MUX_ADDRESS
from kube32.model.objects import Obj

_DIGEST_SHOWN = 12
_MODES = (
    ("ReadWriteOnce", "RWO"),
    ("ReadOnlyMany", "ROX"),
    ("ReadWriteMany", "RWX"),
    ("ReadWriteOncePod", "RWOP"),
)


def configmap_data(obj: Obj, _now: float) -> int:
    """DATA: the number of keys in data and binaryData."""
    return len(mapping(obj, "data")) + len(mapping(obj, "binaryData"))


def secret_data(obj: Obj, _now: float) -> int:
    """DATA: the number of keys."""
    return len(mapping(obj, "data"))


def serviceaccount_secrets(obj: Obj, _now: float) -> int:
    """SECRETS: the number of Secrets."""
    return len(maps(obj, "secrets"))


def pvc_status(obj: Obj, _now: float) -> str:
    """STATUS."""
    if mapping(obj, "metadata").get("deletionTimestamp") is not None:
        return "Terminating"
    return string(mapping(obj, "status").get("phase"))


def pvc_capacity(obj: Obj, _now: float) -> str:
    """CAPACITY, empty until the claim is bound to a volume."""
    if not mapping(obj, "spec").get("volumeName"):
        return ""
    return string(mapping(obj, "status", "capacity").get("storage"), "0")


def pvc_access_modes(obj: Obj, _now: float) -> str:
    """ACCESS MODES, empty until the claim is bound to a volume."""
    if not mapping(obj, "spec").get("volumeName"):
        return ""
    held = strings(mapping(obj, "status"), "accessModes")
    return ",".join(short for mode, short in _MODES if mode in held)


def pvc_volume_mode(obj: Obj, _now: float) -> str:
    """VOLUMEMODE."""
    return string(mapping(obj, "spec").get("volumeMode"), "<unset>")


def storageclass_name(obj: Obj, _now: float) -> str:
    """NAME, with a mark at the default class."""
    metadata = mapping(obj, "metadata")
    default = mapping(metadata, "annotations").get(NAMES.ann_default_class) == "true"
    return f"{string(metadata.get('name'))}{' (default)' * default}"


def storageclass_expansion(obj: Obj, _now: float) -> str:
    """ALLOWVOLUMEEXPANSION."""
    return str(obj.get("allowVolumeExpansion") is True).lower()


def binding_role(obj: Obj, _now: float) -> str:
    """ROLE, for example "ClusterRole/view"."""
    role = mapping(obj, "roleRef")
    return f"{string(role.get('kind'))}/{string(role.get('name'))}"


def _subjects(kind: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        return ", ".join(_subject(s) for s in maps(obj, "subjects") if s.get("kind") == kind)

    return cell


def _subject(subject: Obj) -> str:
    name = string(subject.get("name"))
    if subject.get("kind") != "ServiceAccount":
        return name
    namespace = string(subject.get("namespace"))
    return f"{namespace}/{name}" if namespace else name


def _usage(name: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        """The usage of a node, or the total of a pod's containers."""
        parts = [mapping(c, "usage") for c in maps(obj, "containers")] or [mapping(obj, "usage")]
        written = [value for value in (part.get(name) for part in parts) if isinstance(value, str)]
        if len(written) == 1:
            return written[0]
        try:
            total = sum((quantity.parse(value) for value in written), Decimal(0))
        except ValueError:
            return ""
        suffix = "Ki" if any(value.endswith("i") for value in written) else ""
        scaled = total / 1024 if suffix else total
        return quantity.canonical(f"{scaled:f}{suffix}")

    return cell


def checkpoint_phase(obj: Obj, _now: float) -> str:
    """PHASE, or DataGone instead of Saved when nothing can be restored any more."""
    status = mapping(obj, "status")
    phase = string(status.get("phase"))
    return "DataGone" if phase == "Saved" and status.get("dataGone") else phase


def checkpoint_message(obj: Obj, now: float) -> str:
    """MESSAGE: what happened; of a saved state, why its data are gone or how long it stays."""
    status = mapping(obj, "status")
    said = string(status.get("message")) or string(status.get("dataGone"))
    if said or status.get("phase") != "Saved":
        return said
    if mapping(obj, "metadata", "annotations").get(NAMES.ann_keep) == "true":
        return "kept"
    expires = unix_seconds(status.get("expiresAt"))
    return "" if expires is None else f"deleted in {human(max(0.0, expires - now))}"


def status_size(obj: Obj, _now: float) -> str:
    """SIZE of the data of a Module or Checkpoint, empty if it has none."""
    size = mapping(obj, "status").get("sizeBytes")
    return quantity.human_bytes(number(size)) if isinstance(size, int) else ""


def module_size(obj: Obj, now: float) -> str:
    """SIZE of a Module, or that its data was never pushed or is gone."""
    size = status_size(obj, now)
    return size if size and not mapping(obj, "status").get("dataGone") else text.backup.no_data()


def module_digest(obj: Obj, _now: float) -> str:
    """The first digits of a Module's SHA-256."""
    return string(mapping(obj, "status").get("sha256"))[:_DIGEST_SHOWN]


def module_exports(obj: Obj, _now: float) -> str:
    """The functions of the pod ABI that a Module exports."""
    exports = mapping(obj, "status").get("exports")
    return ",".join(str(e) for e in exports) if isinstance(exports, list) else ""


def device_address(obj: Obj, _now: float) -> str:
    """ADDRESS, for example "i2c0/0x70:2/0x77" or "gpio4"."""
    spec = mapping(obj, "spec")
    given, mux = mapping(spec, "i2c"), mapping(spec, "i2c", "mux")
    shown = [f"gpio{pin}" for pin in mapping(spec, "pins").values()]
    if address := given.get("address") or DRIVERS.get(string(spec.get("driver")), {}).get("address"):
        via = f"{mux.get('address', FIRST_MUX_ADDRESS)}:{mux.get('channel')}/" if mux else ""
        shown.insert(0, f"i2c{number(given.get('bus'))}/{via}{address}")
    return ",".join(shown) or NONE


PRINTERS: dict[str, Printer] = {
    "device_address": device_address,
    "configmap_data": configmap_data,
    "secret_data": secret_data,
    "serviceaccount_secrets": serviceaccount_secrets,
    "pvc_status": pvc_status,
    "pvc_capacity": pvc_capacity,
    "pvc_access_modes": pvc_access_modes,
    "pvc_volume_mode": pvc_volume_mode,
    "storageclass_name": storageclass_name,
    "storageclass_expansion": storageclass_expansion,
    "binding_role": binding_role,
    "binding_users": _subjects("User"),
    "binding_groups": _subjects("Group"),
    "binding_serviceaccounts": _subjects("ServiceAccount"),
    "metrics_cpu": _usage("cpu"),
    "metrics_memory": _usage("memory"),
    "checkpoint_phase": checkpoint_phase,
    "checkpoint_message": checkpoint_message,
    "module_size": module_size,
    "status_size": status_size,
    "module_digest": module_digest,
    "module_exports": module_exports,
}
