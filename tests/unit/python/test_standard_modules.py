"""The standard modules and literals give the results of MicroPython on an ESP32."""

import math
import random
import re
import struct
import zlib

import pytest
from tests.unit.python import small_board, upstream
from tests.unit.python.rig import Pod, packed

from kube32.python.packing import archive

pytestmark = pytest.mark.tier("medium")


def single(value):
    return struct.unpack("f", struct.pack("f", value))[0]


def floats(expression):
    source = f"import math, struct\nfor x in {expression}: print(struct.pack('f', x).hex())"
    return [struct.unpack("f", bytes.fromhex(line))[0] for line in Pod(source, memory=256 << 10).log]


def test_a_float_literal_is_the_nearest_float():
    dice = random.Random(1)
    texts = [f"{dice.uniform(-180, 180):.7f}" for _ in range(150)] + [f"{2**n}.0" for n in range(20, 41)]
    texts += [f"{dice.uniform(1, 3):.8f}e{n}" for n in range(-45, 39)]
    expected = [single(float(text)) for text in texts]
    assert floats(f"[{', '.join(texts)}]") == floats(f"map(float, {texts})") == expected


POSITIVE = [1e-30, 1e-6, 0.01, 0.3, 0.99, 1.5, 1.99, 2.01, 3.7, 8.5, 30.25]
SIGNED = [*POSITIVE, *(-x for x in POSITIVE)]
ARGUMENTS = {
    **dict.fromkeys(("expm1", "sinh", "cosh", "tanh", "erf", "erfc", "gamma", "lgamma"), SIGNED),
    **dict.fromkeys(("sin", "cos", "tan", "asinh"), (*SIGNED, math.pi, 1e5, -1e20, 3e38)),
    **dict.fromkeys(("log2", "log10"), (*POSITIVE, 1, 3e38)),
    "acosh": [1, 1.0001, 2, 3e38],
    "atanh": [x for x in SIGNED if abs(x) < 1],
}


@pytest.mark.parametrize("name", ARGUMENTS)
def test_a_math_function_is_as_precise_as_a_float(name):
    arguments = [single(x) for x in ARGUMENTS[name]]
    expected = [getattr(math, name)(x) for x in arguments]
    assert floats(f"map(math.{name}, {arguments})") == pytest.approx(expected, rel=4e-7, abs=1e-44)


def test_the_matcher_agrees_with_cpython():
    dice = random.Random(2)
    atoms, repeats = (
        ["a", "b", ".", "[ab]", "[^a]", r"\d", "(a|b1)", "(ab?)"],
        ["", "", "*", "+", "?", "*?", "+?"],
    )
    cases = [
        (
            "".join(dice.choice(atoms) + dice.choice(repeats) for _ in range(3)) + dice.choice(["", "$"]),
            "".join(dice.choices("aab1", k=dice.randrange(20))),
        )
        for _ in range(400)
    ]
    source = (
        f"import re\nfor p, t in {tuple(cases)}: print((m := re.search(p, t)) and (m.group(0), m.groups()))"
    )
    expected = [str((m := re.search(*case)) and (m[0], m.groups())) for case in cases]
    assert Pod(source, memory=256 << 10).log == expected


@pytest.mark.parametrize(
    "data", [b"a", bytes(9000), random.Random(3).randbytes(40000) + b"abc" * 3000], ids=len
)
def test_each_kind_of_compressed_block_is_loaded(data):
    assert Pod(f"import binascii\nprint(binascii.crc32({data}))", memory=256 << 10).log == [
        str(zlib.crc32(data))
    ]


def test_the_common_names_exist():
    source = """
        import math, micropython, os
        from utime import *
        from uasyncio import *
        micropython.alloc_emergency_exception_buf(100)
        micropython.schedule(print, (ticks_ms(), create_task.__name__, math.log10(1000) == 3, os.uname().release))
        micropython.mem_info()
    """
    first, second = Pod(source).log
    assert (first, second[:10]) == ("(0, 'create_task', True, '1.25.0')", "GC: total:")


def test_time_counts_without_a_time_server():
    pod = Pod(
        "import time\nwhile time.time() < 3: time.sleep(1)\nprint('done')", k32_unix_time_ms=lambda pod: 0
    )
    assert pod.run(3000).log == ["done"]


def test_a_short_sleep_is_not_rounded_up():
    readings = iter(range(0, 10**6, 10))
    source = "import time\ntime.sleep_us(2050)\nprint(time.ticks_us())"
    pod = Pod(source, esp32_get_time_us=lambda pod: pod.now_ms * 1000 + next(readings))
    assert pod.log == ["2060"]


def test_tasks_take_fair_turns():
    def clock(pod):
        pod.now_ms += 0.5
        return int(pod.now_ms)

    # CPython is no reference here, because it misses a turn on a busy computer.
    # Within 450 ms, task 2 works every 100 ms and task 3 every 180 ms.
    first_turns = ["start 1", "start 2", "work 2", "start 3", "work 3", "start 4"]
    later_turns = ["work 2", "work 3", "work 2", "work 2", "work 3", "work 2"]
    log = Pod(upstream.files()["extmod/asyncio_fair.py"], k32_time_ms=clock).run(1000).log
    assert log == [f"task {turn}" for turn in first_turns + later_turns] + ["finish"]


def test_rename_replaces_a_file(tmp_path):
    source = """
        def write(path, text):
            with open(path, "w") as file:
                file.write(text)
        write("new", "whole"), write("kept", "wh")
        import os
        os.rename("new", "kept")
        os.rename("kept", "./kept")
        os.rename("kept", "/data/kept")
        try:
            os.rename("kept", "no/folder")
        except OSError:
            print("refused")
        os.rename("kept", "last")
        print(sorted(os.listdir()), min(os.ilistdir()), open("last").read())
    """
    with small_board.runner(tmp_path) as run:
        log = run(packed(source, archive.EXITS_AT_END).decode())
    assert log == ["refused", "['last', 'pycode'] ('last', 32768, 0, 5) whole"]
