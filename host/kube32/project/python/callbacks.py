"""The setting with which the callbacks of `Timer` and `Pin.irq` wait for a handler."""

from kube32.model.devices import variable_name
from kube32.model.objects import Obj, name_of, spec_of
from kube32.project import device_settings, manifests
from kube32.python.program import Program

_SETTING = "callbacks-wait"
_VARIABLE = variable_name("CONFIG_", _SETTING)


def has_setting(obj: Obj) -> bool:
    """Whether a Device has the setting, or a workload has its variable."""
    if pod := manifests.pod_of(obj):
        containers = spec_of(pod).get("containers") or ()
        return any(entry.get("name") == _VARIABLE for each in containers for entry in each.get("env") or ())
    return device_settings.has_setting(obj, _SETTING)


def add_setting(obj: Obj, program: Program) -> None:
    """Changes a Device or a workload in place, if its project has `callbacks: wait`. Its own value stays."""
    if not (program.has_callbacks and program.settings.callbacks == "wait") or has_setting(obj):
        return
    if pod := manifests.pod_of(obj):
        container = manifests.container_of(pod, name_of(obj))
        container.setdefault("env", []).append({"name": _VARIABLE, "value": "true"})
    elif isinstance(config := obj["spec"].get("config") or {}, dict):  # the API server refuses any other
        obj["spec"]["config"] = config | {_SETTING: "true"}
