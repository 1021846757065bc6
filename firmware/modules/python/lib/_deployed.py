"""Keeps a program from rewriting its own code, because `import` would go on giving the deployed version."""

from micropython import const

_PATHS = const("")  # deploy inserts them, each between two line ends


def check(name: str) -> None:
    """`name` is about to be written, and has the normal form of `_filesystem`. That of a folder ends with a slash."""
    if "\n" + (name if name.endswith("/") else name.rpartition(".")[0] + ".py\n") in _PATHS:
        raise OSError(1, f"can't write {name}: import runs only deployed code, so keep settings in JSON")
