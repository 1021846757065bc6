"""Receives the frame of a DHT11 or DHT22."""

import _k32


def dht_readinto(pin: object, buf: bytearray) -> None:
    """Stores its five bytes. Raises OSError if the sensor does not answer."""
    durations = bytearray(2 * 88)
    # The function counts its capacity in 16-bit values. Both sensors accept this start pulse.
    count = _k32.pulse_capture(getattr(pin, "_number", pin), 18500, 19000, 500, memoryview(durations)[:88])
    if count < 83:
        raise OSError(110)  # ETIMEDOUT
    for bit in range(40):  # each is a low and a high time, and a last low time follows
        buf[bit >> 3] = buf[bit >> 3] << 1 & 0xFF | (durations[2 * (count - 80 + 2 * bit)] > 48)
