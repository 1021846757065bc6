"""`repl` can call the library functions that deploy has omitted from a driver."""

import asyncio
import textwrap

import pytest

from kube32.operations import repl
from kube32.python import program
from tests.devices.rig import Driver

SOURCE = """
    from kube32 import driver
    uart = driver.uart(0)
    driver.readings(n="count")(lambda: {"n": uart.write("?")})
"""


@pytest.mark.parametrize(
    ("statement", "result"),
    [
        ("driver.pin(name='pin') > 0", "True"),
        ("uart.txdone(), uart.readline()", "(True, None)"),
        ("uart.readinto(bytearray(2)), driver.update()", "(None, None)"),
    ],
)
def test_a_statement_brings_the_functions_that_it_names(tmp_path, statement, result):
    async def evaluate(source):
        device.log.clear()
        device.files["/python/repl"] = f"{next(numbers):08}\n{source}\n".encode()
        await asyncio.to_thread(device.run, 0.2)
        return device.log[1:-1]

    async def session():
        assert "AttributeError" in (await evaluate(statement))[-1]
        for _ in range(2):
            assert await evaluate(await repl._with_library(evaluate, [statement])) == [result]

    (tmp_path / "own.py").write_text(textwrap.dedent(SOURCE))
    device = Driver(SOURCE, code=program.read(tmp_path / "own.py").compact.packed().encode(), memory=60 << 10)
    numbers = iter(range(100))
    asyncio.run(session())
    assert device.request("GET /")["readings"] == {"n": 1}
