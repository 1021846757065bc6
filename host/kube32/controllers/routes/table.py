"""Makes the route table for nodes, as JSON. The same objects always make the same bytes. Pure."""

import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

import orjson

from kube32.contract import NAMES, limits_for
from kube32.controllers.routes._devices import device_routes
from kube32.egress.policy import is_isolated, restricts_egress, restricts_ingress
from kube32.model.devices import service_spec
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
)
from kube32.model.protections import unenforced

_SERVICE_LABEL = "kubernetes.io/service-name"
_CLASS_ANNOTATION = "kubernetes.io/ingress.class"
_CLOSED_TABLE_BYTES = limits_for("board").routes_bytes


@dataclass(frozen=True, slots=True)
class Cluster:
    """The objects that the table is made of. `held_up` and `unlisted` are pods that will take requests soon.

    Those that are unlisted count only for Services without a Ready pod (held_up.py).
    """

    services: Iterable[Obj]
    slices: Iterable[Obj]
    ingresses: Iterable[Obj]
    classes: Iterable[Obj]
    held_up: Iterable[Obj]
    unlisted: Iterable[Obj]
    policies: Collection[Obj] = ()
    devices: Iterable[Obj] = ()
    pods_by_key: Mapping[Key, Obj] = field(default_factory=dict)
    lacks_broker: bool = False
    # What the policies of each direction may add to the table, and what is called with each that does not fit.
    policy_bytes: int = sys.maxsize
    on_reduced: Callable[[Obj], None] = lambda policy: None


def make(cluster: Cluster) -> bytes:
    """Returns the table as JSON."""
    slices: dict[Key, list[Obj]] = {}
    for row in cluster.slices:
        service = labels_of(row).get(_SERVICE_LABEL, "")
        slices.setdefault((namespace_of(row), service), []).append(row)
    services = sorted(cluster.services, key=key_of)
    late = _Late(list(cluster.held_up), list(cluster.unlisted))
    known = {key_of(s): s for s in services}
    rows = {key_of(s): _service(s, slices.get(key_of(s), []), late) for s in services if _has_ports(s)}
    routes = [*device_routes(cluster.devices, cluster.pods_by_key, known, rows), *rows.values()]
    found: Obj = {
        "deviceRoutes": True,
        "localEvents": True,  # only nodes of 0.9.0 read it
        "services": routes,
        "ingresses": [_ingress(each, known) for each in served(cluster.ingresses, cluster.classes)],
    }
    if cluster.lacks_broker:
        found["noBroker"] = True
    if policies := sorted(filter(restricts_egress, cluster.policies), key=key_of):
        found["restricted"] = sorted({*map(namespace_of, policies)})
        found["policies"] = _bounded(policies, _egress_policy, cluster)
    if isolating := sorted(filter(restricts_ingress, cluster.policies), key=key_of):
        found["ingressPolicies"] = _bounded(isolating, _ingress_policy, cluster)
        for row in routes:
            _route_through_api(row, known, cluster.pods_by_key, isolating)
    return orjson.dumps(found, option=orjson.OPT_SORT_KEYS)


def make_closed(table: bytes, services: Mapping[Key, Obj]) -> bytes:
    """Returns the table for a node that refuses the whole one.

    It fits every node, opens nothing to outside clients, and has only the routes of Devices and rules.
    """
    whole = orjson.loads(table)
    closed: Obj = {"closed": True, "ingresses": [], "services": []}
    closed |= {key: whole[key] for key in ("deviceRoutes", "localEvents", "noBroker") if key in whole}
    if restricted := whole.get("restricted"):
        # Without any route, no call needs to be restricted.
        if len(orjson.dumps(restricted)) > _CLOSED_TABLE_BYTES // 2:
            return orjson.dumps(closed, option=orjson.OPT_SORT_KEYS)
        closed["restricted"] = restricted
    free = _CLOSED_TABLE_BYTES - len(orjson.dumps(closed))
    for row in whole["services"]:
        for port in row["ports"]:
            port.pop("nodePort", None)
        size = len(orjson.dumps(row)) + 1
        if size <= free and _is_for_devices(row, services):
            closed["services"].append(row)
            free -= size
    return orjson.dumps(closed, option=orjson.OPT_SORT_KEYS)


