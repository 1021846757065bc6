"""The constant data of admission, from admission.yaml. Callers must not change it."""

from typing import Any

from kube32.contract.data import load

_DATA = load("admission.yaml")

DEFAULTS: dict[str, dict[str, Any]] = _DATA["defaults"]
LISTS: dict[str, tuple[str, ...]] = {name: tuple(words) for name, words in _DATA["lists"].items()}
SECRET_KEYS: dict[str, list[str]] = _DATA["secret_keys"]
API_SERVICE: dict[str, Any] = _DATA["api_service"]
CHECKPOINT_STEPS: dict[str, int] = _DATA["checkpoint_steps"]
