"""Analog inputs and PWM outputs."""

import _k32

from machine._pin import Pin


class ADC:
    """An input on GPIO 1 to 10, with a range of about 3.1 V."""

    ATTN_0DB, ATTN_2_5DB, ATTN_6DB, ATTN_11DB, WIDTH_12BIT = 0, 1, 2, 3, 12

    def __init__(self, pin: Pin | int, *, atten: int = 3) -> None:
        self._channel = Pin(pin)._number - 1
        if not 0 <= self._channel < 10:
            raise ValueError("the analog inputs are GPIO 1 to 10")
        self.atten(atten)

    def atten(self, attenuation: int) -> None:
        """Accepts only ATTN_11DB."""
        if attenuation != ADC.ATTN_11DB:
            raise NotImplementedError("a pod's ADC has only ATTN_11DB")

    def width(self, bits: int) -> None:
        """Accepts only WIDTH_12BIT."""
        if bits != ADC.WIDTH_12BIT:
            raise NotImplementedError("a pod's ADC has only WIDTH_12BIT")

    def read(self) -> int:
        """From 0 to 4095."""
        return _k32.adc_read(self._channel)

    def read_u16(self) -> int:
        """From 0 to 65535."""
        return self.read() * 65535 // 4095

    def read_uv(self) -> int:
        """In microvolts, with the chip's calibration."""
        return _k32.adc_millivolts(self._channel) * 1000


class PWM:
    """An output of 10 to 100,000 Hz. The defaults are 5 kHz and a duty cycle of 50%."""

    def __init__(self, dest: Pin | int, freq: int = 5000, **duty: int) -> None:
        self._number, self._duty = Pin(dest)._number, 32768
        self.init(freq=freq, **duty)

    def init(
        self,
        *,
        freq: int = 0,
        duty: int | None = None,
        duty_u16: int | None = None,
        duty_ns: int | None = None,
    ) -> None:
        """Changes the settings that are given."""
        freq = freq or self._hz
        if duty is not None:
            duty_u16 = duty * 65535 // 1023
        if duty_ns is not None:
            duty_u16 = duty_ns * freq * 65535 // 1000000000
        if duty_u16 is None:
            duty_u16 = self._duty
        if not (10 <= freq <= 100000 and 0 <= duty_u16 <= 65535):
            raise ValueError("PWM takes 10 to 100000 Hz, and a duty cycle of 0 to 100%")
        _k32.pwm_set(self._number, freq, duty_u16)
        self._hz, self._duty = freq, duty_u16

    def freq(self, value: int | None = None) -> int | None:
        """Returns the frequency, or sets it."""
        return self._hz if value is None else self.init(freq=value)

    def duty_u16(self, value: int | None = None) -> int | None:
        """Returns the duty cycle from 0 to 65535, or sets it."""
        return self._duty if value is None else self.init(duty_u16=value)

    def duty(self, value: int | None = None) -> int | None:
        """The same from 0 to 1023."""
        return self._duty >> 6 if value is None else self.init(duty=value)

    def duty_ns(self, value: int | None = None) -> int | None:
        """The same as a pulse width."""
        return self._duty * 1000000000 // (65535 * self._hz) if value is None else self.init(duty_ns=value)

    def deinit(self) -> None:
        """Makes the pin a low output."""
        Pin(self._number, Pin.OUT, value=0)
