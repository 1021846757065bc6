"""A pin that may be active low."""

from machine._pin import Pin


class Signal:
    """Takes a pin, or the arguments of one."""

    def __init__(self, pin: Pin | int, *arguments: object, invert: bool = False, **keywords: object) -> None:
        self._pin = Pin(pin, *arguments, **keywords) if isinstance(pin, int) else pin
        self._invert = int(bool(invert))

    def value(self, level: object = ...) -> int | None:
        """Returns whether it is active, or sets that."""
        if level is ...:
            return self._pin.value() ^ self._invert
        return self._pin.value(self._invert ^ bool(level))

    __call__ = value

    def on(self) -> None:
        """Activates it."""
        self.value(1)

    def off(self) -> None:
        """Deactivates it."""
        self.value(0)
