"""Carries a page's history from its old pod to the new one. A failure is only a warning."""

from contextlib import suppress
from dataclasses import dataclass

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, is_deleting, is_true, name_of, node_of
from kube32.model.projects import COMPONENT, PAGE_COMPONENT
from kube32.page import history


@dataclass(slots=True)
class Handover:
    """For the page of the plan's project."""

    cluster: Cluster
    plan: Plan
    recorded: history.History | None = None

    async def read(self, pods: list[Obj]) -> None:
        """Run it before anything stops these pods."""
        for pod in _serving(self.plan, pods):
            try:
                self.recorded = await history.read(self.cluster.client, pod)
            except (ApiError, OSError) as error:
                _warn_of_loss(self.cluster, error)

    async def give(self, old_pods: list[Obj]) -> None:
        """Run it once the pod that replaces these is Ready."""
        if self.recorded is None:
            return
        try:
            for pod in await self.new_pods(old_pods):
                await history.hand_over(self.cluster.client, pod, self.recorded)
        except (ApiError, OSError) as error:
            _warn_of_loss(self.cluster, error)

    async def new_pods(self, old_pods: list[Obj]) -> list[Obj]:
        """The page's other pods. Raises ApiError or OSError."""
        selector = f"{COMPONENT}={PAGE_COMPONENT},{NAMES.label_project}={self.plan.project}"
        listed = await self.cluster.client.list("Pod", self.cluster.namespace, label_selector=selector)
        old = set(map(name_of, old_pods))
        return [pod for pod in listed.items if not is_deleting(pod) and name_of(pod) not in old]


async def kept_series(cluster: Cluster, plan: Plan, deployment: Obj) -> list[Obj]:
    """As History.kept_series, for a stored Deployment or {}. A history that cannot be read keeps none."""
    for pod in _serving(plan, plan.inventory.pods_of(deployment)):
        with suppress(ApiError, OSError):
            return (await history.read(cluster.client, pod)).kept_series
    return []


def _serving(plan: Plan, pods: list[Obj]) -> list[Obj]:
    return [pod for pod in pods if is_true(pod, "Ready") and not plan.inventory.is_down(node_of(pod))]


def _warn_of_loss(cluster: Cluster, error: Exception) -> None:
    cluster.findings.warn(
        f"the page starts without its history: {str(error) or 'its node is not responding'}"
    )
