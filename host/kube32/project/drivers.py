"""Deploys a module as the driver of a Device (docs/guide/devices.md)."""

from kube32.console.errors import UserError
from kube32.console.findings import Finding
from kube32.contract import NAMES
from kube32.formats.duration import parse_ms
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.objects import Obj
from kube32.project import memory
from kube32.project.manifests import PodFlags
from kube32.wasm.minimum import MinimumMemory

_TAG_LENGTH = 12


def has_own_driver(obj: Obj) -> bool:
    """Whether an object is a Device that does not use a built-in driver."""
    return obj["kind"] == "Device" and bool((obj.get("spec") or {}).get("image"))


def run_module(device: Obj, name: str, digest: str, flags: PodFlags) -> None:
    """Makes the Device use the Module `name`. The tag changes the spec with each build, which replaces the pod."""
    for option in ("env", "port", "hardware", "topics", "embed"):
        if getattr(flags, option) or (option == "env" and flags.removed_env):
            raise UserError(
                f"--{option} does not apply to a Device: use its spec.config, spec.pins or spec.i2c"
            )
    spec = device["spec"]
    spec["image"] = f"{NAMES.image_prefix}{name}:{digest[:_TAG_LENGTH]}"
    if flags.node:
        spec["nodeName"] = flags.node
        spec.pop("nodeSelector", None)
    if flags.memory:
        spec["memory"] = flags.memory
    if flags.tick:
        try:
            spec["intervalMs"] = int(flags.tick) if flags.tick.isdigit() else parse_ms(flags.tick)
        except ValueError:
            raise UserError(f'--tick "{flags.tick}": give a duration such as 500ms') from None


def settle_memory(device: Obj, name: str, minimum: MinimumMemory) -> list[Finding]:
    """Checks spec.memory. If there is none, sets what the module needs, since the default suits only tiny ones."""
    limit = device["spec"].setdefault("memory", memory.quantity(minimum.recommended))
    try:
        return memory.check_limit(name, int(parse_quantity(str(limit))), minimum)
    except ValueError:
        raise UserError(f'the memory limit "{limit}" is not a quantity such as 32Ki') from None
