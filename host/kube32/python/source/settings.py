"""What a project's devices.yaml sets for its Python code."""

from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Settings:
    """`zone_table` is from kube32/rules/zones.py, or "" for UTC. `storage` is None if the code decides."""

    zone_table: str = ""
    storage: bool | None = None
    files: dict[str, bytes] = field(default_factory=dict)
    """The data files, by their paths in the project."""
    callbacks: str = ""
    """Either "wait" or "interrupt", or "" if the file does not choose."""
    has_unread_files: bool = False
    """Whether a mistake in devices.yaml hides the list of data files."""
    zone_names: dict[int, str] = field(default_factory=dict)
    """The time zone's abbreviations, by their offsets in minutes. It is empty for UTC."""
    wants_sockets: bool = False
    """Whether the program gets the socket library even if its code does not import it."""
    broker: str = ""
    """Either "cluster" or "program", or "" if the file does not choose."""

    @property
    def has_own_broker(self) -> bool:
        """Whether umqtt connects to the server that the program names."""
        return self.broker != "cluster"
