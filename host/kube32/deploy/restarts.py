"""Replaces the drivers that run an outdated module, and tells what a driver's restart does to its outputs."""

from contextlib import suppress

from kube32 import __version__
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.contract.devices import DRIVERS, OUTDATED_CONDITION, driver_digest
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan, Step
from kube32.model import outputs as model_outputs
from kube32.model.devices import home_of
from kube32.model.objects import Obj, annotation, is_deleting, is_true, name_of, spec_of, uid_of
from kube32.model.releases import is_before, is_behind, node_version
from kube32.operations.rules import outputs as rule_outputs
from kube32.operations.rules.outputs import Output
from kube32.rules.catalog import known
from kube32.rules.objects import is_outdated

_TRUE = ("true", "on", "1")


def is_replaceable(found: Inventory, device: Obj) -> bool:
    """Whether a stored Device has an outdated built-in driver, on a node that can start the current one."""
    if not is_true(device, OUTDATED_CONDITION):
        return False
    node, pod = home_of(device), found.driver(name_of(device))
    is_too_old = is_behind(node_version((found.nodes or {}).get(node, {})), __version__)
    return bool(pod) and not (is_deleting(pod) or found.is_down(node) or is_too_old)


def warnings(cluster: Cluster, plan: Plan) -> list[str]:
    """Names the outdated drivers of the plan's Devices and rules that it does not replace."""
    found, steps = plan.inventory, {step.name: step for step in plan.steps}
    behind = [name for name, step in steps.items() if _gets_another_module(found, step)]
    if behind and is_before(cluster.version, __version__):
        return [
            f"the control plane runs {cluster.version}, so {', '.join(behind)} cannot get this release's "
            f"built-in drivers; update it, and run {plan.command} again"
        ]
    lines = []
    for name in dict.fromkeys([*steps, *(plan.rules.rule_set.devices if plan.rules else ())]):
        device, step = found.devices.get(name, {}), steps.get(name)
        if is_true(device, OUTDATED_CONDITION) and not (step and step.restarts):
            remedy = f"deploy its project, or run kubectl{cluster.namespace_option} delete pod {name}-driver"
            if step:
                remedy = f"run {plan.command} again when node {home_of(device)} is Ready and updated"
            lines.append(f"device/{name} runs an outdated driver; {remedy}")
    return lines


def _gets_another_module(found: Inventory, step: Step) -> bool:
    """Whether an older control plane gives it, or has given it, a built-in driver that differs from this release's."""
    spec = spec_of(step.after)
    if spec.get("image") or spec.get("driver") not in DRIVERS:
        return False
    return annotation(found.driver(step.name), NAMES.ann_wasm_sha256) != driver_digest(spec["driver"])


def has_new_runtime(step: Step) -> bool:
    """Whether a Python driver's spec changes only in what comes with a release."""
    old, new = spec_of(step.before), spec_of(step.after)
    changed = {key for key in old | new if old.get(key) != new.get(key)}
    return "python" in old and "python" in new and {"image"} <= changed <= {"image", "python", "memory"}


def must_precede_drivers(plan: Plan) -> bool:
    """Whether outdated rules must stop first. Their block for a starting sensor would cancel a restored "on".

    The guards keep the outputs off meanwhile.
    """
    return any(step.before and step.restarts for step in plan.steps) and is_outdated(plan.rules_pod)


async def replace_driver(cluster: Cluster, pod: Obj) -> None:
    """The control plane creates the next pod with its own module."""
    try:
        await cluster.client.delete("Pod", name_of(pod), cluster.namespace, uid=uid_of(pod))
    except ApiError as error:
        if not error.is_outdated:
            raise


async def effects(cluster: Cluster, plan: Plan) -> dict[str, str]:
    """For each Device whose driver restarts on its node, what that does to its outputs, as far as they can be read."""
    steps = {
        step.name: step
        for step in plan.steps
        if step.before and step.restarts and not step.moves and not plan.inventory.is_down(step.node)
    }
    names = {name for name, step in steps.items() if not known(step.before).is_setting}
    outputs: list[Output] = []
    with suppress(ApiError, OSError):
        outputs = (await rule_outputs.read(cluster, names))[0] if names else []
    found: dict[str, dict[str, list[str]]] = {}
    for output in outputs:
        device = output.name.partition(".")[0]
        if effect := _effect_on(output, steps[device]):
            found.setdefault(device, {}).setdefault(effect, []).append(output.name)
    return {
        device: " and ".join(effect.format(", ".join(each)) for effect, each in by_effect.items())
        for device, by_effect in found.items()
    }


def _effect_on(output: Output, step: Step) -> str:
    """A phrase with a field for the names, or "" if the output stays off."""
    own, report = output.name.partition(".")[2] or model_outputs.MAIN, output.report
    before, after = (
        model_outputs.settings_of(known(device).config, own, is_main=output.is_main)
        for device in (step.before, step.after)
    )
    if all(_is_set(settings, "restore") for settings in (before, after)):
        is_limited = "off_at" in report or model_outputs.LIMIT in after
        starts_on = output.is_on and not (is_limited or step.changes_bus)
    else:
        starts_on = _is_set(after, "initial")
    if not output.is_on:
        return "turns {} on" if starts_on and "blocked_by" not in report else ""
    return "interrupts {} briefly" if starts_on or "held_by" in report else "turns {} off"


def _is_set(settings: Obj, key: str) -> bool:
    return str(settings.get(key)).lower() in _TRUE
