"""What I2C and UART share."""

from _k32 import getenv

IS_FIXED = int(getenv("DEVICE_ABI", "0")) < 5  # a node of 0.4.0 would trap on the functions that set up a bus


def number_of(pin: object) -> int:
    """None and -1 give K32_PIN_DEPLOYED."""
    return -2 if pin in (None, -1) else getattr(pin, "_number", pin) + 0
