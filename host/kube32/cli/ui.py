"""The verb ui: serves a page that shows the cluster, and opens it in the browser."""

import asyncio
import os
import signal
import sys
import webbrowser
from contextlib import suppress

import click

from kube32.cli.cluster import Cluster, run_in_cluster
from kube32.cli.errors import CliError

_LARGEST_PORT = 65535


@click.command()
@click.option(
    "--port",
    type=click.IntRange(0, _LARGEST_PORT),
    default=0,
    metavar="PORT",
    help="Local port to listen on (default: a free port).",
)
@click.option("--no-browser", is_flag=True, help="Print the URL without opening a browser.")
@click.pass_context
def ui(context: click.Context, port: int, no_browser: bool) -> None:
    """Open the web UI to view logs, migrate pods and drain nodes."""
    from kube32.ui.server import UiServer, listen

    async def verb(cluster: Cluster) -> int:
        try:
            sock = listen(port)
        except OSError as error:
            raise CliError(f"--port {port}: {os.strerror(error.errno or 0)}; choose another port") from None
        stop = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            with suppress(NotImplementedError):  # Windows, where Ctrl-C interrupts
                asyncio.get_running_loop().add_signal_handler(number, stop.set)
        about = {"name": cluster.context, "user": cluster.user, "server": cluster.server}
        server = UiServer(cluster.client)
        with sock:
            try:
                await server.start(sock, about, cluster.namespace, everywhere=not context.obj.namespace)
                print(
                    f"{server.address}\nThis URL works only in the first browser to open it. "
                    "Press Ctrl-C to exit.",
                    flush=True,
                )
                if not no_browser and _has_screen():
                    await asyncio.to_thread(webbrowser.open, server.address)
                await stop.wait()
            finally:
                await server.close()
        return 0

    run_in_cluster(context.obj, verb)


def _has_screen() -> bool:
    """Whether a browser would have a window. Without one, webbrowser starts a browser in this terminal."""
    return sys.platform != "linux" or any(os.environ.get(name) for name in ("DISPLAY", "WAYLAND_DISPLAY"))
