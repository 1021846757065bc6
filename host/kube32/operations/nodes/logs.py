"""Prints a node's own log. It is followed by polling, which holds none of a board's connections."""

import asyncio
import sys
from http import HTTPStatus
from urllib.parse import quote

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import KUBELET, resource_of
from kube32.model.objects import Obj
from kube32.operations.users import ask

_POLL_S = 1.0


class LogPrinter:
    """Prints each line of successive responses once. Notes go to stderr."""

    def __init__(self, node: str) -> None:
        self._node = node
        self._boot = ""
        self._seen = 0

    def take(self, log: Obj) -> None:
        """Prints what is new."""
        if log["boot"] != self._boot:
            if self._boot:
                _note(f"node {self._node} has restarted")
            if log["reset"]:
                print(f"last reset: {log['reset']}")
            self._boot, self._seen = log["boot"], 0
        dropped, lines = log["dropped"], log["text"].split("\n")[:-1]
        if dropped > self._seen:
            _note(f"node {self._node} has dropped {dropped - self._seen} older lines from its log")
        for line in lines[max(0, self._seen - dropped) :]:
            print(line)
        sys.stdout.flush()
        self._seen = dropped + len(lines)


async def show(cluster: Cluster, name: str, *, follow: bool) -> None:
    """Raises UserError or ApiError. Once it follows, it waits for a node or control plane that is restarting."""
    printer = LogPrinter(name)
    printer.take(await _read(cluster, name))
    is_reached = True
    while follow:
        await asyncio.sleep(_POLL_S)
        try:
            log = await _read(cluster, name)
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and not _is_temporary(error):
                raise
            if is_reached:
                _note(f"waiting for node {name}: {error}")
            is_reached = False
        else:
            is_reached = True
            printer.take(log)


def _is_temporary(error: ApiError) -> bool:
    return error.code >= HTTPStatus.INTERNAL_SERVER_ERROR or error.code == HTTPStatus.TOO_MANY_REQUESTS


async def _read(cluster: Cluster, name: str) -> Obj:
    path = resource_of("Node").object_path("", quote(name, safe=""), "proxy") + KUBELET["nodeLog"].path()
    try:
        return await ask(cluster, "GET", path)
    except ApiError as error:
        if not error.is_not_found:
            raise
    await cluster.check_node(name)
    raise UserError(
        f"node {name} does not serve its log: update the node to the same release as kube32-cli", 1
    )


def _note(message: str) -> None:
    print(message, file=sys.stderr, flush=True)
