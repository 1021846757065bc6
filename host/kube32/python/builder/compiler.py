"""Compiles MicroPython and the port, as MicroPython's makefiles would."""

import importlib.metadata
import importlib.util
import os
import re
import subprocess
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kube32.console.errors import UserError
from kube32.python.builder import bindings as host_functions
from kube32.python.builder._messages import packed_messages
from kube32.python.builder._objects import ObjectCache
from kube32.python.builder.binary import _custom_section
from kube32.python.builder.source import VERSION
from kube32.sdk.rendering import C_HEADER, bindings

ZIGLANG_VERSION = "0.17.1"
"""Pinned, because the passes read this LLVM's encoding of exceptions, and so that all builds are identical."""
STACK_BYTES = 5376
"""MicroPython raises RuntimeError before it has used this much, and so before a board's 8 KiB call stack ends."""

_MESSAGES = "genhdr/messages.bin"
_MODULES = ("asyncio", "binascii", "framebuf", "hashlib", "heapq", "json", "random", "re", "uctypes")
_OTHER_PROCESSORS = re.compile(r"asm.*|emitn.*|emitinline.*|nlr(?!setjmp).+")
_UNUSED = {"ef_rem_pio2", "kf_rem_pio2", "ef_sqrt", "thumb_vfp_sqrtf", "erf_lgamma", "wf_lgamma", "wf_tgamma"}
# Most of the run time is spent in these files. The others are optimized for size.
_HOT = {"vm", "fast_paths", "gc", "map", "libc", "interning", "inflate"}
_TARGET = (
    *("--target=wasm32-wasip1", "-mcpu=mvp", "-msign-ext", "-mbulk-memory", "-mmutable-globals"),
    *("-mnontrapping-fptoint", "-mexception-handling"),
)
_OPTIONS = ("-std=gnu11", "-DNDEBUG", "-nostdinc", "-fno-math-errno")
_NEWLIB_TYPES = ("-D__int32_t=int", "-D__uint32_t=unsigned", "-D__uint8_t=uint8_t", "-include", "stdint.h")
_SETJMP = ("-mllvm", "-wasm-enable-sjlj")
_LINK = (
    "--no-entry",
    *("-mllvm", "-disable-lsr"),  # its extra loop variables cost both space and time
    "--emit-relocs",
    "--stack-first",
    "-z",
    f"stack-size={STACK_BYTES}",
    "--initial-memory=65536",
)


def find_zig() -> Path:
    """The folder of the ziglang package. Raises UserError."""
    found = importlib.util.find_spec("ziglang")
    if found is None or found.origin is None or importlib.metadata.version("ziglang") != ZIGLANG_VERSION:
        raise UserError(
            f"this installation builds the Python runtime on first use, which needs: "
            f"{Path(sys.executable).name} -m pip install ziglang=={ZIGLANG_VERSION}"
        )
    return Path(found.origin).parent


def link(tree: Path, zig: Path) -> bytes:
    """The linker's output. `tree` has MicroPython's source, and the port in `port`.

    Object files are kept in the shared cache. Raises UserError.
    """
    headers = [
        zig / "lib" / folder
        for folder in ("include", "libc/include/wasm-wasi-musl", "libc/include/generic-musl")
    ]
    includes = ["-Iport", "-I.", *(f"-isystem{folder}" for folder in headers)]
    clang = [str(zig / "zig"), "clang", *_TARGET, *_OPTIONS, *includes]
    sources = _sources(tree)
    _generate_headers(tree, clang, sources)
    kept = ObjectCache(tree)

    def compile_one(source: str) -> str:
        level = "-Os" if Path(source).stem in _HOT else "-Oz"
        types = _NEWLIB_TYPES if source.startswith("lib/libm/") else ()
        # The code generator adds calls of libc.c's functions, after link-time optimization would have dropped them.
        stage = "-fno-lto" if source == "port/libc.c" else "-flto"
        own = ("-DIS_PORT_FILE",) if source.startswith("port/") else ()
        options = [*_SETJMP, *types, *own, stage, level, "-c", source, "-o", f"{source}.o"]
        key = kept.key(source, [VERSION, ZIGLANG_VERSION, *_TARGET, *_OPTIONS, *options])
        if not kept.restore(key, tree / f"{source}.o"):
            _run([*clang, *options], tree)
            kept.store(key, tree / f"{source}.o")
        return f"{source}.o"

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        objects = list(pool.map(compile_one, sources))
    _run(
        [
            str(zig / "zig"),
            "wasm-ld",
            *_LINK,
            *_SETJMP,
            "-mllvm",
            "-exception-model=wasm",
            *objects,
            "-o",
            "linked.wasm",
        ],
        tree,
    )
    return (tree / "linked.wasm").read_bytes() + _custom_section("messages", (tree / _MESSAGES).read_bytes())


