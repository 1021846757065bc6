"""The command kairon-ui."""

import asyncio
import signal
from pathlib import Path

import click
from aiohttp import web

from kairon.ctl.cluster import Cluster, error_text
from kairon.ctl.errors import CtlError
from kairon.ui import libraries
from kairon.ui.server import Dashboard
from kube32.client.connect import connect
from kube32.client.kubeconfig import KubeconfigError
from kube32.ui.gate import Gate
from kube32.ui.server import listen


@click.command()
@click.option(
    "--kubeconfig", type=click.Path(path_type=Path), help="Path to the kubeconfig.  [default: as for kubectl]"
)
@click.option("--context", help="Kubeconfig context to use.  [default: the current context]")
@click.option("-n", "--namespace", default="", help="Show only this namespace.  [default: all namespaces]")
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    default=0,
    metavar="PORT",
    help="Local port for the dashboard.  [default: a free one]",
)
@click.option("--consoles", is_flag=True, help="Enable the text and VNC consoles.")
@click.option("--install-consoles", is_flag=True, help="Install noVNC and xterm.js with npm, and exit.")
def main(
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    port: int,
    consoles: bool,
    install_consoles: bool,
) -> None:
    """Serve a local web dashboard for the cluster's virtual machines."""
    try:
        if install_consoles:
            libraries.install()
            print(
                f"The consoles are installed in {libraries.folder()}. Enable them with kairon-ui --consoles."
            )
        else:
            asyncio.run(_serve(kubeconfig, context, namespace, port, consoles))
    except (CtlError, KubeconfigError, OSError) as error:
        raise click.ClickException(error_text(error)) from None


async def _serve(
    kubeconfig: Path | None, context: str | None, namespace: str, port: int, consoles: bool
) -> None:
    client, default = connect(kubeconfig, context)
    cluster = Cluster(client, namespace or default, getattr(client.transport, "server", ""))
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    with listen(port) as sock:
        access = Gate(sock.getsockname()[1], "kairon-ui")
        app = Dashboard(cluster, everywhere=not namespace, consoles=consoles).application(access)
        runner = web.AppRunner(app, access_log=None, shutdown_timeout=1)
        await runner.setup()
        try:
            await web.SockSite(runner, sock).start()
            print(
                f"{access.address}\nThis URL works only in the first browser to open it. "
                "Press Ctrl-C to exit.",
                flush=True,
            )
            await stop.wait()
        finally:
            await runner.cleanup()
            await client.transport.close()
