"""Who may reach a pod through a node (docs/internals/architecture.md)."""

from kube32.api.http import Request
from kube32.api.status import ApiFailure
from kube32.contract import NAMES, resource_of, text
from kube32.egress.policy import Destination, admits, is_isolated, port_number
from kube32.model.objects import Obj, labels_of, status_of
from kube32.net.callers import is_foreign, last_entry, operates_devices, runs_device_or_rules
from kube32.store import Store


def check_forwarded(store: Store, request: Request, namespace: str, name: str, port: int | str) -> None:
    """Raises ApiFailure 403 unless the pod takes this request, which a node forwards."""
    pod = _get(store, "Pod", namespace, name)
    caller = last_entry(request.headers.get(NAMES.header_chain, ""))
    if is_foreign(caller, namespace, labels_of(pod)):
        raise ApiFailure(403, text.answers.foreign_caller(pod=name))
    policies = _list(store, "NetworkPolicy", namespace)
    if not is_isolated(policies, pod):
        return
    number = port_number(pod, port)
    if caller:
        source = _pod_source(store, caller, number)
    else:
        source = Destination(last_entry(request.headers.get("X-Forwarded-For", "")), number)
    is_exempt = runs_device_or_rules(labels_of(pod)) and operates_devices(labels_of(source.pod or {}))
    if not is_exempt and not admits(policies, pod, source):
        raise ApiFailure(403, text.egress.no_ingress(pod=name, source=caller or source.address))


def _pod_source(store: Store, caller: str, port: int) -> Destination:
    namespace, _, name = caller.partition("/")
    pod = _get(store, "Pod", namespace, name)
    labels = labels_of(_get(store, "Namespace", "", namespace))
    return Destination(status_of(pod).get("podIP", ""), port, pod or None, labels)


def _get(store: Store, kind: str, namespace: str, name: str) -> Obj:
    entry = store.get(resource_of(kind).object_key(namespace, name))
    return {} if entry is None else entry.obj


def _list(store: Store, kind: str, namespace: str) -> list[Obj]:
    entries, _ = store.scan(resource_of(kind).object_key(namespace, ""))
    return [entry.obj for entry in entries]
