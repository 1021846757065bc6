"""Imitates the host functions for directories on a node of 0.6.0 or earlier. host.c calls these in their place."""

import gc

import _k32

_INTENT = ".renaming"  # in the PVC: the two paths of a rename that is being copied
_TRIAL = ".k32trial"
_LISTING_BYTES, _LINE_BYTES = 4096, 98
_REMEDY = "update the node"


def fs_stat(place: str, size: bytearray) -> int:
    try:
        with open(place, "rb", -2) as file:  # see streams.c
            size[:] = file.seek(0, 2).to_bytes(4, "little")
    except OSError as error:
        if error.errno != 21:  # EISDIR
            raise
        return 0x4000
    return 0x8000


def fs_mkdir(place: str) -> None:
    raise OSError(95, f"can't create {place}: {_REMEDY}")  # EOPNOTSUPP


def fs_space(place: str, out: bytearray) -> None:
    raise OSError(95, f"the free space is unknown: {_REMEDY}")


def fs_unlink(place: str) -> None:
    gc.collect()  # closes the files that the program has dropped
    try:
        _k32.fs_remove(place)
    except OSError as error:
        if error.errno != 22:  # EINVAL
            raise
        if fs_stat(place, bytearray(4)) == 0x4000:
            raise OSError(39, f"{place} is not empty")
        raise OSError(22, f"{place} is open")


def fs_list_after(place: str, after: str | bytes, out: bytearray) -> int:
    """Such a node stops at the end of the buffer without saying so."""
    for capacity in (512, _LISTING_BYTES):
        lines = bytearray(capacity)
        end = _k32.fs_list(place, lines)
        if is_whole := end <= capacity - _LINE_BYTES:
            break
    last = bytes(after, "utf-8") if isinstance(after, str) else after
    start = count = 0
    while start < end:
        length = lines.find(b"\n", start) - start
        name = bytes(lines[start : start + length])
        start += length + 1
        if name > last:
            if count + length >= len(out):
                return count
            out[count : count + length + 1] = name + b"\0"
            count += length + 1
    if not (count or is_whole):
        raise OSError(75, f"{place} has over {_LISTING_BYTES} bytes of names: {_REMEDY}")  # EOVERFLOW
    return count


def fs_rename(old: str, new: str) -> None:
    """A trial copy shows that the real one will fit, before that truncates the target."""
    open(old, "rb", -2).close()
    if _is_same_file(old, new):
        return
    is_new = not _exists(new)
    trial = new[: new.rfind("/") + 1] + _TRIAL
    try:
        _record(f"{old}\n{new}\n", is_pending=True)
        _copy(old, trial)
        _k32.fs_remove(trial)
        _record(f"{old}\n{new}\n")
        _copy(old, new)
        fs_unlink(old)
    except Exception:
        _discard(trial)
        if is_new:
            _discard(new)
        raise
    finally:
        _discard(_INTENT)


def finish_renaming() -> None:
    """Completes a rename that a power cut has interrupted, also after an update of the node."""
    with open(_INTENT, "rb", -2) as intent:
        lines = intent.read().decode().split("\n")
    try:
        if len(lines) == 3:
            _finish(lines[0], lines[1])
    finally:
        _discard(_INTENT)


def _finish(old: str, new: str) -> None:
    if _k32.has_directories():
        _k32.fs_rename(old, new)
    else:
        _copy(old, new)
        _k32.fs_remove(old)


def _record(text: str, is_pending: bool = False) -> None:
    """A pending intent only takes its space. Without a PVC, no file survives a power cut."""
    try:
        with open(_INTENT, "w", -2) as intent:
            intent.write(text.replace("\n", " ") if is_pending else text)
    except OSError as error:
        if error.errno == 28:  # ENOSPC
            raise


def _exists(place: str) -> bool:
    try:
        fs_stat(place, bytearray(4))
    except OSError as error:
        if error.errno != 2:  # ENOENT
            raise
        return False
    return True


def _is_same_file(old: str, new: str) -> bool:
    """A file in the PVC has a relative and an absolute path, and a card ignores case."""
    first, second = [[part for part in path.split("/") if part not in ("", ".")] for path in (old, new)]
    is_mixed = old.startswith("/") != new.startswith("/")
    if is_mixed and first[-1:] == second[-1:] and "tmp" not in first[:1] + second[:1]:
        raise OSError(22, "rename() takes two relative or two absolute paths")
    if first != second and "/".join(first).lower() == "/".join(second).lower() and _exists(new):
        raise OSError(22, f"{new} may be the same file: {_REMEDY}")
    return first == second


def _copy(old: str, new: str) -> None:
    with open(old, "rb", -2) as source, open(new, "wb", -2) as target:
        while chunk := source.read(512):
            target.write(chunk)


def _discard(place: str) -> None:
    try:
        _k32.fs_remove(place)
    except OSError:
        pass
