"""MicroPython's time module. The epoch is 1970, and local time is UTC."""

from _k32 import sleep as _sleep
from _k32 import ticks_add as ticks_add
from _k32 import ticks_diff as ticks_diff
from _k32 import ticks_ms as ticks_ms
from _k32 import ticks_us as ticks_us
from _k32 import unix_time_ms as _unix_time_ms

ticks_cpu = ticks_us


def sleep_ms(ms: int) -> None:
    if _sleep(max(ms, 0), False):  # the VM suspends at this branch
        return


def sleep(seconds: float) -> None:
    sleep_ms(round(seconds * 1000))


def sleep_us(us: int) -> None:
    sleep_ms((us + 999) // 1000)


def time() -> int:
    return _unix_time_ms() // 1000


def time_ns() -> int:
    return _unix_time_ms() * 1000000


def gmtime(seconds: int | None = None) -> tuple[int, ...]:
    from _calendar import to_fields

    return to_fields(time() if seconds is None else int(seconds))


localtime = gmtime


def mktime(fields: tuple[int, ...]) -> int:
    from _calendar import to_seconds

    return to_seconds(*fields[:6])
