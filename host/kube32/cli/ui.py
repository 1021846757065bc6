"""The command `kube32-cli ui`."""

import asyncio
import html
import signal
import tempfile
import webbrowser
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager, suppress
from functools import partial
from pathlib import Path

import click

from kube32.client.cluster import Cluster, Target, run_in_cluster
from kube32.client.kubeconfig import KubeconfigError, load_kubeconfig
from kube32.console.errors import UserError
from kube32.system import files, loop, shell, sockets
from kube32.system.disk import write_atomic

ONE_BROWSER = "This URL works only in the first browser to open it."
_LARGEST_PORT = 65535
_REDIRECT = """<!doctype html>
<meta charset="utf-8">
<title>Kube32</title>
<meta http-equiv="refresh" content="0; url={url}">
<p><a href="{url}">Open the cluster</a></p>
"""


def _redirect_to(url: str, cleanup: ExitStack) -> str:
    """Returns the URL of an owner-only file that leads to `url`. Every user can read a browser's command line."""
    folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="kube32-ui-")))
    files.restrict_folder(folder)
    page = folder / "open.html"
    write_atomic(page, _REDIRECT.format(url=html.escape(url)).encode())
    return page.as_uri()


def _locate(cluster: Cluster, kubeconfig: Path | None) -> str:
    """Follows the cluster to the URL that its context has now, because a simulator may restart on another port."""
    from kube32.client.http import HttpTransport

    transport = cluster.client.transport
    assert isinstance(transport, HttpTransport)
    with suppress(KubeconfigError):  # a stopped simulator may have removed its context
        access = load_kubeconfig(kubeconfig, context=cluster.context)
        if access.ssl_context is not None:
            transport.move_to(access.server)
    return transport.server


@asynccontextmanager
async def served(cluster: Cluster, target: Target, port: int = 0) -> AsyncIterator[str]:
    """Serves the web UI of the cluster that `target` has led to, and yields its URL. Raises UserError, ApiError."""
    from kube32.ui.server import UiServer, listen

    try:
        sock = listen(port)
    except OSError as error:
        raise UserError(f"--port {port}: {sockets.cause(error)}; choose another port") from None
    about = {"name": cluster.context, "user": cluster.user, "server": cluster.server}
    server = UiServer(cluster.client, partial(_locate, cluster, target.kubeconfig))
    with sock:
        try:
            await server.start(sock, about, cluster.namespace, everywhere=not target.namespace)
            yield server.address
        finally:
            await server.close()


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
    """Open the web UI to operate Devices, view logs and migrate pods."""

    async def verb(cluster: Cluster) -> int:
        stop = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.on_signal(number, stop.set)
        async with served(cluster, context.obj, port) as address:
            print(f"{address}\n{ONE_BROWSER} Press Ctrl-C to exit.", flush=True)
            with ExitStack() as cleanup:
                if not no_browser and shell.has_screen():
                    await asyncio.to_thread(webbrowser.open, _redirect_to(address, cleanup))
                await stop.wait()
        return 0

    run_in_cluster(context.obj, verb)
