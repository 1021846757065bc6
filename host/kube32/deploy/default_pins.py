"""Grants a bus whose pins `deploy` cannot resolve the board's default pins, if they are free.

They are requested as GPIOs, so that nothing drives them unless the code names them.
"""

from typing import TYPE_CHECKING

from kube32.deploy.fit import capacity
from kube32.deploy.plan import Plan, Step
from kube32.model.hardware import allocation
from kube32.model.hardware.requests import request_of
from kube32.model.objects import Obj, is_finished, name_of, node_of, spec_of
from kube32.project import manifests
from kube32.project.wanted import Wanted

if TYPE_CHECKING:
    from kube32.python.analysis.needs import Needs  # slow to import

_POSITIONS = {"sda": 0, "scl": 1, "tx": 0, "rx": 1}  # in a board's defaults


def grant(plan: Plan, wanted: Wanted) -> list[Obj]:
    """Returns the manifests that got pins. Call it when the plan has its steps and changes."""
    granted = []
    for manifest, program in wanted.python_programs:
        if program.needs.unresolved_roles and _grant(plan, manifest, program.needs):
            granted.append(manifest)
    return granted


def _grant(plan: Plan, manifest: Obj, needs: "Needs") -> bool:
    from kube32.project.python import wiring  # slow to import

    has_own_choice = not wiring.ungranted(manifest, needs)
    if has_own_choice:
        return False
    step = next((step for step in plan.steps if step.manifest is manifest), None)
    pod = capacity._driver_pod(step, plan.inventory.namespace) if step else manifests.pod_of(manifest)
    for node in _candidates(plan, step):
        if pod and (pins := _free_defaults(plan, node, pod, needs, step)):
            _request(manifest, pins)
            listed = " and ".join(map(str, pins))
            plan.findings.warn(
                f"{name_of(manifest)} also gets GPIO {listed}, the board's default for its bus"
            )
            return True
    return False


def _candidates(plan: Plan, step: Step | None) -> list[Obj]:
    """The nodes on which the Device of the step, or else the program, may run."""
    nodes, main = plan.inventory.nodes or {}, plan.main
    names = [step.node] if step else []
    if main and not step:
        names = [main.node] if main.node else [*main.homes, *nodes]
    return [nodes[name] for name in names if name in nodes]


def _free_defaults(plan: Plan, node: Obj, pod: Obj, needs: "Needs", own: Step | None) -> list[int]:
    """Empty unless the node can grant them all."""
    offer, request = allocation.offer_of(node), request_of(pod)
    if offer is None or request is None:
        return []
    pins = set()
    for name, role in needs.unresolved_roles:
        bus = name.replace("i2c-", "i2c-bus-")
        if bus in offer.buses and request.settings.get(bus, {}).get("wired") == 0:
            pins.add(offer.buses[bus][_POSITIONS[role]])
    pins -= {-1, *request.named["gpio"]}
    request.named["gpio"] |= pins
    tenants = filter(None, map(request_of, _neighbors(plan, name_of(node), own)))
    return [] if allocation.refusal(node, tenants, request) else sorted(pins)


def _neighbors(plan: Plan, node: str, own: Step | None) -> list[Obj]:
    """The other pods that the node has after the deployment."""
    found, main = plan.inventory, plan.main
    devices = [*(step.name for step in plan.steps), *map(name_of, plan.deleted)]
    leaving = [*map(found.driver, devices), *(main.pods if main else ())]
    pods = [pod for pod in found.pods.values() if node_of(pod) == node and not is_finished(pod)]
    staying = [pod for pod in pods if pod not in leaving]
    steps = [step for step in plan.steps if step.node == node and step is not own]
    arriving = [capacity._driver_pod(step, found.namespace) for step in steps]
    if own and main and main.node == node:
        arriving.append(manifests.pod_of(main.manifest) or {})
    return staying + arriving


def _request(manifest: Obj, pins: list[int]) -> None:
    if pod := manifests.pod_of(manifest):
        resources = manifests.container_of(pod, name_of(manifest))["resources"]
        resources.setdefault("requests", {}).update({f"esp32.io/gpio-{pin}": "1" for pin in pins})
    else:
        spec_of(manifest).setdefault("pins", {}).update({f"gpio{pin}": pin for pin in pins})
