"""The planner's part for the project's page. The functions raise UserError or ApiError."""

from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.contract import NAMES
from kube32.deploy import placement, replacing, workloads
from kube32.deploy.actions import Actions
from kube32.deploy.change import Change
from kube32.deploy.consents import Consent
from kube32.deploy.deletions import is_users_route
from kube32.deploy.page import pods
from kube32.deploy.plan import Plan, Step
from kube32.model.objects import Obj, annotation, name_of
from kube32.model.projects import is_of_page, owners_of, project_of
from kube32.operations import objects as operations_objects
from kube32.operations import rollout
from kube32.page import objects
from kube32.project.files import DEVICES
from kube32.project.page.content import Page, order_of
from kube32.project.page.settings import MISSING_PASSWORD
from kube32.project.wanted import Wanted


async def add(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """Call it when the plan has its Secret, Devices and rules."""
    _delete_overtaken_pages(plan)
    if (settings := wanted.page) is None:
        return
    if not (settings.is_public or settings.password):
        raise settings.place.error(MISSING_PASSWORD)
    if settings.node:
        await cluster.check_node(settings.node)
    devices, summary = _devices_of(plan), plan.rules.summary if plan.rules else {}
    page = Page(plan.project, settings, devices, summary, wanted.layout, order_of(wanted, devices))
    deployed = [obj for obj in plan.inventory.objects_of(plan.project) if is_of_page(obj)]
    if deployed and plan.inventory.is_down(page.node):
        plan.kept.update(map(operations_objects.short_title, deployed))
        plan.findings.warn(f"the page is not updated, because node {page.node} is not Ready")
        return
    if not (deployed or plan.takes_over):
        _warn_of_earlier_name(cluster, plan, wanted)
    if settings.history is None:
        page.kept = await pods.kept_series(cluster, plan, objects.deployment_among(deployed))
    await _describe(cluster, plan, page, [step for step in plan.steps if not step.restarts])
    taken = {
        *map(operations_objects.short_title, wanted.objects),
        *(f"service/{step.name}" for step in plan.steps),
    }
    for manifest in page.manifests():
        before, title = (
            await operations_objects.stored(cluster, manifest),
            operations_objects.short_title(manifest),
        )
        if title in taken or (before and not is_of_page(before)):
            raise settings.place.error(f"the page needs the name {title}; rename that or the project", 1)
        try:
            plan.changes.append(await workloads.change_for(cluster, plan, manifest, before))
        except ApiError as error:
            if error.code != HTTPStatus.UNPROCESSABLE_ENTITY:
                raise
            raise settings.place.error(error.message, 1) from None
    plan.page = page


def _warn_of_earlier_name(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """At once, because it also explains a shortage, whose refusal prints none of the plan's warnings."""
    for twin in sorted(placement.twins(wanted, plan.inventory)):
        if objects.deployment_among(plan.inventory.objects_of(twin)):
            cluster.findings.warn(
                f"project {twin} has the same Devices and keeps its own page. If that is this project's old name, "
                f'add "name: {twin}" to {DEVICES} to keep the address and history, '
                f"or rename it with {Consent.TAKE_OVER}"
            )


async def refresh(cluster: Cluster, plan: Plan) -> None:
    """Plans the page's Deployment again, after the planner has changed a Device."""
    if (page := plan.page) is None or page.devices == _devices_of(plan):
        return
    page.devices = _devices_of(plan)
    await _describe(cluster, plan, page, [step for step in plan.steps if not step.restarts])
    for index, change in enumerate(plan.changes):
        if change.is_page:
            plan.changes[index] = await workloads.change_for(cluster, plan, page.deployment(), change.before)


def _devices_of(plan: Plan) -> list[Obj]:
    return [step.after | {"status": {"nodeName": step.node}} for step in plan.steps]


def _delete_overtaken_pages(plan: Plan) -> None:
    """A page knows its Devices by name, also after another project has taken them over."""
    for obj in plan.inventory.others:
        names, owner = (annotation(obj, NAMES.ann_uses_devices) or "").split(","), project_of(obj)
        lost = [
            step.name for step in plan.steps if step.name in names and owner not in owners_of(step.manifest)
        ]
        if lost and is_of_page(obj):
            parts = filter(is_of_page, plan.inventory.objects_of(owner))
            plan.deleted_others += [each for each in parts if not is_users_route(each)]
            plan.findings.warn(
                f"the page of project {owner} is deleted, because it would reach {', '.join(lost)}; "
                f"if {owner} still needs a page, deploy it again"
            )


async def _describe(cluster: Cluster, plan: Plan, page: Page, steps: list[Step]) -> None:
    for step in steps:
        if step.name not in page.descriptions and not plan.inventory.is_down(step.node):
            device = {"metadata": {"namespace": cluster.namespace, "name": step.name}}
            with suppress(ApiError, OSError):
                page.descriptions[step.name] = await RemoteDevice(cluster.client, device).description()


@dataclass(slots=True)
class Rollout:
    """Replaces the page's pod, and carries its history over."""

    cluster: Cluster
    plan: Plan
    page: Page
    change: Change
    history: pods.Handover

    @classmethod
    def of(cls, cluster: Cluster, plan: Plan) -> "Rollout | None":
        """None if the plan has no page."""
        change = next((each for each in plan.changes if each.is_page), None)
        if not (plan.page and change):
            return None
        return cls(cluster, plan, plan.page, change, pods.Handover(cluster, plan))

    async def read_history(self) -> None:
        """Run it before anything stops the pod."""
        if self.change.restarts:
            await self.history.read(self.change.pods)

    async def add_actions(self, actions: Actions) -> None:
        """They come after those of the Devices and rules."""
        if self.change.restarts:
            actions.add(self._complete)
        await replacing.add_change(actions, self.cluster, self.plan, self.change)
        actions.add(self._wait)

    async def _complete(self) -> None:
        """Builds the module again, now that the new drivers can describe themselves."""
        page = self.page
        for step in self.plan.steps:
            if step.may_wait and self.plan.program and step.manifest is self.plan.program.main:
                await rollout.wait_for_driver(
                    self.cluster, await operations_objects.stored(self.cluster, step.manifest)
                )
        await _describe(self.cluster, self.plan, page, self.plan.steps)
        if page.summary:
            page.summary = await operations_objects.stored(self.cluster, page.summary) or page.summary
        self.change.manifest["spec"] = page.deployment()["spec"]

    async def _wait(self) -> None:
        self.cluster.findings.extend(self.page.series()[1])
        for name in sorted(set(map(name_of, self.page.devices)) - self.page.descriptions.keys()):
            self.cluster.findings.warn(
                f"the page may lack controls of device/{name}; deploy again when its driver responds"
            )
        await rollout.wait(self.cluster, objects.name_for(self.page.project))
        await self.history.give(self.change.pods)
