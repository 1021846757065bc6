"""The headers of the firmware, rendered from the contract: limits, texts, layouts, the pod ABI, kinds."""

import base64
import re
from dataclasses import dataclass
from itertools import accumulate
from pathlib import Path
from typing import Any

import yaml

from kube32 import __version__
from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import (
    ABI,
    HEADERS,
    JOIN,
    JOIN_PATH,
    K32L,
    K32S,
    NAMES,
    NO_BODY,
    PROFILES,
    REFUSALS,
    RESOURCES,
    VERSIONS,
    limits_for,
    paths,
)
from kube32.contract.data import load
from kube32.contract.texts import areas, sections
from kube32.net import certificates
from kube32_build.generate import delta, hardware, message_arguments, message_fragments, tcp
from kube32_build.generate.templating import environment

TASKS = paths.FIRMWARE / "tasks.yaml"
# What only builds for this machine read: they have the heap of one board, and contain their image's data.
OF_THIS_MACHINE = ("board_heap.hpp", "api_image_data_content.inc")
_PLACE = re.compile(r"\{\{|\}\}|\{(\w+)\}")
_IN_LITERAL = [chr(b) if 32 <= b < 127 and chr(b) not in '"\\?' else f"\\{b:03o}" for b in range(256)]
# Words of C++ that a text of the contract may have as its name.
_KEYWORDS = frozenset(
    """and auto bool break case catch char class const continue default delete do double else enum explicit export
    extern false float for friend goto if inline int long mutable namespace new not operator or private protected
    public register return short signed sizeof static struct switch template this throw true try typedef union
    unsigned using virtual void volatile while xor""".split()  # noqa: SIM905
)


@dataclass(frozen=True, slots=True)
class TextOfContract:
    """A text as C++ holds it: its name, its literal, the names of its places in order."""

    name: str
    literal: str
    places: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Place:
    """A field of a binary layout: where it begins and how many bytes it has."""

    name: str
    offset: int
    size: int


def render(facts: catalog.Board) -> dict[str, str]:
    """File name -> content, for all headers of a board."""
    from kube32_build.generate import (  # slow to import, and most commands render nothing
        admission_data,
        api_tables,
    )

    limits, numbers = limits_for(facts.profiles[0]), load("limits.yaml")
    # By name, what each profile has where they differ.
    of_profiles = [dict(limits_for(profile).items()) for profile in facts.profiles]
    choices = {
        name: values
        for name in dict(limits.items())
        if len(set(values := [each[name] for each in of_profiles])) > 1
    }
    texts = {
        name: [_text(*entry, section=name) for entry in entries.items()]
        for name, entries in sections().items()
    }
    of_areas = {area: texts.pop(area) for area in areas()}
    context: dict[str, Any] = {
        "board": facts.id,
        "facts": facts,
        "whose": "boards with a chip" if facts.is_esp else facts.name,
        "limits": limits,
        "choices": choices,
        "journals": sorted(
            {
                (sizes.journal_bytes, sizes.journal_live_bytes, sizes.journal_update_reserve_bytes)
                for sizes in map(limits_for, PROFILES)
            }
        ),
        "notes": {
            name: row["note"] for part in ("constants", "limits") for name, row in numbers[part].items()
        },
        "sections": texts,
        "fragments": message_fragments.FRAGMENTS,
        "fragment_starts": list(accumulate(map(len, message_fragments.FRAGMENTS), initial=0)),
        "k32s": K32S.raw,
        "k32l": K32L.raw,
        "abi": ABI,
        "names": NAMES,
        "texts_of_names": {name: value for name, value in vars(NAMES).items() if isinstance(value, str)},
        "lists_of_names": {
            name: value
            for name, value in vars(NAMES).items()
            if isinstance(value, list) and all(isinstance(each, str) for each in value)
        },
        "refusals": REFUSALS,
        "headers": vars(HEADERS),
        "no_body": NO_BODY,
        "join": JOIN,
        "join_path": JOIN_PATH,
        "versions": VERSIONS,
        "release": __version__,
        "resources": [resource for resource in RESOURCES if {*facts.profiles} & {*resource.profiles}],
        "fields": fields,
        "literal": literal,
        "events": {name: _event(name, row) for name, row in load("messages.yaml")["events"].items()},
        "speed": load("speed.yaml"),
        "link": load("link.yaml"),
        "public_roots": _root_fields() if any(each["node_tls_sessions"] for each in of_profiles) else {},
        "tasks": tasks(),
        "small_mtu": tcp.SMALL_MTU,
        "tcp": tcp.receive_limits(facts),
        "speed_module": base64.b64decode(load("speed.yaml")["module"]),
        "check_module": base64.b64decode(load("speed.yaml")["check"]["module"]),
        "calls_module": base64.b64decode(load("speed.yaml")["calls"]["module"]),
    }
    jinja = environment()
    names = (
        "board.hpp",
        "board_heap.hpp",
        "limits.hpp",
        "messages.hpp",
        "message_fragments.hpp",
        "events.hpp",
        "speed.hpp",
        "link.hpp",
        "public_roots.hpp",
        "tasks.hpp",
        "names.hpp",
        "k32s_layout.hpp",
        "k32l_layout.hpp",
        "abi.hpp",
        "abi_table.inc",
        "resource_table.inc",
    )
    headers = {name: jinja.get_template(f"{name}.j2").render(**context) for name in names}
    headers |= hardware.render(facts, literal)
    for name in admission_data.HEADERS:
        headers[f"api_{name}"] = jinja.get_template(f"api/{name}.j2").render(
            literal=literal, deflated=_deflated, **admission_data.context()
        )
    tables = api_tables.context(facts)
    for name in api_tables.HEADERS:
        headers[f"api_{name}"] = jinja.get_template(f"api/{name}.j2").render(
            literal=literal, deflated=_deflated, text_of=_text, names=NAMES, **tables
        )
    return headers | {
        f"messages_{area}.hpp": jinja.get_template("messages.hpp.j2").render(sections={area: entries})
        for area, entries in of_areas.items()
    }


