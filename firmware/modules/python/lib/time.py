"""MicroPython's time module. The epoch is 1970. An unset clock counts from the start."""

import _k32
from _k32 import ticks_add as ticks_add
from _k32 import ticks_diff as ticks_diff
from _k32 import ticks_ms as ticks_ms
from _k32 import ticks_us as ticks_us
from micropython import const

_USES_HELD_WRITES = const(0)
_USES_RTC = const(0)

ticks_cpu = ticks_us
if _USES_RTC:
    _offset_ms = 0


def sleep_ms(ms: int) -> None:
    if _USES_HELD_WRITES and ms > 0:
        from _held_writes import send_held

        send_held()
    if _k32.sleep(max(ms, 0), False):  # the VM suspends at this branch
        return


def sleep(seconds: float) -> None:
    ms = round(seconds * 1000)
    sleep_ms(ms + (seconds * 1000 - ms > 0.001))  # rounded up, apart from the error of a float


def sleep_us(us: int) -> None:
    if us >= 10000:
        sleep_ms(us // 1000)
        us %= 1000
    if _USES_HELD_WRITES and us >= 1000:
        from _held_writes import send_held

        send_held()
    _k32.spin(us)


def time() -> int:
    if _USES_RTC:
        return ((_k32.unix_time_ms() or _k32.uptime_ms()) + _offset_ms) // 1000
    return (_k32.unix_time_ms() or _k32.uptime_ms()) // 1000


def time_ns() -> int:
    if _USES_RTC:
        return ((_k32.unix_time_ms() or _k32.uptime_ms()) + _offset_ms) * 1000000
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
