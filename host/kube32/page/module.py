"""Makes a project's module: the prebuilt one, with the content that firmware/modules/page/content.h reads."""

import struct
import zlib
from dataclasses import dataclass, field
from importlib.resources import files
from typing import ClassVar

import orjson

from kube32.contract import limits_for
from kube32.contract.outputs import REASONS
from kube32.formats import leb128
from kube32.formats.wasm_module import parse_module
from kube32.model.objects import Obj
from kube32.page import bundle
from kube32.page.format import NAME_BYTES, OUTPUTS_PER_STATE, STEP_MS

_HEADER = struct.Struct("<8IQ6I")
_NAME = struct.Struct(f"{NAME_BYTES - 1}sx")
_CODE, _DATA, _DATA_COUNT = 10, 11, 12
_ARGUMENTS = bytes.fromhex("200020012002")
_COPY, _INIT, _END, _PASSIVE = b"\xfc\x0a\0\0", b"\xfc\x08", b"\x0b", b"\1"
_NAMES = 0xFFFF_FFFE  # NAMES in privacy.h
_BRIGHTNESS = "brightness_pct"
_GZIP = 16 + zlib.MAX_WBITS
_GZIP_SYSTEM_AT = 9


@dataclass(frozen=True, slots=True)
class Privacy:
    """What the module of a public page lets through.

    `members` has the shown members of each report that is not shown whole, by DEVICE or DEVICE.OUTPUT. A reading is
    written ".NAME". `hidden_rules` are numbers among the rules that have the id `rules_id`. If there are
    `names`, a report may name no other rule, rules file or output as the cause of a decision.
    """

    CURRENT_RULES: ClassVar[str] = "1"
    """The id that the page reports in the place of `rules_id`."""

    members: dict[str, list[str]] = field(default_factory=dict)
    hidden_rules: list[int] = field(default_factory=list)
    rules_id: int = 0
    names: list[str] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Content:
    """`devices`, `rules` and `series` are as web/items.js reads them. `rules` is {} if the project has none.

    `revision` is never served. It only changes the module's digest. `keeps_series` is for History.kept_series.
    """

    project: str
    is_public: bool
    devices: list[Obj]
    rules: Obj
    rules_service: str
    series: list[Obj]
    zone: str = ""
    revision: bytes = b""
    layout: Obj = field(default_factory=dict)
    keeps_series: bool = False
    privacy: Privacy = field(default_factory=Privacy)


def prebuilt() -> bytes:
    """The module without content, compiled from firmware/modules/page."""
    return files("kube32.page").joinpath("page.wasm").read_bytes()


def build(content: Content) -> bytes:
    """The same content gives the same bytes."""
    wasm, segment = prebuilt(), _segment(content)
    info = parse_module(wasm, limits_for("sim"))
    index = len(info.data_segments)
    built = bytearray(wasm[:8])
    for section in info.sections:
        payload = wasm[section.payload_offset : section.payload_offset + section.size]
        if section.id == _CODE:
            built += bytes([_DATA_COUNT, 1, index + 1])
            before, after = payload.split(_ARGUMENTS + _COPY + _END)  # the body of read_content
            payload = before + _ARGUMENTS + _INIT + bytes([index, 0]) + _END + after
        elif section.id == _DATA:
            payload = bytes([index + 1]) + payload[1:] + _PASSIVE + _sized(segment)
        built += bytes([section.id]) + _sized(payload)
    return bytes(built)


def _sized(data: bytes) -> bytes:
    """After its length, as a LEB128 that is padded to four bytes."""
    return leb128.padded(len(data), 4) + data


def _gzip(data: bytes) -> bytes:
    packed = bytearray(zlib.compress(data, zlib.Z_BEST_COMPRESSION, _GZIP))
    packed[_GZIP_SYSTEM_AT] = 0xFF  # "unknown", so that another computer makes the same module
    return bytes(packed)


def _source(number: int, name: str) -> bytes:
    return struct.pack("<I", number) + _NAME.pack(name.encode())


def _switch_of(device: Obj, reading: str) -> str:
    """The reading that tells whether the light of a brightness is on, or ""."""
    switch = reading.removesuffix(_BRIGHTNESS).removesuffix("_") or "on"
    return switch if reading.endswith(_BRIGHTNESS) and switch in device.get("units", ()) else ""


def _segment(content: Content) -> bytes:
    names = [device["name"] for device in content.devices]
    tables = b"".join(_NAME.pack(name.encode()) for name in (*names, content.rules_service))
    for series in content.series:
        number = names.index(series["device"])
        tables += _source(number, series["reading"])
        tables += _source(number, _switch_of(content.devices[number], series["reading"]))
    outputs = [(at, name) for at, device in enumerate(content.devices) for name in device.get("outputs", ())]
    for device_number, name in outputs:
        tables += _source(device_number, f"/outputs/{name}")
    privacy, reports = content.privacy, [*names, *(f"{names[at]}.{name}" for at, name in outputs)]
    members = [
        (at, member) for at, report in enumerate(reports) for member in privacy.members.get(report, ())
    ]
    members += [(_NAMES, name) for name in privacy.names]
    shown = [_source(number, member) for number, member in members if len(member.encode()) < NAME_BYTES]
    tables += b"".join(shown)
    html = bundle.html_of(content.project).encode()
    history = {"stepMs": STEP_MS, "zone": content.zone, "series": content.series}
    legend = orjson.dumps(history | {"keepsSeries": content.keeps_series}) + b"\n"
    project = {
        "name": content.project,
        "isPublic": content.is_public,
        "devices": content.devices,
        "rules": content.rules or None,
        "layout": content.layout,
        "outputsPerState": OUTPUTS_PER_STATE,
        "reasons": REASONS,
        "scriptHash": bundle.script_hash(),
    }
    version = zlib.crc32(html + legend + orjson.dumps(project))
    parts = [_gzip(html), _gzip(orjson.dumps(project | {"contentVersion": version})), legend]
    spans, position = [], _HEADER.size + len(tables)
    for part in parts:
        spans += [position, len(part)]
        position += len(part)
    counts = (content.is_public, len(names), bool(content.rules), len(content.series), len(outputs))
    hidden_rules = sum(1 << number for number in privacy.hidden_rules)
    header = _HEADER.pack(version, *counts, len(shown), privacy.rules_id, hidden_rules, *spans)
    return b"".join([header, tables, *parts, content.revision])
