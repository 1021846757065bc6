"""`open` for a project with `storage` or `files`: its PVC is the root folder, and lies over its data files.

A folder that a release up to 0.6.0 has made is flat: the PVC has logs/a.csv under the name logs-.-a.csv.
"""

import _k32

SLASH = "-.-"
# deploy inserts these: the offset and size of each data file, the paths of the volumes, that of the PVC, and the
# largest file that survives a failed rewrite.
DATA = {}
MOUNTS = ()
ROOT = ""
REWRITE_BYTES = 0

working_folder = ""


def name_of(path: str) -> str:
    """The normal form, which starts with a slash only inside a volume that has a path of its own."""
    if working_folder and not path.startswith("/"):
        path = working_folder + "/" + path
    parts = []
    for part in path.split("/"):
        if part == "..":
            del parts[-1:]
        elif part not in ("", "."):
            parts.append(part)
    name = "/".join(parts)
    if path.startswith("/"):
        if ROOT and f"/{name}/".startswith(ROOT + "/"):
            return name[len(ROOT) :]
        for mount in MOUNTS:
            if f"/{name}/".startswith(mount + "/"):
                return "/" + name
    return name


def is_given_folder(name: str) -> bool:
    """Whether it exists without being stored."""
    return name in ("", "sd") or any(each.startswith(name + "/") for each in DATA)


def is_flat(place: str) -> bool:
    """Whether any name starts as those in this flat folder do."""
    parent, _, last = place.rpartition("/")
    first = bytearray(100)
    try:
        _k32.fs_list_after(parent, last.encode() + b"-.,\xff", first)
    except OSError as error:
        if error.errno not in (2, 7, 22):  # ENOENT, E2BIG, EINVAL
            raise
    return first.startswith((last + SLASH).encode())


def place_of(name: str, made: list[str] | None = None) -> str:
    """The node's path for a name. With `made`, it creates the missing folders, and adds them to that list."""
    if name.startswith("/"):
        return name
    place, parts = ROOT, name.split("/")
    while len(parts) > 1:
        import _volume

        place += "/" + parts.pop(0)
        kind = _volume.kind_of(place)
        if kind == _volume.FOLDER:
            continue
        if not _k32.has_directories() or is_flat(place):
            return place + SLASH + SLASH.join(parts)
        if made is not None:
            if kind:
                raise OSError(20, name)  # ENOTDIR
            _k32.fs_mkdir(place)
            made.append(place)
    return place + "/" + parts[0]


def create(name: str, action: object) -> object:
    """Calls the action with the node's path, in folders that exist. A failure removes the new ones."""
    made = []
    try:
        return action(place_of(name, made))
    except Exception:
        while made:
            _k32.fs_unlink(made.pop())
        raise


def _in_storage(name: str, action: object) -> object:
    """As `create`. Raises EPERM if the pod has no storage."""
    try:
        if ROOT or name.startswith("/"):
            return create(name, action)
    except OSError as error:
        if error.errno != 2:
            raise
    if name.startswith("/"):
        raise OSError(2, f"can't open {name}")
    cause = "the node has no storage" if ROOT else "add 'storage: true' to devices.yaml"
    raise OSError(1, f"can't open {name}: {cause}")


def open_stored(name: str, mode: str) -> object:
    """Raises ENOENT, or EPERM for a new file, if the pod has no storage."""
    if "r" not in mode:
        return _in_storage(name, lambda place: open(place, mode, -2))  # see streams.c
    try:
        if ROOT or name.startswith("/"):
            return open(place_of(name), mode, -2)
    except OSError as error:
        if error.errno != 2:
            raise
    raise OSError(2, f"can't open {name}")


def open_file(path: str, mode: str) -> object:
    name = name_of(path)
    if "r" not in mode and is_given_folder(name):
        raise OSError(21, name)  # EISDIR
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
            if "w" not in mode or size <= REWRITE_BYTES:  # the node keeps this copy if the rewrite fails
                _in_storage(name, lambda place: _store(DataFile(start, size, False), place))
    return open_stored(name, mode)


def _store(source: object, place: str) -> None:
    """A partial copy would hide the data file."""
    target = open(place, "wb", -2)  # noqa: SIM115
    try:
        with target:
            while chunk := source.read(1024):
                target.write(chunk)
    except Exception:
        _k32.fs_remove(place)
        raise
