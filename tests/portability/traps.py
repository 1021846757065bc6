"""Checks of kube32.system that need the system under test. Its Python runs this file, in an empty folder."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from kube32.formats.times import rfc3339
from kube32.kubelet.inputs.volumes import Volumes
from kube32.system import confined, files, loop, names, processes
from kube32.system.disk import write_atomic
from kube32.system.sockets import is_free

READER = """
import pathlib, sys, time
print(flush=True)
while True:
    try:
        with open("file", "rb") as file:
            time.sleep(0.01)
            assert len(file.read()) == 1000
    except PermissionError:
        pass
    time.sleep(0.01)
"""
INTERRUPTED = """
import asyncio, ctypes, os, signal
from kube32.system import loop
async def main():
    if os.name == "nt":
        ctypes.windll.kernel32.SetConsoleCtrlHandler(None, False)  # a test runner may pass on that Ctrl-C is ignored
    pressed = asyncio.Event()
    loop.on_signal(signal.SIGINT, pressed.set)
    os.kill({})
    await pressed.wait()
    print("graceful")
loop.run(main())
"""
WRITER = """
import os
from kube32.console.terminal import escape_output
escape_output()
try:
    while True:
        print(chr(0x416), flush=True)
except BrokenPipeError:
    os._exit(7)
"""


def python(source):
    command, environment = processes.without_launcher([sys.executable, "-c", source], os.environ)
    return subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, **processes.DETACHED)


def check_replacing_and_deleting_a_file_that_is_read():
    write_atomic(Path("file"), bytes(1000))
    with python(READER) as reader:
        try:
            reader.stdout.readline()
            for number in range(200):
                write_atomic(Path("file"), bytes([number]) * 1000, durable=number % 20 == 0)
                time.sleep(0.001)
            assert reader.poll() is None, "the reader saw half a file"
            files.remove(Path("file"))
        finally:
            reader.kill()


def check_a_lock_ends_with_its_process():
    holder = (
        "import os, time; from kube32.system import files; fd = files.open_fd('lock', os.O_RDWR | os.O_CREAT)"
    )
    with python(
        f"{holder}; files.lock(fd); os.write(fd, b'1'); print(os.getpid(), flush=True); time.sleep(900)"
    ) as child:
        assert int(child.stdout.readline()) == child.pid
        with Path("lock").open("rb") as file:
            try:
                files.lock(file.fileno(), shared=True)
            except BlockingIOError:
                assert file.read() == b"1"
            else:
                raise AssertionError("two processes hold the lock")
            finally:
                for number in (processes.PAUSE, processes.RESUME, processes.KILL):
                    processes.signal_child(child, number)
            files.lock(file.fileno(), wait=True)


def check_dates_outside_the_c_library():
    assert (rfc3339(253402300799), rfc3339(-86400)) == ("9999-12-31T23:59:59Z", "1969-12-31T00:00:00Z")


def check_long_paths():
    parts = ("x" * 200, "y" * 200, "File")
    names.join(Path("long"), parts[:-1]).mkdir(parents=True)
    os.close(confined.open_fd(Path("long"), parts, os.O_WRONLY | os.O_CREAT))
    assert [entry.path for entry in confined.walk(Path("long"))][-1] == "/".join(parts)
    files.remove_tree(Path("long"))
    assert not Path("long").exists()


def check_a_pod_keeps_its_folder_under_a_new_uid():
    volumes = Volumes(Path("pods").absolute(), None, "node", None)
    volumes.directory("old").mkdir(parents=True)
    (volumes.directory("old") / "file").write_text("kept")
    volumes.pass_on("old", "new")
    asyncio.run(volumes.remove_others({"new"}))
    assert (volumes.directory("new") / "file").read_text() == "kept"
    asyncio.run(volumes.remove("new"))
    assert not list(Path("pods").iterdir())


def check_a_port_with_a_listener_is_not_free():
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = server.getsockname()
        assert not is_free(*address)
    assert is_free(*address)


def check_many_sockets_and_signals():
    async def serve():
        with ExitStack() as stack:
            heard, running = asyncio.Queue(), asyncio.get_running_loop()
            sockets = [stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(600)]
            for each in sockets:
                each.bind(("127.0.0.1", 0))
                running.add_reader(each, lambda each=each: heard.put_nowait(each.recv(9)))
                stack.callback(running.remove_reader, each)
            for each in (sockets[0], sockets[-1]):
                sockets[1].sendto(b"datagram", each.getsockname())
                assert await heard.get() == b"datagram"
        loop.on_signal(signal.SIGTERM, lambda: heard.put_nowait("stop"))
        processes.send_signal(os.getpid(), signal.SIGTERM)
        assert await heard.get() == "stop"

    processes.allow_many_connections()
    loop.run(serve())


def check_ctrl_c():
    """In a console of its own, so that nothing else is interrupted."""
    is_windows = sys.platform == "win32"
    options = {"creationflags": subprocess.CREATE_NO_WINDOW} if is_windows else {}
    press = "0, signal.CTRL_C_EVENT" if is_windows else "os.getpid(), signal.SIGINT"
    done = subprocess.run(
        [sys.executable, "-c", INTERRUPTED.format(press)], capture_output=True, timeout=900, **options
    )
    assert (done.returncode, done.stdout.strip()) == (0, b"graceful"), done


def check_a_pipe_whose_reader_has_left():
    with python(WRITER) as writer:
        assert writer.stdout.readline() == "\u0416\n".encode()
        writer.stdout.close()
        assert writer.wait() == 7


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    for name, check in list(globals().items()):
        if name.startswith("check_"):
            check()
            print(name, flush=True)
