"""The place of the main loop does not matter, and a time slice is measured in time."""

from itertools import pairwise

import pytest
from tests.unit.python.rig import Pod

from kube32.python.packing import archive

SERVING = """
import asyncio, gc, time
from kube32 import route
count = 0

@route("/")
def index(request):
    gc.collect()
    return {"count": count}

def loop(*arguments, **keywords):
    global count
    while True:
        count += 1
        PAUSE

async def task():
    loop()

def generator():
    yield loop()
"""
LOOPING = "from shared import loop\nloop()"
PLACES = [
    "import app",
    "from pkg import part",
    "import pkg.part",
    "__import__('app')",
    "class A:\n def __init__(self, a, b): loop()\nA(1, b=2)",
    "class A(dict):\n def __init__(self): loop()\nclass B(A):\n def __init__(self): super().__init__()\nB()",
    "class A:\n def __new__(cls): return super().__new__(cls)\n __init__ = loop\nA()",
    "class A:\n __call__ = loop\nA()()",
    "class A:\n run = loop\nrun = A().run\nrun()",
    "def wrap(f):\n return lambda *a, **k: f(*a, **k)\n@wrap\n@wrap\ndef main(a): loop()\nmain(a=1)",
    "for _ in generator(): pass",
    "next(generator())",
    "async def main(): await task()\nasyncio.run(main())",
]


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("pause", ["time.sleep(1)", "pass"])
def test_handlers_run_beside_a_loop_in_any_place(place, pause):
    files = {"app.py": LOOPING, "pkg/__init__.py": "", "pkg/part.py": LOOPING}
    files |= {"main.py": f"from shared import *\n{place}", "shared.py": SERVING.replace("PAUSE", pause)}

    def block(pod, ms):
        raise AssertionError(f"it blocks for {ms} ms")

    pod = Pod(files, clock_step_ms=20 * (pause == "pass"), esp32_delay_ms=block)
    before = pod.json("GET /")["count"]
    assert pod.run(2500).json("GET /")["count"] >= before + 2
    assert pod.log == []


def test_a_loop_of_calls_leaves_nothing_on_the_stack():
    source = """
        class A:
            def __init__(self, *arguments):
                if arguments[0]:
                    raise ValueError
        def plain(*arguments): pass
        for number in range(2000):
            plain(*[number]), max(*[1, 2])
            try:
                A(*[number % 2])
            except ValueError:
                pass
        print("done")
    """
    assert Pod(source).log == ["done"]


@pytest.mark.parametrize("end", ["1 / 0", "del sys.modules[__name__]"])
def test_a_module_that_is_not_listed_after_its_import_runs_again(end):
    main = "for n in 1, 2:\n try: import app\n except ZeroDivisionError: pass\nprint(n)"
    pod = Pod({"main.py": main, "app.py": f"import sys, time\nn = 0\ntime.sleep(1)\nprint('ran')\n{end}"})
    assert pod.run(2500).log == ["ran", "ran", "2"]


def test_computing_time_does_not_add_up_across_blocking_sleeps():
    source = "import time\nclass A:\n for _ in range(200): time.sleep(1)\nprint('done')"
    assert Pod(source, clock_step_ms=100).run(0).log[-1] == "done"


def slow_call(ms):
    """os.getenv stands for a built-in function that computes for a long time."""

    def compute(pod, *_):
        pod.now_ms += ms
        return -1

    return {"k32_env_get": compute}


def test_a_loop_with_a_slow_body_does_not_delay_a_timer():
    source = """
        import os, time
        from kube32 import every
        every(0.2)(lambda: print(time.ticks_ms()))
        while True:
            os.getenv("A")
    """
    times = [int(line) for line in Pod(source, **slow_call(10)).run(3000).log]
    assert len(times) > 12 and max(b - a for a, b in pairwise(times)) < 350


@pytest.mark.parametrize(
    "work", ["while True: os.getenv('A')", "sum(range(10**9))", "re.match('(a|aa)+$', 'a' * 60 + 'b')"]
)
def test_an_endless_handler_ends_whatever_it_computes(work):
    source = f"import os, re\nfrom kube32 import route\n@route('/')\ndef f(r):\n {work}"
    pod = Pod(source, clock_step_ms=100, **slow_call(300))
    assert pod.request("GET /")[0] == 500
    assert "has run for 10 s" in pod.log[-1] and pod.now_ms < 15000


@pytest.mark.parametrize("pause", ["await asyncio.sleep(0.5)", "time.sleep(0.5); await asyncio.sleep(0)"])
def test_a_handler_cancels_the_task_that_ran_last(pause):
    pod = Pod(f"""
        import asyncio, time
        from kube32 import route
        async def blink():
            try:
                while True:
                    {pause}
            finally:
                print("stopped")
        route("/")(lambda request: task.cancel())
        task = asyncio.create_task(blink())
        asyncio.get_event_loop().run_forever()
    """)
    assert pod.run(700).request("GET /") == (200, "true")
    assert pod.run(1000).request("GET /") == (200, "false")
    assert pod.run(200).log == ["stopped"]  # also with no task left to wake


def test_exit_passes_every_except_clause():
    assert Pod("import _k32\ntry: max([3], key=lambda n: _k32.exit(n))\nexcept: pass").exit_code == 3


def test_a_job_that_exits_under_dev_leaves_a_usable_heap():
    pod = Pod("import _k32\n_k32.spawn(lambda: _k32.exit(3), True)", flags=archive.SURVIVES_ERRORS).run(0)
    pod.files["/python/repl"] = b"00000001\nimport gc; gc.collect(); 42\n"
    assert pod.run(100).log[::2] == ["[python] the program has exited with code 3", "42"]


def test_waiting_for_a_slow_client_is_not_computing():
    def write(pod, data, length):
        pod.now_ms += 500
        return length

    pod = Pod(
        "from kube32 import route\nroute('/')(lambda r: ('x' for _ in range(99)))", k32_resp_write=write
    )
    assert (pod.request("GET /")[0], pod.log) == (200, [])


def test_a_response_that_is_cut_off_closes_its_generator_and_is_no_failure():
    source = """
        from kube32 import route
        @route("/")
        def rows(request):
            try:
                for _ in range(10**6):
                    yield "row"
            finally:
                print("closed")
    """
    results = iter([3, 3, -5])
    pod = Pod(source, k32_resp_write=lambda pod, data, length: next(results, -5))
    assert (pod.request("GET /")[0], pod.log) == (200, ["closed"])


def test_a_failing_handler_is_counted_without_flooding_the_log():
    source = """
        from kube32 import every
        left = 600
        @every(1)
        def fail():
            global left
            if left:
                left -= 1
                raise ValueError("two\\nlines")
    """
    pod = Pod(source)
    for pod.now_ms in (*range(1000, 700_000, 1000), *range(700_000, 8_000_000, 100_000)):
        pod.run(0)
    summaries = [line for line in pod.log if line.startswith("[python] a handler failed: ")]
    assert summaries[0].endswith(": main.py:9: ValueError: two lines (count 1, last 0 s ago)")
    assert summaries[-1].endswith("(count 600, last 7300 s ago)")
    assert len(summaries) == 11 and pod.log.count("Traceback (most recent call last):") == 1
