"""Runs compilers through ccache, where it is installed, with its files in the shared cache."""

import hashlib
import os
import shutil
from collections import Counter
from pathlib import Path

from kube32.contract import paths, shared_cache

SIZE_LIMIT = "3G"
_LAUNCHER = Path(__file__).with_name("ccache.sh")
_LOCAL_HEADERS = Path("/usr/local/include")


def launcher() -> list[str]:
    """The words that precede a compiler's command. The command needs `environment()` and the option -MD."""
    return ["sh", str(_LAUNCHER)] if shutil.which("ccache") else []


def environment(compiler: str | None = None) -> dict[str, str]:
    """The environment of a build. It omits the user's ccache settings, some of which allow wrong results.

    ccache identifies a compiler by its file's size and date. A compiler of which each clone has its own copy needs
    `compiler` instead: a text that changes whenever that compiler does.
    """
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("CCACHE_")}
    build = paths.build_dir().resolve()
    return inherited | {
        "CCACHE_CONFIGPATH": os.devnull,
        "CCACHE_DIR": str(shared_cache.directory() / "ccache"),
        "CCACHE_MAXSIZE": SIZE_LIMIT,
        # Paths below this folder become relative, so they are equal for all clones and boards.
        "CCACHE_BASEDIR": str(paths.ROOT if build.is_relative_to(paths.ROOT) else build),
        "CCACHE_COMPILERCHECK": f"string:{compiler}" if compiler else "mtime",
        "CCACHE_DEPEND": "1",
        "CCACHE_NAMESPACE": hashlib.sha256(repr(_ambiguous_headers()).encode()).hexdigest(),
        # Precompiled headers need both. The firmware uses neither __DATE__ nor __TIME__.
        "CCACHE_SLOPPINESS": "pch_defines,time_macros",
    }


def _ambiguous_headers() -> list[str]:
    """Lists the headers that can hide another one of the same name in the include path.

    ccache checks only the files that a compiler has read, so it would miss a new header that is now found first.
    The list is therefore part of every key. It is short, so most new headers leave the cache valid.
    """
    headers = [
        Path(folder, name).relative_to(paths.FIRMWARE)
        for folder, _, names in os.walk(paths.FIRMWARE)
        if not Path(folder).is_relative_to(paths.FIRMWARE / "modules")
        for name in names
        if Path(name).suffix in (".hpp", ".inc", ".h", "")
    ]
    uses = Counter(header.name for header in headers)
    ambiguous = [
        header
        for header in headers
        # The system's headers end in .h or have no suffix.
        if uses[header.name] > 1 or header.suffix in (".h", "") or "generated" in header.parts
    ]
    return sorted(map(str, [*ambiguous, *_LOCAL_HEADERS.glob("*")]))
