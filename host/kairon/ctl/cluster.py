"""Connects a verb with the cluster, and turns failures into one line."""

import asyncio
import sys
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path

from kairon.ctl.errors import CtlError
from kairon.kinds.tables import MACHINE
from kube32.client.api import ApiClient, ApiError
from kube32.client.connect import connect
from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import KubeconfigError
from kube32.client.objects import Obj, Resource
from kube32.client.terminal import escape_output


@dataclass(frozen=True, slots=True)
class Target:
    """The global options."""

    kubeconfig: Path | None
    context: str
    namespace: str


@dataclass(frozen=True, slots=True)
class Cluster:
    """A connected cluster, its URL, and the namespace to work in."""

    client: ApiClient
    namespace: str
    server: str = ""

    async def get(self, kind: Resource | str, name: str) -> Obj:
        """Returns an object of the namespace. Raises CtlError if there is none."""
        try:
            return await self.client.get(kind, name, self.namespace)
        except ApiError as error:
            if not error.is_not_found:
                raise
            raise CtlError(await self._missing(kind, name), status=404) from None

    async def _missing(self, kind: Resource | str, name: str) -> str:
        try:
            found = await self.client.list(kind, self.namespace)
        except ApiError as error:
            if error.is_not_found:
                return "Kairon's CRDs are not installed: run kaironctl install"
            raise
        names = ", ".join(sorted(item["metadata"]["name"] for item in found.items)) or "none"
        called = kind if isinstance(kind, str) else kind.kind
        return f"{called} {name} not found in namespace {self.namespace}; available: {names}"

    async def machine(self, name: str) -> Obj:
        """Returns a Machine. Raises CtlError if there is none."""
        return await self.get(MACHINE, name)

    async def check_node(self, name: str) -> None:
        """Raises CtlError if there is no such node: whatever needs it would wait for one."""
        try:
            await self.client.get("Node", name)
        except ApiError as error:
            if error.is_not_found:
                raise CtlError(f"node {name} not found: see kubectl get nodes", status=404) from None
            # Who may not read nodes may still use them.
            if error.code != HTTPStatus.FORBIDDEN:
                raise


Verb = Callable[[Cluster], Awaitable[int | None]]


async def _connected(target: Target, verb: Verb) -> int:
    client, namespace = connect(target.kubeconfig, target.context or None)
    server = client.transport.server if isinstance(client.transport, HttpTransport) else ""
    try:
        return await verb(Cluster(client, target.namespace or namespace, server)) or 0
    finally:
        await client.transport.close()


def error_text(error: Exception) -> str:
    """What a person is told of it."""
    text = error.message if isinstance(error, ApiError) and error.message else str(error)
    return text or type(error).__name__


def run(target: Target, verb: Verb) -> None:
    """Runs a verb and exits with its code. An expected failure is one line on stderr."""
    escape_output()
    try:
        raise SystemExit(asyncio.run(_connected(target, verb)))
    except (CtlError, KubeconfigError, ApiError, OSError) as error:
        if isinstance(error, BrokenPipeError):
            sys.stderr.close()
            raise SystemExit(1) from None
        print(f"kaironctl: {error_text(error)}", file=sys.stderr)
        code = error.code if isinstance(error, CtlError) else 1 if isinstance(error, ApiError) else 2
        raise SystemExit(code) from None
    except KeyboardInterrupt:
        raise SystemExit(130) from None
