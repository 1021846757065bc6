"""MicroPython's own tests/basics, from the pinned archive."""

import subprocess
import sys
from functools import cache

from kube32.python import runtime
from kube32.python.builder import source
from kube32.system.disk import write_atomic

FOLDER = "tests/basics/"
NOT_CONFIGURED = "the test skips itself, because the runtime saves memory by omitting "
NOT_PASSING = {
    "builtin_help.py": NOT_CONFIGURED + "help()",
    "builtin_range_binop.py": NOT_CONFIGURED + "the comparison of ranges",
    "bytes_compare3.py": "expects a warning, and warnings are not configured",
    "exception_chain.py": "expects a warning, and warnings are not configured",
    "fun_code.py": NOT_CONFIGURED + "function.__code__",
    "fun_code_micropython.py": NOT_CONFIGURED + "function.__code__",
    "io_buffered_writer.py": NOT_CONFIGURED + "io.BufferedWriter",
    "memoryview_itemsize.py": NOT_CONFIGURED + "memoryview.itemsize",
    "namedtuple_asdict.py": NOT_CONFIGURED + "namedtuple._asdict",
    "nanbox_smallint.py": "the test skips itself, because it is for another object representation",
    "subclass_native_call.py": NOT_CONFIGURED + "machine.PinBase",
    "sys_getsizeof.py": NOT_CONFIGURED + "sys.getsizeof",
    "sys_path.py": "the test skips itself, because the main program has no __file__",
    "sys_stdio_buffer.py": NOT_CONFIGURED + "sys.stdout.buffer",
    "sys_tracebacklimit.py": NOT_CONFIGURED + "sys.tracebacklimit",
}


@cache
def files():
    found = source.files_of(source.archive(), [FOLDER])
    return {name.removeprefix(FOLDER): content.decode() for name, content in found.items()}


def sources():
    return {name: text for name, text in sorted(files().items()) if name.endswith(".py")}


@cache
def expected(name):
    """As in MicroPython's test runner: a stored output, or else CPython's. Pods do not log line ends."""
    if (output := files().get(f"{name}.exp")) is None:
        stored = runtime.cache_dir() / f"cpython-{sys.version_info.minor}" / f"{name}.exp"
        if not stored.exists():
            command = [sys.executable, "-I", "-S", "-X", "utf8", "-"]
            done = subprocess.run(command, input=files()[name].encode(), capture_output=True, check=True)
            stored.parent.mkdir(exist_ok=True)
            write_atomic(stored, done.stdout, durable=False)
        output = stored.read_bytes().decode()
    return output.replace("\n", "")
