"""make conformance: runs `kube32-cli conformance` against a temporary cluster with the firmware as control plane.

Its workers are the firmware as a Cardputer and the simulator. Arguments are passed to the command. A run of all
scenarios with --junit also fails if none of them has reached one of the contract's routes.
"""

import argparse
import asyncio
import os
import signal
import sys
import tempfile
from contextlib import AsyncExitStack
from pathlib import Path
from urllib.parse import urlsplit
from xml.etree import ElementTree

from kube32_build.build import build

from kube32.conformance.routes import contract_routes
from kube32.conformance.simulator import NodeProcess
from kube32.formats.cluster_limits import PROFILE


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


def check_routes(arguments: list[str]) -> int:
    """Reads the routes that the run has reached from its report. Returns an exit code."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    for option in ("--junit", "--only", "--node", "--scenarios"):
        parser.add_argument(option)
    options = parser.parse_known_args(arguments)[0]
    if (
        not options.junit
        or options.only
        or options.node
        or options.scenarios
        or {"--list", "--help"} & {*arguments}
    ):
        return 0
    properties = ElementTree.parse(options.junit).iterfind(".//property[@name='routes']")
    reached = {route for one in properties for route in one.attrib["value"].split()}
    if missing := sorted(contract_routes(PROFILE) - reached):
        print(f"No scenario reaches these routes of the contract; add one: {', '.join(missing)}")
    return int(bool(missing))


if __name__ == "__main__":
    program = os.environ.get("KUBE32_NODE_PROGRAM") or str(build("native", target="k32node") / "k32node")
    raise SystemExit(asyncio.run(run(program, sys.argv[1:])) or check_routes(sys.argv[1:]))
