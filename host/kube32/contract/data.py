"""Reads the contract's YAML files, each once.

Parsing them takes longer than most commands need for their work. So what was parsed is cached, as Python
keeps its own modules, and by the same rule: it counts while the file has the same time and size.
"""

import marshal
import os
import sys
from contextlib import suppress
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from kube32 import caches


@cache
def load(name: str) -> Any:
    """The parsed content of `name` ("limits.yaml", "schemas/core.yaml"). Callers must not change it."""
    source = files("kube32.contract").joinpath(name)
    return load_file(source) if isinstance(source, Path) else _parse(source.read_text(encoding="utf-8"))


def load_file(source: Path) -> Any:
    """The parsed content of a file."""
    status = source.stat()
    state = (status.st_mtime_ns, status.st_size)
    kept = caches.startup_dir(source.parent) / f"{source.name}.{sys.implementation.cache_tag}"
    # Whatever is wrong with the kept content, the file itself is there.
    with suppress(OSError, ValueError, EOFError, TypeError):
        before, content = marshal.loads(kept.read_bytes())
        if before == state:
            return content
    content = _parse(source.read_text(encoding="utf-8"))
    if not sys.dont_write_bytecode:
        with suppress(OSError, ValueError):
            kept.parent.mkdir(parents=True, exist_ok=True)
            draft = kept.with_name(f"{kept.name}.{os.getpid()}")
            draft.write_bytes(marshal.dumps((state, content)))
            draft.replace(kept)
    return content


def _parse(text: str) -> Any:
    import yaml  # seldom needed: see above

    loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    return yaml.load(text, Loader=loader)
