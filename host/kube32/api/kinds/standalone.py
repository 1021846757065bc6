"""Defaults and validation of single objects, without a cluster.

`limits` defaults to the profile sim.
"""

from kube32.api.admission.mistakes import refuse_mistakes
from kube32.api.admission.protections import refuse_unenforced
from kube32.api.kinds.kinds import Kinds
from kube32.api.kinds.pods import qos_class
from kube32.api.kinds.strategy import Strategy
from kube32.api.kinds.workloads import generate_selector
from kube32.api.schema.catalog import Catalog
from kube32.contract import Limits, Resource, limits_for
from kube32.model.objects import Obj
from kube32.store import Store

__all__ = ["default", "generate_selector", "qos_class", "validate_create", "validate_update"]


class _NoModules:
    def digest_of(self, name: str) -> None:
        return None

    def min_release(self, digest: str) -> str:
        return ""


def _strategy(resource: Resource, limits: Limits | None) -> Strategy:
    limits = limits or limits_for("sim")
    return Kinds(Store(limits), _NoModules(), Catalog(limits.profile), limits).of(resource)


def default(resource: Resource, obj: Obj, limits: Limits | None = None) -> None:
    """Sets the default values of an object that `check_fields` has decoded, in place."""
    _strategy(resource, limits).default(resource, obj)


def validate_create(resource: Resource, obj: Obj, limits: Limits | None = None) -> None:
    """Raises ApiFailure 422 if a new object is invalid. Call `default` first."""
    strategy = _strategy(resource, limits)
    strategy.validate_create(resource, obj)
    refuse_unenforced(resource, None, obj, strategy.limits)
    refuse_mistakes(resource, None, obj, strategy.limits)


def validate_update(resource: Resource, old: Obj, new: Obj, limits: Limits | None = None) -> None:
    """Raises ApiFailure 422 if the changed object is invalid, or the change is not allowed."""
    strategy = _strategy(resource, limits)
    strategy.validate_update(resource, old, new)
    refuse_unenforced(resource, old, new, strategy.limits)
    refuse_mistakes(resource, old, new, strategy.limits)
