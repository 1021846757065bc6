"""Finds the strategy of each kind."""

from kube32.api.admission.modules import ModuleLookup
from kube32.api.custom.resource import CustomResource
from kube32.api.kinds.access import (
    ClusterRoleBindingStrategy,
    ClusterRoleStrategy,
    RoleBindingStrategy,
    RoleStrategy,
)
from kube32.api.kinds.budgets import DisruptionBudgetStrategy
from kube32.api.kinds.checkpoints import CheckpointStrategy
from kube32.api.kinds.claims import ClaimStrategy, StorageClassStrategy
from kube32.api.kinds.custom import CustomStrategy, DefinitionStrategy
from kube32.api.kinds.devices import DeviceStrategy
from kube32.api.kinds.namespaces import NamespaceStrategy
from kube32.api.kinds.network import IngressClassStrategy, IngressStrategy, ServiceStrategy
from kube32.api.kinds.network_policies import NetworkPolicyStrategy
from kube32.api.kinds.objects import (
    ConfigMapStrategy,
    EventStrategy,
    LeaseStrategy,
    ModuleStrategy,
    NewEventStrategy,
    NodeStrategy,
    SecretStrategy,
    ServiceAccountStrategy,
)
from kube32.api.kinds.pods import PodStrategy
from kube32.api.kinds.strategy import Strategy
from kube32.api.kinds.workloads import DaemonSetStrategy, DeploymentStrategy, JobStrategy
from kube32.api.schema.catalog import Catalog
from kube32.contract import Limits, Resource
from kube32.store import Store

_STRATEGIES: dict[str, type[Strategy]] = {
    "Pod": PodStrategy,
    "Node": NodeStrategy,
    "Namespace": NamespaceStrategy,
    "Event": EventStrategy,
    "NewEvent": NewEventStrategy,
    "ConfigMap": ConfigMapStrategy,
    "Secret": SecretStrategy,
    "Lease": LeaseStrategy,
    "Module": ModuleStrategy,
    "Checkpoint": CheckpointStrategy,
    "Deployment": DeploymentStrategy,
    "Device": DeviceStrategy,
    "DaemonSet": DaemonSetStrategy,
    "Job": JobStrategy,
    "Service": ServiceStrategy,
    "Ingress": IngressStrategy,
    "IngressClass": IngressClassStrategy,
    "NetworkPolicy": NetworkPolicyStrategy,
    "PodDisruptionBudget": DisruptionBudgetStrategy,
    "PersistentVolumeClaim": ClaimStrategy,
    "StorageClass": StorageClassStrategy,
    "ServiceAccount": ServiceAccountStrategy,
    "Role": RoleStrategy,
    "ClusterRole": ClusterRoleStrategy,
    "RoleBinding": RoleBindingStrategy,
    "ClusterRoleBinding": ClusterRoleBindingStrategy,
    "CustomResourceDefinition": DefinitionStrategy,
}


class Kinds:
    """The strategies of all kinds in one cluster."""

    def __init__(self, store: Store, modules: ModuleLookup, catalog: Catalog, limits: Limits) -> None:
        self._own = {kind: made(store, modules, catalog, limits) for kind, made in _STRATEGIES.items()}
        self._custom = CustomStrategy(store, modules, catalog, limits)
        self._plain = Strategy(store, modules, catalog, limits)

    def of(self, resource: Resource) -> Strategy:
        """Returns the strategy of a kind."""
        if isinstance(resource, CustomResource):
            return self._custom
        return self._own.get(resource.schema_name, self._plain)
