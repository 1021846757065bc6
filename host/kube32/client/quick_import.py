"""What makes our commands start sooner, since a start is mostly importing."""

import dataclasses
import gc
import marshal
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from types import CodeType
from typing import Any

import kube32
from kube32 import caches

_ALLOCATIONS = 20_000
_FILE = "generated"


def collect_seldom() -> None:
    """Looks for garbage after many more objects than usual: while modules are loaded there is none, and each look takes
    longer.
    """
    gc.set_threshold(_ALLOCATIONS)


@contextmanager
def quick_classes() -> Iterator[None]:
    """While it lasts, dataclasses are made in a fifth of the time.

    Python writes the methods of each as a text, and compiles it at each start. Here what it was compiled to is kept in
    a cache, as that of modules is. It is found by the text itself, so that it is never out of date; where nothing
    is kept, or can be, Python compiles as always.
    """
    kept = caches.startup_dir(Path(kube32.__file__).parent) / f"{_FILE}.{sys.implementation.cache_tag}"
    known: dict[str, CodeType] = {}
    with suppress(OSError, ValueError, EOFError, TypeError):
        version, found = marshal.loads(kept.read_bytes())
        if version == sys.version:
            known = found
    count = len(known)

    def execute(text: str, names: dict[str, Any], into: dict[str, Any]) -> None:
        code = known.get(text)
        if code is None:
            code = known[text] = compile(text, "<string>", "exec", dont_inherit=True)
        exec(code, names, into)

    # The module calls the function by this name, which is otherwise the built-in one.
    dataclasses.exec = execute  # type: ignore[attr-defined]
    try:
        yield
    finally:
        del dataclasses.exec  # type: ignore[attr-defined]
        if len(known) > count and not sys.dont_write_bytecode:
            _keep(kept, marshal.dumps((sys.version, known)))


def _keep(file: Path, content: bytes) -> None:
    draft = file.with_name(f"{file.name}.{os.getpid()}")
    with suppress(OSError):
        file.parent.mkdir(parents=True, exist_ok=True)
        draft.write_bytes(content)
        draft.replace(file)


def import_aiohttp() -> None:
    """Imports aiohttp without the system's certificates. It reads them twice, which takes longer than many a command
    needs. HttpTransport reads them when it needs them, which is seldom: a cluster has a certificate of its own.

    Call it before the first import of a module that needs aiohttp.
    """
    import ssl

    reads = ssl.SSLContext.set_default_verify_paths
    try:
        ssl.SSLContext.set_default_verify_paths = lambda self: None  # type: ignore[method-assign]
        import aiohttp  # noqa: F401
    finally:
        ssl.SSLContext.set_default_verify_paths = reads  # type: ignore[method-assign]
