"""Suspension, errors and limits: a program can fail, but it cannot keep its pod from returning to the node."""

import pytest
from tests.unit.python.rig import Pod, packed

from kube32.python.packing import archive

COUNTER = """
    import time
    from kube32 import route
    count = 0

    @route("/")
    def index(request):
        return {"count": count}

    def pause():
        time.sleep(1)

    while True:
        count += 1
        pause()
"""


def test_a_loop_sleeps_between_calls():
    pod = Pod(COUNTER)
    assert pod.now_ms == 0
    assert pod.run(5500).json("GET /") == {"count": 6}
    assert pod.log == []


@pytest.mark.parametrize("body", ["pass", "time.sleep_ms(1)", "(lambda: [count for _ in range(9)])()"])
def test_a_loop_without_a_long_sleep_is_preempted(body):
    pod = Pod(COUNTER.replace("        pause()", f"        {body}"), clock_step_ms=50)
    before = pod.json("GET /")["count"]
    assert pod.run(300).json("GET /")["count"] > before > 0


def test_an_endless_handler_gets_an_exception_with_its_line():
    pod = Pod("from kube32 import route\n@route('/')\ndef f(r):\n    while True: pass", clock_step_ms=200)
    assert pod.request("GET /") == (500, "Internal Server Error\n")
    assert pod.log[-2:] == [
        '  File "main.py", line 4, in f',
        "RuntimeError: this code cannot be suspended, and has run for 10 s",
    ]
    assert pod.exit_code is None


def test_a_sleep_that_cannot_suspend_says_so_once():
    pod = Pod("import time\nlist(map(time.sleep, [0.5, 0.5]))")
    assert pod.now_ms == 1000
    assert len(pod.log) == 1 and "a sleep of 500 ms cannot suspend" in pod.log[0]


@pytest.mark.parametrize(
    ("source", "error"),
    [
        ("def f(): f()\nf()", "RuntimeError: pystack exhausted"),
        ("class A:\n    def __init__(self): A()\nA()", "RuntimeError: maximum recursion depth exceeded"),
        ("a = []\na.append(a)\nprint(len(repr(a)))", "RuntimeError: maximum recursion depth exceeded"),
        ("def f():\n    yield from f()\nlist(f())", "RuntimeError: maximum recursion depth exceeded"),
        ("a = []\nwhile True: a = [a, 1.5]", "MemoryError"),
    ],
)
def test_an_exhausted_stack_or_heap_is_a_python_error(source, error):
    pod = Pod(source)
    assert pod.exit_code == 1
    assert any(line.startswith(error) for line in pod.log), pod.log[-3:]
    advice = "[python] the pod's memory limit is 64Ki: raise --memory, or a Device's memory, to 128Ki"
    assert (advice in pod.log) == (error == "MemoryError")


def test_a_traceback_names_the_module_and_the_line():
    pod = Pod(
        {
            "main.py": "\nimport pkg.part\npkg.part.f()",
            "pkg/__init__.py": "",
            "pkg/part.py": "def f():\n    1 / 0",
        }
    )
    assert pod.log == [
        "Traceback (most recent call last):",
        '  File "main.py", line 3, in <module>',
        '  File "pkg/part.py", line 2, in f',
        "ZeroDivisionError: divide by zero",
    ]


@pytest.mark.parametrize(
    ("source", "flags", "code"),
    [
        ("", 0, None),
        ("", archive.EXITS_AT_END, 0),
        ("import sys; sys.exit(7)", 0, 7),
        ("1/0", archive.SURVIVES_ERRORS, None),
    ],
)
def test_the_end_of_the_main_program(source, flags, code):
    assert Pod(source, flags=flags).exit_code == code


def test_a_handler_wakes_an_asyncio_task():
    pod = Pod("""
        import asyncio
        from kube32 import on, route
        bell = asyncio.Event()

        @route("/")
        def ring(request):
            bell.set()

        @on("later")
        async def later(topic, payload):
            await asyncio.sleep(1)
            print(payload)

        async def main():
            while True:
                await bell.wait()
                bell.clear()
                print("rung")

        asyncio.run(main())
    """)
    assert pod.run(3000).request("GET /") == (204, "")
    assert pod.run(0).log == ["rung"]
    pod.event("later", b"x")
    assert pod.run(900).log == ["rung"]
    assert pod.run(200).log == ["rung", "b'x'"]


