"""inspect tells all that can be read of a snapshot file, and what is wrong with it."""

import hashlib
import json
import struct
import tracemalloc
from collections.abc import Callable
from pathlib import Path, PurePosixPath
from typing import Any

import pytest

from kube32.contract import LIMITS, text
from kube32.formats.k32s import Channel, Global, HeldEvent, Snapshot, Table, encode
from kube32.formats.k32s.own_sections import pack
from kube32.model.luggage import Config, SavedLog, write_config, write_log
from kube32.operations.migration.inspect import describe

Build = Callable[..., bytes]
GOOD = encode(
    Snapshot(
        image_sha256=bytes(range(32)),
        memory_bytes=100,
        memory_pages=1,
        pod_time_ms=1234,
        unix_time_ms=1_700_000_000_000,
        memory=b"s" * 100,
        globals=[
            Global(0, "i32", 0xFFFFFFFF),
            Global(1, "i64", 1 << 63),
            Global(2, "f32", 0x3FC00000),
            Global(3, "f64", 0x7FF0000000000000),
            Global(4, "funcref", 7),
            Global(5, "funcref", 0xFFFFFFFF),
        ],
        tables=[Table(0, [3, 0xFFFFFFFF])],
        channels=[Channel(2, "chat")],
        events=[HeldEvent("news", b"12345")],
    )
)


@pytest.fixture
def show(tmp_path: Path) -> Callable[[bytes], dict[str, Any]]:
    def described(content: bytes) -> dict[str, Any]:
        path = tmp_path / "pod.k32s"
        path.write_bytes(content)
        facts = describe(path, LIMITS)
        assert json.loads(json.dumps(facts)) == facts
        return facts

    return described


def test_a_good_file_is_told_in_full(show: Callable[[bytes], dict[str, Any]], tmp_path: Path) -> None:
    assert show(GOOD) == {
        "file": str(tmp_path / "pod.k32s"),
        "sizeBytes": len(GOOD),
        "header": {
            "version": 1,
            "flags": 0,
            "imageSha256": bytes(range(32)).hex(),
            "memoryBytes": 100,
            "memoryPages": 1,
            "podTimeMs": 1234,
            "unixTimeMs": 1_700_000_000_000,
            "sectionCount": 5,
        },
        "sections": [
            {"type": 1, "name": "MEMORY", "offset": 68, "length": 100, "complete": True},
            {"type": 2, "name": "GLOBALS", "offset": 174, "length": 78, "complete": True},
            {"type": 3, "name": "TABLE", "offset": 258, "length": 16, "complete": True},
            {"type": 4, "name": "CHANNELS", "offset": 280, "length": 10, "complete": True},
            {"type": 5, "name": "EVENTS", "offset": 296, "length": 15, "complete": True},
        ],
        "globals": [
            {"index": 0, "type": "i32", "bits": "0xffffffff", "value": "-1"},
            {"index": 1, "type": "i64", "bits": "0x8000000000000000", "value": str(-(1 << 63))},
            {"index": 2, "type": "f32", "bits": "0x3fc00000", "value": "1.5"},
            {"index": 3, "type": "f64", "bits": "0x7ff0000000000000", "value": "inf"},
            {"index": 4, "type": "funcref", "bits": "0x00000007", "value": "function 7"},
            {"index": 5, "type": "funcref", "bits": "0xffffffff", "value": "null"},
        ],
        "tables": [{"index": 0, "size": 2, "entries": [3, None]}],
        "channels": [{"handle": 2, "name": "chat"}],
        "events": [{"topic": "news", "payloadBytes": 5}],
        "files": [],
        "log": [],
        "config": [],
        "trailer": {"sha256": GOOD[-32:].hex(), "computed": GOOD[-32:].hex(), "ok": True},
        "problem": None,
    }


def test_files_log_and_configuration_are_told_by_name_and_size_only(
    show: Callable[[bytes], dict[str, Any]],
) -> None:
    config = Config({"MODE": "s3cret"}, {"KEY": "s3cret"}, {"etc": {PurePosixPath("a/b"): b"s3cret"}})
    own = {
        "FILES": pack("FILES", [(2, "work/old", b""), (1, "work/note", b"s3cret")]),
        "LOG": write_log(SavedLog([(1, b"s3cret"), (2, b"more")], [(1, b"before")], {"exitCode": 1})),
        "CONFIG": write_config(config),
    }
    facts = show(encode(Snapshot(bytes(32), 4, 1, 0, 0, b"abcd", own=own)))
    assert facts["problem"] is None
    assert facts["files"] == [
        {"path": "work/old", "kind": "folder", "bytes": 0},
        {"path": "work/note", "kind": "file", "bytes": 6},
    ]
    assert facts["log"] == [
        {"run": "current", "lines": 2, "bytes": 10},
        {"run": "previous", "lines": 1, "bytes": 6},
    ]
    assert facts["config"] == [
        {"name": "MODE", "kind": "env_from", "bytes": 6},
        {"name": "KEY", "kind": "env", "bytes": 6},
        {"name": "etc/a/b", "kind": "file", "bytes": 6},
    ]
    assert "s3cret" not in json.dumps(facts)


