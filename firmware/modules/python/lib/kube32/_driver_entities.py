"""Stores the entities that a driver declares, and checks values against them."""

from kube32 import driver


def declare(name: str, type: str, device_class: str | None, members: dict) -> None:
    members["type"] = type
    if device_class:
        members["class"] = device_class
    driver._entities[name] = members


def check(key: str, value: object) -> None:
    """Raises ValueError."""
    limits = driver._entities[key]
    size = len(value) if type(value) is str else value
    if value not in limits.get("options", (value,)):
        raise ValueError(f"{key} must be one of: {', '.join(limits['options'])}")
    if not limits.get("min", size) <= size <= limits.get("max", size):
        raise ValueError(f"{key} is outside its limits, {limits.get('min')} to {limits.get('max')}")
