"""Checks that all kinds share when a client sends an object: names, metadata, containers, volumes, selectors."""

from importlib import import_module
from typing import Any

from kube32.api.admission.fields import check_fields
from kube32.api.admission.modules import ModuleLookup, pin_module

_STANDALONE = ("default", "generate_selector", "qos_class", "validate_create", "validate_update")
__all__ = ["ModuleLookup", "check_fields", "pin_module", *_STANDALONE]


def __getattr__(name: str) -> Any:
    """Released names that are implemented in `kinds`. That package imports this one, so they load on first use."""
    if name in _STANDALONE:
        return getattr(import_module("kube32.api.kinds.standalone"), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