def test_a_section_of_files_that_lies_about_its_lengths_shows_what_is_before_the_lie(
    show: Callable[[bytes], dict[str, Any]],
) -> None:
    lie = pack("FILES", [(1, "work/a", b"1")]) + b"\x01\x01\x00b\xff\xff\xff\xff"
    facts = show(encode(Snapshot(bytes(32), 4, 1, 0, 0, b"abcd", own={"FILES": lie})))
    assert facts["files"] == [{"path": "work/a", "kind": "file", "bytes": 1}]


def test_damage_in_memory_is_found_and_the_rest_is_shown(show: Callable[[bytes], dict[str, Any]]) -> None:
    damaged = GOOD[:100] + b"X" + GOOD[101:]
    facts = show(damaged)
    assert facts["problem"] == text.refusals.trailer()
    assert facts["trailer"] == {
        "sha256": GOOD[-32:].hex(),
        "computed": hashlib.sha256(damaged[:-32]).hexdigest(),
        "ok": False,
    }
    assert facts["channels"] == [{"handle": 2, "name": "chat"}]


def test_a_cut_file_shows_what_is_there(show: Callable[[bytes], dict[str, Any]]) -> None:
    facts = show(GOOD[:262])
    assert facts["problem"] == text.refusals.truncated()
    assert [(s["name"], s["complete"]) for s in facts["sections"]] == [("MEMORY", True), ("GLOBALS", False)]
    assert len(facts["globals"]) == 6
    assert not facts["trailer"]["ok"]


def test_the_header_of_another_version_is_shown(
    show: Callable[[bytes], dict[str, Any]], forge: Build
) -> None:
    facts = show(forge(version=7))
    assert facts["problem"] == text.refusals.version(version=7, supported=1)
    assert facts["header"]["version"] == 7
    assert facts["trailer"]["ok"]


@pytest.mark.parametrize("content", [b"", b"K32S", b"\x7fELF" + bytes(200)])
def test_what_is_no_snapshot_has_no_header(show: Callable[[bytes], dict[str, Any]], content: bytes) -> None:
    facts = show(content)
    assert facts["header"] is None
    assert facts["sections"] == []
    assert facts["problem"]


def test_unknown_sections_and_lying_lengths_are_shown(
    show: Callable[[bytes], dict[str, Any]], forge: Build, section: Build
) -> None:
    facts = show(forge(section(9, b"future"), section(2, b"x", 0xFFFFFFFF)))
    assert [(s["name"], s["length"], s["complete"]) for s in facts["sections"]] == [
        ("MEMORY", 65536, True),
        ("unknown", 6, True),
        ("GLOBALS", 0xFFFFFFFF, False),
    ]
    assert "section GLOBALS has 4294967295 bytes" in facts["problem"]


@pytest.mark.tier("slow")
def test_a_huge_file_takes_little_memory(tmp_path: Path) -> None:
    pages = 4096
    path = tmp_path / "huge.k32s"
    with path.open("wb") as file:
        header = struct.pack("<4sHH32sIIQQI", b"K32S", 1, 0, bytes(32), pages * 65536, pages, 0, 0, 1)
        file.write(header + struct.pack("<HI", 1, pages * 65536))
        file.truncate(68 + 6 + pages * 65536 + 32)
    tracemalloc.start()
    try:
        facts = describe(path, LIMITS)
        assert tracemalloc.get_traced_memory()[1] < 2 * 1024 * 1024
    finally:
        tracemalloc.stop()
    assert facts["problem"] == text.refusals.trailer()
    assert facts["sections"][0]["complete"]


def test_a_file_that_is_no_snapshot_has_no_trailer(show: Callable[[bytes], dict[str, Any]]) -> None:
    facts = show(b"int main(void) { return 0; } // and so on")
    assert facts["trailer"] is None and facts["header"] is None and facts["problem"]
