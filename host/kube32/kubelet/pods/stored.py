"""What a node stores of a pod that cannot be running elsewhere, so that it starts offline after a power cut.

Its Pod object is stored for as long as it should run, and so are each
container's ConfigMap and Secret values, as a snapshot's CONFIG section. A file is written only if it has changed.
"""

import logging
from contextlib import suppress
from pathlib import Path

import orjson

from kube32.formats.k32s import SnapshotRefused
from kube32.formats.text_files import read_bounded
from kube32.kubelet.state.context import PodContext
from kube32.model.hardware.requests import request_of
from kube32.model.luggage import Config, read_config, write_config
from kube32.model.objects import Obj, metadata_of, spec_of, status_of
from kube32.model.workloads import is_tied_to_node
from kube32.system.disk import sync_directory, write_atomic
from kube32.system.names import child, shown

SPEC_FILE = "spec.json"
MAX_BYTES = 16 << 20
_LOG = logging.getLogger(__name__)


def starts_from_spec(context: PodContext) -> bool:
    """Whether the pod holds hardware or is tied to this node, and should start again after a power cut."""
    pod = context.pod
    if (
        context.guarded
        or metadata_of(pod).get("deletionTimestamp")
        or spec_of(pod).get("restartPolicy") == "Never"
    ):
        return False
    return is_tied_to_node(pod) or (context.node.hardware is not None and request_of(pod) is not None)


def store_spec(context: PodContext) -> None:
    """Stores the spec of a running pod that `starts_from_spec`, and removes any other."""
    file, phase = context.directory / SPEC_FILE, status_of(context.pod).get("phase")
    if not starts_from_spec(context) or context.has_ended or phase in ("Succeeded", "Failed"):
        _remove(file)
    elif phase == "Running" and not _has_spec(file, context.pod):
        _write(file, orjson.dumps(context.pod))


def remove_spec(context: PodContext) -> bool:
    """Call it before the pod's state leaves the node. False if the spec is still there."""
    _remove(context.directory / SPEC_FILE)
    return not (context.directory / SPEC_FILE).exists()


def store_claims(context: PodContext, volumes: dict[str, str]) -> None:
    """Stores the names of the volumes that the pod's PVCs are bound to."""
    for claim, volume in volumes.items():
        if _read(file := child(context.directory / "claims", claim)) != volume.encode():
            _write(file, volume.encode())


def load_claims(context: PodContext) -> dict[str, str]:
    """The stored volume names, by PVC."""
    files = {shown(file.name): _read(file) for file in context.directory.glob("claims/*")}
    return {claim: volume.decode(errors="replace") for claim, volume in files.items() if volume}


def store_config(context: PodContext, container: str, config: Config) -> None:
    """Without the file, a container that needs such values waits for the control plane."""
    if not starts_from_spec(context):
        return
    file, section = _config_file(context, container), write_config(config)
    if len(section) > context.node.limits.k32s_config_bytes:
        _remove(file)
    elif _read(file) != section:
        _write(file, section)


def load_config(context: PodContext, container: str) -> Config | None:
    """The stored values, or None if they are missing or damaged."""
    section = _read(_config_file(context, container))
    try:
        return None if section is None else read_config(section)
    except SnapshotRefused:
        return None


def _config_file(context: PodContext, container: str) -> Path:
    return child(context.directory / "kept", f"{container}.config")


def _has_spec(file: Path, pod: Obj) -> bool:
    def inputs(of: Obj) -> tuple[object, ...]:
        return spec_of(of), metadata_of(of).get("annotations"), metadata_of(of).get("labels")

    try:
        return inputs(orjson.loads(_read(file) or b"")) == inputs(pod)
    except ValueError, TypeError, AttributeError:
        return False


def _read(file: Path) -> bytes | None:
    try:
        return read_bounded(file, MAX_BYTES)
    except OSError, ValueError:
        return None


def _write(file: Path, content: bytes) -> None:
    try:
        file.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        write_atomic(file, content)
    except OSError as error:
        _LOG.warning("cannot write %s, so its pod will not start without the control plane: %s", file, error)
        _remove(file)


def _remove(file: Path) -> None:
    with suppress(OSError):
        file.unlink()
        sync_directory(file.parent)
