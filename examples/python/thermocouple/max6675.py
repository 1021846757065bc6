"""A type K thermocouple on a MAX6675, which sends 16 bits over SPI whenever it is selected."""

from machine import SPI, Pin

from kube32 import driver

IS_OPEN = 0x04

select = Pin(driver.pin("cs"), Pin.OUT, value=1)
spi = SPI(1, 1_000_000, sck=driver.pin("sck"), miso=driver.pin("miso"))


@driver.readings(temperature_c="C")
def read() -> dict:
    select.off()
    word = int.from_bytes(spi.read(2), "big")
    select.on()
    if word & IS_OPEN:
        raise OSError("the thermocouple is not connected")
    return {"temperature_c": (word >> 3) / 4}
