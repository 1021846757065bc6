"""Converts between Unix time and the fields of time.gmtime."""


def _days(year: int, month: int) -> int:
    """From 1970 to the first of a month. Years start in March here, so that the leap day is their last."""
    year, month = divmod(year * 12 + month - 3, 12)
    return year * 365 + year // 4 - year // 100 + year // 400 + (153 * month + 2) // 5 - 719468


def to_seconds(year: int, month: int, day: int, hour: int, minute: int, second: int) -> int:
    return (((_days(year, month) + day - 1) * 24 + hour) * 60 + minute) * 60 + second


def to_fields(seconds: int) -> tuple[int, ...]:
    days, seconds = divmod(seconds, 86400)
    year, month = 1971 + days // 365, 12
    while _days(year, 1) > days:
        year -= 1
    while _days(year, month) > days:
        month -= 1
    day, year_day = days - _days(year, month) + 1, days - _days(year, 1) + 1
    return year, month, day, seconds // 3600, seconds // 60 % 60, seconds % 60, (days + 3) % 7, year_day
