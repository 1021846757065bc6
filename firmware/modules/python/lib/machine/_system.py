"""The functions for the chip as a whole, and the names of the ESP32 port that a pod cannot use."""

import _k32
from micropython import const

_USES_RTC = const(0)
if _USES_RTC:
    from machine._rtc import RTC as RTC

PWRON_RESET, HARD_RESET, WDT_RESET, DEEPSLEEP_RESET, SOFT_RESET, SLEEP, DEEPSLEEP = 1, 2, 3, 4, 5, 2, 4


def idle() -> None:
    """Runs the callbacks that are due."""
    _k32.sleep(0, False)


def reset() -> None:
    """Restarts the pod, not the board."""
    _k32.exit(1)


soft_reset = reset


def freq(hz: int = 240000000) -> int:
    """The CPU's clock, which is fixed."""
    if hz != 240000000:
        raise ValueError("the node runs at 240 MHz")
    return hz


def unique_id() -> bytes:
    """Six bytes that identify the program or the Device in its cluster. Replicas have different ones."""
    import hashlib

    # The variable stays empty on control planes of 0.9.0.
    seed = _k32.getenv("CONFIG_KUBE32_ID") or _k32.getenv("DEVICE_NAME") or _k32.getenv("HOSTNAME", "")
    return hashlib.sha256(seed).digest()[:6]


def __getattr__(name: str) -> object:
    """A driver may import a name and never use it, so the error comes with the call."""
    for names, advice in (
        ("RTC", "use time.gmtime and kube32.state"),
        ("WDT", "use a liveness probe"),
        ("deepsleep lightsleep sleep", "use time.sleep"),
        ("SDCard", "use a volume"),
        ("I2S", "use kube32.tone"),
        ("ADCBlock TouchPad DAC", "use Pin, ADC or PWM"),
        ("mem8 mem16 mem32 bootloader reset_cause wake_reason", "the node manages the chip"),
    ):
        if name in names.split():
            return _missing(f"a pod has no machine.{name}: {advice}")
    raise AttributeError(name)


def _missing(message: str) -> type:
    class Unavailable:
        def __init__(self, *arguments: object, **keywords: object) -> None:
            raise NotImplementedError(message)

    return Unavailable
