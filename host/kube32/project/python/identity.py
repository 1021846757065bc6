"""Requests the identity from which a Python program derives `machine.unique_id` and its MAC address."""

from kube32.contract import NAMES
from kube32.model.objects import Obj, name_of
from kube32.project import manifests
from kube32.python.program import Program

SETTING = NAMES.variable_identity.removeprefix("CONFIG_").lower().replace("_", "-")


def request(obj: Obj, program: Program) -> None:
    """Gives a Device or a workload the empty variable that the API server fills. A value of the user's stays."""
    if not ("unique_id" in program.words or {"WLAN", "config"} <= program.words):
        return
    if pod := manifests.pod_of(obj):
        if NAMES.variable_identity not in manifests.env_names(pod, name_of(obj)):
            container = manifests.container_of(pod, name_of(obj))
            container.setdefault("env", []).append({"name": NAMES.variable_identity})
    elif isinstance(config := obj["spec"].get("config") or {}, dict):  # the API server refuses any other
        obj["spec"]["config"] = {SETTING: ""} | config
