"""Each route makes one kind of transfer, and responds with the result or the error, and the milliseconds taken."""

import time

from machine import I2C, SPI, UART, Pin

from kube32 import route

i2c = I2C(0, sda=Pin(8), scl=Pin(9))
spi = SPI(1, baudrate=100_000, sck=Pin(12), mosi=Pin(11), miso=Pin(13))
chip_select = Pin(10, Pin.OUT, value=1)
uart = UART(1, 9600, tx=17, rx=18, timeout=500)


def timed(transfer):
    begun = time.ticks_ms()
    try:
        result = list(transfer() or b"")
    except OSError as error:
        result = error.errno
    return {"result": result, "ms": time.ticks_diff(time.ticks_ms(), begun)}


def read_gauge():
    return i2c.readfrom_mem(0x55, 4, 2)


def read_frame():
    chip_select(0)
    spi.write(b"\x20")
    data = spi.read(70)
    chip_select(1)
    return data


def ask_modem():
    uart.write(b"A" * 192)  # 200 ms, and more than the FIFO holds
    return uart.readline()


at_start = timed(read_gauge)
route("/start")(lambda request: at_start)
route("/scan")(lambda request: timed(i2c.scan))
route("/i2c")(lambda request: timed(read_gauge))
route("/spi")(lambda request: timed(read_frame))
route("/uart")(lambda request: timed(ask_modem))
route("/line")(lambda request: timed(uart.readline))


@route("/insist")
def insist(request):
    while not isinstance(timed(read_gauge)["result"], list):
        pass
    return "done"
