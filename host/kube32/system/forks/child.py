"""Gives a forked process the state that a newly started program would have. It needs Linux."""

import os
import sys
import traceback
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NoReturn


def run(
    program: Callable[[], object], stdin: int, output: int, folder: Path, environment: Mapping[str, str]
) -> NoReturn:
    """Runs `program` and exits with its code. It never returns, because the callers on the stack are the parent's."""
    code: object = 1
    try:
        _take_streams(stdin, output)
        os.chdir(folder)
        os.environ.clear()
        os.environ.update(environment)
        program()
        code = 0
    except SystemExit as end:
        code = end.code
    except BaseException:
        traceback.print_exc()
    finally:
        for stream in (sys.stdout, sys.stderr):
            with suppress(OSError):  # the reader has exited
                stream.flush()
        os._exit(code if isinstance(code, int) else int(code is not None))


def _take_streams(stdin: int, output: int) -> None:
    """Replaces the standard streams and closes all other files, because an inherited lock would stay held."""
    for number, file in enumerate((stdin, output, output)):
        os.dup2(file, number)
    for name in os.listdir("/proc/self/fd"):  # noqa: PTH208
        if int(name) > 2:
            with suppress(OSError):  # the listing's own descriptor is already closed
                os.close(int(name))
    sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115
    sys.stdout, sys.stderr = (
        open(number, "w", encoding="utf-8", errors="backslashreplace", buffering=1, closefd=False)  # noqa: SIM115
        for number in (1, 2)
    )
