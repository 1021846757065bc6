"""What `deploy --dry-run` prints: the objects of a project, without a cluster."""

from kube32.deploy import placement, planning, service_name
from kube32.deploy.page import layout as page_layout
from kube32.model.objects import Obj, node_of, spec_of
from kube32.project import delivery, device_settings
from kube32.project import program as project_program
from kube32.project import secrets as project_secrets
from kube32.project.device_project import DeviceProject
from kube32.project.ownership import label
from kube32.project.page import content
from kube32.project.wanted import Wanted


def manifests_of(wanted: Wanted) -> list[Obj]:
    """The objects for kubectl apply, without the Secret. Raises UserError."""
    wanted.findings.extend(service_name.choose(wanted))
    if wanted.program:
        wanted.findings.extend(project_program.settle_memory(wanted.program, wanted.program.main))
        placement.pin(wanted.program.main, [node_of(device) for device in wanted.devices], {}, [])
    if wanted.secrets is not None:
        name = project_secrets.name_for(wanted.project)
        project_secrets.attach(
            wanted, project_secrets.manifest(name, project_secrets.encoded(wanted.secrets), {})
        )
        wanted.findings.warn(
            f"{project_secrets.FILE} is not printed; create the Secret {name} with its values"
        )
    for obj in wanted.objects:
        delivery.wrap(obj, ())
    objects, count = [label(obj, wanted.project) for obj in wanted.objects], len(wanted.entries)
    rules = wanted.printed_rule_objects()
    wanted.findings.warn(*content.manifest_gaps(wanted))
    layout = page_layout.manifests(wanted, content.devices_of(wanted, rules))
    # The rules' summary comes first, so that each driver knows its guards from its start.
    ordered = [*rules[:1], *objects[:count], *rules[1:], *objects[count:]]
    return [*ordered, *layout, *content.manifests_of(wanted, rules)]


def check_drivers(project: DeviceProject) -> None:
    """Checks the names of drivers and pins, for a command that has no API server to ask. Raises UserError."""
    for entry in project.entries:
        if device_settings.driver_problems(spec_of(entry.device)):
            raise planning._mistakes_in(entry)[0]
