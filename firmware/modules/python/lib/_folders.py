"""The functions of `os` for a project with `storage` or `files`."""

import _filesystem
import _k32
import _volume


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


def _entries(path: str) -> object:
    """Yields each name once. That of a folder ends with a slash."""
    name = _filesystem.name_of(path)
    place, kind = _find(name)
    if kind == _volume.FOLDER:
        stored = _volume.names(place)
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
    if _is_given_folder(name):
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
    else:
        _create(name, _k32.fs_mkdir)


def remove(path: str) -> None:
    """It deletes only what is stored. A data file stays."""
    name = _filesystem.name_of(path)
    is_folder = stat(path)[0] == _volume.FOLDER
    place, kind = _find(name)
    if is_folder and (_has_data(name) or (kind and _k32.fs_list_after(place, "", bytearray(100)))):
        raise OSError(39, f"{path} is not empty")
    if kind:
        _k32.fs_unlink(place)
    elif is_folder:  # the root folder, or a mount point
        raise OSError(2, path)


unlink = remove


def rename(old: str, new: str) -> None:
    """The rename of a data file stores a copy."""
    import _files

    source, target = _filesystem.name_of(old), _filesystem.name_of(new)
    kind, replaced = stat(old)[0], _kind_of(new)
    if source == target:
        return
    if kind == _volume.FOLDER or target.endswith((".py", ".mpy")):
        import _deployed

        _deployed.check(target + "/" if kind == _volume.FOLDER else target)
    if kind == _volume.FOLDER and target.startswith(source + "/"):
        raise OSError(22, f"can't move {old} into itself")
    if replaced and replaced != kind:
        raise OSError(20 if kind == _volume.FOLDER else 21, new)  # ENOTDIR, EISDIR
    if not (target.startswith("/") or _find("")[1]):
        raise OSError(1, f"can't rename {old}: the pod has no storage")
    place, is_stored = _find(source)
    if kind == _volume.FOLDER:
        _check_movable(old, source, new if replaced else None)
    _volume.before_creating[0](new)
    if is_stored:
        _create(target, lambda to: _files._move(place, to))
    else:
        with open(old, "rb") as data:
            _create(target, lambda to: _files._store(data, to))


def _check_movable(old: str, source: str, replaced: str | None) -> None:
    if replaced and any(_entries(replaced)):
        raise OSError(39, f"{replaced} is not empty")
    if _is_given_folder(source):
        raise OSError(1, f"can't rename {old}: it is a folder of the project")


def statvfs(path: str) -> tuple[int, ...]:
    import _files

    name = _filesystem.name_of(path)
    return _files.statvfs(name if name.startswith("/") else "")
