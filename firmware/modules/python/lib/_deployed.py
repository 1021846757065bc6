"""Keeps a program from rewriting its own code, because `import` would go on giving the deployed version."""

from micropython import const

_PATHS = const("")  # deploy inserts them


def check(name: str) -> None:
    """`name` is that of a file which is about to be written, in the normal form of `_filesystem`."""
    if name in _PATHS.split("\n"):
        raise OSError(1, f"can't write {name}: import runs only deployed code, so keep settings in JSON")
