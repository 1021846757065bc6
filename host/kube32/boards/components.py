"""The optional parts of the firmware, which board files select: firmware/components.yaml."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cache

from kube32.contract import paths
from kube32.formats import yaml_io

CONTROL_PLANE = "control-plane"
NATIVE_CODE = "native-code"


@dataclass(frozen=True, slots=True)
class Component:
    """One entry of the file, which describes the fields."""

    note: str
    sources: Sequence[str] = ()
    esp_idf: Sequence[str] = ()
    sdkconfig: Mapping[str, bool | int | str] = field(default_factory=dict)


@cache
def all_components() -> Mapping[str, Component]:
    """Every component, by name."""
    rows = yaml_io.load((paths.FIRMWARE / "components.yaml").read_text(encoding="utf-8"))
    return {name: Component(**row) for name, row in rows.items()}


def is_selected(source: str, selected: Collection[str]) -> bool:
    """Whether an image with the selected components has a source file, given relative to firmware/."""
    owners = [
        name
        for name, component in all_components().items()
        if any(fnmatchcase(source, pattern) for pattern in component.sources)
    ]
    return not owners or any(name in selected for name in owners)
