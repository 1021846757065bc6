"""The route table of a node: the Services, NodePorts and Ingress rules, and the pods behind them.

The control plane sends it to every node as JSON (PUT /routes of the kubelet). The node saves it, so that its
listeners work after a restart, even without a control plane.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import orjson

from kube32.model import event_streams
from kube32.model.event_streams import Streams
from kube32.model.label_selectors import selects
from kube32.model.objects import Obj, namespace_of

_PORTS = range(1, 65536)


class TableError(ValueError):
    """The route table cannot be read. str() says where."""


@dataclass(frozen=True, slots=True)
class Endpoint:
    """A Ready pod of a Service, and its node. `pod` is NAME:PORT if the API server must apply ingress rules."""

    pod: str
    node: str


@dataclass(frozen=True, slots=True)
class ServicePort:
    """A port of a Service. `node_port` is 0 if it has none. `waits`: one of the pods is frozen or moves.

    `sticky`: a client's requests all go to the same pod, while there is that pod. `address` is the Service's clusterIP,
    "" if it has none. `is_device`: the Service selects the drivers of Devices. `is_page`: it selects a project's page.
    `origins` and `hosts` are the entries of its annotations kube32.io/allowed-origins and kube32.io/allowed-hosts.
    """

    namespace: str
    service: str
    name: str
    port: int
    node_port: int
    endpoints: tuple[Endpoint, ...]
    waits: bool = False
    sticky: bool = False
    address: str = ""
    is_device: bool = False
    streams: Streams = field(default_factory=dict, hash=False)
    is_page: bool = False
    origins: tuple[str, ...] = ()
    hosts: tuple[str, ...] = ()

    @property
    def key(self) -> tuple[str, str, int]:
        """(namespace, service, port)."""
        return self.namespace, self.service, self.port


@dataclass(frozen=True, slots=True)
class PathRule:
    """A rule of an Ingress. `host` "" is any host; `kind` is Exact, Prefix or ImplementationSpecific.

    `streams` are those of its Ingress.
    """

    host: str
    path: str
    kind: str
    namespace: str
    service: str
    port: int
    streams: Streams = field(default_factory=dict, hash=False)


@dataclass(frozen=True)
class RouteTable:
    """All routes of the cluster. Rules with host "" and path "" are default backends."""

    ports: tuple[ServicePort, ...] = ()
    rules: tuple[PathRule, ...] = ()
    # The namespaces that have a NetworkPolicy for egress.
    restricted: tuple[str, ...] = ()
    # The namespace and the pod selector of each such policy. A stored table may lack them.
    policies: tuple[tuple[str, Obj], ...] = ()
    # Whether each Device has a route. A stored table may list only Services.
    device_routes: bool = False
    # The NetworkPolicies for ingress. None before the first table.
    ingress_policies: tuple[Obj, ...] | None = None
    # Whether the cluster is known to have no MQTT broker.
    lacks_broker: bool = False
    # Whether this table replaces one that the node has refused. It admits no outside client.
    is_closed: bool = False

    def has_ingress_policy(self, namespace: str) -> bool:
        """Whether ingress rules may apply to a pod of the namespace."""
        return self.is_closed or any(namespace_of(each) == namespace for each in self.ingress_policies or ())

    def is_restricted(self, namespace: str, labels: Mapping[str, str]) -> bool:
        """Whether a NetworkPolicy for egress may select a pod with these labels."""
        selected = (selects(selector, labels) for space, selector in self.policies if space == namespace)
        return namespace in self.restricted and (not self.policies or any(selected))

    def find(self, namespace: str, service: str, port: int) -> ServicePort | None:
        """Returns a port of a Service, None if there is none."""
        return self._by_key.get((namespace, service, port))

    @cached_property
    def _by_key(self) -> dict[tuple[str, str, int], ServicePort]:
        return {p.key: p for p in self.ports}

    @cached_property
    def node_ports(self) -> dict[int, ServicePort]:
        """The ports that have a NodePort, by that."""
        return {p.node_port: p for p in self.ports if p.node_port}


def parse(data: bytes) -> RouteTable:
    """Reads a table. Raises TableError if it is not one."""
    try:
        found = orjson.loads(data)
        services, ingresses = found["services"], found["ingresses"]
        return RouteTable(
            tuple(p for s in services for p in _ports(s)),
            tuple(r for i in ingresses for r in _rules(i)),
            tuple(map(_text, found.get("restricted", ()))),
            tuple((_text(each["namespace"]), {**each["podSelector"]}) for each in found.get("policies", ())),
            found.get("deviceRoutes") is True,
            tuple(map(_ingress_policy, found.get("ingressPolicies", ()))),
            found.get("noBroker") is True,
            found.get("closed") is True,
        )
    except orjson.JSONDecodeError as error:
        raise TableError(f"the route table is not JSON: {error}") from None
    except KeyError as error:
        raise TableError(f"the route table lacks the field {error}") from None
    except (TypeError, AttributeError) as error:
        raise TableError(f"the route table has a value of the wrong type: {error}") from None


def _ports(service: Obj) -> Iterator[ServicePort]:
    for row in service["ports"]:
        yield ServicePort(
            _text(service["namespace"]),
            _text(service["name"]),
            _text(row.get("name", "")),
            _port(row["port"]),
            _port(row["nodePort"]) if row.get("nodePort") else 0,
            tuple(Endpoint(_text(e["pod"]), _text(e["node"])) for e in row["endpoints"]),
            bool(row.get("waits")),
            bool(service.get("sticky")),
            _text(service.get("address", "")),
            service.get("device") is True,
            event_streams.parse(_text(service.get("streams", ""))),
            service.get("page") is True,
            _entries(service.get("origins", "")),
            _entries(service.get("hosts", "")),
        )


def _ingress_policy(row: Obj) -> Obj:
    return {"metadata": {"namespace": _text(row["namespace"])}, "spec": {**row, "policyTypes": ["Ingress"]}}


def _rules(ingress: Obj) -> Iterator[PathRule]:
    namespace = _text(ingress["namespace"])
    streams = event_streams.parse(_text(ingress.get("streams", "")))
    for row in ingress["rules"]:
        port = row["port"]
        yield PathRule(
            _text(row["host"]).lower(),
            _text(row["path"]),
            _text(row["pathType"]),
            namespace,
            _text(row["service"]),
            _port(port) if port else 0,
            streams,
        )


def _text(value: Any) -> str:
    if not isinstance(value, str):
        raise TableError(f"the route table has {value!r} where a string is expected")
    return value


def _entries(value: Any) -> tuple[str, ...]:
    listed = _text(value).lower()
    return tuple(entry.strip() for entry in listed.split(",")) if listed else ()


def _port(value: Any) -> int:
    if not isinstance(value, int) or value not in _PORTS:
        raise TableError(f"the route table has {value!r} where a port is expected")
    return value
