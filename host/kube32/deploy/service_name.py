"""Gives a program's Service the name NAME-program if a Device has the name NAME.

A Service in pod.yaml keeps its name, unless a stored Device already has a Service of that name.
"""

from contextlib import suppress

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Finding, device_warning
from kube32.contract import NAMES
from kube32.deploy.deletions import is_users_route
from kube32.deploy.inventory import _if_allowed
from kube32.deploy.plan import Plan
from kube32.formats.text_files import TextError
from kube32.formats.user_files import file_at
from kube32.model.objects import Obj, controller_of, name_of, spec_of
from kube32.model.projects import owners_of, project_of
from kube32.project.program import Program
from kube32.project.wanted import Wanted
from kube32.rules import reader


def choose(wanted: Wanted) -> list[Finding]:
    """Renames a Service that the user has not named. Returns a warning if it still hides a Device."""
    service = _hiding_service(wanted)
    if not (service and wanted.program):
        return []
    name = name_of(service)
    if wanted.program.has_default_objects:
        service["metadata"]["name"] = _other_name(name)
        return []
    return [_conflict(name, "the program")]


def _conflict(name: str, owner: str) -> Finding:
    return device_warning(
        name,
        f"the Service {name} belongs to {owner}, so a request to that Service does not reach the "
        "Device. Rules, pages and Device() do not need it",
    )


async def add(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """Gives the program's Services their names. Raises UserError if both names of one belong to Devices."""
    assert wanted.program
    if service := _hiding_service(wanted):
        await _yield_to_own_device(cluster, plan, wanted, service)
    for service in _services(wanted.program.objects):
        if not _selects_drivers(service):
            await _yield_to_stored_device(cluster, plan, wanted.program, service)


async def warn_of_conflicts(cluster: Cluster, plan: Plan) -> None:
    """Names each Device whose Service is another's or is hidden. Raises UserError if its pod is another's."""
    found, devices = plan.inventory, {step.name for step in plan.steps}
    planned = [*(plan.program.objects if plan.program else ()), *(change.manifest for change in plan.changes)]
    stored = await _if_allowed(cluster, "Service", cluster.namespace) if devices else None
    deleted = set(map(name_of, _services(plan.deleted_others)))
    services = {name_of(obj): obj for obj in stored or () if name_of(obj) in devices - deleted}
    owners = {name: _owner(obj) for name, obj in services.items()}
    for service in _services(planned):
        if (name := name_of(service)) in devices or name in found.devices:
            services[name], owners[name] = service, "this project"
    plan.findings.extend(
        _conflict(name, owners[name]) for name in sorted(services) if not _selects_drivers(services[name])
    )
    for name in sorted(devices):
        if (pod := found.driver(name)) and not _is_of_device(pod):
            raise UserError(
                f"device/{name}: its driver cannot start while the pod {name_of(pod)} belongs to {_owner(pod)}; "
                "rename one of the two",
                1,
            )


def _owner(obj: Obj) -> str:
    return f"project {project_of(obj)}" if project_of(obj) else "another workload"


def _services(objects: list[Obj]) -> list[Obj]:
    return [obj for obj in objects if obj["kind"] == "Service"]


def _selects_drivers(service: Obj) -> bool:
    return bool({NAMES.label_device, NAMES.label_driver} & (spec_of(service).get("selector") or {}).keys())


def _is_of_device(obj: Obj) -> bool:
    return (controller_of(obj) or {}).get("kind") == "Device"


async def _serves_device(cluster: Cluster, plan: Plan, name: str) -> bool:
    """Whether the Service of this name is a Device's, or is about to be."""
    stored = await cluster.found("Service", name)
    return _is_of_device(stored) and _selects_drivers(stored) if stored else name in plan.inventory.devices


def _was_renamed(plan: Plan, name: str) -> bool:
    return _other_name(name) in map(name_of, _services(plan.inventory.objects_of(plan.project)))


async def _yield_to_stored_device(cluster: Cluster, plan: Plan, program: Program, service: Obj) -> None:
    """A Service that the user has not named keeps its new name when the Device is deleted."""
    name, other = name_of(service), _other_name(name_of(service))
    if service["metadata"].get("namespace", cluster.namespace) != cluster.namespace:
        return
    if await _serves_device(cluster, plan, name):
        if await _serves_device(cluster, plan, other):
            raise UserError(f"the Services {name} and {other} belong to Devices; rename the program", 1)
        plan.findings.warn(f"the program's Service is {other}, because device/{name} has the name {name}")
    elif not (program.has_default_objects and _was_renamed(plan, name)):
        return
    service["metadata"]["name"] = other
    for ingress in program.objects:
        for backend in _backends(spec_of(ingress)) if ingress["kind"] == "Ingress" else ():
            if backend.get("name") == name:
                backend["name"] = other


def _backends(ingress_spec: Obj) -> list[Obj]:
    """The references to Services."""
    rules = ingress_spec.get("rules") or ()
    paths = [path for rule in rules for path in (rule.get("http") or {}).get("paths") or ()]
    backends = [ingress_spec.get("defaultBackend"), *(path.get("backend") for path in paths)]
    return [backend["service"] for backend in backends if backend and backend.get("service")]


async def _yield_to_own_device(cluster: Cluster, plan: Plan, wanted: Wanted, service: Obj) -> None:
    """As `choose`. A renamed Service keeps its NodePort, and never returns to the Device's name."""
    found, name = plan.inventory, name_of(service)
    choose(wanted)
    if name_of(service) == name:
        return
    earlier = await cluster.found("Service", name) or {}
    has_other_owner = bool({*owners_of(earlier)} - {plan.project, name})
    if spec_of(earlier).get("selector") != {"app": name} or has_other_owner or is_users_route(earlier):
        return
    if earlier in found.others:
        found.others.remove(earlier)
    plan.deleted_others.append(earlier)  # the control plane then creates the Device's
    if port := spec_of(earlier)["ports"][0].get("nodePort"):
        spec_of(service)["ports"][0].setdefault("nodePort", port)
    plan.findings.warn(
        f"the program's Service is now {name_of(service)}, because device/{name} needs the name; "
        "update any Ingress or program that calls it"
    )


def _other_name(name: str) -> str:
    return f"{name[:55]}-program"


def _hiding_service(wanted: Wanted) -> Obj:
    """The program's Service if a Device, number or flag of the project has its name, and otherwise {}."""
    if program := wanted.program:
        for obj in program.objects:
            if (obj["kind"], name_of(obj)) == ("Service", program.name):
                return obj if program.name in _device_names(wanted) else {}
    return {}


def _device_names(wanted: Wanted) -> set[str]:
    names = {name_of(entry.device) for entry in wanted.entries}
    with suppress(TextError):  # the compiler of the rules reports it
        if wanted.rules:
            names.update(reader.own_devices(file_at(wanted.rules).fields))
    return names
