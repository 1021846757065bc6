"""Every number of limits.yaml. Units are in the names (bytes, ms, s).

What may differ from node to node is in the `Limits` of the node's profile, and is handed to whoever needs it.
`CONSTANTS` are the same everywhere. limits.pyi tells editors and mypy the numbers; `make format` writes it.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from kube32.contract.data import load

_DATA: dict[str, Any] = load("limits.yaml")
PROFILES: tuple[str, ...] = tuple(_DATA["profiles"])


class Constants(Mapping[str, int]):
    """Numbers by name: `CONSTANTS.wall_clock_min_s` or `CONSTANTS["wall_clock_min_s"]`."""

    def __init__(self, values: dict[str, int]) -> None:
        self._values = values
        # As attributes of the instance they cost nothing to look up: every request asks for several.
        self.__dict__.update(values)

    def __getattr__(self, name: str) -> int:
        raise AttributeError(f"{type(self).__name__} has no value {name!r}; see limits.yaml")

    def __getitem__(self, name: str) -> int:
        return self._values[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)


class Limits(Constants):
    """One profile's limits, and the constants."""

    def __init__(self, profile: str, values: dict[str, int], board: "Limits | None" = None) -> None:
        super().__init__(values)
        self.profile = profile
        self._board = board

    @property
    def board(self) -> "Limits | None":
        """The limits of the real board that a simulated node stands in for, or None for a computer."""
        return self._board if self.profile == "laptop" else self

    def simulating(self, board: "Limits") -> "Limits":
        """Returns a copy with the same numbers, for a node that stands in for that board."""
        return Limits(self.profile, self._values, board)

    def replace(self, **changes: int) -> "Limits":
        """Returns a copy with some numbers changed. Raises KeyError for a name that limits.yaml does not have."""
        for name in changes:
            self._values[name]
        return Limits(self.profile, {**self._values, **changes}, self._board)


def limits_for(profile: str) -> Limits:
    """The limits of a profile. Raises ValueError, which names the profiles, for an unknown one."""
    if profile not in PROFILES:
        raise ValueError(f"unknown profile {profile!r}; the profiles are {', '.join(PROFILES)}")
    values = {name: _of(profile, row["value"]) for name, row in _DATA["limits"].items()}
    return Limits(profile, {**CONSTANTS, **values})


def _of(profile: str, value: int | dict[str, int]) -> int:
    if isinstance(value, int):
        return value
    like = "others" if "others" in value else "sim"
    return value[profile if profile in value else like]


CONSTANTS = Constants({name: row["value"] for name, row in _DATA["constants"].items()})
# For kube32-cli, which reads the files of any node, and for tests and benches. Everybody else is given limits.
LIMITS = limits_for("sim")
