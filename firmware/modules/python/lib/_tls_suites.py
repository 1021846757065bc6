"""The cipher suites of the node, for `get_ciphers` and `set_ciphers`."""

import _net
from micropython import const

if False:  # for editors
    from collections.abc import Iterator

_NET_ACCEPT = const(1)  # as in port/sockets.c
_SUITES = const(0x800)
_REPORT_BYTES = const(80)
_EOPNOTSUPP = const(95)
_BAD_CONFIG = const(-0x5E80)


def offered() -> Iterator[tuple[str, bytes]]:
    """Each suite's name and number."""
    data = bytearray(_REPORT_BYTES)
    index = 0
    while length := _net.net(_NET_ACCEPT, 0, index, _SUITES, data):
        if length == -_EOPNOTSUPP:
            raise OSError(_EOPNOTSUPP, "this node has no TLS for sockets: use requests")
        yield str(data[2 : _net.check(length)], "ascii"), bytes(data[:2])
        index += 1


def encoded(names: list[str]) -> bytes:
    """The list as k32_net_tls takes it."""
    if not isinstance(names, (list, tuple)):
        raise TypeError("object '" + type(names).__name__ + "' isn't a tuple or list")
    numbers = {name: number for name, number in offered() if name in names}
    if not names or len(numbers) != len(set(names)):
        from _tls_errors import of_code

        raise of_code(_BAD_CONFIG)
    return b"".join([numbers[name] for name in names]) + b"\0\0"
