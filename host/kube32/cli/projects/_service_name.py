"""Leaves a Service's name to the Device that has the same name as the program, if anything calls that Device.

Otherwise the program keeps the name, as in 0.5.0.
"""

import json
import re
from contextlib import suppress

from kube32.cli.cluster import Cluster
from kube32.cli.projects._wanted import Wanted
from kube32.cli.projects.plan import Plan
from kube32.formats import _findings
from kube32.formats._projects import owners_of
from kube32.formats.objects import Obj, name_of, spec_of
from kube32.formats.text_files import TextError
from kube32.rules import reader
from kube32.sdk import _imports

_COMMENT_OR_NAME = re.compile(r"(?<!\S)#.*|\bname:[^,\n]*")


def choose(wanted: Wanted, *, must_rename: bool = False) -> list[str]:
    """Renames a Service that the user has not named. Returns a warning if it still hides a Device."""
    service = _hiding_service(wanted)
    if not (service and wanted.program):
        return []
    name = name_of(service)
    if wanted.program.folder_name and (must_rename or _is_called(wanted, name)):
        service["metadata"]["name"] = _other_name(name)
        return []
    return [
        f"device/{name}: rules and programs cannot reach {name}, because the program's Service has the same name; "
        "rename the Device"
    ]


async def add(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """As `choose`. A renamed Service keeps its NodePort, and never returns to the Device's name."""
    if not (service := _hiding_service(wanted)):
        return
    found, name = plan.inventory, name_of(service)
    own = {name_of(obj) for obj in found.objects_of(plan.project) if obj["kind"] == "Service"}
    plan.warnings += choose(wanted, must_rename=_other_name(name) in own or bool(found.rules_using(name)))
    if name_of(service) == name:
        return
    earlier = await cluster.found("Service", name) or {}
    has_other_owner = bool({*owners_of(earlier)} - {plan.project, name})
    if spec_of(earlier).get("selector") != {"app": name} or has_other_owner:
        return
    if earlier in found.others:
        found.others.remove(earlier)
    plan.deleted_others.append(earlier)  # the control plane then creates the Device's
    if port := spec_of(earlier)["ports"][0].get("nodePort"):
        spec_of(service)["ports"][0].setdefault("nodePort", port)
    plan.warnings.append(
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
    with suppress(TextError), _findings.on_trial():  # the compiler of the rules reports it
        if wanted.rules:
            names.update(reader._own_devices(_imports.top_level(wanted.rules)))
    return names


def _is_called(wanted: Wanted, name: str) -> bool:
    """Whether the page, the rules, Python code or another Device names a Device."""
    texts = [_COMMENT_OR_NAME.sub("", wanted.rules_text)]
    texts += [used for _, program in wanted.python_programs for used in program.needs.devices]
    others = [spec_of(device) for device in wanted.devices if name_of(device) != name]
    texts += [json.dumps([spec.get("config"), spec.get("inputs")]) for spec in others]
    return wanted.page is not None or name in re.findall(r"[\w-]+", " ".join(texts))
