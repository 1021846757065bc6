"""What a node stores of a pod that holds hardware, so that it starts without the control plane after a power cut.

Such a pod cannot be running elsewhere. Its Pod object is stored for as long as it should run, and so are each
container's ConfigMap and Secret values, as a snapshot's CONFIG section. A file is written only if it has changed.
"""

import logging
from contextlib import suppress
from pathlib import Path

import orjson

from kube32.formats.disk import sync_directory, write_atomic
from kube32.formats.hardware.requests import request_of
from kube32.formats.k32s import SnapshotRefused
from kube32.formats.luggage import Config, read_config, write_config
from kube32.formats.objects import Obj, metadata_of, spec_of, status_of
from kube32.formats.text_files import read_bounded
from kube32.kubelet.state.context import PodContext

SPEC_FILE = "spec.json"
MAX_BYTES = 16 << 20
_LOG = logging.getLogger(__name__)


def starts_from_spec(context: PodContext) -> bool:
    """Whether the pod holds hardware, and should start again after a power cut."""
    pod = context.pod
    if context.node.hardware is None or context.guarded or metadata_of(pod).get("deletionTimestamp"):
        return False
    return spec_of(pod).get("restartPolicy") != "Never" and request_of(pod) is not None


def store_spec(context: PodContext) -> None:
    """Stores the spec of a running pod that `starts_from_spec`, and removes any other."""
    if context.node.hardware is None:
        return
    file, phase = context.directory / SPEC_FILE, status_of(context.pod).get("phase")
    if not starts_from_spec(context) or context.has_ended or phase in ("Succeeded", "Failed"):
        _remove(file)
    elif phase == "Running" and not _has_spec(file, context.pod):
        _write(file, orjson.dumps(context.pod))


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
    return context.directory / "kept" / f"{container}.config"


def _has_spec(file: Path, pod: Obj) -> bool:
    def inputs(of: Obj) -> tuple[object, ...]:
        return spec_of(of), metadata_of(of).get("annotations"), metadata_of(of).get("labels")

    try:
        return inputs(orjson.loads(_read(file) or b"")) == inputs(pod)
    except (ValueError, TypeError, AttributeError):
        return False


def _read(file: Path) -> bytes | None:
    try:
        return read_bounded(file, MAX_BYTES)
    except (OSError, ValueError):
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
