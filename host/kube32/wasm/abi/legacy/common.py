"""Error codes, call state and pointer handling of the legacy host functions."""

from collections.abc import Callable
from dataclasses import dataclass

from kube32.formats.k32s import HeldEvent
from kube32.wasm.abi.callbacks import HostFunction
from kube32.wasm.host import HttpCall
from kube32.wasm.memory import PodMemory

ENOENT, EBADF, ENOMEM, EFAULT, EINVAL, ENOSPC = -2, -9, -12, -14, -22, -28

Functions = dict[str, tuple[str, Callable[..., int | None]]]
"""Host functions by name, each with a letter per parameter: i is an integer, b a buffer (pointer and length)."""


@dataclass(slots=True)
class CallState:
    """The request or event being handled, and the argument of k32_exit once it was called."""

    request: HttpCall | None = None
    event: HeldEvent | None = None
    exit_code: int | None = None


def bind(memory: PodMemory, parameters: str, function: Callable[..., int | None]) -> HostFunction:
    """Wraps a function that takes buffers as memoryviews. A buffer outside the memory gives EFAULT."""

    def call(*raw: int) -> int | None:
        words = iter(raw)
        arguments = [
            next(words) if kind == "i" else memory.part(next(words), next(words)) for kind in parameters
        ]
        return EFAULT if any(each is None for each in arguments) else function(*arguments)

    return call


def copy_out(value: str | bytes | None, buffer: memoryview) -> int:
    """Copies as much as fits and returns the full length, or ENOENT for None."""
    if value is None:
        return ENOENT
    data = value.encode("utf-8", "surrogateescape") if isinstance(value, str) else value
    buffer[: len(data)] = data[: len(buffer)]
    return len(data)


def text_of(buffer: memoryview, limit: int) -> str:
    """Returns the text in a buffer, or "" if it is longer than `limit` bytes or not UTF-8."""
    try:
        return str(buffer, "utf-8") if len(buffer) <= limit else ""
    except UnicodeDecodeError:
        return ""
