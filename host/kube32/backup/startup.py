"""How a restored control plane must be started for its workers to find it, and what to tell the user."""

import sys
from pathlib import Path
from urllib.parse import urlsplit

from kube32.backup.model import Backup
from kube32.backup.plan import Plan, summary
from kube32.model.objects import status_of
from kube32.net.hosts import is_loopback


def own_nodes(name: str, count: int) -> tuple[str, ...]:
    """The names of a control plane's nodes, as kube32-sim --nodes gives them."""
    return (name, *(f"{name}-{number}" for number in range(2, count + 1)))


def api_port(backup: Backup) -> int:
    """The port at which the workers expect the API server."""
    return urlsplit(backup.source.server).port or 443


def needs_network(backup: Backup) -> bool:
    """Whether the cluster spans more than one computer."""
    rows = (row for node in backup.of_kind("Node").values() for row in status_of(node).get("addresses") or ())
    hosts = [
        urlsplit(backup.source.server).hostname,
        *(r.get("address") for r in rows if r.get("type") == "InternalIP"),
    ]
    return not all(is_loopback(str(host)) for host in hosts)


def listen_address(backup: Backup) -> str:
    """HOST:PORT on loopback: the old control plane's, or 127.0.0.1 with its port."""
    host = urlsplit(backup.source.server).hostname or ""
    host = host if is_loopback(host) else "127.0.0.1"
    return f"[{host}]:{api_port(backup)}" if ":" in host else f"{host}:{api_port(backup)}"


def flags(plan: Plan) -> list[str]:
    """The options of kube32-sim or k32node that reproduce the old control plane's name and ports."""
    backup, own = plan.backup, plan.target.own_nodes
    listen = f"0.0.0.0:{api_port(backup)}" if needs_network(backup) else listen_address(backup)
    words = ["--name", own[0], "--listen", listen]
    if len(own) > 1:
        words += ["--nodes", str(len(own))]
    if backup.source.plain_port:
        words += ["--plain", f"{listen.rpartition(':')[0]}:{backup.source.plain_port}"]
    if backup.source.mdns_name:
        words += ["--mdns", backup.source.mdns_name]
    return words


def report(plan: Plan, kept: Path | None) -> None:
    """Prints what was restored, with warnings on stderr. `kept` is where the replaced cluster is."""
    source = plan.backup.source
    print(f"Restored cluster {source.name} with {summary(plan.backup)}.")
    if kept is not None:
        print(f"The replaced cluster's state is in {kept}.")
    for note in plan.notes:
        print(note, file=sys.stderr if note.startswith("warning: ") else sys.stdout, flush=True)
    if plan.backup.credentials["nodes"]:
        name = f", or to {source.mdns_name}" if source.mdns_name else ""
        print(f"Workers reconnect to the old control plane's address, {source.server}{name}.")
