"""The names that each of a pod's built-in modules has. A test compares them with the runtime."""

import ast
from collections.abc import Iterator
from functools import cache

from kube32.python.packing import library

_NATIVE = {
    "array": "array",
    "binascii": "a2b_base64 b2a_base64 crc32 hexlify unhexlify",
    "collections": "OrderedDict deque namedtuple",
    "errno": """EACCES EADDRINUSE EAGAIN EALREADY EBADF ECONNABORTED ECONNREFUSED ECONNRESET EEXIST EHOSTUNREACH
        EINPROGRESS EINVAL EIO EISDIR ENOBUFS ENODEV ENOENT ENOMEM ENOTCONN EOPNOTSUPP EPERM ETIMEDOUT errorcode""",
    "framebuf": "FrameBuffer FrameBuffer1 GS2_HMSB GS4_HMSB GS8 MONO_HLSB MONO_HMSB MONO_VLSB MVLSB RGB565",
    "gc": "collect disable enable isenabled mem_alloc mem_free threshold",
    "hashlib": "sha256",
    "heapq": "heapify heappop heappush",
    "io": "BytesIO IOBase StringIO open",
    "json": "dump dumps load loads",
    "math": """acos acosh asin asinh atan atan2 atanh ceil copysign cos cosh degrees e erf erfc exp expm1 fabs
        factorial floor fmod frexp gamma inf isclose isfinite isinf isnan ldexp lgamma log log10 log2 modf nan pi pow
        radians sin sinh sqrt tan tanh tau trunc""",
    "micropython": "alloc_emergency_exception_buf const heap_lock heap_unlock mem_info opt_level pystack_use schedule",
    "random": "choice getrandbits randint random randrange seed uniform",
    "re": "compile match search sub",
    "struct": "calcsize pack pack_into unpack unpack_from",
    "sys": """argv byteorder exit implementation maxsize modules path platform print_exception stderr stdin stdout
        version version_info""",
    "uctypes": """ARRAY BFINT16 BFINT32 BFINT8 BFUINT16 BFUINT32 BFUINT8 BF_LEN BF_POS BIG_ENDIAN FLOAT32 FLOAT64 INT
        INT16 INT32 INT64 INT8 LITTLE_ENDIAN LONG LONGLONG NATIVE PTR SHORT UINT UINT16 UINT32 UINT64 UINT8 ULONG
        ULONGLONG USHORT VOID addressof bytearray_at bytes_at sizeof struct""",
}
# The further files whose names a module of the library passes on.
_PARTS = {
    "os": ("_files.py", "_folders.py"),
    "asyncio": ("asyncio/core.py", "_to_thread.py"),
    "_thread": ("_second_thread.py",),
}
_PLACEHOLDERS = ("typing", "__future__")


def canonical(module: str) -> str:
    """The module for which an older name such as `utime` stands."""
    top, dot, rest = module.partition(".")
    short = top.removeprefix("u")
    is_alias = short in _NATIVE or short in library.paths()
    return short + dot + rest if is_alias else module


@cache
def names_of(module: str) -> frozenset[str] | None:
    """The public names. None if it is not a built-in module, or if it accepts any name."""
    if module in _NATIVE:
        return frozenset(_NATIVE[module].split())
    if module not in library.paths() or module in _PLACEHOLDERS:
        return None
    found = {name.rpartition(".")[2] for name in library.paths() if name.rpartition(".")[0] == module}
    found.update(_defined_in(ast.parse(library.sources()[library.paths()[module]]).body))
    for part in _PARTS.get(module, ()):
        found.update(_defined_in(ast.parse(library.sources()[part]).body))
    return frozenset(name for name in found if not name.startswith("_"))


def _defined_in(body: list[ast.stmt]) -> Iterator[str]:
    for node in body:
        match node:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                yield name
            case ast.Import(aliases) | ast.ImportFrom(_, aliases):
                yield from (alias.asname or alias.name for alias in aliases if alias.name != "*")
            case ast.Assign([ast.Name("_attrs")], ast.Dict(keys)):  # what asyncio loads on first use
                yield from (str(key.value) for key in keys if isinstance(key, ast.Constant))
            case ast.Assign() | ast.AnnAssign():
                names = (each for each in ast.walk(node) if isinstance(each, ast.Name))
                yield from (each.id for each in names if isinstance(each.ctx, ast.Store))
            case ast.If(_, inner) | ast.Try(inner):
                yield from _defined_in(inner)
