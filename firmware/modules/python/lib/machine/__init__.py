"""MicroPython's machine module, as far as the pod ABI has the hardware. Each class is loaded on first use."""

if False:  # for editors
    from ._analog import ADC as ADC
    from ._analog import PWM as PWM
    from ._i2c import I2C as I2C
    from ._i2c import SoftI2C as SoftI2C
    from ._pin import Pin as Pin
    from ._uart import UART as UART

_PARTS = {
    "Pin": "_pin",
    "I2C": "_i2c",
    "SoftI2C": "_i2c",
    "UART": "_uart",
    "PWM": "_analog",
    "ADC": "_analog",
}


def __getattr__(name: str) -> object:
    if name in _PARTS:
        return getattr(__import__("machine." + _PARTS[name], None, None, True), name)
    if name.startswith("_") or name == "PinBase":  # code tests for that one
        raise AttributeError(name)

    # A driver may import SPI and then use only I2C, so the error comes with the call.
    class Missing:
        def __init__(self, *arguments: object, **keywords: object) -> None:
            advice = (
                "use kube32.every or kube32.after"
                if name == "Timer"
                else "it has Pin, I2C, UART, PWM and ADC"
            )
            raise NotImplementedError(f"a pod has no machine.{name}: {advice}")

    return Missing


def idle() -> None:
    """Does nothing."""


def reset() -> None:
    """Restarts the pod, not the board."""
    raise SystemExit(1)
