"""MicroPython's time module. The epoch is 1970. An unset clock counts from the start."""

import _k32
from _k32 import ticks_add as ticks_add
from _k32 import ticks_diff as ticks_diff
from _k32 import ticks_ms as ticks_ms
from _k32 import ticks_us as ticks_us

ticks_cpu = ticks_us


def sleep_ms(ms: int) -> None:
    if _k32.sleep(max(ms, 0), False):  # the VM suspends at this branch
        return


def sleep(seconds: float) -> None:
    ms = round(seconds * 1000)
    sleep_ms(ms + (seconds * 1000 - ms > 0.001))  # rounded up, apart from the error of a float


def sleep_us(us: int) -> None:
    if us >= 10000:
        sleep_ms(us // 1000)
        us %= 1000
    _k32.spin(us)


def time() -> int:
    return (_k32.unix_time_ms() or _k32.uptime_ms()) // 1000


def time_ns() -> int:
    return (_k32.unix_time_ms() or _k32.uptime_ms()) * 1000000


def gmtime(seconds: int | None = None) -> tuple[int, ...]:
    from _calendar import to_fields

    return to_fields(time() if seconds is None else int(seconds))


localtime = gmtime


def mktime(fields: tuple[int, ...]) -> int:
    from _calendar import to_seconds

    return to_seconds(*fields[:6])


def strftime(format: str, fields: tuple[int, ...] | None = None) -> str:
    from _strftime import to_text

    return to_text(format, fields or gmtime())


# deploy may enable: from _local_time import localtime, mktime, strftime
