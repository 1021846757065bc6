"""`open` for a project with `storage` or `files`: its PVC is the root folder, and lies over its data files."""

import _k32
from micropython import const

# deploy inserts these: the offset and size of each data file, the paths of the volumes, that of the PVC, the
# largest file that survives a failed rewrite, and whether there are data files and a PVC.
DATA = {}
_MOUNTS = const(())
ROOT = ""
_REWRITE_BYTES = const(0)
_USES_DATA = const(1)
_USES_ROOT = const(1)

_FOLDER = const(0x4000)

cwd = ""  # the working folder, as `name_of` gives it


def name_of(path: str) -> str:
    """The normal form, which starts with a slash only inside a volume that has a path of its own."""
    if cwd and not path.startswith("/"):
        path = cwd + "/" + path
    parts = []
    for part in path.split("/"):
        if part == "..":
            del parts[-1:]
        elif part not in ("", "."):
            parts.append(part)
    name = "/".join(parts)
    if path.startswith("/"):
        for mount in _MOUNTS:  # the PVC is first
            if f"/{name}/".startswith(mount + "/"):
                return name[len(ROOT) :] if mount == ROOT and _USES_ROOT else "/" + name
    return name


def place_of(name: str, made: list[str] | None = None) -> str:
    """The node's path for a name. With `made`, it creates the missing folders, and adds them to that list."""
    if name.startswith("/"):
        return name
    place = ROOT
    for part in () if made is None else name.split("/")[:-1]:
        place += "/" + part
        try:
            kind = _k32.fs_stat(place, bytearray(4))
        except OSError as error:
            if error.errno not in (2, 22):  # ENOENT, EINVAL
                raise
            _k32.fs_mkdir(place)
            made.append(place)
        else:
            if kind != _FOLDER:
                raise OSError(20, name)  # ENOTDIR
    return ROOT + "/" + name


def open_stored(name: str, mode: str, function: object = None) -> object:
    """Raises ENOENT, or EPERM for a new file, if the pod has no storage. `function` takes the place of `open`.

    A mode that creates the file also creates its folders, and a failure removes them again.
    """
    made = None if "r" in mode else []
    try:
        if _USES_ROOT or name.startswith("/"):
            return (function or open)(place_of(name, made), mode, -2)  # see streams.c
    except Exception as error:
        while made:
            _k32.fs_unlink(made.pop())
        if getattr(error, "errno", 0) != 2:
            raise
    message = "can't open " + name
    if made is None or name.startswith("/"):
        raise OSError(2, message)
    if _USES_ROOT:
        raise OSError(1, message + ": the node has no storage")
    else:  # noqa: RET506 - the compiler then drops one of the texts
        raise OSError(1, message + ": add 'storage: true' to devices.yaml")


def open_file(path: str, mode: str) -> object:
    name = name_of(path)
    if "r" not in mode and name in ("", "sd"):
        raise OSError(21, name)  # EISDIR
    if name.endswith((".py", ".mpy")) and ("r" not in mode or "+" in mode):
        import _deployed

        _deployed.check(name)
    if _USES_DATA:
        if "r" not in mode and any(each.startswith(name + "/") for each in DATA):
            raise OSError(21, name)
        if name in DATA and not (ROOT and path.startswith(ROOT + "/")):
            if "x" in mode:
                raise OSError(17, name)  # EEXIST
            try:
                open_stored(name, "r").close()
            except OSError as error:
                if error.errno != 2:
                    raise
                from _data_file import DataFile

                start, size = DATA[name]
                if "r" in mode and "+" not in mode:
                    return DataFile(start, size, "b" not in mode)
                if "w" not in mode or size <= _REWRITE_BYTES:  # the node keeps this copy if the rewrite fails
                    open_stored(name, "wb", DataFile(start, size, False)._store)
    return open_stored(name, mode)
