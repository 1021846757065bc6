"""Lets annotated code run. MicroPython ignores the annotations themselves."""

TYPE_CHECKING = False


def cast(kind: object, value: object) -> object:
    return value


def __getattr__(name: str) -> object:
    return object
