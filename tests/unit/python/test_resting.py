"""A program skips its ticks also after a handler has failed, and while its sockets are not waited for."""

from tests.unit.python.rig import Pod


def ticked(program, ms, **functions):
    """Ticks as a node does. Returns the time and the text of each line of the log, and the number of ticks."""
    hints, lines, ticks = [], [], 0
    pod = Pod(
        program,
        env={"K32_IDLE_TICKS": "1"},
        k32_idle_until=lambda _, at_ms: hints.append(at_ms),
        k32_log=lambda pod, *text: lines.append((pod.now_ms, pod.text(*text))),
        **functions,
    )
    while pod.now_ms < ms:
        hints.clear()
        step = 10 if pod.call("k32_tick", 0) else 100
        ticks += 1
        pod.now_ms += step
        while hints and pod.now_ms < hints[-1]:
            pod.now_ms += step
    return lines, ticks


def test_a_failure_wakes_the_program_only_for_its_summaries():
    program = """
        from kube32 import after
        for seconds in (1, 2):
            after(seconds, lambda: 1 / 0)
    """
    lines, ticks = ticked(program, 2_000_000)
    summaries_s = [at_ms // 1000 for at_ms, text in lines if "(count " in text]
    assert summaries_s == [1, 11, 1811]
    assert ticks < 20


def test_a_program_with_sockets_rests_during_a_plain_sleep():
    lines, ticks = ticked("import socket, time\nwhile True: time.sleep(20); print('awake')", 61_000)
    assert [at_ms // 1000 for at_ms, _ in lines] == [20, 40, 60]
    assert ticks < 20


def test_a_thread_that_waits_for_a_socket_gets_every_tick():
    lines, _ = ticked(
        "import socket\nsocket.socket().connect(('192.0.2.1', 80))\nprint('connected')",
        2000,
        k32_net_connect=lambda *_: 0,
        k32_net_close=lambda *_: 0,
        k32_net_status=lambda pod, _, mask: mask if pod.now_ms >= 1000 else 0,
    )
    assert lines == [(1000, "connected")]
