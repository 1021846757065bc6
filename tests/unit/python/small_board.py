"""Runs programs in the firmware's interpreter, with the call stack of a Cardputer and a fake clock."""

import subprocess
from contextlib import contextmanager
from urllib.parse import quote

from bench.python import logs_of, session
from tests.support.builds import build

from kube32.contract import limits_for

MEMORY = 128 << 10
STACK = limits_for("board").pod_stack_bytes


@contextmanager
def runner(folder, stack=STACK):
    """Yields a function that runs a packed program until it exits, and returns its log. A trap is the last line."""
    start = session(folder, [""], MEMORY, stack).read_text().splitlines()[0]
    command = [build("native", target="k32core") / "k32core", "script", "-"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as core:

        def ask(line):
            print(line, file=core.stdin, flush=True)
            return core.stdout.readline().strip()

        def run(program):
            for line in (start, f"put pycode {quote(program)}", "time 0"):
                assert ask(line) == "ok"
            answer, now_ms = ask("begin"), 0
            while answer.startswith(("ok", "waits time")) and now_ms < 20000:
                if answer.startswith("waits"):
                    now_ms += int(answer.split()[-1])
                    answer = ask("go")
                else:
                    now_ms += 100 if answer == "ok" and now_ms else 5
                    ask(f"time {now_ms}")
                    answer = ask("tick")
            return logs_of(ask("said"))[0] + [answer] * (not answer.startswith("exit"))

        yield run
