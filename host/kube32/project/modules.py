"""Modules as files: what is in one, and what its pod needs."""

from dataclasses import dataclass
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import ABI, LIMITS, Grant, text
from kube32.formats.wasm_module import ModuleInfo, ModuleRefused, parse_module
from kube32.model.names import is_dns_label


@dataclass(frozen=True, slots=True)
class Needs:
    """What a module's imports need of its pod. `files`: a claim among its volumes."""

    grants: tuple[Grant, ...]
    files: bool


def needs_of(info: ModuleInfo) -> Needs:
    """Reads it from the names of the imports."""
    functions = [ABI.functions[name] for name in info.imported(ABI.module) if name in ABI.functions]
    names = sorted({function.grant for function in functions} - {""})
    return Needs(tuple(ABI.grants[name] for name in names), any(f.group == "files" for f in functions))


def saves_at_stop(info: ModuleInfo) -> bool:
    """Whether a module may save state in k32_stop, which the next pod of a rolling update would not load."""
    return "k32_stop" in info.exports and "k32_state_save" in info.imported(ABI.module)


def read_module(path: Path) -> tuple[bytes, ModuleInfo]:
    """Returns the file and what its sections say. Raises UserError if it is not a module that pods can run."""
    try:
        if path.stat().st_size > LIMITS.module_bytes:
            cause = text.module_refusals.too_large(found=path.stat().st_size, limit=LIMITS.module_bytes)
            raise UserError(cause, file=path)
        data = path.read_bytes()
    except OSError as error:
        raise UserError(str(error.strerror), file=path) from None
    try:
        return data, parse_module(data, LIMITS)
    except ModuleRefused as error:
        raise UserError(str(error), file=path) from None


def check_name(name: str) -> str:
    """Returns `name` if a Module and a pod can have it, else raises UserError."""
    if not is_dns_label(name):
        raise UserError(
            f'"{name}" is not a valid name: use lowercase letters, digits and "-", at most 63 characters, '
            "starting and ending with a letter or digit"
        )
    return name
