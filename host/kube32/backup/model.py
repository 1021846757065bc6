"""What a backup holds, independent of the control plane that it came from."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, TypeVar

from kube32.console.errors import UserError
from kube32.contract import limits_for, resource_of
from kube32.model.objects import Obj, controller_of, name_of, namespace_of
from kube32.model.output_levels import PinLevel
from kube32.model.state_records import StateRecord

SIMULATOR, FIRMWARE = "simulator", "firmware"
SIMULATOR_LIMITS = limits_for("laptop")
_SHOWN = 5
T = TypeVar("T")


class BackupError(UserError):
    """A backup cannot be made, read or restored. str() is one line that names the cause."""


@dataclass(frozen=True, slots=True)
class Source:
    """The control plane of which a backup was made. `created_ms` is Unix time; `plain_port` is 0 if disabled."""

    control_plane: str
    own_nodes: tuple[str, ...]
    server: str
    plain_port: int
    mdns_name: str
    revision: int
    created_ms: int

    @property
    def created(self) -> int:
        """In seconds."""
        return self.created_ms // 1000

    @property
    def name(self) -> str:
        """The name of the control plane's first node."""
        return self.own_nodes[0]


@dataclass(frozen=True, slots=True)
class Volume:
    """The files of a PVC on one node. `sizes` has each by its relative path, and `read` returns its content.

    The path of an empty folder ends with a slash. `omitted` describes the files that the node could not send.
    """

    sizes: dict[str, int]
    read: Callable[[str], bytes]
    omitted: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Backup:
    """`credentials` is described in credentials.py. `objects` are by store key, `module_sizes` by digest.

    `states`, `levels` and `volumes` are by node, and lack each node whose values are unknown. `carried` has, by node
    and description, the Unix time in ms at which a value was read, if it comes from an earlier backup.
    """

    source: Source
    credentials: Obj
    objects: dict[str, Obj]
    module_sizes: dict[str, int]
    read_module: Callable[[str], bytes]
    states: dict[str, list[StateRecord]] = field(default_factory=dict)
    levels: dict[str, list[PinLevel]] = field(default_factory=dict)
    volumes: dict[str, dict[str, Volume]] = field(default_factory=dict)
    carried: dict[str, dict[str, int]] = field(default_factory=dict)

    @property
    def workers(self) -> list[Obj]:
        """The Nodes that have joined the control plane."""
        return [node for node in self.of_kind("Node").values() if name_of(node) in self.credentials["nodes"]]

    def by_uid(self) -> dict[str, Obj]:
        """Returns all objects by their uid."""
        return {str(obj["metadata"].get("uid")): obj for obj in self.objects.values()}

    def of_kind(self, kind: str) -> dict[str, Obj]:
        """The objects of a built-in kind, by store key."""
        prefix = resource_of(kind).prefix
        return {key: obj for key, obj in self.objects.items() if key.startswith(prefix)}


def typed(value: Any, kind: type[T], what: str) -> T:
    """Returns `value`. Raises BackupError if it has another type."""
    if not isinstance(value, kind):
        raise BackupError(f"{what} is missing or invalid")
    return value


def is_driver(pod: Obj) -> bool:
    """Whether a Device owns the pod. It keeps what matters as saved state, so a restart loses nothing."""
    return (controller_of(pod) or {}).get("kind") == "Device"


def shown(obj: Obj) -> str:
    """NAMESPACE/NAME, or the name of a cluster-scoped object."""
    return "/".join(filter(None, (namespace_of(obj), obj["metadata"]["name"])))


def listed(names: Iterable[str]) -> str:
    """The first few names, and how many others there are."""
    every = sorted(names)
    return ", ".join(every[:_SHOWN]) + (f" and {len(every) - _SHOWN} more" if len(every) > _SHOWN else "")


def counted(count: int, noun: str) -> str:
    """Such as "1 node" or "2 nodes"."""
    return f"{count} {noun}{'s' * (count != 1)}"
