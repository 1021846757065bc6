"""The cluster that a board joins: its API, and starting or reconfiguring it if `kube32-sim up` manages it."""

import asyncio
import subprocess
import sys
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar
from urllib.parse import urlsplit

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster, Target, connected
from kube32.client.kubeconfig import KubeconfigError, NoCurrentContext, load_kubeconfig
from kube32.console.errors import UserError
from kube32.formats.link_frames import NAMES
from kube32.net.hosts import is_loopback
from kube32.operations.nodes import joining
from kube32_build.link.provisioning import server_of

T = TypeVar("T")
_ANY_NAME = "board"  # a join request needs a node name, but an invitation is not tied to it


@dataclass(frozen=True, slots=True)
class _Local:
    """A background cluster of this user, as recorded on disk. It may not exist yet."""

    name: str
    exists: bool
    runs: bool
    network: bool
    plain: bool
    kubeconfig: str


@dataclass(frozen=True, slots=True)
class Change:
    """What the local cluster needs before the board can join."""

    local: _Local
    network: bool
    plain: bool

    def actions(self) -> dict[str, str]:
        """What needs the user's consent, keyed by the flag that gives it."""
        local, found = self.local, {}
        verb = "restart" if local.runs else "start" if local.exists else "create"
        start = f"{verb} the cluster {local.name}" + (
            " (its pods are saved and resumed)" if local.runs else ""
        )
        if self.network or not (local.runs and self.plain):
            found["--yes"] = start + (" and open it to your network" if self.network else "")
        if self.plain:
            found["--plain"] = ("" if found else f"{start} and ") + "enable the plaintext listener"
        return found


class CurrentCluster:
    """The cluster of a kubeconfig context. Every method raises UserError."""

    def __init__(self, kubeconfig: Path | None, context: str, address: str, *, usb: bool = False) -> None:
        self._target = Target(kubeconfig, context, "")
        self.address = NAMES.address if usb else address
        try:
            access = load_kubeconfig(kubeconfig, context=context or None)
        except KubeconfigError as error:
            local = _find_local("", "") if isinstance(error, NoCurrentContext) and not context else None
            if local is None:
                raise
            self._local: _Local | None = local
            self.is_up = False
        else:
            if usb:
                server_of(access.server)
            self._local = _find_local(access.context, access.server)
            self.is_up = self._local is None or self._local.runs

    def plan(self, *, plain: bool) -> Change | None:
        """What has to change so that a board can join, with TLS or in plaintext. Changes nothing."""
        local = self._local
        if local is not None and not self.is_up:
            closed = not local.network and not is_loopback(self.address)
            return Change(local, closed, plain and not local.plain)
        invitation = self._call(lambda cluster: joining.invite(cluster, _ANY_NAME))
        lacks_network = not self._reaches(invitation["server"])
        lacks_plain = plain and not self._reaches(invitation["plainServer"])
        if not lacks_network and not lacks_plain:
            return None
        if local is None and invitation.get("host"):
            raise UserError(
                "the control plane board has no plaintext listener: connect it by USB and run "
                "kube32-build provision --control-plane --plain",
            )
        if local is None:
            flags = ["--network"] * lacks_network + ["--plain HOST:PORT"] * lacks_plain
            raise UserError(
                f"the cluster at {invitation['server']} has no listener that the board can use: "
                f"restart its kube32-sim with {' '.join(flags)}",
            )
        if lacks_network and local.network:
            raise UserError("this computer has no network address: connect it to the board's network")
        return Change(local, lacks_network, lacks_plain)

    def _reaches(self, url: str) -> bool:
        """Whether a board can reach a listener. A cluster that we do not manage may be behind a forwarded port."""
        vouched = is_loopback(self.address) or (bool(self.address) and self._local is None)
        return bool(url) and (vouched or not is_loopback(urlsplit(url).hostname or ""))

    def apply(self, change: Change) -> None:
        """Starts or restarts the local cluster."""
        local = change.local
        kubeconfig = local.kubeconfig or self._target.kubeconfig
        up = ["up", local.name, *(["--kubeconfig", str(kubeconfig)] if kubeconfig else [])]
        if local.runs:
            _sim("stop", local.name)
        try:
            _sim(*up, *["--network"] * change.network, *["--plain"] * change.plain)
        except UserError:
            if local.runs:  # bring it back as it was
                _sim(*up)
            raise
        self.is_up = True

    def credentials(self, name: str, *, plain: bool) -> tuple[str, str]:
        """The URL and token with which a board joins. A new plaintext token replaces that node's previous one."""
        issued = self._call(lambda cluster: (joining.add if plain else joining.invite)(cluster, name))
        url = urlsplit(issued["server"])
        if not self._reaches(issued["server"]):
            raise UserError(
                f"a board cannot reach {issued['server']}: connect this computer to the board's network "
                "and run this again",
            )
        host = self.address or joining.stable_host(issued)
        return f"{url.scheme}://{host}:{url.port or 443}", issued["token"]

    def node(self, name: str) -> joining.Presence | None:
        """How the cluster sees a node; None if it has none of this name."""
        return self._call(lambda cluster: joining.presence(cluster, name))

    def _call(self, request: Callable[[Cluster], Awaitable[T]]) -> T:
        try:
            return asyncio.run(connected(self._target, request))
        except ApiError as error:
            hint = ""
            if error.code in (HTTPStatus.BAD_REQUEST, HTTPStatus.NOT_FOUND):
                hint = (
                    ". The context must be a cluster that runs this version of Kube32; --context selects one"
                )
            raise UserError(f"the cluster rejected the request: {error.message or error}{hint}") from None


def _find_local(context: str, server: str) -> _Local | None:
    """The background cluster behind a context; without a context, the one that `kube32-sim up` would start."""
    from kube32.sim import plaintext
    from kube32.sim.clusters import ClusterFolder, all_clusters
    from kube32.sim.options import default_name, parse_listen

    if context:
        folder = next((one for one in all_clusters() if (one.context, one.server) == (context, server)), None)
    else:
        folder = ClusterFolder(default_name())
    if folder is None:
        return None
    record = folder.record
    if record is None or record.join:
        return None if folder.exists else _Local(folder.name, False, False, False, False, "")
    network = record.network or not is_loopback(parse_listen(record.listen)[0])
    return _Local(
        folder.name,
        True,
        folder.runs,
        network,
        bool(plaintext.setting(record)),
        record.kubeconfig if context else "",
    )


def _sim(*words: str) -> None:
    command = [sys.executable, "-P", "-m", "kube32.sim", *words]
    done = subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        check=False,
    )
    if done.returncode != 0:
        raise UserError(done.stderr.strip() or f"kube32-sim {words[0]} failed")
    sys.stderr.write(done.stderr + done.stdout)
