"""`open` for a project with `storage` or `files`: its PVC is the root folder, and lies over its data files.

The pod ABI cannot create folders, so the PVC has logs/a.csv under the name logs-.-a.csv.
"""

import _k32

SLASH = "-.-"
# deploy inserts these: the offset and size of each data file, the paths of the volumes, and that of the PVC.
DATA = {}
MOUNTS = ()
ROOT = ""


def name_of(path: str) -> str:
    """The normal form, which starts with a slash only inside a volume that has a path of its own."""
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


def place_of(name: str) -> str:
    """The node's path for a name. A folder that was created outside the pod is used as it is."""
    if name.startswith("/"):
        return name
    place = ROOT
    for part in name.split("/"):
        try:
            if place != ROOT:
                _k32.fs_list(place, bytearray(1))
            place += "/" + part
        except OSError as error:
            if error.errno not in (2, 22):  # ENOENT, EINVAL
                raise
            place += SLASH + part
    return place


def open_stored(name: str, mode: str) -> object:
    """Raises ENOENT, or EPERM for a new file, if the pod has no storage."""
    try:
        if ROOT or name.startswith("/"):
            return open(place_of(name), mode, -2)  # see streams.c
    except OSError as error:
        if error.errno != 2:
            raise
    if "r" in mode or name.startswith("/"):
        raise OSError(2, f"can't open {name}")
    cause = "the node has no storage" if ROOT else "add 'storage: true' to devices.yaml"
    raise OSError(1, f"can't open {name}: {cause}")


def open_file(path: str, mode: str) -> object:
    name = name_of(path)
    means_stored = "w" in mode or (ROOT and path.startswith(ROOT + "/"))
    if name in DATA and not means_stored:
        if "x" in mode:
            raise OSError(17, name)  # EEXIST
        try:
            open_stored(name, "r").close()
        except OSError as error:
            if error.errno != 2:
                raise
            from _data_file import DataFile

            if "r" in mode and "+" not in mode:
                return DataFile(*DATA[name], "b" not in mode)
            _store(name, DataFile(*DATA[name], False))
    return open_stored(name, mode)


def _store(name: str, source: object) -> None:
    """A partial copy would hide the data file."""
    target = open_stored(name, "wb")
    try:
        with target:
            while chunk := source.read(1024):
                target.write(chunk)
    except Exception:
        _k32.fs_remove(place_of(name))
        raise
