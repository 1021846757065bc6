"""One JSON value of up to 1 KiB in the node's flash. It survives power cuts and new deployments."""

import json

import _k32

_unsaved = None
# The functions that repeat a refused save. Each returns whether its value is durable.
_retries = []


def load(default: object = None) -> object:
    """The last value that was saved, or the default."""
    global _was_loaded
    _was_loaded = True  # a driver that has this variable restores its outputs itself
    data = _unsaved or _stored()[0]
    return json.loads(data) if data else default


def _stored() -> tuple[bytes, bytes, bytes]:
    """The JSON, and then the mark and the rest of what a Device's outputs append for `restore`."""
    try:
        data = bytearray(_k32.state_load(bytearray(1)))
        _k32.state_load(data)
    except OSError as error:
        if error.errno != 2:  # ENOENT
            raise
        data = b""
    return bytes(data).partition(b"\0out")


def save(value: object) -> bool:
    """Returns True once the value is durable. At the flash's write limit it returns False, and retries by itself."""
    global _unsaved
    data = json.dumps(value, separators=(",", ":")).encode()
    if len(data) > 1024:
        raise ValueError(f"the state has {len(data)} bytes, and the limit is 1024")
    is_waiting, _unsaved = _unsaved, data
    return False if is_waiting else _write_or_retry()


def _write_or_retry() -> bool:
    if _write():
        return True
    from kube32 import after

    after(2, _write_or_retry)
    _retry_at_exit(_write)
    return False


def _write() -> bool:
    global _unsaved
    data, _unsaved = _unsaved, None
    if data:
        trailer = b"".join(_stored()[1:]) if _k32.getenv("DEVICE_NAME") else b""
        if _k32.state_save(data + trailer if trailer else data) is None:
            _unsaved = data
    return not _unsaved


def _retry_at_exit(write: object) -> None:
    """The runtime repeats `write` when the pod stops, and when the program exits or is reloaded."""
    if write not in _retries:
        _retries.append(write)
        _k32.hook(8, lambda: False in [each() for each in _retries])