def test_an_async_handler_without_a_loop_is_reported():
    pod = Pod("from kube32 import every\n@every(1)\nasync def f(): pass").run(1000)
    assert pod.log[-1] == "RuntimeError: an async handler needs asyncio.run() in the main program"


def test_another_program_starts_with_an_empty_heap_and_no_open_files():
    pod = Pod("kept = [open('/python/code') for _ in range(2)]\nhoard = bytes(15000)")
    pod.files["/python/code"] = packed("print('kept' in globals(), len(bytes(15000)))")
    assert pod.run(100).log[-1] == "False 15000"
    assert pod.log[0] == archive.START_LINE + archive.id_of(pod.files["/python/code"].decode())
    assert pod.open == {}


def test_files_that_were_dropped_are_closed():
    assert Pod("for _ in range(20): open('/python/code').read(1)\nprint('ok')").log == ["ok"]


def test_repl_input_runs_once_in_the_main_module():
    pod = Pod(COUNTER)
    for text in (b"00000001\ncount = 40\n", b"00000002\ncount + 2\n"):
        pod.files["/python/repl"] = text
        pod.run(200)
    assert pod.log[2:] == ["[python] input 00000002", "42", "[python] end of input 00000002"]


@pytest.mark.parametrize(
    "damage", [lambda code: code[:40], lambda code: code[:16] + b"not base64!" * 9, lambda _: b"x"]
)
def test_a_damaged_program_is_an_error(damage):
    pod = Pod("")
    pod.files["/python/code"] = damage(packed(COUNTER))
    assert pod.run(100).exit_code == 1 and "Error" in pod.log[-1]


class FineClockPod(Pod):
    def k32_time_ms(self):
        return int(self.now_ms)


@pytest.mark.parametrize(
    ("sleep", "us"), [("sleep_ms(14)", 14000), ("sleep(0.0014)", 1400), ("sleep(0.0102)", 10200)]
)
def test_a_sleep_never_ends_early(sleep, us):
    source = f"""
        import time
        time.sleep_ms(20)
        start = time.ticks_us()
        time.{sleep}
        print(time.ticks_diff(time.ticks_us(), start))
    """
    pod = FineClockPod(source)
    pod.now_ms = 20.875
    while not pod.log:
        pod.call("k32_tick", 0)
        pod.now_ms += 0.125
    assert us <= int(pod.log[0]) < us + 1200


def _ticked(program, ms, *, skips):
    """Ticks as a node does. Returns the log and the number of ticks."""
    hints, ticks = [], 0
    env = {"K32_IDLE_TICKS": "1"} if skips else {}
    pod = Pod(program, env=env, k32_idle_until=lambda _, at_ms: hints.append(at_ms))
    while pod.now_ms < ms:
        hints.clear()
        step = 10 if pod.call("k32_tick", 0) else 100
        ticks += 1
        pod.now_ms += step
        while hints and pod.now_ms < hints[-1]:
            pod.now_ms += step
    return pod.log, ticks


@pytest.mark.parametrize(
    "waiting",
    [
        "while True: time.sleep(7.013); note()",
        "every(3.337)(note); Timer(0).init(period=9001, callback=note)",
        "async def main():\n  while True: await asyncio.sleep(4.561); note()\nasyncio.run(main())",
        "every(11)(lambda: print(time.ticks_ms(), end=''))",
    ],
)
def test_a_program_that_waits_skips_its_ticks_and_keeps_its_times(waiting):
    imports = "import asyncio, time\nfrom kube32 import every\nfrom machine import Timer\n"
    program = f"{imports}def note(*_): print(time.ticks_ms())\n{waiting}\n"
    (log, ticks), (usual_log, usual_ticks) = (_ticked(program, 60_000, skips=each) for each in (True, False))
    assert len(log) > 3 and log == usual_log
    assert ticks < usual_ticks / 5
