"""The behaviors that differ between releases, from release_defaults.yaml."""

from kube32.contract.data import load

_TABLE = load("release_defaults.yaml")
RELEASES: tuple[str, ...] = tuple(_TABLE["releases"])
NEWEST = RELEASES[-1]


def has(release: str, row: str) -> bool:
    """Whether a project with these defaults has a row's newer behavior. `release` is "" if it names none."""
    return RELEASES.index(release or _TABLE["unset"]) >= RELEASES.index(_TABLE["rows"][row]["since"])


def remedy(row: str) -> str:
    """Tells a user how to get a row's newer behavior."""
    entry = _TABLE["rows"][row]
    return f'with "defaults: {entry["since"]}" in devices.yaml, {entry["note"]}'
