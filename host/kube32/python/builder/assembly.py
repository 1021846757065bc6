"""The steps from the source archive to the runtime's module and its licence notices."""

import re
import tempfile
from collections.abc import Callable
from pathlib import Path

from kube32.python import archive
from kube32.python.builder import binary as w
from kube32.python.builder import compiler, source
from kube32.python.builder.exceptions import lower_exceptions
from kube32.python.builder.roots import collection_tests, spill_roots
from kube32.python.compiling import Compiler

_PARTS = (
    "py/",
    "extmod/",
    "lib/libm/",
    "lib/re1.5/",
    "lib/uzlib/",
    "lib/crypto-algorithms/",
    "shared/",
    "LICENSE",
)
# The others are for sockets, or have a replacement in C.
_ASYNCIO = ("__init__", "core", "event", "funcs", "lock", "stream")
_NOTICES = {
    "re1.5 (BSD-3-Clause)": ("lib/re1.5/re1.5.h", r"// Copyright.*?LICENSE file\."),
    "uzlib (Zlib)": ("lib/uzlib/tinflate.c", r"/\*.*?\*/"),
    "libm, from newlib": ("lib/libm/kf_cos.c", r"/\*\n \* =====.*?\*/"),
    "SHA-256": ("lib/crypto-algorithms/sha256.c", r"/\*.*?\*/"),
}


def build(own: Path, cache: Path, report: Callable[[str], None]) -> tuple[bytes, str]:
    """Returns the module and the notices. `own` has the port and the library. Raises SdkError."""
    zig = compiler.find_zig()
    report(f"getting the source of MicroPython {source.VERSION}")
    files = source.files_of(source.archive(cache), _PARTS)
    files |= {f"port/{path.name}": path.read_bytes() for path in (own / "port").glob("*.[ch]")}
    report("compiling")
    with tempfile.TemporaryDirectory() as scratch:
        for name, content in files.items():
            Path(scratch, name).parent.mkdir(parents=True, exist_ok=True)
            Path(scratch, name).write_bytes(content)
        linked = compiler.link(Path(scratch), zig)
    report("adding the library")
    return finish(linked, own, files), _notices(files, own)


def finish(linked: bytes, own: Path, files: dict[str, bytes]) -> bytes:
    """Rewrites the linker's output for nodes, and adds the library, which the module itself compiles."""
    module = w.Module(linked)
    may_collect = collection_tests(module, module.exports.pop("py_collect")[1])
    lower_exceptions(module)
    spill_roots(module, may_collect)
    arguments: list[w.Instruction] = [(w.LOCAL_GET, index) for index in range(3)]
    set_stack = module.functions[module.exports["py_set_stack"][1]]
    set_stack.code = [arguments[0], (w.GLOBAL_SET, w.STACK_POINTER), (w.END, None)]

    sources = {f"asyncio/{name}.py": files[f"extmod/asyncio/{name}.py"] for name in _ASYNCIO}
    sources |= {
        path.relative_to(own / "lib").as_posix(): path.read_bytes() for path in (own / "lib").rglob("*.py")
    }
    tool = Compiler(module.encoded())
    compiled = {
        name: tool.compile(name, sources[name].decode(), is_stripped=True) for name in sorted(sources)
    }
    segment = module.add_passive_data(archive.library(compiled))
    read_library = module.functions[module.exports.pop("py_read_library")[1]]
    read_library.code = [*arguments, (w.PREFIX, (w.MEMORY_INIT, segment, 0)), (w.END, None)]
    return module.encoded()


def _notices(files: dict[str, bytes], own: Path) -> str:
    parts = {f"MicroPython {source.VERSION} (MIT)": files["LICENSE"].decode().partition("\n-----")[0]}
    for title, (name, pattern) in _NOTICES.items():
        parts[title] = re.findall(pattern, files[name].decode(), re.DOTALL)[0]
    sections = (f"{title}\n{'=' * len(title)}\n\n{text.strip()}\n" for title, text in parts.items())
    return "\n".join([(own / "NOTICE").read_text(encoding="utf-8"), *sections])
