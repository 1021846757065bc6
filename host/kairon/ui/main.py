"""The command kairon-ui."""

import asyncio
import re
import signal
import ssl
from contextlib import suppress
from pathlib import Path

import click
from aiohttp import web

from kairon.ctl.cluster import Cluster, error_text
from kairon.ctl.errors import CtlError
from kairon.kinds.self_signed import self_signed
from kairon.ui import libraries
from kairon.ui.server import Dashboard
from kairon.ui.sign_in import SignIn
from kube32.client.api import ApiClient, ApiError
from kube32.client.connect import connect
from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import KubeconfigError
from kube32.ui.gate import Gate
from kube32.ui.server import listen

_FILE = click.Path(path_type=Path, exists=True, dir_okay=False)
_RENEW_S = 60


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
@click.option(
    "--listen",
    "address",
    default="",
    metavar="[HOST]:PORT",
    help="Serve HTTPS to many users, who each sign in with their own Kubernetes token.",
)
@click.option("--tls-cert", type=_FILE, help="With --listen: the certificate.  [default: a self-signed one]")
@click.option("--tls-key", type=_FILE, help="Private key of --tls-cert.")
def main(
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    port: int,
    consoles: bool,
    install_consoles: bool,
    address: str = "",
    tls_cert: Path | None = None,
    tls_key: Path | None = None,
) -> None:
    """Serve a web dashboard for the cluster's virtual machines, by default only to this computer."""
    if address and (
        port or not re.fullmatch(r".*:[0-9]{1,5}", address) or int(address.rpartition(":")[2]) > 65535
    ):
        raise click.UsageError("--listen takes [HOST]:PORT, and cannot be combined with --port")
    if bool(tls_cert) != bool(tls_key) or (tls_cert and not address):
        raise click.UsageError("--tls-cert and --tls-key must be used together, and with --listen")
    try:
        if install_consoles:
            libraries.install()
            print(
                f"The consoles are installed in {libraries.folder()}. Enable them with kairon-ui --consoles."
            )
        elif address:
            pair = (tls_cert, tls_key) if tls_cert and tls_key else None
            asyncio.run(_serve_users(connect(kubeconfig, context)[0], namespace, consoles, address, pair))
        else:
            asyncio.run(_serve(kubeconfig, context, namespace, port, consoles))
    except (ApiError, CtlError, KubeconfigError, OSError) as error:
        raise click.ClickException(error_text(error)) from None


def _stop_event() -> asyncio.Event:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    return stop


async def _serve_users(
    own: ApiClient, namespace: str, consoles: bool, address: str, pair: tuple[Path, Path] | None
) -> None:
    """Of its `own` client it uses only the server's address and TLS settings."""
    server, stop = own.transport, _stop_event()
    assert isinstance(server, HttpTransport)
    sign_in = SignIn(lambda token: ApiClient(server.with_token(token)), namespace, consoles=consoles)
    await sign_in.check_anonymous()
    if pair is None:
        tls, fingerprint = self_signed("kairon-ui")
        print(f"The self-signed certificate has the SHA-256 fingerprint {fingerprint}.")
    else:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        try:
            tls.load_cert_chain(*pair, password="")
        except ssl.SSLError as error:
            raise CtlError(
                f"{pair[0]} and {pair[1]} are not a PEM certificate and its key: {error}"
            ) from None
    runner = web.AppRunner(sign_in.application(), access_log=None, shutdown_timeout=1)
    await runner.setup()
    try:
        host, _, port = address.rpartition(":")
        await web.TCPSite(runner, host.strip("[]") or None, int(port), ssl_context=tls).start()
        print(f"Users can sign in over HTTPS on port {runner.addresses[0][1]}.", flush=True)
        while not stop.is_set():
            with suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), _RENEW_S)
            if pair is not None:
                with suppress(
                    OSError
                ):  # the files are being replaced; a failed load would leave `tls` without a key
                    ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(*pair, password="")
                    tls.load_cert_chain(*pair, password="")
    finally:
        await runner.cleanup()


async def _serve(
    kubeconfig: Path | None, context: str | None, namespace: str, port: int, consoles: bool
) -> None:
    client, default = connect(kubeconfig, context)
    cluster = Cluster(client, namespace or default, getattr(client.transport, "server", ""))
    stop = _stop_event()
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
