"""The program's clock, as an offset from the node's."""

import time

from _calendar import to_fields, to_seconds


class RTC:
    """Setting it moves the clock of `time` until the program restarts. The node's clock stays."""

    def __init__(self, id: int = 0) -> None:
        pass

    def datetime(self, fields: tuple[int, ...] | None = None) -> tuple[int, ...] | None:
        """The year, month, day, weekday, hour, minute, second and microsecond."""
        if fields is None:
            seconds, microseconds = divmod(time.time_ns() // 1000, 1000000)
            now = to_fields(seconds)
            return now[0], now[1], now[2], now[6], now[3], now[4], now[5], microseconds
        year, month, day, _, hour, minute, second, microseconds = fields
        wanted_ms = to_seconds(year, month, day, hour, minute, second) * 1000 + microseconds // 1000
        time._offset_ms += wanted_ms - time.time_ns() // 1000000
        return None
