"""Scheduling of sandboxes, by the templates and warm pools that each node publishes in its Lease."""

from kairon.controller.nodes import Refusal
from kairon.controller.view import View
from kairon.kinds.machine import Impossible, cpus, is_sandbox, memory_mib, template_of
from kairon.kinds.tables import words
from kube32.client.objects import Obj, name_of, spec_of


def _template(view: View, machine: Obj, node: str) -> Obj:
    name = template_of(machine)
    return (name and view.offers(node).get("sandbox", {}).get("templates", {}).get(name)) or {}


def refusal(view: View, machine: Obj, node: Obj) -> Refusal | None:
    """Why a node cannot create this machine as a sandbox. Sizes must match, since quotas count the spec."""
    if is_sandbox(machine) and "sandbox" not in view.offers(name_of(node)):
        return "placement_hardware", (("missing", "sandboxes"),)
    if not (name := template_of(machine)):
        return None
    if not (found := _template(view, machine, name_of(node))):
        return "placement_template", (("template", name),)
    if (found["vcpus"], found["memoryMiB"]) != (cpus(machine), memory_mib(machine)):
        size = f"{found['vcpus']} CPU, {found['memoryMiB']}Mi"
        return "placement_template_size", (("template", name), ("size", size))
    return None


def warm_first(view: View, machine: Obj, nodes: list[str]) -> list[str]:
    """Moves the nodes with a pool of the machine's template to the front."""
    return sorted(nodes, key=lambda node: not _template(view, machine, node).get("warm"))


def template_resources(view: View, machine: Obj) -> Obj:
    """The spec.resources of the machine's template. Raises Impossible if no node has it."""
    chosen = spec_of(machine).get("nodeName")
    nodes = sorted((name for _, name in view.nodes.items), key=lambda name: (name != chosen, name))
    for node in filter(view.lives, nodes):
        if found := _template(view, machine, node):
            return {"cpu": str(found["vcpus"]), "memory": f"{found['memoryMiB']}Mi"}
    raise Impossible(words("no_template", template=template_of(machine)))
