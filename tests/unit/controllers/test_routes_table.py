"""The route table that nodes get: Services with their Ready pods, Ingresses of our class, nothing else."""

from typing import Any

import orjson
import pytest

from kube32.contract import NAMES
from kube32.controllers.routes.table import Cluster, make, make_closed

pytestmark = pytest.mark.tier("medium")


def obj(name: str, namespace: str = "default", **parts: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, "namespace": namespace, **parts.pop("metadata", {})}, **parts}


def service(name: str, *ports: dict[str, Any], **spec: Any) -> dict[str, Any]:
    return obj(name, spec={"ports": list(ports) or [{"port": 80, "protocol": "TCP"}], **spec})


def endpoints(service: str, *rows: tuple[str, str, bool], ports: tuple[str, ...] = ("",)) -> dict[str, Any]:
    return obj(
        f"{service}-abcde",
        metadata={"labels": {"kubernetes.io/service-name": service}},
        ports=[{"name": name, "port": 8080} for name in ports],
        endpoints=[
            {
                "nodeName": node,
                "conditions": {"ready": ready},
                "targetRef": {"kind": "Pod", "name": pod},
            }
            for pod, node, ready in rows
        ],
    )


def ingress(name: str, **spec: Any) -> dict[str, Any]:
    return obj(name, spec=spec)


def rule(service: str, port: dict[str, Any], **path: Any) -> dict[str, Any]:
    return {
        "host": "web.example",
        "http": {
            "paths": [
                {
                    "path": "/",
                    "pathType": "Prefix",
                    "backend": {"service": {"name": service, "port": port}},
                    **path,
                }
            ]
        },
    }


OURS = obj("kube32", "", spec={"controller": NAMES.ingress_controller})


def table(**parts: Any) -> dict[str, Any]:
    cluster = Cluster(
        parts.get("services", ()),
        parts.get("slices", ()),
        parts.get("ingresses", ()),
        parts.get("classes", (OURS,)),
        parts.get("held_up", ()),
        parts.get("unlisted", ()),
    )
    found: dict[str, Any] = orjson.loads(make(cluster))
    return found


def test_only_ready_endpoints_are_listed_with_their_nodes() -> None:
    rows = endpoints("web", ("b", "two", True), ("a", "one", True), ("c", "one", False))
    (port,) = table(services=[service("web", {"port": 80, "nodePort": 30080})], slices=[rows])["services"][0][
        "ports"
    ]
    assert port == {
        "name": "",
        "port": 80,
        "nodePort": 30080,
        "endpoints": [{"pod": "a", "node": "one"}, {"pod": "b", "node": "two"}],
    }


def test_the_table_depends_on_the_content_alone() -> None:
    services = [service("b"), service("a")]
    slices = [endpoints("a", ("p", "n", True), ("o", "n", True)), endpoints("b", ("q", "n", True))]
    turned = [endpoints("b", ("q", "n", True)), endpoints("a", ("o", "n", True), ("p", "n", True))]
    one = Cluster(services, slices, (), (), (), ())
    two = Cluster(list(reversed(services)), turned, (), (), (), ())
    assert make(one) == make(two)


def test_a_port_has_the_endpoints_of_its_name() -> None:
    ports = ({"port": 80, "name": "http"}, {"port": 81, "name": "admin"})
    rows = endpoints("web", ("a", "one", True), ports=("http",))
    http, admin = table(services=[service("web", *ports)], slices=[rows])["services"][0]["ports"]
    assert [e["pod"] for e in http["endpoints"]] == ["a"]
    assert admin["endpoints"] == []


def test_a_service_waits_for_its_own_pods_also_without_an_endpoint() -> None:
    web, api = service("web", selector={"app": "web"}), service("api", selector={"app": "api"})
    pod = obj("a", metadata={"labels": {"app": "web", "version": "2"}})
    made = table(services=[web, api, service("none")], held_up=[pod])
    waiting = [s["name"] for s in made["services"] if s["ports"][0].get("waits")]
    assert waiting == ["web"]


def test_a_service_without_endpoints_waits_for_a_ready_pod_whose_endpoint_is_late() -> None:
    web = service("web", selector={"app": "web"})
    pod = obj("a", metadata={"labels": {"app": "web"}})
    for rows, waits in (([], True), ([endpoints("web", ("b", "one", True))], False)):
        port = table(services=[web], slices=rows, unlisted=[pod])["services"][0]["ports"][0]
        assert port.get("waits", False) is waits


def test_external_names_and_udp_are_not_served() -> None:
    services = [service("out", type="ExternalName"), service("dns", {"port": 53, "protocol": "UDP"})]
    assert table(services=services)["services"] == []


