"""Decides with which level each output starts after a restore: off, unless the user has asked for its level."""

from collections.abc import Collection, Iterable, Sequence

from kube32.backup.model import Backup, shown
from kube32.model.objects import Obj, spec_of
from kube32.model.output_levels import PinLevel, with_outputs_off
from kube32.model.state_records import StateRecord

FOLDER = "outputs"


class Outputs:
    """Converts levels, and remembers whose it has changed. `owners` has the restored cluster's objects by uid."""

    def __init__(self, owners: dict[str, Obj], *, is_on_wanted: bool) -> None:
        self._owners = owners
        self._is_on_wanted = is_on_wanted
        self._turned_off: set[str] = set()
        self._left_out: set[str] = set()

    def state(self, record: StateRecord) -> StateRecord:
        """Returns the saved state with which a workload starts."""
        converted = record if self._is_on_wanted else with_outputs_off(record)
        if converted != record:
            self._turned_off.add(record.workload.path.replace("/devices/", "/", 1))
        return converted

    def pins(
        self, present: Iterable[PinLevel], saved: Iterable[PinLevel], running: Collection[str] = ()
    ) -> list[PinLevel]:
        """Returns the levels that a node must have. Those `present` on it are newer than those `saved` in the backup.

        The holders in `running` keep running through the restore, so their levels do not change.
        """
        levels = {level.pin: level for level in present if level.holder in self._owners}
        for level in saved:
            if level.pin in levels or level.holder in running or level.holder not in self._owners:
                continue
            if self._is_on_wanted or self._is_built_in(level):
                levels[level.pin] = level
            else:  # only its program knows whether this number means "on"
                self._left_out.add(shown(self._owners[level.holder]))
        return [level if level.holder in running else self._at_start(level) for level in levels.values()]

    def _at_start(self, level: PinLevel) -> PinLevel:
        if self._is_on_wanted or not self._is_built_in(level) or level == level.turned_off():
            return level
        self._turned_off.add(shown(self._owners[level.holder]))
        return level.turned_off()

    def _is_built_in(self, level: PinLevel) -> bool:
        owner = self._owners[level.holder]
        return owner.get("kind") == "Device" and not spec_of(owner).get("image")

    def take_warnings(self) -> list[str]:
        """Returns lines that name the levels which have changed since the last call."""
        lines = [
            f"{what}: {', '.join(sorted(names))}"
            for what, names in (
                ("these Devices were on and start off, because --outputs-on is not given", self._turned_off),
                (
                    "the numbers that these workloads have saved with their pins are not restored, because "
                    "--outputs-on is not given",
                    self._left_out,
                ),
            )
            if names
        ]
        self._turned_off, self._left_out = set(), set()
        return lines


def of_own_nodes(
    backup: Backup, kept: Sequence[Sequence[PinLevel]], node_count: int, outputs: Outputs
) -> list[list[PinLevel]]:
    """Returns the levels for each node of the new control plane. `kept` has those of the replaced one's nodes."""
    saved = [backup.levels.get(node, []) for node in backup.source.own_nodes]
    return [
        outputs.pins(kept[number] if number < len(kept) else (), saved[number] if number < len(saved) else ())
        for number in range(node_count)
    ]


def board_files(levels: list[list[PinLevel]]) -> dict[str, bytes]:
    """Returns the files in a board's flash."""
    return {f"{FOLDER}/{level.pin}": level.file_content() for node in levels for level in node}


def has_restore(device: Obj) -> bool:
    """Whether a Device's built-in driver restores its level from its pin."""
    spec = spec_of(device)
    return not spec.get("image") and (spec.get("config") or {}).get("restore") in (True, "true", "on", 1, "1")
