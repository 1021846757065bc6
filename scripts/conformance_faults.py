"""make conformance-faults: runs the fault matrix against the firmware, as a devkit and a Cardputer.

Arguments are passed to `kube32-cli conformance`, whose --fault command calls back through a Unix socket.
"""

import asyncio
import os
import shlex
import signal
import subprocess
import sys
import tempfile
from contextlib import AsyncExitStack, closing
from pathlib import Path

from kube32_build.compile.build import build

from kube32.conformance.fault_cluster import FaultCluster

_CLOCKS = Path(__file__).resolve().parents[1] / "tests/e2e/support/clocks.c"
_CALLER = """
import socket, sys
with socket.socket(socket.AF_UNIX) as script:
    script.connect(sys.argv[1])
    script.sendall(" ".join(sys.argv[2:]).encode() + b"\\n")
    sys.exit(script.recv(4) != b"done")
"""


async def run(firmware: str, folder: Path, arguments: list[str]) -> int:
    """Returns the command's exit code."""

    def program(clock: Path) -> list[str]:
        return ["env", f"LD_PRELOAD={folder / 'clocks.so'}", f"KUBE32_TEST_CLOCKS={clock}", firmware]

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            await cluster.inject(*(await reader.readline()).decode().split())
            writer.write(b"done")

    async with AsyncExitStack() as stack:
        cluster = FaultCluster(stack, folder, program)
        options = ("--control-plane", "--enable-flash", "--no-ingress", "--hardware", "devkit")
        facts = await cluster.start_control_plane("devkit", *options)
        await cluster.start_worker("cardputer", "--profile", "board", "--hardware", "cardputer")
        stack.callback((await asyncio.start_unix_server(serve, folder / "faults")).close)
        caller = shlex.join([sys.executable, "-S", "-c", _CALLER, str(folder / "faults")])
        only = () if any(word.startswith("--only") for word in arguments) else ("--only", "faults")
        command = await asyncio.create_subprocess_exec(
            Path(sys.executable).with_name("kube32-cli"),
            *("--kubeconfig", facts["kubeconfig"], "conformance", "--strict", "--fault", caller),
            *(*only, *arguments),
            start_new_session=True,
        )
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            asyncio.get_running_loop().add_signal_handler(number, command.send_signal, number)
        if code := await command.wait():
            for name in ("devkit", "cardputer"):
                log = (folder / name / "log.txt").read_text(errors="replace")
                print(f"End of the log of {name}:\n{log[-2000:]}", file=sys.stderr)
        return code


def main() -> int:
    firmware = os.environ.get("KUBE32_NODE_PROGRAM") or str(build("native", target="k32node") / "k32node")
    with tempfile.TemporaryDirectory(prefix="kube32-faults-") as name:
        folder = Path(name)
        flags = ("-O1", "-shared", "-fPIC", "-nostdlib", "-fno-builtin")
        subprocess.run(["cc", *flags, "-o", folder / "clocks.so", _CLOCKS], check=True)
        return asyncio.run(run(firmware, folder, sys.argv[1:]))


if __name__ == "__main__":
    raise SystemExit(main())
