"""What a container asks for beside CPU and memory, as the grants of the pod ABI."""

from functools import lru_cache

from kube32.contract import ABI
from kube32.model.objects import Obj, annotation

_ANNOTATIONS = tuple((name, key) for name, grant in ABI.grants.items() for key in grant.annotations)


def grants_of(container: Obj, pod: Obj | None = None) -> frozenset[str]:
    """The grants of a container's resources and capabilities, and its pod's annotations.

    Limits count only without requests.
    """
    resources = container.get("resources") or {}
    named = resources.get("requests") or resources.get("limits") or {}
    asked = {str(name) for name, amount in named.items() if str(amount) != "0"}
    security = container.get("securityContext") or {}
    capabilities = {str(c) for c in (security.get("capabilities") or {}).get("add") or ()}
    annotated = (name for name, key in _ANNOTATIONS if annotation(pod or {}, key))
    return _asked_for(frozenset(asked), frozenset(capabilities)).union(annotated)


@lru_cache(maxsize=256)
def _asked_for(resources: frozenset[str], capabilities: frozenset[str]) -> frozenset[str]:
    """The check of a board's capacity asks hundreds of times for the same few containers."""
    return frozenset(name for name, grant in ABI.grants.items() if grant.asked({*resources}, {*capabilities}))


def grant_named(device: str) -> str | None:
    """The grant that k32_need means by a grant's name, a capability, or the last part of a resource."""
    for name, grant in ABI.grants.items():
        resources = {f"{resource.partition('/')[0]}/{device}" for resource in grant.resources}
        if device == name or grant.asked(resources, {device}):
            return name
    return None
