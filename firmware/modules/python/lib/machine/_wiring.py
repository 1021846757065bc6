"""What I2C and UART share."""


def number_of(pin: object) -> int:
    """None and -1 give K32_PIN_DEPLOYED."""
    return -2 if pin in (None, -1) else getattr(pin, "_number", pin) + 0
