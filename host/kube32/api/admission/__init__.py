"""Checks that all kinds share when a client sends an object: names, metadata, containers, volumes, selectors."""

from kube32.api.admission.fields import check_fields
from kube32.api.admission.modules import ModuleLookup, pin_module

__all__ = ["ModuleLookup", "check_fields", "pin_module"]
