"""`asyncio.to_thread` and async routes, with which a call to the node holds nothing else."""

import textwrap

import pytest
from tests.unit.python.http_rig import MAY_WAIT
from tests.unit.python.packed_rig import notes, pod_text, start
from tests.unit.python.project_rig import project

from kube32.project.python import programs

pytestmark = pytest.mark.tier("medium")
OK = b"HTTP/1.1 200 OK\r\n\r\n"
REPORT = [OK + b'{"ok": true, "readings": {"on": true}}', b""]
COUNTING = """
import asyncio, kube32, requests, time
turns = {"task": 0, "every": 0}
def count(name):
    turns[name] += 1
kube32.every(0.1)(lambda: count("every"))
async def measured(function, *arguments, **keywords):
    before = dict(turns)
    result = await asyncio.to_thread(function, *arguments, **keywords)
    return result, sorted(name for name in turns if turns[name] >= before[name] + 8)
async def blink():
    while True:
        count("task")
        await asyncio.sleep_ms(50)
"""


@pytest.fixture
def read(tmp_path):
    return lambda main, head=COUNTING: project(tmp_path / "app", head + textwrap.dedent(main))


def responding_at(ms, response):
    def delay(pod, step_ms):
        pod.now_ms += step_ms
        for exchange in pod.exchanges.values():
            if pod.now_ms >= ms and not exchange.incoming:
                exchange.incoming += response

    return {"answer": lambda _: [], "esp32_delay_ms": delay}


@pytest.mark.parametrize(
    ("call", "shown"),
    [
        ("requests.get, 'http://a/', timeout=9", "result.json()['readings']"),
        ("kube32.Device('a.b.c').read", "result"),
    ],
)
def test_tasks_timers_and_routes_run_while_a_task_awaits_a_call(read, call, shown):
    wanted = read(f"""
        kube32.route("/")(lambda request: "served")
        async def main():
            asyncio.create_task(blink())
            result, ran = await measured({call})
            print({shown}, ran)
        asyncio.run(main())
    """)
    pod = start(wanted, answer=lambda _: []).run(1000)
    assert (pod.request("GET /"), pod.log) == ((200, "served"), [])
    next(iter(pod.exchanges.values())).incoming += REPORT
    assert pod.run(50).log == ["{'on': True} ['every', 'task']"]


def test_a_plain_call_in_a_task_is_one_step_and_gets_a_note(read):
    """Otherwise `clear` would drop the samples that the other task had added during the call."""
    wanted = read("""
        async def main():
            asyncio.create_task(blink())
            await asyncio.sleep_ms(10)
            before = turns["task"]
            requests.post("http://a/", json=turns)
            print(turns["task"] - before)
        asyncio.run(main())
    """)
    pod = start(wanted, answer=lambda _: []).run(1000)
    next(iter(pod.exchanges.values())).incoming += REPORT
    assert pod.run(300).log == ["0"]
    assert "await asyncio.to_thread(requests.post, ...)" in notes(wanted)


def test_the_thread_has_the_stack_for_a_redirect_and_for_an_error(read):
    wanted = read("""
        async def main():
            try:
                await asyncio.to_thread(requests.post, "http://a.example/", json=1, auth=("a", "b"))
            except OSError as error:
                print(*error.args)
        asyncio.run(main())
    """)
    responses = [[b"HTTP/1.1 307 Moved\r\nLocation: ../b\r\n\r\n", b""], [-110]]
    pod = start(wanted, answer=lambda _: responses.pop(0))
    assert pod.log == ["110 the server was silent for too long"]


def test_calls_take_turns_and_a_cancelled_one_runs_to_its_end(read):
    wanted = read("""
        def slowly(name):
            time.sleep(1)
            print(name)
            return name
        async def main():
            try:
                await asyncio.wait_for(asyncio.to_thread(slowly, "a"), 0.1)
            except asyncio.TimeoutError:
                print("timeout")
            print(await asyncio.gather(asyncio.to_thread(slowly, "b"), asyncio.to_thread(slowly, "c")))
        asyncio.run(main())
    """)
    assert start(wanted).run(4000).log == ["timeout", "a", "b", "c", "['b', 'c']"]


def test_it_raises_while_the_programs_own_thread_runs_and_shares_its_locks(read):
    wanted = read("""
        import _thread
        lock = _thread.allocate_lock()
        def locked():
            with lock:
                return "free"
        async def main():
            _thread.start_new_thread(time.sleep, (1,))
            try:
                await asyncio.to_thread(locked)
            except RuntimeError as error:
                print(error)
            await asyncio.sleep(2)
            lock.acquire()
            waiting = asyncio.create_task(asyncio.to_thread(locked))
            await asyncio.sleep(1)
            lock.release()
            print(await waiting)
        asyncio.run(main())
    """)
    log = start(wanted).run(4000).log
    assert log == ["to_thread needs the second thread, but start_new_thread has taken it", "free"]


def test_a_function_for_the_thread_gets_its_grants(read):
    main = "import asyncio, kube32\nasyncio.run(asyncio.to_thread(kube32.led, 0xFF))"
    assert "hardware.kube32.io/led" in pod_text(read(main, head=""))


def test_tasks_and_timers_run_while_an_async_route_awaits_a_call(read):
    wanted = read("""
        @kube32.route("/<name>")
        async def page(request, name):
            response, ran = await measured(requests.get, "http://a/")
            return [name, response.text, ran], 201
        asyncio.run(blink())
    """)
    pod = start(wanted, **responding_at(1500, [OK + b"late", b""]))
    assert (pod.request("GET /x"), pod.log) == ((201, '["x", "late", ["every", "task"]]'), [])
    assert not next(iter(pod.exchanges.values())).flags & MAY_WAIT  # a freeze waits for the route


def test_an_async_route_ends_in_each_way(read):
    wanted = read("""
        from kube32 import route
        @route("/<way>", methods=["POST"])
        async def page(request, way):
            if way == "stuck":
                try:
                    await asyncio.sleep(60)
                finally:
                    print("cancelled")
            return 1 / request.json()
        asyncio.run(blink())
    """)
    pod = start(wanted)
    began_ms = pod.now_ms
    assert pod.request("POST /stuck") == (504, "The route has not returned within 8 s\n")
    assert 8000 <= pod.now_ms - began_ms < 8100 and pod.run(100).log[-1] == "cancelled"
    assert pod.request("POST /now", b"x") == (400, "the body is not JSON\n")
    assert pod.request("POST /now", b"0")[0] == 500 and "ZeroDivisionError" in pod.log[-1]
    began_ms = pod.now_ms
    assert (pod.request("POST /now", b"2"), pod.now_ms) == ((200, "0.5"), began_ms)


def test_an_async_route_needs_the_loop(read):
    pod = start(read("@kube32.route('/')\nasync def page(request): pass", head="import asyncio, kube32\n"))
    assert pod.request("GET /")[0] == 500 and "needs asyncio.run()" in pod.log[-1]


def test_the_default_memory_holds_an_async_route_with_a_call(read):
    wanted = read("""
        @kube32.route("/")
        async def page(request):
            return str(len((await asyncio.to_thread(requests.get, "http://a/")).content))
        asyncio.run(blink())
    """)
    kib = int(programs.default_memory(wanted.program.script.program, is_device=False).removesuffix("Ki"))
    pod = start(wanted, memory=kib << 10, answer=lambda _: [OK + b"x" * 8192, b""])
    assert [pod.request("GET /") for _ in range(5)] == [(200, "8192")] * 5
