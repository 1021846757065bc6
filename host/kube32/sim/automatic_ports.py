"""The ports of a background cluster that the user has not chosen.

A cluster keeps each such port while it is free, and takes another one otherwise. A probe cannot reserve a port, so
the error of a failed start decides which port to give up.
"""

from collections.abc import Collection

from kube32.console.errors import UserError
from kube32.console.messages import SIM
from kube32.sim import plaintext
from kube32.sim.clusters import Record
from kube32.sim.options import LARGEST_PORT, parse_listen
from kube32.system.sockets import free_port, is_free, port_in_use, stable_ports

_NEXT_PORTS = 20
_API_SERVER, _INGRESS, _PLAINTEXT = "API server", "Ingress", "plaintext listener"
_KUBELET = "the kubelet of node "


def free_address(wanted: str, avoided: Collection[int] = ()) -> str:
    """Returns `wanted` if its port is free, or else the same host with the next free port, or with any."""
    host, port = parse_listen(wanted)
    nearby = range(port, min(port + _NEXT_PORTS, LARGEST_PORT) + 1)
    candidates = (other for other in (*nearby, *stable_ports()) if other not in avoided)
    return f"{wanted.rpartition(':')[0]}:{free_port(host, candidates)}"


class AutomaticPorts:
    """Writes free ports into `record`, for one or more attempts to start its cluster."""

    def __init__(self, record: Record) -> None:
        self._record = record
        self._stored = _addresses_of(record)
        self._avoided: set[int] = set()

    def choose(self) -> None:
        """Gives each listener its stored port, or a free one."""
        record = self._record
        if _API_SERVER in self._stored:
            record.listen = free_address(self._stored[_API_SERVER], self._avoided)
        if _INGRESS in self._stored:
            record.ingress = free_address(self._stored[_INGRESS], self._avoided)
        if _PLAINTEXT in self._stored:
            record.plain = free_address(self._stored[_PLAINTEXT], self._avoided).rpartition(":")[2]

    def give_up_cause_of(self, error: UserError) -> bool:
        """Returns whether the start has failed because of an automatic port, which `choose` then avoids.

        The other program may have released the port by now. An error in other words, as on Windows, counts only
        while a port is still taken.
        """
        addresses = [parse_listen(address) for address in _addresses_of(self._record).values()]
        reported = port_in_use(str(error))
        if reported is None:
            return not all(is_free(host, port) for host, port in addresses)
        if str(error).startswith(_KUBELET):  # each new process looks for a free port itself
            return not any(word.partition("=")[0] == "--kubelet-port" for word in self._record.options)
        self._avoided.add(reported)
        return any(port == reported for _, port in addresses)

    def report_changes(self, cluster: str) -> None:
        """Tells the user of each listener that has another port than the stored one."""
        for listener, address in _addresses_of(self._record).items():
            stored = self._stored[listener]
            if parse_listen(address)[1] == parse_listen(stored)[1]:
                continue
            SIM.say(f"{stored} is in use by another program; the {listener} now listens on {address}")
            if listener == _PLAINTEXT:
                SIM.say(
                    "boards that were set up for the old port cannot connect; once it is free, stop the cluster "
                    f"and run kube32-sim up {cluster} --plain {parse_listen(stored)[1]}"
                )


def _addresses_of(record: Record) -> dict[str, str]:
    """Returns HOST:PORT of each enabled listener whose port is automatic."""
    addresses = {
        _API_SERVER: "" if record.fixed else record.listen,
        _INGRESS: record.ingress,
        _PLAINTEXT: plaintext.address(record) if plaintext.is_automatic(record) else "",
    }
    return {listener: address for listener, address in addresses.items() if address}
