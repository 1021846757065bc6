"""A GPIO."""

import _k32


class Pin:
    """A GPIO by its number. Without a mode, the pin is left as it is."""

    IN, OUT, OPEN_DRAIN, PULL_UP, PULL_DOWN, IRQ_RISING, IRQ_FALLING = 1, 3, 7, 2, 1, 1, 2

    def __init__(self, id: int, mode: int = -1, pull: int | None = -1, *, value: object = None) -> None:
        self._number = id._number if isinstance(id, Pin) else id + 0
        self._mode = self._input_mode = 0
        self.init(mode, pull, value=value)

    def init(self, mode: int = -1, pull: int | None = -1, *, value: object = None) -> None:
        """Changes the settings that are given."""
        if pull != -1:
            self._input_mode = {None: 0, Pin.PULL_UP: 2, Pin.PULL_DOWN: 3}[pull]
        if mode not in (-1, None):
            self._mode = mode
        if self._mode == Pin.OUT and value is not None:  # first, so that the pin never shows the other level
            self.value(value)
        if mode not in (-1, None) or pull != -1:
            _k32.gpio_set_mode(self._number, 1 if self._mode == Pin.OUT else self._input_mode)
        if value is not None:
            self.value(value)

    def value(self, level: object = None) -> int | None:
        """Returns the level, or sets it."""
        if level is None:
            return _k32.gpio_read(self._number)
        _k32.gpio_write(self._number, 1 if level else 0)
        if self._mode == Pin.OPEN_DRAIN:
            _k32.gpio_set_mode(self._number, self._input_mode if level else 1)
        return None

    __call__ = value

    def on(self) -> None:
        """Sets the level to 1."""
        self.value(1)

    def off(self) -> None:
        """Sets the level to 0."""
        self.value(0)

    def toggle(self) -> None:
        """Inverts the level."""
        self.value(not self.value())

    def irq(self, *arguments: object, **keywords: object) -> None:
        """Not available."""
        raise NotImplementedError(
            "a pod has no interrupts: poll the pin, or use a button or pulse-meter Device"
        )

    def __repr__(self) -> str:
        return f"Pin({self._number})"
