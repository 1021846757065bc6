"""The less common functions of `os`."""

import os

_INTENT = ".renaming"  # in the PVC


def rename(old: str, new: str) -> None:
    """The pod ABI cannot rename, so this copies. The intent is recorded first, and `import os` completes it."""
    open(old).close()
    if _is_same_file(old, new):
        return
    try:
        with open(_INTENT, "w") as intent:
            intent.write(f"{old}\n{new}\n")
    except OSError as error:
        if error.errno == 28:  # ENOSPC
            raise
        _move(old, new)  # without a PVC, no file survives a power cut
    else:
        finish_renaming()


def finish_renaming() -> None:
    with open(_INTENT) as intent:
        lines = intent.read().split("\n")
    try:
        if len(lines) == 3:
            _move(lines[0], lines[1])
    finally:
        os.remove(_INTENT)


def _is_same_file(old: str, new: str) -> bool:
    """A file in the PVC has a relative and an absolute path."""
    first, second = [[part for part in path.split("/") if part not in ("", ".")] for path in (old, new)]
    if (
        (old[:1] == "/") != (new[:1] == "/")
        and first[-1:] == second[-1:]
        and "tmp" not in first[:1] + second[:1]
    ):
        raise OSError(22, "rename() takes two relative or two absolute paths")
    return first == second


def _move(old: str, new: str) -> None:
    with open(old, "rb") as source, open(new, "wb") as target:
        while chunk := source.read(512):
            target.write(chunk)
    os.remove(old)


def ilistdir(path: str = "") -> object:
    for name in os.listdir(path):
        facts = os.stat(f"{path.rstrip('/')}/{name}" if path else name)
        yield name, facts[0], 0, facts[6]


def uname() -> tuple[str, ...]:
    import sys
    from collections import namedtuple

    release = "%d.%d.%d" % sys.implementation.version[:3]
    fields = namedtuple("uname", "sysname nodename release version machine")
    return fields(sys.platform, sys.platform, release, sys.version, sys.platform)