def _is_for_devices(row: Obj, services: Mapping[Key, Obj]) -> bool:
    selector = spec_of(services.get((row["namespace"], row["name"]), {})).get("selector") or {}
    is_device = "device" in row or row["name"].startswith(NAMES.device_route_prefix)
    return is_device or NAMES.label_rules in selector


def _bounded(policies: list[Obj], row_of: Callable[[Obj], Obj], cluster: Cluster) -> list[Obj]:
    """A policy that does not fit is reduced to a row that selects its whole namespace and admits nothing."""
    rows, reduced = [], set()
    free = cluster.policy_bytes
    for policy in policies:
        row, namespace = row_of(policy), namespace_of(policy)
        size = len(orjson.dumps(row))
        if size <= free:
            rows.append(row)
            free -= size
            continue
        cluster.on_reduced(policy)
        if namespace not in reduced:
            reduced.add(namespace)
            rows.append(row_of({"metadata": policy["metadata"]}))
    return rows


def _egress_policy(policy: Obj) -> Obj:
    return {"namespace": namespace_of(policy), "podSelector": spec_of(policy).get("podSelector") or {}}


def _ingress_policy(policy: Obj) -> Obj:
    """Nodes apply it to host ports."""
    spec = spec_of(policy)
    fields = {name: spec[name] for name in ("ingress", "podSelector") if spec.get(name)}
    return {"namespace": namespace_of(policy), **fields}


def _route_through_api(
    row: Obj, services: Mapping[Key, Obj], pods: Mapping[Key, Obj], policies: list[Obj]
) -> None:
    """Renames the endpoints to which ingress rules apply.

    No node has a pod named NAME:PORT, so each sends these requests to the API server, which applies the rules.
    """
    namespace, name = row["namespace"], row["name"]
    service = services.get((namespace, name)) or {"spec": service_spec(name)}
    targets = {port["port"]: port.get("targetPort", port["port"]) for port in _tcp(service)}
    for port in row["ports"]:
        for endpoint in port["endpoints"]:
            pod = pods.get((namespace, endpoint["pod"]))
            # A pod that the watch has yet to bring may be selected.
            if pod is None or is_isolated(policies, pod):
                endpoint["pod"] += f":{targets[port['port']]}"


def served(ingresses: Iterable[Obj], classes: Iterable[Obj]) -> list[Obj]:
    """Returns the Ingresses that are ours: their class has our controller, or they have no class."""
    ours = {name_of(c) for c in classes if spec_of(c).get("controller") == NAMES.ingress_controller}
    found = []
    for ingress in ingresses:
        named = class_of(ingress)
        if not is_deleting(ingress) and (not named or named in ours):
            found.append(ingress)
    return sorted(found, key=key_of)


def class_of(ingress: Obj) -> str:
    """Returns the name of the Ingress' class, "" if it names none."""
    return str(spec_of(ingress).get("ingressClassName") or annotation(ingress, _CLASS_ANNOTATION) or "")


def _has_ports(service: Obj) -> bool:
    return spec_of(service).get("type") != "ExternalName" and any(_tcp(service))


def _tcp(service: Obj) -> Iterator[Obj]:
    for port in spec_of(service).get("ports") or []:
        if port.get("protocol", "TCP") == "TCP":
            yield port


@dataclass(frozen=True, slots=True)
class _Late:
    """Pods that will take requests soon."""

    held_up: list[Obj]
    unlisted: list[Obj]


