"""POSIX paths."""

import os

sep = "/"


def normcase(path: str) -> str:
    return path


expanduser = normcase


def isabs(path: str) -> bool:
    return path.startswith(sep)


def normpath(path: str) -> str:
    root, parts = sep * isabs(path), []
    for part in path.split(sep):
        if part == ".." and parts and parts[-1] != "..":
            parts.pop()
        elif part not in ("", ".") and not (part == ".." and root):
            parts.append(part)
    return root + sep.join(parts) or "."


def join(path: str, *parts: str) -> str:
    for part in parts:
        if isabs(part) or not path:
            path = part
        else:
            path += part if path.endswith(sep) else sep + part
    return path


def split(path: str) -> tuple[str, str]:
    head = path[: path.rfind(sep) + 1]
    return head.rstrip(sep) or head, path[len(head) :]


def dirname(path: str) -> str:
    return split(path)[0]


def basename(path: str) -> str:
    return split(path)[1]


def splitext(path: str) -> tuple[str, str]:
    at = path.rfind(".") if "." in basename(path).lstrip(".") else len(path)
    return path[:at], path[at:]


def _mode(path: str) -> int:
    try:
        return os.stat(path)[0]
    except OSError:
        return 0


def exists(path: str) -> bool:
    return _mode(path) != 0


lexists = exists


def isdir(path: str) -> bool:
    return _mode(path) == 0x4000


def isfile(path: str) -> bool:
    return _mode(path) == 0x8000
