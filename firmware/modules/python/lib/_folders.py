"""The functions of `os` for a project with `storage` or `files`. An empty file logs-.- stands for the folder logs."""

import _filesystem as _fs
import _k32


def _listed(place: str) -> list[str] | None:
    names = bytearray(4096)
    try:
        return str(memoryview(names)[: _k32.fs_list(place, names)], "utf-8").split("\n")[:-1]
    except OSError as error:
        if error.errno not in (2, 22):  # ENOENT, EINVAL
            raise
    return None


def _below(folder: str, paths: object, slash: str) -> list[str]:
    prefix = folder and folder + slash
    return [path[len(prefix) :].split(slash)[0] for path in paths if path.startswith(prefix)]


def _entries(name: str) -> list[str]:
    """Empty unless the folder exists. It may have "" and duplicates."""
    found = _below(name, _fs.DATA, "/") + [""] * (name in ("", "sd"))
    if _fs.ROOT or name.startswith("/"):
        place = _fs.place_of(name).rstrip("/")
        if (names := _listed(place)) is not None:
            names.append("")
            return found + _below("", names, _fs.SLASH)
        parent, _, last = place.rpartition("/")
        found += _below(last, _listed(parent or "/") or (), _fs.SLASH)
    return found


def listdir(path: str = "") -> list[str]:
    if not (found := _entries(_fs.name_of(path))):
        raise OSError(2, path)
    return sorted({each.rstrip("/") for each in found if each})


def stat(path: str) -> tuple[int, ...]:
    try:
        with open(path, "rb") as file:
            mode, size = 0x8000, file.seek(0, 2)
    except OSError:
        if not _entries(_fs.name_of(path)):
            raise
        mode, size = 0x4000, 0
    return mode, 0, 0, 0, 0, 0, size, 0, 0, 0


def getcwd() -> str:
    return "/"


def mkdir(path: str) -> None:
    name = _fs.name_of(path)
    try:
        stat(path)
    except OSError:
        if name.startswith("/"):
            raise OSError(1, "only the PVC can have new folders")
        _fs.open_stored(name + "/", "w").close()
    else:
        raise OSError(17, path)  # EEXIST


def _stored_name(path: str) -> str:
    """Raises OSError unless it is a stored file."""
    name = _fs.name_of(path)
    try:
        _fs.open_stored(name, "r").close()
    except OSError as error:
        if name in _fs.DATA and error.errno == 2:
            raise OSError(1, f"{name} is a data file of the project")
        raise
    return name


def remove(path: str) -> None:
    name = _fs.name_of(path)
    if stat(path)[0] == 0x8000:
        _stored_name(path)
    elif any(_entries(name)):
        raise OSError(39, f"{path} is not empty")
    elif _listed(_fs.place_of(name)) is None:
        name += "/"
    _k32.fs_remove(_fs.place_of(name))


rmdir = unlink = remove


def rename(old: str, new: str) -> None:
    import _files

    _files.rename(_fs.place_of(_stored_name(old)), _fs.place_of(_fs.name_of(new)))
