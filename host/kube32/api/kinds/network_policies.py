"""Rules of NetworkPolicy, with kube-apiserver's error messages."""

from collections.abc import Iterator
from typing import Any

from kube32.api.admission import names
from kube32.api.admission.problems import Problems
from kube32.api.admission.selectors import check_selector
from kube32.api.kinds.strategy import Strategy
from kube32.contract import Resource, text
from kube32.egress.policy import covers, network_of
from kube32.model.objects import Obj, spec_of

_TYPES = ("Ingress", "Egress")


class NetworkPolicyStrategy(Strategy):
    """Rules of NetworkPolicy."""

    def default(self, resource: Resource, obj: Obj) -> None:
        spec = obj.setdefault("spec", {})
        spec.setdefault("podSelector", {})
        if not spec.get("policyTypes"):
            spec["policyTypes"] = list(_TYPES if spec.get("egress") else _TYPES[:1])
        for direction in ("ingress", "egress"):
            for rule in spec.get(direction) or ():
                for port in rule.get("ports") or ():
                    port.setdefault("protocol", "TCP")

    def check(self, obj: Obj, problems: Problems) -> None:
        spec = spec_of(obj)
        check_selector(spec.get("podSelector") or {}, "spec.podSelector", problems)
        for direction, peers in (("ingress", "from"), ("egress", "to")):
            for rule, where in _items(spec, "spec", direction):
                for port, path in _items(rule, where, "ports"):
                    _check_port(port, path, problems)
                for peer, path in _items(rule, where, peers):
                    _check_peer(peer, path, problems)
        for kind, path in _items(spec, "spec", "policyTypes"):
            if kind not in _TYPES:
                problems.unsupported(path, kind, _TYPES)


def _items(parent: Obj, path: str, key: str) -> Iterator[tuple[Any, str]]:
    for index, item in enumerate(parent.get(key) or ()):
        yield item, f"{path}.{key}[{index}]"


def _check_port(rule: Obj, path: str, problems: Problems) -> None:
    port, end = rule.get("port"), rule.get("endPort")
    if isinstance(port, str):
        problems.invalids(f"{path}.port", port, names.port_name(port))
    elif port is not None:
        problems.between(f"{path}.port", port, 1, 65535)
    if end is None:
        return
    if not isinstance(port, int):
        problems.invalid(
            f"{path}.endPort", end, text.egress.end_alone() if port is None else text.egress.end_named()
        )
    elif end < port:
        problems.invalid(f"{path}.endPort", end, text.egress.end_below())
    else:
        problems.between(f"{path}.endPort", end, 1, 65535)


def _check_peer(peer: Obj, path: str, problems: Problems) -> None:
    selectors = [key for key in ("podSelector", "namespaceSelector") if peer.get(key) is not None]
    for key in selectors:
        check_selector(peer[key], f"{path}.{key}", problems)
    block = peer.get("ipBlock")
    if block is None:
        if not selectors:
            problems.required(path, text.egress.peer_missing())
        return
    if selectors:
        problems.forbidden(path, text.egress.peer_both())
    cidr = block.get("cidr", "")
    if cidr and network_of(cidr) is None:
        problems.invalid(f"{path}.ipBlock.cidr", cidr, text.egress.cidr())
    for excepted, where in _items(block, f"{path}.ipBlock", "except"):
        if not covers(cidr, excepted) or covers(excepted, cidr):
            problems.invalid(where, excepted, text.egress.cidr_subset())
