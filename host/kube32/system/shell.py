"""The user's terminal, and commands in hints: for PowerShell on Windows, and for a POSIX shell elsewhere."""

import errno
import io
import os
import re
import shlex
import sys
from collections.abc import Iterable
from typing import Any

EXAMPLE_PORT = {"win32": "COM3", "darwin": "/dev/cu.usbmodem1101"}.get(sys.platform, "/dev/ttyACM0")
"""A typical name of a board's serial port."""
CURL = "curl.exe" if sys.platform == "win32" else "curl"
"""In Windows PowerShell, curl is an alias of another command."""
END_OF_INPUT = "Ctrl-Z and Enter" if sys.platform == "win32" else "Ctrl-D"
"""The keys that end the input on a terminal."""

_POWERSHELL = sys.platform == "win32"
_PLAIN = re.compile(r"[\w+=:./\\-]+")
_QUOTES = re.compile("['\u2018-\u201b]")  # PowerShell accepts typographic ones too


def _powershell_string(text: str) -> str:
    return "'" + _QUOTES.sub(r"\g<0>\g<0>", text) + "'"


def quote(word: object) -> str:
    """One argument of a command."""
    text = str(word)
    if _POWERSHELL:
        return text if _PLAIN.fullmatch(text) else _powershell_string(text)
    return shlex.quote(text)


def join(words: Iterable[object]) -> str:
    """A command line."""
    line = " ".join(map(quote, words))
    return f"& {line}" if _POWERSHELL and line.startswith("'") else line


def set_variable(name: str, value: object) -> str:
    """The command that sets an environment variable."""
    return (
        f"$env:{name} = {_powershell_string(str(value))}" if _POWERSHELL else f"export {name}={quote(value)}"
    )


def in_folder(folder: object, command: str) -> str:
    """The commands that change to a folder and run `command`. Windows PowerShell 5 has no &&."""
    return f"cd {quote(folder)}{';' if _POWERSHELL else ' &&'} {command}"


def kill(pid: int) -> str:
    """The command that terminates a process at once."""
    return f"Stop-Process -Force {pid}" if _POWERSHELL else f"kill -9 {pid}"


def pip_install(requirement: str) -> str:
    """The command that installs a package for this Python."""
    return join([sys.executable, "-m", "pip", "install", requirement])


def for_system_shell(words: Iterable[str]) -> str:
    """Arguments for the shell that subprocess starts, which is cmd.exe on Windows."""
    if sys.platform == "win32":
        import subprocess

        return subprocess.list2cmdline(words)
    else:
        return shlex.join(words)


def has_screen() -> bool:
    """Whether a browser would have a window. Without one, webbrowser starts a browser in this terminal."""
    return sys.platform != "linux" or any(os.environ.get(name) for name in ("DISPLAY", "WAYLAND_DISPLAY"))


class _Pipe(io.FileIO):
    """Windows reports a pipe without a reader as EINVAL."""

    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except OSError as error:
            if error.errno == errno.EINVAL:
                raise BrokenPipeError(errno.EPIPE, os.strerror(errno.EPIPE)) from None
            raise


def prepare_streams() -> None:
    """Has the standard streams escape the characters that their encoding lacks.

    On Windows, also makes redirected ones UTF-8 with LF line ends, and lets a console show colors.
    """
    if sys.platform == "win32":
        from kube32.system import _windows

        for name in ("stdout", "stderr"):
            stream = getattr(sys, name)
            if stream is None or stream is not getattr(sys, f"__{name}__"):
                continue
            if stream.isatty():
                stream.reconfigure(encoding="utf-8")  # NUL counts as a terminal too
                _windows.enable_escape_sequences(stream.fileno())
                continue
            stream.flush()
            file = io.BufferedWriter(_Pipe(stream.fileno(), "wb", closefd=False))
            text = io.TextIOWrapper(file, "utf-8", "backslashreplace", "\n", line_buffering=name == "stderr")
            setattr(sys, name, text)
        if isinstance(sys.stdin, io.TextIOWrapper) and sys.stdin.encoding != "utf-8":
            sys.stdin.reconfigure(encoding="utf-8", errors="surrogateescape")
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="backslashreplace")