def _sources(tree: Path) -> list[str]:
    library = [
        path
        for folder in ("py", "lib/libm")
        for path in sorted((tree / folder).glob("*.c"))
        if path.stem not in _UNUSED and not _OTHER_PROCESSORS.fullmatch(path.stem)
    ]
    found = [path.relative_to(tree).as_posix() for path in (*sorted((tree / "port").glob("*.c")), *library)]
    found += [*(f"extmod/mod{name}.c" for name in _MODULES), "lib/uzlib/crc32.c"]
    port = "".join(path.read_text(encoding="utf-8") for path in (tree / "port").glob("*.c"))
    return [source for source in found if f'#include "{source}"' not in port]


def _generate_headers(tree: Path, clang: list[str], sources: Sequence[str]) -> None:
    """MicroPython collects its interned strings, modules and collector roots from the preprocessed sources."""

    def write(name: str, text: str) -> str:
        (tree / name).parent.mkdir(exist_ok=True)
        (tree / name).write_text(text, encoding="utf-8", newline="\n")
        return name

    def preprocess(name: str, text: str) -> str:
        return _run([*clang, "-w", "-DNO_QSTR", "-E", "-P", write(name, text)], tree)

    def generate(header: str, script: str, text: str) -> None:
        write(f"genhdr/{header}", _run([sys.executable, f"py/{script}", write(f"{header}.in", text)], tree))

    write(f"runtime/{C_HEADER}", bindings(C_HEADER))
    write("host_functions.h", host_functions.header())
    version = {"GIT_TAG": f"v{VERSION}", "GIT_HASH": "", "BUILD_DATE": "2025-04-15"}
    write(
        "genhdr/mpversion.h", "".join(f'#define MICROPY_{key} "{value}"\n' for key, value in version.items())
    )
    # The port's vm.c is last, because it redefines macros.
    ordered = sorted((source for source in sources if not source.startswith("lib/")), key="port/vm.c".__eq__)
    code = preprocess("all.c", "".join(f'#include "{source}"\n' for source in ordered))

    fixed = re.sub(r"(?m)^Q\(.*\)$", r'"\g<0>"', (tree / "py/qstrdefs.h").read_text(encoding="utf-8"))
    fixed = re.sub(r'(?m)^"(Q\(.*\))"$', r"\1", preprocess("qstrs.c", fixed))
    # The names of the library's private modules start with "@", which MicroPython spells thus in C.
    names = sorted({name.replace("_at_sign_", "@") for name in re.findall(r"MP_QSTR_(\w+)", code)})
    generate("qstrdefs.generated.h", "makeqstrdata.py", fixed + "".join(f"Q({name})\n" for name in names))
    modules = re.findall(r"MP_REGISTER_(?:EXTENSIBLE_)?MODULE(?:_DELEGATION)?\(.*?\);", code)
    generate("moduledefs.h", "makemoduledefs.py", "\n".join(modules))
    messages = re.findall(r'MP_COMPRESSED_ROM_TEXT\("([^"]*)"\)', code)
    header, segment = packed_messages(messages)
    write("genhdr/compressed.data.h", header)
    (tree / _MESSAGES).write_bytes(segment)
    roots = re.findall(r"MP_REGISTER_ROOT_POINTER\(.*?\);", code)
    generate("root_pointers.h", "make_root_pointers.py", "\n".join(roots))


def _run(command: Sequence[str], tree: Path) -> str:
    environment = {**os.environ, "PYTHONHASHSEED": "0"}  # the order of sets must not change the module
    done = subprocess.run(
        command, cwd=tree, env=environment, capture_output=True, encoding="utf-8", check=False
    )
    if done.returncode:
        raise UserError(f"cannot build the Python runtime:\n{done.stderr.strip() or done.stdout.strip()}", 1)
    return done.stdout
