"""What the host functions have in common: how they end a call, and how they read what the pod gives them."""


class Interrupted(Exception):
    """The node interrupts the pod while a host function runs."""


class NotOffered(Exception):
    """The pod called a function that the node does not have. str() is the import's module."""


def utf8(raw: bytes) -> str | None:
    """Text from the pod; None if it is not UTF-8."""
    try:
        return raw.decode("utf-8")
    except UnicodeDecodeError:
        return None


def signed(value: int) -> int:
    """An i32 from its unsigned form."""
    return value - 0x100000000 if value & 0x80000000 else value
