"""The RMT transmitter of MicroPython's esp32 module, for infrared and 433 MHz."""

from array import array

import _k32


class RMT:
    """A pod has one transmitter. Its pin and carrier are set when the pod is deployed."""

    PULSE_MAX = 32767

    def __init__(
        self,
        id: int,
        *,
        pin: object,
        clock_div: int = 8,
        idle_level: bool = False,
        tx_carrier: tuple | None = None,
    ) -> None:
        carrier, duty, level = tx_carrier or (0, 33, 1)
        if idle_level or not level:
            raise NotImplementedError("a pod's RMT is low when idle, and has the carrier while high")
        wanted = [f"pin={getattr(pin, '_number', pin)}", f"carrier={carrier}", f"duty={duty}"]
        if sorted(wanted) != sorted(_k32.getenv("WIRING_RMT_TX", "").split(",")):
            raise OSError(1, "the pod needs the annotation kube32.io/rmt-tx: " + ",".join(wanted))
        self._divider = clock_div

    @classmethod
    def source_freq(cls) -> int:
        """A tick lasts `clock_div` periods of this clock."""
        return 80000000

    def clock_div(self) -> int:
        """The constructor's argument."""
        return self._divider

    def write_pulses(self, duration: int | list, data: bool | list = True) -> None:
        """Takes ticks and the first level, one duration and levels, or a list of each. Returns after the frame."""
        if isinstance(duration, int):
            duration = [duration] * len(data)
        if not isinstance(data, (list, tuple)):
            data = [index % 2 != bool(data) for index in range(len(duration))]
        if len(data) != len(duration):
            raise ValueError("duration and data must have the same length")
        runs = []  # the high and low times in turn
        for index, ticks in enumerate(duration):
            if not ticks:  # ends the frame, as on the chip
                break
            if bool(data[index]) != len(runs) % 2:
                runs.append(0)
            if runs:
                runs[-1] += ticks * self._divider
        if runs:
            if min(runs) < 80 or max(runs) > 80 * 65535:
                raise ValueError("a pulse lasts 1 to 65535 us; for LEDs, use neopixel")
            _k32.rmt_send(array("H", [(run + 40) // 80 for run in runs]), len(runs))

    def wait_done(self, *, timeout: int = 0) -> bool:
        """Always true, because `write_pulses` waits."""
        return True

    def loop(self, enable_loop: bool) -> None:
        """Accepts only False."""
        if enable_loop:
            raise NotImplementedError("a pod's RMT does not loop: repeat write_pulses, or use PWM")

    def deinit(self) -> None:
        """Does nothing."""