def _root_fields() -> dict[str, bytes]:
    """What a board needs of each public root. Without extensions, a root could not have constraints."""
    roots = {label: certificates.Certificate.read(der) for label, der in certificates.public_roots().items()}
    return {label: root.validity + root.subject + root.public_key for label, root in roots.items()}


def tasks(file: Path = TASKS) -> dict[str, Any]:
    """The tasks of boards with a chip, by their names."""
    found: dict[str, Any] = yaml.safe_load(file.read_text(encoding="utf-8"))
    return found


def write(board: catalog.Board, folder: Path) -> None:
    """Writes the headers to `folder`/kube32/generated. Files that would not change keep their time."""
    target = folder / "kube32" / "generated"
    target.mkdir(parents=True, exist_ok=True)
    for name, content in render(board).items():
        path = target / name
        if not path.exists() or path.read_text(encoding="utf-8") != content:
            path.write_text(content, encoding="utf-8", newline="\n")


def fields(layout: list[dict[str, str]]) -> list[Place]:
    """Offsets and sizes of the fixed-size fields of a layout."""
    found, offset = [], 0
    for field in layout:
        kind = field["type"]
        size = int(kind[6:]) if kind.startswith("bytes:") else int(kind[1:]) // 8
        found.append(Place(field["name"], offset, size))
        offset += size
    return found


def literal(text: str | bytes) -> str:
    """A C++ string literal. Everything but plain ASCII is written as octal, which ends after three digits."""
    data = text.encode("utf-8") if isinstance(text, str) else text
    return f'"{data.decode("latin-1").translate(_IN_LITERAL)}"'


def _deflated(plain: bytes) -> str:
    """The initializer of a Deflated (base/delta.hpp)."""
    encoded = delta.encode(b"", plain)
    return "{{" + f"{literal(encoded)}, {len(encoded)}" + "}, " + f"{len(plain)}" + "}"


def _event(name: str, row: dict[str, str]) -> dict[str, Any]:
    """An event of the contract: its reason and type, and its message as a text."""
    return {
        "reason": row.get("reason", name),
        "type": row.get("type", "Normal"),
        "text": _text(name, row["message"], "events"),
    }


def _text(name: str, value: str, section: str = "") -> TextOfContract:
    if not value.isascii():
        raise UserError(
            f"the message {section}.{name} must be ASCII, because the firmware shortens its messages"
        )
    places = message_arguments.parameters(f"{section}.{name}", value)

    def number(match: re.Match[str]) -> str:
        if match[1] is None:  # an escaped brace
            return match[0][0]
        return chr(1 + places.index(match[1]))

    marked = _PLACE.sub(number, value)
    safe = f"{name}_" if name in _KEYWORDS else name
    stored = message_fragments.shortened(marked) if places else marked
    return TextOfContract(safe, literal(stored), tuple(places))
