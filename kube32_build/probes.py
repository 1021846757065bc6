"""Optional network requests with a firm time limit. A socket's timeout does not cover the DNS lookup."""

import threading
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def within(seconds: float, request: Callable[[], T]) -> T | None:
    """The result of `request`, which must not raise; None if it takes longer."""
    results: list[T] = []
    thread = threading.Thread(target=lambda: results.append(request()), daemon=True)
    thread.start()
    thread.join(seconds)
    return results[0] if results else None
