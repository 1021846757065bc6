"""Whether I2C discovery could make a node match a pod. As in the firmware's hardware_match.cpp."""

from collections.abc import Mapping

from kube32.contract import NAMES, hardware
from kube32.model.objects import Obj, annotation, labels_of

_BEHIND_MUX = "bus-0.mux-"


def scan_label(node: Obj, selector: Mapping[str, str]) -> str:
    """The label, as NAME=VALUE, with which discovery could satisfy a nodeSelector; "" if none would help."""
    labels, needed = labels_of(node), ""
    setting = labels.get(hardware.NAMES.label_i2c_scan, "")
    for key, value in selector.items():
        if labels.get(key) == value:
            continue
        if not key.startswith(hardware.NAMES.label_i2c_prefix) or not value.startswith("bus-0"):
            return ""
        if value.startswith(_BEHIND_MUX):
            needed = "0x" + value.removeprefix(_BEHIND_MUX)[:2]
        elif not needed and not setting.startswith("0x7"):
            needed = "true"
    helps = needed not in ("", setting) and annotation(node, NAMES.ann_hardware)
    return f"{hardware.NAMES.label_i2c_scan}={needed}" if helps else ""
