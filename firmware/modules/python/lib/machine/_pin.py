"""A GPIO."""

import _k32
import _k32pins
from micropython import const

_USES_ANALOG_PINS = const(0)  # deploy sets a bit for each pin that the pod holds only as a channel of the ADC
_pins = {}
_edges = None  # the module machine._edges, once it is loaded


class Pin:
    """A GPIO by its number. There is one object for each. Without a mode, the pin is left as it is."""

    IN, OUT, OPEN_DRAIN, PULL_UP, PULL_DOWN, IRQ_RISING, IRQ_FALLING = 1, 3, 7, 2, 1, 1, 2
    _mode = _input_mode = 0

    def __new__(cls, id: int = 0, *arguments: object, **keywords: object) -> "Pin":
        made = object.__new__(cls)
        return _pins.setdefault(getattr(id, "_number", id), made) if cls is Pin else made

    def __init__(self, id: int, mode: int = -1, pull: int | None = -1, *, value: object = None) -> None:
        self._number = getattr(id, "_number", id)
        if not (isinstance(self._number, int) and 0 <= self._number <= 48):
            raise ValueError("invalid pin")
        self.init(mode, pull, value=value)

    def init(self, mode: int = -1, pull: int | None = -1, *, value: object = None) -> None:
        """Changes the settings that are given."""
        if pull != -1:
            self._input_mode = (0, 3, 2)[pull or 0]
        if mode not in (-1, None):
            self._mode = mode
        elif pull == -1:
            if value is not None:
                self.value(value)
            return
        if _USES_ANALOG_PINS:
            is_plain_input = self._mode == Pin.IN and not self._input_mode
            if is_plain_input and _USES_ANALOG_PINS >> self._number & 1:
                return
        try:
            self._configure(value)
        except OSError as error:
            from _denied import take_pin

            if take_pin(self._number, error):
                self._configure(value)
        if self._input_mode:
            _k32pins.add_input(self._number)
        wanted = _k32.getenv("WIRING_EDGES", "").split(",")
        if self._mode == Pin.IN and (str(self._number) in wanted or "all" in wanted):
            # time_pulse_us would begin to watch too late. deploy packs that module only with its callers.
            __import__("machine." + "_pulse", None, None, True).prepare(self._number)
        if _edges and self._mode != Pin.OUT:
            _edges.watch(self._number)

    def _configure(self, value: object) -> None:
        if value is not None:  # first, so that the pin never shows the other level
            self.value(value)
        if value is None or self._mode != Pin.OPEN_DRAIN:
            _k32.gpio_set_mode(self._number, 1 if self._mode == Pin.OUT else self._input_mode)

    if False:  # for editors

        def value(self, level: object = ...) -> int | None:
            """Returns the level, or sets it."""

        def on(self) -> None:
            """Sets the level to 1."""

        def off(self) -> None:
            """Sets the level to 0."""

    else:
        value, on, off = _k32pins.value, _k32pins.on, _k32pins.off

    __call__ = value

    def toggle(self) -> None:
        """Inverts the level."""
        self.value(not self.value())

    def irq(self, handler: object = None, trigger: int = 3, *, hard: bool = False) -> None:
        """Calls the handler with the pin for each edge, in order. No handler is hard: each may allocate."""
        from machine._edges import set_handler

        set_handler(self, handler, trigger)

    def __repr__(self) -> str:
        return f"Pin({self._number})"
