"""MicroPython's machine module, as far as the pod ABI has the hardware. Each name is loaded on first use."""

if False:  # for editors, and for deploy to pack the parts that a program names
    from ._analog import ADC as ADC
    from ._analog import PWM as PWM
    from ._dht import dht_readinto as dht_readinto
    from ._i2c import I2C as I2C
    from ._interrupts import disable_irq as disable_irq
    from ._interrupts import enable_irq as enable_irq
    from ._pin import Pin as Pin
    from ._pulse import time_pulse_us as time_pulse_us
    from ._signal import Signal as Signal
    from ._soft_i2c import SoftI2C as SoftI2C
    from ._spi import SPI as SPI
    from ._spi import SoftSPI as SoftSPI
    from ._strip import bitstream as bitstream
    from ._system import DAC as DAC
    from ._system import DEEPSLEEP as DEEPSLEEP
    from ._system import DEEPSLEEP_RESET as DEEPSLEEP_RESET
    from ._system import HARD_RESET as HARD_RESET
    from ._system import I2S as I2S
    from ._system import PWRON_RESET as PWRON_RESET
    from ._system import RTC as RTC
    from ._system import SLEEP as SLEEP
    from ._system import SOFT_RESET as SOFT_RESET
    from ._system import WDT as WDT
    from ._system import WDT_RESET as WDT_RESET
    from ._system import ADCBlock as ADCBlock
    from ._system import SDCard as SDCard
    from ._system import TouchPad as TouchPad
    from ._system import bootloader as bootloader
    from ._system import deepsleep as deepsleep
    from ._system import freq as freq
    from ._system import idle as idle
    from ._system import lightsleep as lightsleep
    from ._system import mem8 as mem8
    from ._system import mem16 as mem16
    from ._system import mem32 as mem32
    from ._system import reset as reset
    from ._system import reset_cause as reset_cause
    from ._system import sleep as sleep
    from ._system import soft_reset as soft_reset
    from ._system import unique_id as unique_id
    from ._system import wake_reason as wake_reason
    from ._timer import Timer as Timer
    from ._uart import UART as UART

# One string takes less of the pod's heap than a dict. All other names are in _system.
_PARTS = (
    "_pin Pin,_analog ADC PWM,_i2c I2C,_soft_i2c SoftI2C,_uart UART,_spi SPI SoftSPI,_timer Timer,_signal Signal,"
    "_pulse time_pulse_us,_strip bitstream,_dht dht_readinto,_interrupts disable_irq enable_irq"
)


def __getattr__(name: str) -> object:
    module = "_system"
    for part in _PARTS.split(","):
        if name in part.split():
            module = part.split()[0]
    if name.startswith("_"):
        raise AttributeError(name)
    try:
        value = getattr(__import__("machine." + module, None, None, True), name)
    except ImportError:
        raise AttributeError(name)
    globals()[name] = value
    return value
