"""The functions of `os` for a project with `storage` or `files`. An empty file logs-.- marks the flat folder logs."""

import _filesystem
import _k32
import _volume

_SLASH = "-.-"


def _has_data(name: str) -> bool:
    """Whether a data file is in this folder, or below it."""
    return any(each.startswith(name and name + "/") for each in _filesystem.DATA)


def _is_given_folder(name: str) -> bool:
    """Whether it exists without being stored."""
    return name in ("", "sd") or _has_data(name)


def _create(name: str, function: object) -> None:
    """Calls the function with the node's path, in folders that exist."""
    _filesystem.open_stored(name, "w", lambda place, *_: function(place))


def _find(name: str) -> tuple[str, int]:
    """The node's path, and the kind of what is stored there, or 0."""
    if not (_filesystem.ROOT or name.startswith("/")):
        return "", 0
    place = _filesystem.place_of(name).rstrip("/")
    return place, _volume.kind_of(place)


def _is_flat(name: str, place: str) -> bool:
    return bool(place and name) and not name.startswith("/") and _filesystem.is_flat(place)


def _stored_entries(folder: str, prefix: str, may_be_flat: bool) -> object:
    flat_folder = None
    for entry in _volume.names(folder, prefix):
        if not entry.startswith(prefix):
            return
        child, slash, _ = entry[len(prefix) :].partition(_SLASH)
        if not (slash and may_be_flat):
            yield entry[len(prefix) :]
        elif child != flat_folder:
            flat_folder = child
            if not _volume.kind_of(f"{folder}/{prefix}{child}"):
                yield child + "/"


def _entries(path: str) -> object:
    """Yields each name once. That of a folder ends with a slash."""
    name = _filesystem.name_of(path)
    place, kind = _find(name)
    if kind == _volume.FOLDER:
        stored = _stored_entries(place, "", not name.startswith("/"))
    elif _is_flat(name, place):
        parent, _, last = place.rpartition("/")
        stored = _stored_entries(parent, last + _SLASH, True)
    elif _is_given_folder(name):
        stored = ()
    else:
        raise OSError(2, path)
    given, prefix = {}, name and name + "/"
    for each in _filesystem.DATA:
        if each.startswith(prefix):
            child, slash, _ = each[len(prefix) :].partition("/")
            given[child] = child + slash
    for entry in stored:
        given.pop(entry.rstrip("/"), None)
        yield entry
    yield from given.values()


def listdir(path: str = "") -> list[str]:
    return _volume.listed(_entries, path)


def ilistdir(path: str = "") -> object:
    import _listing

    return _listing.entries(path, _entries(path), _normal)


def _normal(path: str) -> str:
    name = _filesystem.name_of(path).lstrip("/")
    return name and "/" + name


def stat(path: str) -> tuple[int, ...]:
    name = _filesystem.name_of(path)
    place, kind = _find(name)
    if kind:
        return _volume.stat(place)
    if name in _filesystem.DATA:
        return _volume.FILE, 0, 0, 0, 0, 0, _filesystem.DATA[name][1], 0, 0, 0
    if _is_given_folder(name) or _is_flat(name, place):
        return _volume.FOLDER, 0, 0, 0, 0, 0, 0, 0, 0, 0
    raise OSError(2, path)


def _kind_of(path: str) -> int:
    try:
        return stat(path)[0]
    except OSError as error:
        if error.errno != 2:  # ENOENT
            raise
    return 0


def getcwd() -> str:
    return "/" + _filesystem.cwd.lstrip("/")


def chdir(path: str) -> None:
    if stat(path)[0] != _volume.FOLDER:
        raise OSError(20, path)  # ENOTDIR
    _filesystem.cwd = _filesystem.name_of(path)


def mkdir(path: str) -> None:
    name = _filesystem.name_of(path)
    if _kind_of(path):
        raise OSError(17, path)  # EEXIST
    _volume.before_creating[0](path)
    if name.startswith("/"):
        _k32.fs_mkdir(name)
    elif _find("")[1] and _k32.has_directories() and not _is_in_flat_folder(name):
        _create(name, _k32.fs_mkdir)
    else:  # it also names the cause if the pod has no storage
        _filesystem.open_stored(name + "/", "w").close()


def _is_in_flat_folder(name: str) -> bool:
    return not _filesystem.place_of(name).endswith(name)


def _has_stored(place: str, kind: int) -> bool:
    """Whether a folder has any stored name. That of a flat one comes after its marker."""
    if kind:
        return bool(_k32.fs_list_after(place, "", bytearray(100)))
    return bool(place) and _filesystem.is_flat(place, b"-.-")


def remove(path: str) -> None:
    """It deletes only what is stored. A data file stays."""
    name = _filesystem.name_of(path)
    is_folder = stat(path)[0] == _volume.FOLDER
    place, kind = _find(name)
    if is_folder and (_has_data(name) or _has_stored(place, kind)):
        raise OSError(39, f"{path} is not empty")
    if kind:
        _k32.fs_unlink(place)
    elif is_folder:
        _k32.fs_unlink(place + _SLASH)


unlink = remove


def rename(old: str, new: str) -> None:
    """The rename of a data file stores a copy."""
    import _files

    source, target = _filesystem.name_of(old), _filesystem.name_of(new)
    kind, replaced = stat(old)[0], _kind_of(new)
    if source == target:
        return
    if kind == _volume.FOLDER and target.startswith(source + "/"):
        raise OSError(22, f"can't move {old} into itself")
    if replaced and replaced != kind:
        raise OSError(20 if kind == _volume.FOLDER else 21, new)  # ENOTDIR, EISDIR
    if not (target.startswith("/") or _find("")[1]):
        raise OSError(1, f"can't rename {old}: the pod has no storage")
    place, is_stored = _find(source)
    if kind == _volume.FOLDER:
        _check_movable(old, source, is_stored, new if replaced else None, target)
    _volume.before_creating[0](new)
    if is_stored:
        _create(target, lambda to: _files._move(place, to))
    else:
        with open(old, "rb") as data:
            _create(target, lambda to: _files._store(data, to))


def _check_movable(old: str, source: str, is_stored: int, replaced: str | None, target: str) -> None:
    if replaced and any(_entries(replaced)):
        raise OSError(39, f"{replaced} is not empty")
    if _is_given_folder(source):
        raise OSError(1, f"can't rename {old}: it is a folder of the project")
    is_flat = not is_stored or _is_in_flat_folder(target) or _is_flat(target, _find(target)[0])
    if is_flat or not _k32.has_directories():
        raise OSError(95, f"can't rename {old}: a folder or the node is of 0.6.0 or earlier; move the files")


def statvfs(path: str) -> tuple[int, ...]:
    import _files

    name = _filesystem.name_of(path)
    return _files.statvfs(name if name.startswith("/") else "")