def _service(service: Obj, slices: list[Obj], late: _Late) -> Obj:
    ports = []
    # A pod that moves has no endpoint before it runs again. Requests wait for it all the same.
    waits = any(_selects(service, pod) for pod in late.held_up)
    for port in _tcp(service):
        name = str(port.get("name") or "")
        rows = [
            e
            for s in slices
            if any((p.get("name") or "") == name for p in s.get("ports") or [])
            for e in s.get("endpoints") or []
        ]
        ready = [
            e for e in rows if (e.get("conditions") or {}).get("ready") and _pod(e) and e.get("nodeName")
        ]
        made: Obj = {
            "name": name,
            "port": port["port"],
            "endpoints": sorted(
                ({"pod": _pod(e), "node": str(e["nodeName"])} for e in ready),
                key=lambda e: (e["pod"], e["node"]),
            ),
        }
        if port.get("nodePort") and not unenforced("Service", service):
            made["nodePort"] = port["nodePort"]
        if waits or (not ready and any(_selects(service, pod) for pod in late.unlisted)):
            made["waits"] = True
        ports.append(made)
    row: Obj = {"namespace": namespace_of(service), "name": name_of(service), "ports": ports}
    address = spec_of(service).get("clusterIP")
    if address and address != "None":
        row["address"] = address
    if spec_of(service).get("sessionAffinity") == "ClientIP":
        row["sticky"] = True
    selector = spec_of(service).get("selector") or {}
    if {NAMES.label_device, NAMES.label_driver} & selector.keys():
        row["device"] = True
    if selector.get(NAMES.label_component) == NAMES.component_page:
        row["page"] = True
    if origins := annotation(service, NAMES.ann_allowed_origins):
        row["origins"] = origins
    if hosts := annotation(service, NAMES.ann_allowed_hosts):
        row["hosts"] = hosts
    if streams := annotation(service, NAMES.ann_event_stream):
        row["streams"] = streams
    return row


def _pod(endpoint: Obj) -> str:
    reference = endpoint.get("targetRef") or {}
    return str(reference.get("name") or "") if reference.get("kind", "Pod") == "Pod" else ""


def _selects(service: Obj, pod: Obj) -> bool:
    selector, labels = spec_of(service).get("selector"), labels_of(pod)
    if not selector or namespace_of(service) != namespace_of(pod):
        return False
    return all(labels.get(name) == value for name, value in selector.items())


def _ingress(ingress: Obj, services: dict[Key, Obj]) -> Obj:
    row = {
        "namespace": namespace_of(ingress),
        "name": name_of(ingress),
        "rules": _guarded_rules(ingress, services),
    }
    streams = annotation(ingress, NAMES.ann_event_stream)
    if streams and not unenforced("Ingress", ingress):
        row["streams"] = streams
    return row


def _guarded_rules(ingress: Obj, services: dict[Key, Obj]) -> list[Obj]:
    """With an unenforced protection the rules lead nowhere. Without them, a broader rule would serve their paths."""
    closed = {"service": "", "port": 0} if unenforced("Ingress", ingress) else {}
    return [rule | closed for rule in _rules(ingress, services)]


def _rules(ingress: Obj, services: dict[Key, Obj]) -> Iterator[Obj]:
    spec, space = spec_of(ingress), namespace_of(ingress)
    default = spec.get("defaultBackend")
    if default:
        yield {"host": "", "path": "", "pathType": "Prefix", **_backend(default, space, services)}
    for rule in spec.get("rules") or []:
        paths = (rule.get("http") or {}).get("paths") or []
        if not paths and default:
            yield {
                "host": str(rule.get("host") or ""),
                "path": "",
                "pathType": "Prefix",
                **_backend(default, space, services),
            }
        for path in paths:
            yield {
                "host": str(rule.get("host") or ""),
                "path": str(path.get("path") or "/"),
                "pathType": str(path.get("pathType") or "ImplementationSpecific"),
                **_backend(path.get("backend") or {}, space, services),
            }


def _backend(backend: Obj, namespace: str, services: dict[Key, Obj]) -> Obj:
    """Returns the Service and the port's number of a backend. The number is 0 if there is no such port."""
    wanted = backend.get("service") or {}
    name, port = str(wanted.get("name") or ""), wanted.get("port") or {}
    number = port.get("number") or 0
    if not number:
        service = services.get((namespace, name))
        ports = [] if service is None else list(_tcp(service))
        number = next((p["port"] for p in ports if p.get("name") == port.get("name")), 0)
    return {"service": name, "port": number}
