"""The host ports of a tested pod, and the test's clients of them."""

import asyncio
from collections.abc import Mapping

from kube32.console.errors import UserError
from kube32.model.objects import Obj, containers
from kube32.model.sockets import host_ports
from kube32.net.mock_log import PEER_HOST
from kube32.system.sockets import cause, free_port, stable_ports
from kube32.testing import script
from kube32.testing.channels import Connection, Datagrams
from kube32.testing.not_yet import NotYet
from kube32.testing.socket_scripts import Send


def move_to_free_ports(pod: Obj) -> dict[str, int]:
    """Returns the new number of each port, as of "53/udp". The written one may be in use here, or need root."""
    moved: dict[str, int] = {}
    for container in containers(pod):
        for row in container.get("ports") or ():
            for port in host_ports(container | {"ports": [row]}):
                unused = (other for other in stable_ports() if other not in moved.values())
                row["hostPort"] = moved[str(port)] = free_port(ports=unused, with_udp=True)
    return moved


class Clients:
    """One for each port. It lasts from step to step, so that a test can hold a session."""

    def __init__(self, ports: Mapping[str, int]) -> None:
        self._ports = ports
        self._channels: dict[str, Connection | Datagrams] = {}
        self._closing: list[Connection | Datagrams] = []

    async def send(self, step: Send) -> None:
        """Raises NotYet if it cannot connect, and then has sent nothing."""
        channel = self._channels.get(step.port)
        is_usable = channel is not None and (channel.is_open or not step.data)
        if channel is None or not is_usable:
            channel = self._channels[step.port] = await self._open(step.port)
        if step.data:
            channel.send(step.data)

    async def finish(self, step: Send) -> None:
        """Raises NotYet while the expected bytes may still come, and UserError once they cannot."""
        channel = self._channels[step.port]
        if step.expected and not channel.take(step.expected):
            wanted = script.show(step.expected, step.is_text)
            received = script.show(channel.unmatched, step.is_text) if channel.unmatched else "nothing"
            problem = f"expected {wanted}, got {received}"
            if channel.is_open:
                raise NotYet(problem)
            raise UserError(f"the pod closed the connection: {problem}", 1)
        if step.closes:
            self._closing.append(self._channels.pop(step.port))
            channel.close()

    def close(self) -> None:
        """Drops all clients, so that the next step connects again."""
        for channel in (*self._channels.values(), *self._closing):
            channel.reset()
        self._channels.clear()
        self._closing.clear()

    async def _open(self, port: str) -> Connection | Datagrams:
        address = (PEER_HOST, self._ports[port])
        if port.endswith("/udp"):
            datagrams = Datagrams(address)
            await datagrams.open(PEER_HOST)
            return datagrams
        try:
            _, connection = await asyncio.get_running_loop().create_connection(Connection, *address)
        except OSError as error:
            raise NotYet(f"cannot connect to port {port}: {cause(error)}") from None
        return connection
