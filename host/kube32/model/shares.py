"""maxSurge, maxUnavailable and minAvailable, which are numbers or percentages."""


def resolve(value: int | str | None, total: int, *, up: bool) -> int:
    """Returns `value` as a number. A percentage is of `total`, rounded up or down."""
    if isinstance(value, int):
        return value
    percent = int(str(value or "0").removesuffix("%"))
    return -(-total * percent // 100) if up else total * percent // 100
