"""kube32-sim --mdns: answers for the name of a control plane board that this computer has replaced (RFC 6762)."""

import asyncio
import ipaddress
import socket
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress

from kube32.client import mdns
from kube32.console.errors import UserError
from kube32.system.sockets import bind_shared


@asynccontextmanager
async def answering(name: str, address: Callable[[], str]) -> AsyncIterator[None]:
    """Answers the one-shot queries of boards for `name` with the current IPv4 `address`. Raises UserError."""
    loop = asyncio.get_running_loop()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        try:
            group = mdns.group_address()
            _listen(udp, group, str(ipaddress.IPv4Address(address())))
        except (OSError, ValueError) as error:
            raise UserError(f"--mdns {name}: {error}") from None

        def answer() -> None:
            with suppress(OSError):
                query, sender = udp.recvfrom(1500)
                if sender[1] != group[1] and (response := mdns.response_to(query, name, address())):
                    udp.sendto(response, sender)

        loop.add_reader(udp, answer)
        try:
            yield
        finally:
            loop.remove_reader(udp)


def _listen(udp: socket.socket, group: tuple[str, int], own: str) -> None:
    udp.setblocking(False)
    # The port is shared with the system's own responder.
    bind_shared(udp, group)
    if ipaddress.ip_address(group[0]).is_multicast:
        membership = socket.inet_aton(group[0]) + socket.inet_aton(own)
        udp.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
