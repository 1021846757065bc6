"""The fields of a single board file, each checked by its rule and kept with its file and line."""

import re
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from kube32.boards.components import all_components
from kube32.console.errors import UserError
from kube32.formats import yaml_io
from kube32.formats.spelling import quoted, suggestion
from kube32.formats.user_files import UserFile
from kube32.formats.yaml_io import fields, scalars
from kube32.formats.yaml_io.nodes import line_of

_FILE_BYTES = 1 << 20
PROFILES = ("sim", "board-psram", "board")
# host: this machine; qemu: an emulated core; the others are chips of Espressif, for which ESP-IDF builds.
CHIPS = ("host", "qemu", "esp32s3", "esp32")
ESP_CHIPS = ("esp32s3", "esp32")
NETWORKS = ("wifi", "ethernet")


class _TypedNumber(int):
    """An sdkconfig number whose str() is its spelling in the file: for a hex option, Kconfig reads 16 as 0x16."""

    text: str

    def __str__(self) -> str:
        return self.text


@dataclass(frozen=True, slots=True)
class Field:
    """A value, and where it is written."""

    value: Any
    path: Path
    line: int

    def error(self, problem: str, board: Path | None = None) -> UserError:
        """An error at this field. It also names the file `board` if that inherits the field."""
        heir = f" (inherited by {board})" if board not in (None, self.path) else ""
        return UserError(f"{problem}{heir}", file=self.path, line=self.line)


@dataclass(frozen=True, slots=True)
class _Rule:
    """What a field may say: the words for people, and the check."""

    what: str
    holds: Callable[[Any], bool]


def _one_of(*values: str) -> _Rule:
    return _Rule(f"one of {', '.join(values)}", lambda value: value in values)


