"""The memory limits of Python pods. They derive from the estimate for the flat runtime, in memory.py."""

from kube32.contract import K32S
from kube32.python.heap import large, memory
from kube32.python.program import Program

SAVED_BYTES = 27_000
"""How much more heap the constant segment leaves in the same memory."""
SMALL_BYTES = 38 << 10
"""It has more heap than one page of the flat runtime, and a Cardputer holds three such pods."""
_EDGES_BYTES = 1500  # a margin for pin handlers
_MARGIN_BYTES = 7 << 10
_WHOLE_LIBRARY_MARGIN_BYTES = 8 << 10


def flat_default(program: Program, *, is_device: bool) -> int:
    """The default limit with the flat runtime."""
    forms = [program, program.compact] if is_device and program.compact else [program]
    return min(_flat_default_of(form, is_device=is_device) for form in forms)


def _flat_default_of(form: Program, *, is_device: bool) -> int:
    return memory.default_bytes(
        form.code_bytes,
        form.other_heap_bytes + _EDGES_BYTES * ("machine/_edges.py" in form.library),
        is_device=is_device,
        is_compact=form.is_compact,
        makes_calls="_http.py" in form.library,
    )


def default(program: Program, *, is_device: bool) -> int:
    """It never has less heap, or a higher limit, than the flat runtime's default."""
    flat = flat_default(program, is_device=is_device)
    wanted = max(_default_for_code(program, is_device=is_device), for_readings(program))
    return min(wanted, flat)


def _default_for_code(program: Program, *, is_device: bool) -> int:
    """An app gets the saved memory as heap."""
    flat = flat_default(program, is_device=is_device)
    return SMALL_BYTES if is_device and flat <= K32S.page_bytes else flat


def for_code(program: Program, *, is_device: bool) -> int:
    """The limit that holds the code and its library with a margin."""
    form = program.compact if is_device and program.compact else program
    loaded = _loaded_bytes(form) - program.unused_heap_bytes
    wanted = max(loaded + _MARGIN_BYTES, SMALL_BYTES)
    return min(_rounded_up(wanted), _default_for_code(program, is_device=is_device))


def most_code_bytes(program: Program, limit: int) -> int:
    """About how much compiled code a large program like this one can load within a memory limit."""
    for_code = large.heap_bytes(program.modules)
    for_others = _loaded_bytes(program) - for_code + _MARGIN_BYTES
    available = max(usable_bytes(limit) - for_others, 0)
    return program.code_bytes * available // for_code


def for_readings(driver: Program) -> int:
    """The limit that a driver with many readings needs, or 0. It is too rough an estimate to raise `least`."""
    if not driver.reading_heap_bytes:
        return 0
    loaded = _loaded_bytes(driver.compact or driver)
    return _rounded_up(loaded + driver.reading_heap_bytes)


def holds_whole_library(driver: Program, limit: int) -> bool:
    """Whether a driver with this limit can do without the compact library."""
    margin = max(_WHOLE_LIBRARY_MARGIN_BYTES, driver.reading_heap_bytes)
    return usable_bytes(limit) >= _loaded_bytes(driver) + margin


def usable_bytes(limit: int) -> int:
    """Above one page, a node gives memory only in whole pages."""
    return limit - limit % K32S.page_bytes or limit


def _rounded_up(size: int) -> int:
    step = 1024 if size <= K32S.page_bytes else K32S.page_bytes
    return -(-size // step) * step


def _loaded_bytes(form: Program) -> int:
    return memory.loaded_bytes(form.code_bytes, form.other_heap_bytes) - SAVED_BYTES
