"""Reads names as kubectl does: NAME or KIND/NAME."""

from kube32.console.errors import UserError
from kube32.contract import resource_of


def names_of(kind: str) -> tuple[str, ...]:
    """What kubectl takes for a kind in KIND/NAME: pod, pods, po."""
    resource = resource_of(kind)
    found = (resource.singular, resource.plural, *resource.short_names)
    return (*found, *(f"{name}.{resource.group}" for name in found[:2] if resource.group))


def plain_name(kind: str, written: str) -> str:
    """NAME of NAME or KIND/NAME. Raises UserError if that is another kind."""
    found, slash, name = written.rpartition("/")
    if slash and found.lower() not in names_of(kind):
        raise UserError(f"{written}: wrong resource type; give the name of a {kind.lower()}")
    return name
