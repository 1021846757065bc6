"""What the rows of a Device need from its description, in the web UI and on a project's page."""

import re
from collections.abc import Collection

from kube32.model.entities import Description, mapping
from kube32.model.objects import Obj, spec_of

_RAW_NAME = re.compile(r"(^|_)raw(_|$)")
_RAW_UNIT = "adc"
_OUTPUT_NAME = re.compile(r"[\w-]{1,48}", re.ASCII)  # it becomes part of a path
_BUILT_IN_DIAGNOSTICS = {"button": ["presses"], "sh1106": ["message"], "ssd1306": ["message"]}


def raw_readings(device: Obj) -> list[str]:
    """Those that its spec marks as raw or diagnostic, such as the voltage that a calibration turns into a moisture."""
    spec = spec_of(device)
    calibrations = mapping(spec.get("calibration")).items()
    sources = [name for name, entry in calibrations if mapping(entry).get("name") not in (None, "", name)]
    return sources + ([] if spec.get("image") else _BUILT_IN_DIAGNOSTICS.get(str(spec.get("driver")), []))


def card_of(description: Obj, raw: Collection[str] = ()) -> Obj:
    """From the results of RemoteDevice.description and `raw_readings`, for ui/page/rows.js."""
    described, units = Description.of_remote(description), description["readings"]
    declared = {name: described.declared(name) for name in (*units, *described.buttons)}
    folded = [
        name
        for name, members in declared.items()
        if name in raw
        or _RAW_NAME.search(name)
        or units.get(name) == _RAW_UNIT
        or members.get("category") == "diagnostic"
    ]
    has_only_raw_values = not raw and units.keys() <= set(folded)  # they are its measurements
    return {
        "units": units,
        "actions": description["actions"],
        "ranges": description.get("ranges", {}),
        "classes": description.get("classes", {}),
        "controls": described.controls(),
        "decimals": {
            name: members["decimals"] for name, members in declared.items() if "decimals" in members
        },
        "folded": [] if has_only_raw_values else folded,
        "outputs": list(filter(_OUTPUT_NAME.fullmatch, description.get("outputs", ()))),
    }