def test_rules_name_the_port_by_its_number() -> None:
    services = [service("web", {"port": 8080, "name": "http"})]
    made = table(
        services=services,
        ingresses=[
            ingress("a", rules=[rule("web", {"name": "http"})]),
            ingress("b", rules=[rule("web", {"number": 9})]),
            ingress("c", rules=[rule("gone", {"name": "http"})]),
        ],
    )
    assert [i["rules"][0]["port"] for i in made["ingresses"]] == [8080, 9, 0]


def test_a_default_backend_takes_what_its_rules_do_not() -> None:
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    made = table(ingresses=[ingress("a", defaultBackend=backend, rules=[{"host": "bare.example"}])])
    assert made["ingresses"][0]["rules"] == [
        {"host": "", "path": "", "pathType": "Prefix", "service": "web", "port": 80},
        {"host": "bare.example", "path": "", "pathType": "Prefix", "service": "web", "port": 80},
    ]


def test_ingresses_of_another_class_are_not_ours() -> None:
    nginx = obj("nginx", "", spec={"controller": "k8s.io/ingress-nginx"})
    rules = [rule("web", {"number": 80})]
    made = table(
        classes=(OURS, nginx),
        ingresses=[
            ingress("none", rules=rules),
            ingress("ours", rules=rules, ingressClassName="kube32"),
            ingress("theirs", rules=rules, ingressClassName="nginx"),
            ingress("unknown", rules=rules, ingressClassName="missing"),
            obj(
                "old",
                metadata={"annotations": {"kubernetes.io/ingress.class": "nginx"}},
                spec={"rules": rules},
            ),
        ],
    )
    assert [i["name"] for i in made["ingresses"]] == ["none", "ours"]


def device_rows(selector, owner="device-uid", others=(), target="http"):
    device = obj("gate", metadata={"uid": "device-uid"})
    pod = obj(
        "gate-driver",
        metadata={"ownerReferences": [{"uid": owner, "controller": True}]},
        spec={"nodeName": "card"},
        status={"conditions": [{"type": "Ready", "status": "True"}]},
    )
    services = [service("gate", {"port": 80, "protocol": "TCP", "targetPort": target}, selector=selector)]
    slices = [endpoints("gate", *((name, "card", True) for name in ("gate-driver", *others)))]
    cluster = Cluster(
        services if selector else (), slices, (), (), (), (), (), [device], {("default", "gate-driver"): pod}
    )
    return [row for row in orjson.loads(make(cluster))["services"] if row["name"] != "gate"]


def test_a_device_gets_a_route_only_if_its_service_does_not_lead_to_its_driver_alone():
    own = {NAMES.label_device: "gate"}
    port = {"name": "http", "port": 80, "endpoints": [{"node": "card", "pod": "gate-driver"}]}
    route = {"namespace": "default", "name": "device/gate", "device": True, "ports": [port]}
    assert device_rows(own) == []
    for selector in (None, {"app": "gate"}, {NAMES.label_device: "lamp"}):
        assert device_rows(selector) == [route]
    assert device_rows(own, others=["impostor"]) == device_rows(own, target="absent") == [route]
    (blocked,) = device_rows(own, owner="another")
    assert "device" not in blocked and blocked["ports"][0]["endpoints"] == []


def test_a_closed_table_fits_every_node_and_keeps_only_devices_and_rules():
    port = {"port": 80, "protocol": "TCP", "nodePort": 30080}
    services = [
        service("a-web", port, selector={"app": "web"}),
        service("home-rules", port, selector={NAMES.label_rules: "home"}),
        *(service(f"lamp-{n:03}", port, selector={NAMES.label_device: "lamp"}) for n in range(300)),
    ]
    ingresses = [ingress("web", rules=[rule("a-web", {"number": 80})])]
    policy = obj("egress", spec={"policyTypes": ["Egress"]})
    whole = make(Cluster(services, [], ingresses, [], [], [], [policy]))
    data = make_closed(whole, {("default", one["metadata"]["name"]): one for one in services})
    closed = orjson.loads(data)
    assert len(data) <= 16384 < len(whole) and b"nodePort" not in data
    assert [row["name"] for row in closed["services"][:2]] == ["home-rules", "lamp-000"]
    assert (closed["closed"], closed["ingresses"], closed["restricted"]) == (True, [], ["default"])


def test_a_policy_that_does_not_fit_restricts_its_whole_namespace():
    spec = {"policyTypes": ["Ingress", "Egress"], "podSelector": {"matchLabels": {"a": "b"}}, "ingress": [{}]}
    policies, reduced = [obj("first", spec=spec), obj("second", spec=spec)], []
    cluster = Cluster([], [], [], [], [], [], policies, policy_bytes=10, on_reduced=reduced.append)
    table = orjson.loads(make(cluster))
    assert table["ingressPolicies"] == [{"namespace": "default"}]
    assert table["policies"] == [{"namespace": "default", "podSelector": {}}]
    assert reduced == policies * 2
