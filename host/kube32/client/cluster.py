"""Finds the cluster as kubectl does, and runs one verb against it."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar
from urllib.parse import urlsplit

from kube32.client.api import ApiClient, ApiError
from kube32.client.kubeconfig import ClusterAccess, load_kubeconfig
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.contract import NAMES
from kube32.model.join_secrets import ca_fingerprint
from kube32.model.objects import Obj

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Target:
    """The cluster and namespace that the global options name. What is empty is taken from the kubeconfig."""

    kubeconfig: Path | None
    context: str
    namespace: str
    findings: Findings = field(default_factory=Findings, compare=False)
    """As in Cluster."""


@dataclass(frozen=True, slots=True)
class Cluster:
    """A connected cluster and the namespace to work in. `context` and `user` are their names in the kubeconfig."""

    client: ApiClient
    namespace: str
    server: str
    context: str
    user: str
    version: str = ""
    """Kube32's version on the control plane, once `checked` has read it."""
    findings: Findings = field(default_factory=Findings, compare=False)
    """The warnings of the work in the cluster. A command prints each one as it is added."""

    @property
    def namespace_option(self) -> str:
        """The option, with a leading space, that a suggested command needs for this namespace."""
        return "" if self.namespace == "default" else f" -n {self.namespace}"

    async def checked(self) -> "Cluster":
        """The cluster with its version. Raises UserError if the control plane is outside the version window."""
        from kube32.client import window  # slow to import

        return replace(self, version=await window.check_control_plane(self.client))

    async def identity(self) -> str:
        """The fingerprint of its CA, which a restore keeps. Raises ApiError or OSError."""
        async with await self.client.raw("GET", NAMES.path_ca) as response:
            await self.client.check(response)
            return ca_fingerprint((await response.read()).decode())

    async def found(self, kind: str, name: str) -> Obj | None:
        """The object, None if there is none."""
        try:
            return await self.client.get(kind, name, self.namespace)
        except ApiError as error:
            if error.is_not_found:
                return None
            raise

    async def check_node(self, name: str) -> None:
        """Raises UserError if there is no such node, as far as this user may know."""
        try:
            await self.client.get("Node", name)
        except ApiError as error:
            if error.is_not_found:
                raise UserError(f"node {name} not found; list the nodes with kubectl get nodes", 1) from None
            if error.code != HTTPStatus.FORBIDDEN:
                raise


async def connected(target: Target, verb: Callable[[Cluster], Awaitable[T]]) -> T:
    """Returns what `verb` returns for the cluster. Raises UserError, KubeconfigError, ApiError."""
    # Half of a command's start is this import, which verbs without a cluster do not need.
    from kube32.client.http import HttpTransport

    access = load_kubeconfig(target.kubeconfig, context=target.context or None)
    transport = HttpTransport(
        access.server,
        ssl_context=access.ssl_context,
        token=access.token,
        server_hostname=access.server_hostname,
    )
    try:
        namespace = target.namespace or access.namespace or "default"
        found = Cluster(
            ApiClient(transport),
            namespace,
            access.server,
            access.context,
            access.user,
            findings=target.findings,
        )
        return await verb(found)
    except BrokenPipeError:  # of our own output: its reader has left
        raise
    except (TimeoutError, ConnectionError) as error:
        cause = error.cause if isinstance(error, TransportError) else str(error) or type(error).__name__
        raise UserError(f"{access.server} is not responding: {cause}{_if_stopped(access)}") from None
    finally:
        await transport.close()


def _if_stopped(access: ClusterAccess) -> str:
    """What to do if the cluster is a simulator of this computer or a board on its USB link; otherwise ""."""
    name = access.context.removeprefix("kube32-")
    if name == access.context or not access.server.startswith("https://127.0.0.1:"):
        return ""
    from kube32.boards import linked
    from kube32.system.home import home

    if link := linked.control_plane_at(urlsplit(access.server).port):
        if link.is_running:
            return (
                f"; plug in its board ({link.path}). kube32-build link status shows the link's last problem"
            )
        return f"; the link to its board ({link.path}) is stopped: run kube32-build link start"
    if (home() / name).is_dir():
        return f"; if the cluster is stopped, run kube32-sim start {name}"
    return (
        f"; this computer has no cluster {name}, and no board is linked at that port. "
        "To choose another cluster, see kubectl config get-contexts"
    )


def run_in_cluster(
    target: Target,
    verb: Callable[[Cluster], Awaitable[int]],
    *,
    any_release: bool = False,
) -> None:
    """Runs `verb` with the cluster, then exits with the code that it returns.

    Only backups and updates work with a control plane of `any_release`.
    """

    async def in_window(cluster: Cluster) -> int:
        return await verb(await cluster.checked())

    raise SystemExit(asyncio.run(connected(target, verb if any_release else in_window)))
