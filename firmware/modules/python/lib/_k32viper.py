"""The casts of viper functions, which deploy translates to bytecode."""

import uctypes

_MOST_ADDRESS = 0x1FFFFFFF  # the chip's registers lie above it
_ITEMS = 0xFFFFFF


def _uint(value: object) -> int:
    """A buffer or a pointer gives its address."""
    if type(value) is not int:
        value = int(value) if isinstance(value, (int, bool)) else uctypes.addressof(value)
    return value if 0 <= value <= 0x3FFFFFFF else value & 0xFFFFFFFF


def _int(value: object) -> int:
    if type(value) is int and -0x3FFFFFFF <= value <= 0x3FFFFFFF:
        return value
    return (_uint(value) ^ 0x80000000) - 0x80000000


def _pointer(kind: int) -> object:
    def cast(value: object) -> object:
        if (address := _uint(value)) > _MOST_ADDRESS:
            raise NotImplementedError("a pod cannot reach the chip's registers")
        return uctypes.struct(address, (uctypes.ARRAY, kind | _ITEMS), uctypes.NATIVE)

    return cast


_CASTS = {
    "int": _int,
    "uint": _uint,
    "bool": bool,
    "ptr": _pointer(uctypes.UINT8),
    "ptr8": _pointer(uctypes.UINT8),
    "ptr16": _pointer(uctypes.UINT16),
    "ptr32": _pointer(uctypes.INT32),
}


class Signature:
    """`types` has that of the result, and then those of the arguments. The module's `variables` get the casts."""

    def __init__(self, variables: dict, types: str) -> None:
        for name, cast in _CASTS.items():
            variables["_viper_" + name] = cast
        result, *self.casts = [_CASTS.get(name) for name in types.split()]
        self.result = _uint if types.startswith("ptr") else result

    def decorate(self, function: object) -> object:
        def call(*arguments: object) -> object:
            values = list(arguments)
            for index, cast in enumerate(self.casts[: len(values)]):
                if cast:
                    values[index] = cast(values[index])
            value = function(*values)
            return self.result(0 if value is None else value) if self.result else value

        return call
