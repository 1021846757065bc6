"""An HX711 with a load cell of 5 kg and 1 mV/V, which has no offset."""

from kube32.hardware.sensors.sensor import counts
from kube32.hardware.sensors.single_wire import WireSensor

_BITS = 24
_SIGN = 1 << _BITS - 1
_COUNTS_PER_GRAM = 430
_CONVERSION_MS = 100


class Hx711(WireSensor):
    """Its data line is high until a conversion is ready, and again from the 25th clock pulse."""

    STARTUP_MS = 400

    def clocked_level(self, pulses: int) -> bool:
        if not self._begin_access():
            return True
        if pulses > _BITS:
            self._deaf_until = self._now + _CONVERSION_MS
            return True
        sample = counts(self._value("weight_g") * _COUNTS_PER_GRAM + _SIGN, 2 * _SIGN - 1) ^ _SIGN
        return bool(sample >> _BITS - pulses & 1)
