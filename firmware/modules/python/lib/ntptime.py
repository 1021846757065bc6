"""MicroPython's ntptime module. The node keeps the clock, so nothing is sent to `host`."""

from time import sleep_ms

import _k32

_ETIMEDOUT = 110

host = "pool.ntp.org"
timeout = 1


def time() -> int:
    """The seconds since 1970. Raises OSError if the node's clock is still unset after `timeout` seconds."""
    if not _k32.unix_time_ms():
        sleep_ms(int(timeout * 1000))
    now_ms = _k32.unix_time_ms()
    if not now_ms:
        raise OSError(_ETIMEDOUT)
    return now_ms // 1000


def settime() -> None:
    """Only checks that the clock is set, as `time` does."""
    time()
