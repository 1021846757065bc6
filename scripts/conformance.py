"""make conformance: runs `kube32-cli conformance` against a temporary cluster with the firmware as control plane.

Its workers are the firmware as a Cardputer and the simulator. Arguments are passed to the command.
"""

import asyncio
import os
import signal
import sys
import tempfile
from contextlib import AsyncExitStack
from pathlib import Path
from urllib.parse import urlsplit

from kube32_build.build import build

from kube32.conformance.simulator import NodeProcess


async def run(firmware: str, arguments: list[str]) -> int:
    """Returns the command's exit code."""
    async with AsyncExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kube32-firmware-")))
        devkit, cardputer = (NodeProcess(name, folder, [firmware]) for name in ("devkit", "cardputer"))
        laptop = NodeProcess("laptop", folder)
        for node in (devkit, cardputer, laptop):
            stack.push_async_callback(node.stop)
        options = ("--control-plane", "--enable-flash", "--no-ingress", "--hardware", "devkit", "--listen")
        facts = await devkit.start(*options, "127.0.0.1:0")
        join = ("--worker", "--ephemeral", "--kubeconfig", facts["workerKubeconfig"])
        await cardputer.start(*join, "--profile", "board", "--hardware", "cardputer")
        await laptop.start(*join)

        async def power_cycle() -> None:
            await devkit.stop()
            await devkit.start(*options, urlsplit(facts["url"]).netloc)

        tasks, loop = await stack.enter_async_context(asyncio.TaskGroup()), asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGUSR1, lambda: tasks.create_task(power_cycle()))
        command = await asyncio.create_subprocess_exec(
            Path(sys.executable).with_name("kube32-cli"),
            *("--kubeconfig", facts["kubeconfig"], "conformance", "--strict", "--disruptive"),
            *("--power-cycle", f"kill -USR1 {os.getpid()}", *arguments),
            start_new_session=True,
        )
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            loop.add_signal_handler(number, command.send_signal, number)
        if code := await command.wait():
            log = (devkit.folder / "log.txt").read_text(errors="replace")
            print(f"End of the control plane's log:\n{log[-2000:]}", file=sys.stderr)
        return code


if __name__ == "__main__":
    program = os.environ.get("KUBE32_NODE_PROGRAM") or str(build("native", target="k32node") / "k32node")
    raise SystemExit(asyncio.run(run(program, sys.argv[1:])))
