"""Finds the address of a project's page."""

import os
from contextlib import suppress
from dataclasses import dataclass

from kube32.client import mdns
from kube32.contract import NAMES
from kube32.model.objects import Obj, labels_of, name_of, node_of, spec_of, status_of
from kube32.model.projects import is_of_page
from kube32.net.hosts import is_loopback


@dataclass(frozen=True, slots=True)
class Address:
    """`host` is "" if the node's address is unknown. `mdns_name` is the name that the node may answer to, or ""."""

    service: str
    host: str
    port: int
    mdns_name: str = ""

    def local_url(self) -> str:
        """The URL with the mDNS name if this node alone answers to it, or "". It blocks for up to 2 s."""
        is_reachable = self.host and (not is_loopback(self.host) or mdns.VARIABLE in os.environ)
        with suppress(OSError):
            if self.mdns_name and is_reachable and mdns.look_up(self.mdns_name) == [self.host]:
                return f"http://{self.mdns_name}:{self.port}/"
        return ""

    @property
    def url(self) -> str:
        """With a placeholder for an unknown host."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"http://{host or 'NODE-ADDRESS'}:{self.port}/"

    @property
    def caveat(self) -> str:
        """Follows the URL if a phone cannot open it."""
        return " (on this computer)" if self.host and is_loopback(self.host) else ""


def find(objects: list[Obj], nodes: dict[str, Obj]) -> Address | None:
    """Among a project's stored objects. Every node has the port, but only the page's own works offline."""
    own = list(filter(is_of_page, objects))
    service = next((obj for obj in own if spec_of(obj).get("type") == "NodePort"), None)
    deployment = next((obj for obj in own if obj["kind"] == "Deployment"), None)
    if service is None or deployment is None:
        return None
    node = nodes.get(node_of(spec_of(deployment)["template"]) or min(nodes, default=""), {})
    addresses = status_of(node).get("addresses") or []
    host = next((str(each["address"]) for each in addresses if each["type"] == "InternalIP"), "")
    mdns_name = mdns.host_of(name_of(node)) if NAMES.label_control_plane in labels_of(node) else ""
    return Address(name_of(service), host, spec_of(service)["ports"][0]["nodePort"], mdns_name)