def _is_bytes(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and value >= 0


# Users describe boards with a chip; the others are ours.
_CHIP = _Rule(f"one of {', '.join(ESP_CHIPS)}", lambda value: value in CHIPS)
_JOINERS = re.compile("[\u200c\u200d]")  # not printable, but part of emoji and of Persian and Indic text
# It gets into comments and texts of what is built, and must not get out of them.
_TEXT = _Rule(
    "a single line of text",
    lambda value: isinstance(value, str) and value != "" and _JOINERS.sub("", value).isprintable(),
)
_BYTES = _Rule("a number of bytes", _is_bytes)
_FLASH = _Rule(
    "a supported flash size: 4MB, 8MB, 16MB, 32MB, 64MB or 128MB",
    lambda value: _is_bytes(value) and value in [1 << power for power in range(22, 28)],
)
_PSRAM = _Rule("a number of bytes, or a size such as 8MB", _is_bytes)
_MEGABYTES = re.compile(r"([0-9]{1,4})\s*Mi?B?", re.IGNORECASE)
_OTHER_CHIP = re.compile(r"esp32-?(s2|[chp][0-9]+)", re.IGNORECASE)
_FLAG = _Rule("true or false", lambda value: isinstance(value, bool))
_TAKEN = _Rule(
    "a map of names to numbers of bytes",
    lambda value: isinstance(value, dict) and all(map(_is_bytes, value.values())),
)
_OPTION = re.compile(r"CONFIG_[A-Z0-9_]+")
_KCONFIG_NUMBER = re.compile(r"(?P<hex>0[xX][0-9a-fA-F]{1,16})|-?[0-9]{1,20}")
_OPTIONS = _Rule(
    "a map of ESP-IDF's options (CONFIG_...) to true, false, numbers or single lines of text",
    lambda value: (
        isinstance(value, dict)
        and all(isinstance(name, str) and _OPTION.fullmatch(name) for name in value)
        and all(
            isinstance(each, bool | int) or (isinstance(each, str) and each.isprintable())
            for each in value.values()
        )
    ),
)
_COMPONENTS = _Rule(
    "a list of component names",
    lambda value: isinstance(value, list) and all(isinstance(name, str) for name in value),
)
_FIELDS = {
    "name": _TEXT,
    "chip": _CHIP,
    "profile": _one_of(*PROFILES),
    "interpreter": _one_of("flash", "iram"),
    "flash_bytes": _FLASH,
    "psram_bytes": _PSRAM,
    "heap_bytes": _BYTES,
    "heap_taken_bytes": _TAKEN,
    "psram_taken_bytes": _TAKEN,
    "psram_mode": _one_of("quad", "octal"),
    "flash_mode": _one_of("qio", "dio"),
    "flash_in_package": _FLAG,
    "network": _one_of(*NETWORKS),
    "download_mode": _TEXT,
    "sdkconfig": _OPTIONS,
    "components": _COMPONENTS,
    "hardware": _Rule("a map of parts and pins", lambda value: isinstance(value, dict)),
    "extends": _TEXT,
    "partitions": _TEXT,
    "untested": _FLAG,
    "large_instruction_cache": _FLAG,
    "native_code": _FLAG,
}


def read_fields(path: Path) -> dict[str, Field]:
    """The fields of a file by name, without the empty ones. Raises UserError."""
    if (root := fields.only(UserFile(path).read_documents(_FILE_BYTES))) is None:
        raise UserError("the file is empty", file=path, line=1)
    given = fields.mapping(root, "a board file", _FIELDS)
    keys = fields.keys(root)
    found: dict[str, Field] = {}
    for name, node in given.items():
        if not fields.is_null(node):
            found[name] = Field(_value(_FIELDS[name], node), path, line_of(keys.get(name, node)))
            if problem := _problem(name, found[name].value):
                raise found[name].error(problem)
    return found


def _problem(name: str, value: Any) -> str:
    """Why a field cannot have this value; "" if it can."""
    rule = _FIELDS[name]
    if name == "chip" and isinstance(value, str) and _OTHER_CHIP.fullmatch(value):
        return f"chip {value!r:.80} is not supported: the firmware needs a dual-core Xtensa chip, such as esp32s3"
    if name == "flash_bytes" and value in (1 << 20, 2 << 20):
        return f"Kube32 needs at least 4 MB of flash, and this board has {int(value) >> 20} MB"
    if not rule.holds(value):
        return f"{name} {_culprit(rule, value)} is not {rule.what}"
    if name == "components" and (unknown := sorted(set(value) - set(all_components()))):
        return f"unknown component {quoted(unknown[0])}; {suggestion(unknown[0], all_components(), 'components')}"
    return ""


def _culprit(rule: _Rule, value: Any) -> str:
    """A short form of a rejected value; of a map, only the rejected entries."""
    if isinstance(value, dict):
        value = {key: each for key, each in value.items() if not rule.holds({key: each})}
    return f"{value!r:.200}"


def _value(rule: _Rule, node: yaml.Node) -> Any:
    if rule is _TEXT and isinstance(node, yaml.ScalarNode):
        return "".join(" " if unicodedata.category(c) == "Zs" else c for c in _text(node))
    is_size = rule in (_FLASH, _PSRAM) and isinstance(node, yaml.ScalarNode)
    if is_size and (size := _MEGABYTES.fullmatch(node.value)):
        return int(size[1]) << 20
    if rule in (_BYTES, _FLASH, _PSRAM) and (number := fields.number_in(node)) is not None:
        return number
    if rule is _FLAG and (flag := fields.boolean_in(node)) is not None:
        return flag
    return fields.value(node, _option if rule is _OPTIONS else fields.scalar)


def _text(node: yaml.ScalarNode) -> str:
    """A scalar as typed, without the line break that ends a block scalar."""
    return str(node.value.rstrip("\n") if node.style in ("|", ">") else node.value)


def _option(_name: str, node: yaml.ScalarNode) -> bool | int | str:
    """An sdkconfig value. Kconfig has booleans, integers and strings only, so 1.10 is a string."""
    if node.tag != scalars.STR and (match := _KCONFIG_NUMBER.fullmatch(node.value)):
        number = _TypedNumber(node.value, 16 if match["hex"] else 10)
        number.text = node.value
        return number
    value = None if node.tag == scalars.FLOAT else yaml_io.value_of(node)
    return value if isinstance(value, int) else _text(node)
