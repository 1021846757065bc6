"""MicroPython's tests beyond tests/basics, for the modules that the runtime has."""

import re
import subprocess
import sys
import tempfile
from functools import cache
from pathlib import Path

from tests.unit.python.rig import packed

from kube32.python import runtime
from kube32.python.builder import source
from kube32.python.packing import archive
from kube32.system.disk import write_atomic

FOLDERS = ("float", "extmod", "micropython", "unicode", "import")
SHIPPED = re.compile(
    r"extmod/(asyncio|binascii|framebuf|hashlib|heapq|json|random|re|ticks|time|uctypes)[_\d]"
)
# A pod has no complex numbers, double precision, machine code, or files beside its program.
# asyncio_fair needs a clock that advances while it computes, so test_standard_modules.py runs it.
LEFT_OUT = re.compile(
    r"complex|cmath|float/(int_big_float|true_value|types)|doubleprec|micropython/.*(native|viper)|unicode/file|_fair"
)
# CPython names the allowed range, and MicroPython does not.
_MATH_ERROR = re.compile(r"= expected a .*(input|number|integer).*")
NOT_PASSING = {
    "extmod/asyncio_heaplock.py": "select.poll allocates",
    "float/float_divmod.py": "needs double precision",
    "import/builtin_ext.py": "expects os and time to be built in",
    "import/import_file.py": "prints the path of a source file",
    "micropython/meminfo.py": "needs qstr_info",
} | dict.fromkeys(
    [
        *(f"extmod/{name}.py" for name in ("hashlib_md5", "hashlib_sha1", "re_debug", "re_span")),
        *(f"micropython/{name}.py" for name in ("builtin_execfile", "heap_locked", "heapalloc_bytesio2")),
        *(f"micropython/{name}.py" for name in ("import_mpy_invalid", "kbd_intr", "memstats", "stack_use")),
        *("micropython/ringio.py", "micropython/ringio_async.py", "unicode/unicode_ure.py"),
    ],
    "the test skips itself, because the runtime omits the feature",
)


@cache
def files():
    found = source.files_of(source.archive(), [f"tests/{name}/" for name in FOLDERS])
    return {
        name.removeprefix("tests/"): data.decode()
        for name, data in found.items()
        if name.endswith((".py", ".exp"))
    }


def names():
    tests = [name for name in sorted(files()) if name.endswith(".py") and name.count("/") == 1]
    shipped = [name for name in tests if SHIPPED.match(name) or not name.startswith("extmod/")]
    return [name for name in shipped if not LEFT_OUT.search(name)]


def _importable():
    found = {
        name: text for name, text in files().items() if name.startswith("import/") and name.endswith(".py")
    }
    return {name.removeprefix("import/"): text for name, text in found.items()}


def program(name):
    modules = _importable() if name.startswith("import/") else {}
    return packed({"main.py": files()[name]} | modules, archive.EXITS_AT_END, is_indented=False).decode()


def expected(name):
    """A stored output, or else CPython's, without line ends."""
    if (output := files().get(f"{name}.exp")) is None:
        stored = runtime.cache_dir() / f"cpython-{sys.version_info.minor}" / f"{name}.exp"
        if not stored.exists():
            stored.parent.mkdir(parents=True, exist_ok=True)
            write_atomic(stored, _output_of_cpython(name), durable=False)
        output = _MATH_ERROR.sub("= math domain error", stored.read_bytes().decode())
    return output.replace("\n", "")


def _output_of_cpython(name):
    with tempfile.TemporaryDirectory() as folder:
        for path, text in ({"main.py": files()[name]} | (_importable() if "import/" in name else {})).items():
            Path(folder, path).parent.mkdir(parents=True, exist_ok=True)
            Path(folder, path).write_text(text, encoding="utf-8")
        command = [sys.executable, "-E", "-B", "-S", "-X", "utf8", "main.py"]
        return subprocess.run(command, cwd=folder, capture_output=True, check=True).stdout
