"""Code that waits neither hangs the pod nor hides what it has printed."""

import textwrap

import pytest
from tests.unit.python.packed_rig import start
from tests.unit.python.project_rig import project
from tests.unit.python.rig import Pod

LOCKED = """
    import _thread, time, kube32
    lock = _thread.allocate_lock()
    @kube32.route("/")
    def page(request):
        with lock:
            return "free"
    def hold():
        with lock:
            time.sleep(30)
"""


def locked(tmp_path, rest):
    def delay(pod, ms):
        pod.now_ms += ms
        assert pod.now_ms < 20_000, "the pod hangs"

    return start(project(tmp_path / "app", textwrap.dedent(LOCKED) + rest), esp32_delay_ms=delay)


@pytest.mark.parametrize("thread", ["", "_thread.start_new_thread(time.sleep, (99,))\n"])
def test_a_handler_raises_at_once_for_the_lock_of_the_main_program(tmp_path, thread):
    pod = locked(tmp_path, thread + "hold()")
    before_ms = pod.now_ms
    assert (pod.request("GET /")[0], pod.now_ms) == (500, before_ms)
    assert pod.log[-1].startswith("RuntimeError: the main program holds the lock")
    assert pod.run(30_000).request("GET /") == (200, "free")


def test_a_handler_gives_up_on_a_thread_that_keeps_the_lock(tmp_path):
    pod = locked(tmp_path, "_thread.start_new_thread(hold, ())")
    assert pod.request("GET /")[0] == 500
    assert pod.log[-1].startswith("RuntimeError: the lock was not released within 5 s")
    assert pod.run(30_000).request("GET /") == (200, "free")


def test_each_thread_has_its_own_identity(tmp_path):
    rest = "print(_thread.start_new_thread(lambda: print(_thread.get_ident()), ()), _thread.get_ident())"
    assert locked(tmp_path, rest).log == ["2 1", "2"]


@pytest.mark.parametrize("wait", ["time.sleep(60)", "while True: pass"])
def test_an_unfinished_line_reaches_the_log_within_two_seconds(wait):
    pod = Pod(f"import time\ntime.sleep(1)\nprint('waiting', end='')\n{wait}", clock_step_ms=1)
    assert pod.run(1500).log == []
    assert pod.run(1400).log == ["waiting"]


def test_an_unfinished_line_precedes_a_long_sleep_that_blocks():
    seen = []
    main = "import time\nmax([1], key=lambda _: (time.sleep(9), print('waiting', end=''), time.sleep(9)))"
    Pod(main, esp32_delay_ms=lambda pod, ms: seen.append(pod.log[-1:]))
    assert seen[-1] == ["waiting"]


def test_the_parts_of_a_line_stay_together_through_a_short_sleep():
    assert Pod("import time\nprint('a', end='')\ntime.sleep(1)\nprint('b')").run(3000).log == ["ab"]


STAGES = """
    import time
    class Stage:
        def __init__(self, before):
            self.before = before
        @property
        def value(self):
            return self.before.value + 1 if self.before else %s
    stage = None
    for _ in range(20):
        stage = Stage(stage)
    try:
        print(stage.value)
    except ZeroDivisionError:
        print("raised")
"""


@pytest.mark.parametrize(("first", "result"), [("1", "20"), ("1 // 0", "raised")])
def test_twenty_properties_can_nest(first, result):
    assert Pod(STAGES % first).log == [result]


def test_a_sleep_in_a_property_suspends_the_program():
    pod = Pod(STAGES % "time.sleep(1) or 1")
    assert (pod.log, pod.now_ms) == ([], 0)
    assert pod.run(1100).log == ["20"]
