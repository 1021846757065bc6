"""What a container takes along beside its state: its configuration and its log, as sections of a snapshot."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath

import orjson

from kube32.contract import ABI, K32S, text
from kube32.formats.k32s import SnapshotRefused
from kube32.formats.k32s.own_sections import Entry, pack, unpack
from kube32.formats.k32s.records import Buffer
from kube32.formats.times import unix_seconds
from kube32.model.objects import Obj

_CONFIG, _LOG = K32S.own_entries["CONFIG"].kinds, K32S.own_entries["LOG"].kinds
_RESTARTS = "restartCount"
SECTIONS = ("FILES", "LOG", "CONFIG", "STATE")
"""What a restore reads of Kube32's own sections."""
Files = dict[PurePosixPath, bytes]
"""Paths below a volume, with their contents."""
LogLine = tuple[int, bytes]
"""Wall clock in ns, and the text."""


@dataclass(slots=True)
class Config:
    """What a container got from ConfigMaps and Secrets: variables by envFrom and by env, and files by volume."""

    env_from: dict[str, str] = field(default_factory=dict, repr=False)
    env: dict[str, str] = field(default_factory=dict, repr=False)
    files: dict[str, Files] = field(default_factory=dict, repr=False)


@dataclass(slots=True)
class SavedLog:
    """The last lines of a container's log, and of the run before: `previous_end` is lastState.terminated, None if there
    was no such run. `restarts` is restartCount.
    """

    lines: Sequence[LogLine] = ()
    previous: Sequence[LogLine] = ()
    previous_end: Obj | None = None
    restarts: int = 0


def split_path(section: str, path: str) -> tuple[str, PurePosixPath]:
    """Returns the volume and the path below it. Raises SnapshotRefused for one that could lead elsewhere."""
    volume, _, below = path.partition("/")
    if not volume or "\0" in path or any(part in ("", ".", "..") for part in below.split("/")):
        raise SnapshotRefused(text.refusals.file_path(name=section, path=path[:200]))
    return volume, PurePosixPath(below)


def write_config(config: Config) -> bytes:
    """The content of CONFIG."""
    return pack("CONFIG", _config_entries(config))


def _config_entries(config: Config) -> Iterator[Entry]:
    for kind, variables in (("env_from", config.env_from), ("env", config.env)):
        for name, value in sorted(variables.items()):
            # A pod cannot ask for a longer name.
            if len(name.encode()) <= ABI.limits["key_bytes"]:
                yield _CONFIG[kind], name, value.encode()
    for volume, files in sorted(config.files.items()):
        for path, data in sorted(files.items()):
            yield _CONFIG["file"], f"{volume}/{path}", data


def read_config(content: Buffer) -> Config:
    """Raises SnapshotRefused."""
    config = Config()
    for kind, name, value in unpack("CONFIG", content):
        if kind == _CONFIG["file"]:
            volume, path = split_path("CONFIG", name)
            config.files.setdefault(volume, {})[path] = bytes(value)
        else:
            variables = config.env_from if kind == _CONFIG["env_from"] else config.env
            variables[name] = str(value, "utf-8", "replace")
    return config


def write_log(log: SavedLog) -> bytes:
    """The content of LOG."""
    entries: list[Entry] = [(_LOG["line"], *line) for line in log.lines]
    if log.previous_end is not None:
        entries += [(_LOG["previous_line"], *line) for line in log.previous]
        said = {**log.previous_end, **({_RESTARTS: log.restarts} if log.restarts else {})}
        end = orjson.dumps(said, option=orjson.OPT_SORT_KEYS)
        entries.append((_LOG["previous_end"], 0, end))
    return pack("LOG", entries)


def read_log(content: Buffer) -> SavedLog:
    """Raises SnapshotRefused."""
    found: dict[int, list[LogLine]] = {kind: [] for kind in _LOG.values()}
    for kind, unix_ns, line in unpack("LOG", content):
        found[kind].append((unix_ns, bytes(line)))
    log = SavedLog(found[_LOG["line"]], found[_LOG["previous_line"]])
    if ends := found[_LOG["previous_end"]]:
        log.previous_end, log.restarts = _end(ends[-1][1])
    return log


def _end(content: bytes) -> tuple[Obj | None, int]:
    """How a run ended, and the restarts, if it is what `write_log` makes: both become part of a pod's status, which
    clients parse.
    """
    try:
        said = orjson.loads(content)
        end: Obj = {"exitCode": int(said["exitCode"])}
        restarts = max(0, int(said.get(_RESTARTS, 0)))
        for number in (end["exitCode"], restarts):
            number.to_bytes(4, "little", signed=True)  # OverflowError if clients could not hold it
        end |= {name: str(said[name]) for name in ("reason", "message", "containerID") if name in said}
        end |= {
            name: said[name] for name in ("startedAt", "finishedAt") if unix_seconds(said[name]) is not None
        }
    except ValueError, TypeError, KeyError, OverflowError:
        return None, 0
    return end, restarts
