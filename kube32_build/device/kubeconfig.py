"""Reads the admin credentials of a control plane board over its console, and adds them to the user's kubeconfig."""

import asyncio
import hashlib
import ssl
import time
from base64 import b64decode
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from kube32.client.api import ApiError
from kube32.client.cluster import Target, connected
from kube32.client.kubeconfig import KubeconfigError, render_kubeconfig
from kube32.client.kubeconfig_file import check_change, file_to_change, put_context
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.net.hosts import is_loopback
from kube32.system import shell
from kube32_build.device import provisioning
from kube32_build.device.console import Console
from kube32_build.device.errors import Exit
from kube32_build.device.identity import Connection
from kube32_build.device.ports import Port
from kube32_build.link.records import readable

_ATTEMPTS = 6


@dataclass(frozen=True, slots=True)
class Access:
    """The answer to K32_CMD:KUBECONFIG."""

    node: str
    server: str
    ca_pem: str
    token: str = field(repr=False)

    @property
    def context(self) -> str:
        """The name of its kubeconfig context."""
        return context_of(self.node)

    def rendered(self, server: str = "") -> str:
        """Its kubeconfig, with `server` in place of the address that the board reports."""
        return render_kubeconfig(
            server or self.server,
            self.ca_pem,
            "admin",
            self.token,
            self.context,
            server_name=NAMES.api_server_name,
        )


def context_of(node: str) -> str:
    """The name of the kubeconfig context of a control plane board."""
    return f"kube32-{node}"


def target_file(given: Path | None) -> Path:
    """The kubeconfig that gets the context. Raises UserError if it cannot be changed."""
    target = file_to_change(given)
    check_change(target)
    return target


def install(port: Port, target: Path) -> Access:
    """Sets the board's clock, adds its context to `target` and tries that. Raises UserError."""
    with Connection(port) as console:
        access = read(console)
        status = provisioning.await_status(console, provisioning.ANSWER_S)
        provisioning.store_commands(console, [f"TIME:{int(time.time())}"], status)
    try:
        put_context(target, access.rendered(), access.context)
        asyncio.run(
            connected(Target(target, access.context, ""), lambda cluster: cluster.client.list("Node"))
        )
    except KubeconfigError:
        raise
    except (UserError, ApiError) as error:
        remedy = "Check that this computer is on the board's network"
        if is_loopback(urlsplit(access.server).hostname or "") and any(readable()):
            remedy = "Check the USB cable, and run kube32-build link start"
        raise UserError(
            f"context {access.context} was saved in {target}, but a test request failed: {error}. {remedy}",
            Exit.NOT_SEEN,
        ) from None
    return access


def summary(access: Access, target: Path) -> str:
    """What to tell the user after `install`."""
    usage = f"To use it: {shell.set_variable('KUBECONFIG', target)}"
    if target == file_to_change(None):
        usage = f"Switched kubectl to context {access.context} in {target}."
    return f"Cluster {access.node} runs at {access.server}.\n{usage}"


def read(console: Console) -> Access:
    """Asks until an answer is intact: a UART loses bytes, and log lines interleave. Raises UserError."""
    problem = "the board is not responding on its console; check the cable"
    refusals = set()
    for _ in range(_ATTEMPTS):
        answer = console.ask("KUBECONFIG", provisioning.ANSWER_S)
        if answer is None:
            continue
        if answer.refused and answer.text not in refusals:  # it may be that of a damaged line
            refusals.add(answer.text)
            continue
        if answer.refused:
            cause = answer.text.removeprefix("KUBECONFIG: ")
            raise UserError(provisioning.OLD_FIRMWARE if cause == answer.text else cause, Exit.BOARD)
        if access := _decode(dict(answer.facts)):
            return access
        problem = "the board's response to KUBECONFIG is corrupted; check the cable"
    raise UserError(problem, Exit.BOARD)


def _decode(facts: dict[str, str]) -> Access | None:
    checksum = facts.pop("sha256", "")
    if (
        hashlib.sha256("".join(f"{name}={value}\n" for name, value in facts.items()).encode()).hexdigest()
        != checksum
    ):
        return None
    try:
        ca = b64decode("".join(value for name, value in facts.items() if name.startswith("ca")))
        return Access(facts["node"], facts["server"], ssl.DER_cert_to_PEM_cert(ca), facts["token"])
    except KeyError, ValueError:
        return None
