"""Edits MicroPython's asyncio: with sockets, a timeout loses no received bytes, and it can have `to_thread`."""

import re

from kube32.python.packing import library as packing_library

_PACKAGE = "asyncio/__init__.py"
_STREAM, _FUNCS = "asyncio/stream.py", "asyncio/funcs.py"
# A wait for more data, in a method that has collected some in the variable `r` or `l`.
_WAIT = re.compile(r"^( +)(yield .*queue_read.*)\n(?=\1([rl])2 = )", re.MULTILINE)
_GUARDED_WAIT = r"\1try: \2\n\1except core.CancelledError: _0(self.s, \3); raise\n"
_PUT_BACK = """
def _0(s, data):
    if hasattr(s, "_ahead"):
        s._ahead = data + s._ahead
"""
# The end of `wait_for`. The task may have finished in the same pass of the loop as the timeout.
_TIMEOUT = re.compile(r"^    runner_task\.cancel\(\)\n.*\n(?=    raise core\.TimeoutError)", re.MULTILINE)
_TIMEOUT_OR_RESULT = r"""    status = aw.done() and aw.data
\g<0>    if isinstance(status, StopIteration): return status.value
"""


def edited(library: set[str]) -> dict[str, bytes]:
    """The compiled replacements for those of a program's library modules that need one. Both are by path."""
    if _STREAM not in library:
        return {}
    sources = packing_library.sources()
    texts = {
        _STREAM: _WAIT.sub(_GUARDED_WAIT, sources[_STREAM]) + _PUT_BACK,
        _FUNCS: _TIMEOUT.sub(_TIMEOUT_OR_RESULT, sources[_FUNCS]),
    }
    return {
        path: packing_library.compiled_text(path, text) for path, text in texts.items() if path in library
    }


def with_threads() -> dict[str, bytes]:
    """The package, with `to_thread` among the names that it loads on first use."""
    text = packing_library.sources()[_PACKAGE] + '_attrs["to_thread"] = "threads"\n'
    return {_PACKAGE: packing_library.compiled_text(_PACKAGE, text)}
