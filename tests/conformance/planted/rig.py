"""A firmware cluster behind the proxy, its reference simulator, and the command that compares them."""

import asyncio
import os
import ssl
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import ec

from kube32.api.identity import pki
from kube32.client.kubeconfig import render_kubeconfig
from kube32.conformance.reference import reference_for
from kube32.conformance.scenario import all_scenarios
from kube32.conformance.side import connected
from kube32.conformance.simulator import NodeProcess
from kube32.contract import limits_for
from tests import warm
from tests.conformance.planted.proxy import Proxy
from tests.conftest import BIN, node_program
from tests.patience import PATIENCE_S


@dataclass
class Rig:
    proxy: Proxy
    kubeconfig: Path
    reference: Path

    async def conformance(self, fault, scenario, timeout_s=PATIENCE_S):
        """Runs the command through the proxy with a fault, or with None. Returns the finished process."""
        self.proxy.plant(fault)
        command = [str(BIN / "kube32-cli"), f"--kubeconfig={self.kubeconfig}", "conformance", "--strict"]
        command += [f"--against={self.reference}", f"--timeout={timeout_s}", f"--only={scenario}"]
        command += ["--disruptive" for one in all_scenarios() if one.name == scenario and one.disruptive]
        return await asyncio.to_thread(warm.run, command, os.environ, timeout_s=3 * PATIENCE_S)


@asynccontextmanager
async def started(folder):
    async with AsyncExitStack() as stack:
        devkit = NodeProcess("devkit", folder, [str(node_program())])
        stack.push_async_callback(devkit.stop)
        facts = await devkit.start(
            "--control-plane",
            "--enable-flash",
            "--no-ingress",
            "--hardware",
            "devkit",
            "--listen",
            "127.0.0.1:0",
        )
        tested = await stack.enter_async_context(connected("tested", Path(facts["kubeconfig"])))
        reference = await stack.enter_async_context(reference_for(tested, folder / "reference"))
        proxy = Proxy(tested.access)
        authority, context = _identity(folder)
        server = await asyncio.start_server(proxy.serve, "127.0.0.1", 0, ssl=context, limit=1 << 20)
        stack.push_async_callback(proxy.close)
        stack.callback(server.close)
        url, kubeconfig = f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}", folder / "kubeconfig"
        kubeconfig.write_text(render_kubeconfig(url, authority, "admin", tested.access.token, "proxy"))
        yield Rig(proxy, kubeconfig, reference.kubeconfig)


def _identity(folder):
    """A new CA's certificate, and a server context with a certificate that it has signed."""
    authority, key = pki.Authority.open(folder, limits_for("laptop")), ec.generate_private_key(ec.SECP256R1())
    certificate = authority.issue(key.public_key(), "proxy", names=["127.0.0.1"], server=True)
    pki.write_pair(folder / "proxy.pem", pki.Pair(key, certificate))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "proxy.pem")
    return authority.cert_pem, context
