"""Puts the context of a cluster into the user's kubeconfig and takes it out again. What else is in there stays.

The file is changed as YAML nodes, so that every value of others is written as it was read. It is replaced as a whole,
under the lock that kubectl and kind use too (FILE.lock).
"""

import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from yaml.nodes import MappingNode, Node, ScalarNode, SequenceNode

from kube32.client.kubeconfig import KubeconfigError
from kube32.formats import yaml_io
from kube32.formats.text_files import TextError, read_bounded
from kube32.system import files
from kube32.system.disk import write_atomic

_LOCK_S = 10.0
_LOOK_S = 0.05
_ANY_WRITER = 0o222
# Of a context of ours: {context: NAME}, which was the current one before.
_BEFORE = "kube32.io/before"
_NEW = "apiVersion: v1\nkind: Config\nclusters:\ncontexts:\nusers:\n"


def file_to_change(given: Path | None) -> Path:
    """Which file new contexts go to, as with kind: `given`, else the first file of KUBECONFIG that exists (the last one
    if none does), else ~/.kube/config.
    """
    if given is not None:
        return given.expanduser().absolute()
    listed = [Path(p).absolute() for p in os.environ.get("KUBECONFIG", "").split(os.pathsep) if p]
    if not listed:
        return Path.home() / ".kube" / "config"
    return next((path for path in listed if path.exists()), listed[-1])


def check_change(path: Path) -> None:
    """Raises KubeconfigError if the file could not be changed now."""
    with _locked(path):
        _parts(path, _read(path))


def put_context(path: Path, kubeconfig: str, name: str) -> None:
    """Takes cluster, user and context of `kubeconfig` over into the file, all under `name`, and makes it the current
    context; `drop_context` gives its place back to the one before. Raises KubeconfigError.
    """
    own = yaml_io.load(kubeconfig)
    rows = {
        "clusters": {"name": name, "cluster": own["clusters"][0]["cluster"]},
        "contexts": {"name": name, "context": {"cluster": name, "user": name}},
        "users": {"name": name, "user": own["users"][0]["user"]},
    }
    with _locked(path):
        root = _read(path)
        before = _text(root, "current-context")
        if before == name:
            before = _before(_parts(path, root)["contexts"], name)
        if before:
            extension = {"name": _BEFORE, "extension": {"context": before}}
            rows["contexts"]["context"]["extensions"] = [extension]
        for part, rows_there in _parts(path, root).items():
            _drop(rows_there, lambda row: _text(row, "name") == name)
            rows_there.value.append(_composed(rows[part]))
        _set(root, "current-context", _scalar(name))
        _write(path, root)


def drop_context(path: Path, name: str) -> bool:
    """Takes out what `put_context` put there, and contexts that the user has made for that cluster. Returns False if
    there was nothing. Raises KubeconfigError.
    """
    if not path.exists():
        return False
    with _locked(path):
        root = _read(path)
        parts = _parts(path, root)
        before = _before(parts["contexts"], name)
        gone = _drop(
            parts["contexts"],
            lambda row: _text(row, "name") == name or _text(_get(row, "context"), "cluster") == name,
        )
        dropped = [
            _drop(parts[part], lambda row: _text(row, "name") == name) for part in ("clusters", "users")
        ]
        if _text(root, "current-context") in gone:
            is_there = any(_text(row, "name") == before for row in parts["contexts"].value)
            _set(root, "current-context", _scalar(before if is_there else ""))
        if not gone and not any(dropped):
            return False
        _write(path, root)
    return True


def set_server(path: Path, cluster: str, server: str) -> None:
    """Changes the URL of a cluster. Raises KubeconfigError."""
    with _locked(path):
        root = _read(path)
        rows = _parts(path, root)["clusters"].value
        entry = next((_get(row, "cluster") for row in rows if _text(row, "name") == cluster), None)
        if not isinstance(entry, MappingNode):
            raise _cannot(path, f"it does not define the cluster {cluster}")
        _set(entry, "server", _scalar(server))
        _write(path, root)


def choice(path: Path) -> list[str]:
    """The contexts that are in the file while none of them is the current one; [] if one is. Raises KubeconfigError."""
    root = _read(path)
    if _text(root, "current-context"):
        return []
    return [_text(row, "name") for row in _parts(path, root)["contexts"].value]


