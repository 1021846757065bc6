"""The planner's part for the Secret of secrets.yaml. The functions raise UserError."""

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy import placement, workloads
from kube32.deploy.consents import Consent
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, annotation, name_of
from kube32.model.projects import owners_of
from kube32.operations import objects
from kube32.project import secrets as project_secrets
from kube32.project.wanted import Wanted


async def add(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """Plans the Secret, and gives it to its readers."""
    deployed = _deployed(plan, wanted)
    if wanted.secrets is not None:
        await _add_from_file(cluster, plan, wanted, wanted.secrets, deployed)
    elif deployed:
        await _keep(cluster, plan, wanted, deployed)


def _deployed(plan: Plan, wanted: Wanted) -> Obj:
    """The project's Secret, also from under its earlier name or from a copy of its folder. {} if it has none."""
    found, copies = plan.inventory, placement.twins(wanted, plan.inventory)
    secrets = [
        obj for obj in found.others if obj["kind"] == "Secret" and annotation(obj, project_secrets.REVISION)
    ]
    own = [obj for obj in secrets if plan.project in owners_of(obj)]
    own += [obj for obj in secrets if workloads.has_earlier_name(plan, obj)]
    of_copies = [obj for obj in secrets if copies.intersection(owners_of(obj))]
    if wanted.secrets is not None:
        own += [obj for obj in of_copies if obj.get("data") == project_secrets.encoded(wanted.secrets)]
    else:
        listed = set(map(objects.short_title, wanted.objects))
        stored = [obj for obj in found.objects if objects.short_title(obj) in listed]
        own += [
            obj for obj in of_copies if any(project_secrets.refers_to(each, name_of(obj)) for each in stored)
        ]
    return own[0] if own else {}


def _readers(wanted: Wanted, secret: Obj) -> str:
    readers = project_secrets.readers(wanted, name_of(secret), secret.get("data", {}))
    titles = [objects.short_title(obj) for obj, _ in readers]
    return ", ".join([*titles, "the page"] if wanted.has_private_page else titles)


async def _keep(cluster: Cluster, plan: Plan, wanted: Wanted, secret: Obj) -> None:
    """Without the file, as in a new clone, the project keeps using its Secret. Not even --prune deletes it."""
    subject, readers = objects.short_title(secret), _readers(wanted, secret)
    if not readers:
        return
    plan.findings.warn(f"there is no {project_secrets.FILE}, so {subject} is kept for {readers}")
    plan.kept.add(subject)
    if plan.project not in owners_of(secret):
        manifest = project_secrets.manifest(name_of(secret), secret.get("data", {}), secret)
        plan.changes.append(await workloads.change_for(cluster, plan, manifest, secret))
    project_secrets.attach(wanted, secret)


async def _add_from_file(
    cluster: Cluster, plan: Plan, wanted: Wanted, values: dict[str, str], deployed: Obj
) -> None:
    name = name_of(deployed) if deployed else project_secrets.name_for(plan.project)
    data = project_secrets.encoded(values)
    before = await cluster.found("Secret", name) or {}
    is_foreign = bool(before) and not (owners_of(before) or annotation(before, project_secrets.REVISION))
    would_overwrite = (
        is_foreign and not before.get("data", {}).items() <= data.items()
    )  # a value could be lost
    if would_overwrite and Consent.OVERWRITE_SECRET not in plan.consents:
        if not data.items() <= before.get("data", {}).items():
            raise UserError(
                f"secret/{name} has other values than {project_secrets.FILE}, and deploy did not create it; "
                f"add {Consent.OVERWRITE_SECRET}, or delete {project_secrets.FILE} and name the Secret in pod.yaml",
                1,
            )
        project_secrets.attach(wanted, before)
        return
    if would_overwrite:
        plan.findings.warn(
            f"the project takes over secret/{name}: {project_secrets.FILE} overwrites its values, "
            "and removing the project deletes all its keys"
        )
    change = await workloads.change_for(cluster, plan, project_secrets.manifest(name, data, before), before)
    # Only the preview shows which keys of other clients stay.
    revision = project_secrets.next_revision(before, change.after.get("data", {}))
    for secret in (change.manifest, change.after):
        secret["metadata"]["annotations"][project_secrets.REVISION] = revision
    plan.changes.append(change)
    project_secrets.attach(wanted, change.after)
