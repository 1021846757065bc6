"""A fork of the server behaves as a new interpreter does."""

import asyncio
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from tests.support.waiting import poll

from kube32.system import processes
from kube32.system.forks.client import ForkServer

pytestmark = [
    pytest.mark.tier("medium"),
    pytest.mark.skipif(not processes.CAN_FORK, reason="only Linux forks"),
]

SERVER = """
import os
from kube32.system.forks.server import serve

def preload(command):
    if command[1:] == ["break the server"]:
        os._exit(1)
    import heavy

serve(preload)
"""
HEAVY = """
import os
importer = os.getpid()
"""
PROGRAM = """
import json, os, sys, heavy
facts = [sys.argv[1:], os.environ.get("COLOR"), os.getcwd(), os.getsid(0) == os.getpid()]
print(json.dumps([heavy.importer, facts]), flush=True)
sys.exit(int(sys.stdin.readline() or 3))
"""
OWNER = """
import asyncio, os, time
from kube32.system import processes
from kube32.system.forks.client import ForkServer

async def main():
    server = ForkServer("server")
    for number in (processes.KILL, 0):
        print((await server.start(["program"], os.environ, stdin=0, orphan_signal=number)).pid, flush=True)
    time.sleep(600)

asyncio.run(main())
"""


@pytest.fixture
def server(tmp_path, monkeypatch):
    for name, source in {"server": SERVER, "heavy": HEAVY, "program": PROGRAM, "broken": "1 / 0"}.items():
        (tmp_path / f"{name}.py").write_text(source)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    made = ForkServer("server")
    yield made
    made.close()


async def run(server, *command, **variables):
    process = await server.start(command, os.environ | variables, output=subprocess.PIPE)
    output = await process.stdout.read()
    return await process.wait(), output


def is_running(pid):
    try:
        return bool(Path(f"/proc/{pid}/cmdline").read_bytes())
    except OSError:
        return False


@pytest.mark.parametrize("can_fork", [True, False])
async def test_each_program_has_its_own_arguments_environment_and_folder(
    server, tmp_path, monkeypatch, can_fork
):
    monkeypatch.setattr(processes, "CAN_FORK", can_fork)
    importers = set()
    for name, variables in (("first", {"COLOR": "red"}), ("second", {})):
        (tmp_path / name).mkdir()
        monkeypatch.chdir(tmp_path / name)
        code, output = await run(server, "program", name, **variables)
        importer, facts = json.loads(output)
        assert (code, facts) == (3, [[name], variables.get("COLOR"), str(tmp_path / name), True])
        importers.add(importer)
    assert len(importers) == (1 if can_fork else 2)


async def test_a_failure_gives_its_traceback_and_a_signal_its_number(server):
    code, output = await run(server, "broken")
    assert code == 1 and b"ZeroDivisionError" in output
    read_end, write_end = os.pipe()
    process = await server.start(["program"], os.environ, stdin=read_end)
    processes.signal_child(process, signal.SIGTERM)
    assert await process.wait() == -signal.SIGTERM
    os.close(read_end)
    os.close(write_end)


async def test_threads_with_their_own_loops_share_one_server(server):
    def on_thread(color):
        return json.loads(asyncio.run(run(server, "program", COLOR=color))[1])

    colors = ["red", "green", "blue", "white"]
    results = await asyncio.gather(*(asyncio.to_thread(on_thread, color) for color in colors))
    assert [facts[1] for _, facts in results] == colors
    assert len({importer for importer, _ in results}) == 1


async def test_a_dead_server_is_replaced_and_its_programs_continue(server):
    read_end, write_end = os.pipe()
    survivor = await server.start(["program"], os.environ, stdin=read_end, output=subprocess.PIPE)
    importer, _ = json.loads(await survivor.stdout.readline())
    with pytest.raises(ChildProcessError, match="server exited before it started program"):
        await server.start(["program", "break the server"], os.environ)
    await asyncio.to_thread(os.waitid, os.P_PID, importer, os.WEXITED | os.WNOWAIT)
    assert (await run(server, "program"))[0] == 3
    os.write(write_end, b"7\n")
    assert await survivor.wait() == 7
    os.close(read_end)
    os.close(write_end)


def test_a_killed_owner_ends_only_the_programs_that_asked_for_it(server):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-c", OWNER], **pipes) as owner:
        try:
            tethered, free = int(owner.stdout.readline()), int(owner.stdout.readline())
            assert is_running(tethered)
        finally:
            owner.kill()
        poll("the tethered program exits", lambda: not is_running(tethered))
        assert is_running(free)
    poll("the other program reads the end of its input", lambda: not is_running(free))
