"""What a cluster has now, read once before a command changes anything."""

from dataclasses import dataclass, field
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_true,
    key_of,
    name_of,
    uid_of,
)
from kube32.model.projects import owners_of, project_of
from kube32.model.rule_sets import LABEL, names_in, rules_of
from kube32.rules import pod_name

# What a project lists, prunes and removes, besides Pods and Devices.
_KINDS = (
    *("Deployment", "DaemonSet", "Job", "Service", "Ingress", "NetworkPolicy", "PodDisruptionBudget"),
    *("ConfigMap", "Secret", "RoleBinding", "Role", "ServiceAccount"),
)


@dataclass(frozen=True, slots=True)
class Inventory:
    """`summaries` are the ConfigMaps of rules, by the rules' name. `nodes` is None if the user may not read them.

    `pods` are those of all namespaces, if the user may read them. `others` are the remaining objects of projects.
    """

    namespace: str
    devices: dict[str, Obj]
    summaries: dict[str, Obj]
    pods: dict[tuple[str, str], Obj]
    nodes: dict[str, Obj] | None
    others: list[Obj] = field(default_factory=list)

    @property
    def objects(self) -> list[Obj]:
        """Everything that a project can own. Rules appear as their summary."""
        return [*self.summaries.values(), *self.others, *self.devices.values()]

    def objects_of(self, project: str) -> list[Obj]:
        """Those that a project owns or shares."""
        return [obj for obj in self.objects if project in owners_of(obj)]

    def pods_of(self, obj: Obj) -> list[Obj]:
        """The pods of a stored workload or Device, or the Pod itself."""
        uid = uid_of(obj)
        return [
            p for p in self.pods.values() if uid and uid in (uid_of(p), (controller_of(p) or {}).get("uid"))
        ]

    def driver(self, device: str) -> Obj:
        """The pod of a Device; {} if it has none."""
        return self.pods.get((self.namespace, f"{device}-driver"), {})

    def rules_pod(self, rules: str) -> Obj:
        """The pod of the rules with this name; {} if they have none."""
        pod = self.pods.get((self.namespace, pod_name(rules)), {})
        return pod if rules_of(pod) == rules else {}

    def is_down(self, node: str) -> bool:
        """Whether a node is known to be missing or not Ready."""
        return bool(node) and self.nodes is not None and not is_true(self.nodes.get(node, {}), "Ready")

    def rules_using(self, device: str) -> list[Obj]:
        """The summaries of the rules that read or operate a Device."""
        return [summary for summary in self.summaries.values() if device in names_in(summary, "devices")]


async def read(cluster: Cluster, *, needs_devices: bool = True) -> Inventory:
    """Leaves out the kinds that the user may not list, except Devices if they are needed. Raises ApiError."""
    namespace = cluster.namespace
    if needs_devices:
        devices = (await cluster.client.list("Device", namespace)).items
    else:
        devices = await _if_allowed(cluster, "Device", namespace) or []
    summaries = await _if_allowed(cluster, "ConfigMap", namespace, LABEL) or []
    pods = await _if_allowed(cluster, "Pod") or await _if_allowed(cluster, "Pod", namespace) or []
    nodes = await _if_allowed(cluster, "Node")
    others = [pod for pod in pods if project_of(pod) and key_of(pod)[0] == namespace]
    for kind in _KINDS:
        others += await _if_allowed(cluster, kind, namespace, NAMES.label_project) or []
    return Inventory(
        namespace,
        {name_of(device): device for device in devices if not is_deleting(device)},
        {rules_of(summary): summary for summary in summaries},
        {key_of(pod): pod for pod in pods},
        None if nodes is None else {name_of(node): node for node in nodes},
        [obj for obj in others if not (rules_of(obj) or controller_of(obj) or is_deleting(obj))],
    )


async def _if_allowed(
    cluster: Cluster, kind: str, namespace: str = "", label: str = "", field: str = ""
) -> list[Obj] | None:
    try:
        return (await cluster.client.list(kind, namespace, label_selector=label, field_selector=field)).items
    except ApiError as error:
        if error.code not in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):  # a board lacks some kinds
            raise
        return None