def _before(contexts: SequenceNode, name: str) -> str:
    """Which context was the current one before this one of ours, "" if none was, or if it has gone since."""
    for row in contexts.value:
        extensions = _get(_get(row, "context"), "extensions") if _text(row, "name") == name else None
        for extension in extensions.value if isinstance(extensions, SequenceNode) else []:
            if _text(extension, "name") == _BEFORE:
                return _text(_get(extension, "extension"), "context")
    return ""


# --- the file ---


@contextmanager
def _locked(path: Path) -> Iterator[None]:
    """Holds FILE.lock. Raises KubeconfigError if it cannot be had, or if the file is read-only."""
    lock = path.with_name(path.name + ".lock")
    end = time.monotonic() + _LOCK_S
    try:
        files.make_private_folder(path.parent)
        while True:
            try:
                os.close(files.open_fd(lock, os.O_CREAT | os.O_EXCL))
                break
            except FileExistsError:
                if time.monotonic() > end:
                    raise KubeconfigError(
                        f"{path} is being changed by another program; if none is running, delete {lock}"
                    ) from None
                time.sleep(_LOOK_S)
    except OSError as error:
        raise _cannot(path, error.strerror or str(error)) from None
    try:
        if path.exists() and not (path.stat().st_mode & _ANY_WRITER and os.access(path, os.W_OK)):
            raise _cannot(path, "it is read-only")
        yield
    finally:
        with suppress(OSError):
            files.remove(lock)


def _cannot(path: Path, cause: str) -> KubeconfigError:
    return KubeconfigError(f"{path} cannot be changed: {cause}; fix it, or use another kubeconfig")


def _read(path: Path) -> MappingNode:
    try:
        root = (
            yaml_io.compose(yaml_io.decode(read_bounded(path, yaml_io.FILE_BYTES))) if path.exists() else None
        )
    except OSError as error:
        raise _cannot(path, error.strerror or str(error)) from None
    except TextError as error:
        raise _cannot(path, f"it is {yaml_io.not_yaml(error)}" if error.line else error.message) from None
    if root is None or (isinstance(root, ScalarNode) and not root.value):
        root = yaml_io.compose(_NEW)
    if not isinstance(root, MappingNode):
        raise _cannot(path, "it is not a kubeconfig")
    return root


def _write(path: Path, root: MappingNode) -> None:
    """Replaces the file, or what a symbolic link names, as a whole. A new one is for its owner alone."""
    target = Path(os.path.realpath(path))
    try:
        text = yaml_io.serialize(root)
        write_atomic(target, text.encode(), mode=files.mode_of(target) if target.exists() else 0o600)
    except OSError as error:
        raise _cannot(path, error.strerror or str(error)) from None


# --- its nodes ---


def _composed(row: dict[str, Any]) -> Node | None:
    return yaml_io.compose(yaml_io.dump(row))


def _parts(path: Path, root: MappingNode) -> dict[str, SequenceNode]:
    """The lists of clusters, contexts and users, which are made if missing."""
    parts = {}
    for name in ("clusters", "contexts", "users"):
        rows = _get(root, name)
        if rows is None or (isinstance(rows, ScalarNode) and rows.tag.endswith(":null")):
            rows = SequenceNode("tag:yaml.org,2002:seq", [], flow_style=False)
            _set(root, name, rows)
        if not isinstance(rows, SequenceNode):
            raise _cannot(path, f"{name} is not a list")
        if not rows.value:
            rows.flow_style = False
        parts[name] = rows
    return parts


def _get(mapping: Node | None, key: str) -> Node | None:
    if not isinstance(mapping, MappingNode):
        return None
    return next((value for name, value in mapping.value if name.value == key), None)


def _set(mapping: MappingNode, key: str, value: Node) -> None:
    for number, (name, _) in enumerate(mapping.value):
        if name.value == key:
            mapping.value[number] = (name, value)
            return
    mapping.value.append((_scalar(key), value))


def _text(mapping: Node | None, key: str) -> str:
    value = _get(mapping, key)
    return value.value if isinstance(value, ScalarNode) else ""


def _scalar(value: str) -> ScalarNode:
    return ScalarNode("tag:yaml.org,2002:str", value)


def _drop(rows: SequenceNode, condition: Callable[[Node], bool]) -> list[str]:
    """Takes rows out of a list and returns their names."""
    gone = [row for row in rows.value if condition(row)]
    rows.value = [row for row in rows.value if row not in gone]
    return [_text(row, "name") for row in gone]
