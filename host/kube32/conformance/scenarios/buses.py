"""I2C buses and UARTs that a pod sets up while it runs."""

from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.remote_calls import BUFFER, FUNCTIONS, HEAD, MEMORY
from kube32.conformance.session import OCTETS
from kube32.contract import ABI
from kube32.model.hardware.parts import from_option

_PERM, _INVAL, _BADF, _BUSY, _FAULT, _TIMEOUT = (
    ABI.errors[f"K32_ERR_{name}"] for name in ("PERM", "INVAL", "BADF", "BUSY", "FAULT", "TIMEOUT")
)
_NONE, _DEPLOYED = ABI.constants["K32_PIN_NONE"], ABI.constants["K32_PIN_DEPLOYED"]
_EVEN, _ODD = ABI.constants["K32_UART_EVEN"], ABI.constants["K32_UART_ODD"]


@on_each_board()
async def uart_setup(b: Bench) -> None:
    """A port takes any of the pod's pins, and a crash restores the deployed wiring."""
    await b.start("a", "esp32.io/uart-1", uart_1="tx=1,rx=2,baud=9600")
    await b.put("uart/1", b"hello")
    for result, function, *arguments in (
        (9600, "setup", 1, _DEPLOYED, 2, 0, 0, _NONE, 0),
        (_PERM, "setup", 2, 1, 2, 0, 0, _NONE, 0),
        (_PERM, "setup", 1, 1, 2, 0, 0, 4, 0),
        (_PERM, "setup", 1, 257, 2, 0, 0, _NONE, 0),
        (_INVAL, "setup", 1, 1, 1, 0, 0, _NONE, 0),
        (_INVAL, "setup", 1, 1, 2, 1, 0, _NONE, 0),
        (_INVAL, "setup", 1, 1, 2, 0, _EVEN | _ODD, _NONE, 0),
        (_INVAL, "setup", 1, 1, 2, 0, 0, _NONE, 65536),
        (_FAULT, "receive", 1, MEMORY, 1, 0),
        (_INVAL, "receive", 1, BUFFER, 1, 1001),
        (5, "receive", 1, BUFFER, 0, 0),
        (2, "receive", 1, BUFFER, 2, 0),
        (3, "receive", 1, BUFFER, 99, 1000),
        (0, "receive", 1, BUFFER, 99, 5),
        (19200, "setup", 1, 2, _NONE, 19200, _EVEN, 1, 2048),
        (_BADF, "receive", 1, BUFFER, 1, 0),
    ):
        await b.expect(result, "a", f"k32_uart_{function}", *arguments)
    await b.expect(2, "a", "esp32_uart_write", 1, BUFFER, 2)
    await b.expect_pin(1, mode="uart")
    wanted = {"tx": 2, "rx": _NONE, "direction": 1, "baud": 19200, "format": _EVEN, "buffer": 2048}
    b.s.expect("settings of the port", (await b.remote.state())["uartSettings"], {"1": wanted})
    trap = HEAD.pack(len(FUNCTIONS), *[0] * 7) + bytes(MEMORY - BUFFER)
    await b.s.send("POST", b.s.path("Pod", "a", "proxy") + "/", trap, OCTETS)
    wanted = {"tx": 1, "rx": 2, "direction": _NONE, "baud": 9600, "format": 0, "buffer": 1024}
    await b.s.until(
        "the deployed wiring", b.remote.state, lambda state: state.get("uartSettings") == {"1": wanted}
    )


@on_each_board()
async def i2c_setup(b: Bench) -> None:
    """Pins pass between GPIO, I2C and 1-Wire. A shared bus does not change."""
    await b.plug(from_option("ssd1306,ds18b20:1,ds18b20:1"))
    await b.start("a", "esp32.io/i2c-bus-0 esp32.io/gpio-1 esp32.io/gpio-2", i2c_bus_0="wired=0")
    for result, function, *arguments in (
        (_BADF, "esp32_i2c_write", 0, 0x3C, 0, 0),
        (0, "k32_i2c_setup", 0, _DEPLOYED, _DEPLOYED, 0),
        (_PERM, "k32_i2c_setup", 0, 8, 9, 0),
        (_INVAL, "k32_i2c_setup", 0, 1, _NONE, 0),
        (_INVAL, "k32_i2c_setup", 0, 1, 2, 999),
        (0, "k32_pwm_set", 1, 1000, 1),
        (1000, "k32_i2c_setup", 0, 1, 2, 1000),
        (_TIMEOUT, "esp32_i2c_write", 0, 0x3C, BUFFER, 32),  # too slow for one load of the controller's FIFO
        (100000, "k32_i2c_setup", 0, 1, 2, 100000),
        (100000, "k32_i2c_setup", 0, 1, 2, 0),
        (400000, "k32_i2c_setup", 0, 2, 1, 400000),
        (_PERM, "esp32_gpio_write", 1, 1),
        (_PERM, "k32_bus_release", 4),
    ):
        await b.expect(result, "a", function, *arguments)
    await b.expect_pin(1, mode="i2c")
    await b.expect(3, "a", "esp32_i2c_write", 0, 0x3C, BUFFER, 3, data=b"\x00\xad\x30")
    await b.expect(0, "a", "k32_bus_release", 2)
    await b.expect(2, "a", "k32_onewire_transfer", 1, 1, BUFFER, 1, BUFFER, 2, data=b"\x33")
    b.s.expect("the ROM codes of two thermometers at once", b.buffer[:2], b"\x28\xfe")
    await b.delete("a")
    await b.start("b", i2c_device="addr=0x3c,sda=1,scl=2")
    for result, *arguments in ((100000, 1, 2, 400000), (_BUSY, 2, 1, 0), (_BUSY, 1, 2, 10000)):
        await b.expect(result, "b", "k32_i2c_setup", 0, *arguments)
