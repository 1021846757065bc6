"""Revokes a page's old password and logins at the moment when its Secret gets a new one.

A pod reads the password at its start. The deployed page therefore stops before the Secret changes, and starts again
directly afterwards, before any step that could fail. The functions raise UserError or ApiError.
"""

from contextlib import suppress
from dataclasses import dataclass

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy import replacing
from kube32.deploy.actions import Actions
from kube32.deploy.change import STOPPED, Change
from kube32.deploy.page import pods
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, annotation, is_finished, name_of, node_of, spec_of
from kube32.operations import objects as operations_objects
from kube32.operations import rollout
from kube32.page import objects
from kube32.page.format import PASSWORD_VARIABLE
from kube32.project import secrets


@dataclass(slots=True)
class _Renewal:
    """`page` stands for the deployed Deployment, and `secret` is as it will be stored."""

    cluster: Cluster
    plan: Plan
    page: Change
    secret: Obj
    history: pods.Handover

    async def read_history(self) -> None:
        await self.history.read(self.page.pods)

    async def set_revision(self) -> None:
        """Gives the Deployment a new pod, and undoes the stop."""
        template = {"metadata": {"annotations": {secrets.REVISION: _revision_of(self.secret)}}}
        patch = {
            "metadata": {"annotations": {STOPPED: None}},
            "spec": {"replicas": 1, "template": template},
        }
        await self.cluster.client.patch(
            "Deployment", name_of(self.page.before), patch, self.cluster.namespace
        )

    async def wait(self) -> None:
        """The old version's failure to start must not prevent the deployment of one that does."""
        with suppress(UserError):
            await rollout.wait(self.cluster, name_of(self.page.before))
            await self.history.give(self.page.pods)
        for change in self.plan.changes:
            if change.is_page:
                change.pods = await self.history.new_pods(self.page.pods)


def _revision_of(secret: Obj) -> str:
    return secrets.revision_for(secret, {PASSWORD_VARIABLE})


def _has_old_password(deployment: Obj, secret: Obj) -> bool:
    if spec_of(deployment).get("replicas") == 0 or not secrets.refers_to(deployment, name_of(secret)):
        return False
    return annotation(spec_of(deployment)["template"], secrets.REVISION) != _revision_of(secret)


async def add_change(actions: Actions, cluster: Cluster, plan: Plan, secret: Change) -> None:
    """Adds what applies a Secret, and what makes a page that reads it use the new password."""
    found = plan.inventory
    deployed = objects.deployment_among(found.objects_of(plan.project))
    if not (deployed and _has_old_password(deployed, secret.after)):
        await replacing.add_change(actions, cluster, plan, secret)
        return
    page = Change(deployed, deployed, deployed, found.pods_of(deployed))
    renewal = _Renewal(cluster, plan, page, secret.after, pods.Handover(cluster, plan))
    subject = operations_objects.title(page.manifest)
    nodes = [node_of(pod) for pod in page.pods if not is_finished(pod)]
    if down := next(filter(found.is_down, [*nodes, page.node]), ""):
        actions.findings.warn(f"the page accepts its old password and logins until node {down} reconnects")
        await replacing.add_change(actions, cluster, plan, secret)
        actions.add(renewal.set_revision, subject, f"configured to restart when node {down} reconnects")
        return
    actions.add(renewal.read_history)
    replacing.add_stop(actions, cluster, found, page, "until its password has changed")
    await replacing.add_change(actions, cluster, plan, secret)
    if deployed in plan.deleted_others or PASSWORD_VARIABLE not in secret.after.get("data", {}):
        return
    actions.add(renewal.set_revision, subject, "restarted with the new password")
    actions.add(renewal.wait)
