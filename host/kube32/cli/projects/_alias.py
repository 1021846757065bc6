"""A second Service with the name of the program's folder, which is what 0.4.0 called the first.

It gives way to any project that needs the name.
"""

from kube32.cli.cluster import Cluster
from kube32.cli.projects.plan import Plan
from kube32.formats.names import is_dns_label
from kube32.formats.objects import Obj, labels_of, name_of, spec_of

_LABELS = {"app.kubernetes.io/component": "folder-alias"}


def is_alias(obj: Obj) -> bool:
    """Whether a stored object is such a Service."""
    return _LABELS.items() <= labels_of(obj).items()


async def add(cluster: Cluster, plan: Plan) -> None:
    """Keeps the program's alias, or gives a new program one. Call it when the plan has its steps."""
    found, program = plan.inventory, plan.program
    devices = {*found.devices, *(step.name for step in plan.steps)}  # each has a Service of its own name
    for alias in [obj for obj in found.others if is_alias(obj) and name_of(obj) in devices]:
        found.others.remove(alias)
        plan.deleted_others.append(alias)
    if not (program and program.folder_name):
        return
    for service in [obj for obj in program.objects if obj["kind"] == "Service"]:
        selector = spec_of(service)["selector"]
        names = [
            name_of(obj) for obj in found.others if is_alias(obj) and spec_of(obj).get("selector") == selector
        ]
        folder = program.folder_name
        is_usable = is_dns_label(folder) and folder[0].isalpha() and folder not in (program.name, *devices)
        if is_usable and not await _is_any_stored(cluster, Deployment=program.name, Service=folder):
            names.append(folder)
        spec = {"selector": selector, "ports": [{"name": "http", "port": 80, "targetPort": "http"}]}
        for name in names:
            program.objects.append(
                service | {"metadata": {"name": name, "labels": dict(_LABELS)}, "spec": spec}
            )


async def _is_any_stored(cluster: Cluster, **names: str) -> bool:
    return any([await cluster.found(kind, name) for kind, name in names.items()])
