"""What pods request and nodes offer, as whole numbers: cpu in thousandths, memory in bytes, pods, other resources."""

from kube32.model.needs import Amounts, amounts
from kube32.model.objects import Obj, containers, spec_of, status_of


def _container_requests(container: Obj) -> Amounts:
    resources = container.get("resources") or {}
    # As in Kubernetes, a limit is the default of the request.
    return {**amounts(resources.get("limits")), **amounts(resources.get("requests"))}


def requests(pod: Obj) -> Amounts:
    """Returns what the pod takes: the sum of its containers, or more if an init container needs more.

    An init container with restartPolicy Always keeps running. It counts with the containers, and with the init
    containers after it.
    """
    total: Amounts = {}
    for container in containers(pod):
        _add(total, _container_requests(container))
    beside: Amounts = {}
    peak: Amounts = {}
    for container in spec_of(pod).get("initContainers") or []:
        needed = _container_requests(container)
        if container.get("restartPolicy") == "Always":
            _add(beside, needed)
            _add(total, needed)
            needed = {}
        for name in {*needed, *beside}:
            peak[name] = max(peak.get(name, 0), needed.get(name, 0) + beside.get(name, 0))
    for name, value in peak.items():
        total[name] = max(total.get(name, 0), value)
    _add(total, amounts(spec_of(pod).get("overhead")))
    total["pods"] = 1
    return {name: value for name, value in total.items() if value}


def allocatable(node: Obj) -> Amounts:
    """Returns what the node offers to pods."""
    status = status_of(node)
    return amounts(status.get("allocatable") or status.get("capacity"))


def _add(total: Amounts, more: Amounts) -> None:
    for name, value in more.items():
        total[name] = total.get(name, 0) + value
