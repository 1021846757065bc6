"""The firmware reads and writes K32S as the simulator does: the same bytes, the same refusals in the same words
(user demand, A7 and A8).
"""

import hashlib
import re
import resource
import struct
import subprocess
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from kube32.contract import K32S, LIMITS
from kube32.contract.data import load
from kube32.formats.k32s import (
    Channel,
    Expectation,
    Global,
    HeldEvent,
    Reader,
    Snapshot,
    SnapshotRefused,
    Table,
    encode,
)
from kube32.formats.wasm_module import TableDecl
from tests.contract.firmware import core, run
from tests.contract.pods import GOLDEN
from tests.unit.formats.conftest import IMAGE, forge, section

pytestmark = pytest.mark.tier("fast")


PAGE = 65536
HUGE = 0xFFFFFFFF
GOLDEN_FILES = sorted(GOLDEN.glob("*.k32s"))
# Texts that are about something else than reading.
NOT_OF_THE_READER = {
    "prefix",
    "no_data",
    "restored_trap",
    "entry_kind",
    "file_path",
    "file_room",
    "file_fault",
}
POD = Expectation(
    image_sha256=IMAGE,
    memory_limit_bytes=PAGE,
    memory_maximum_pages=2,
    memory_minimum_pages=1,
    mutable_globals=[(1, "i32"), (4, "funcref")],
    tables=[TableDecl("funcref", 2, 5)],
    function_count=4,
)
Case = tuple[bytes, int, Expectation | None]


def one_global(index: int, code: int, bits: int) -> bytes:
    return struct.pack("<IBQ", index, code, bits)


def one_table(index: int, *entries: int, size: int | None = None) -> bytes:
    return struct.pack(f"<II{len(entries)}I", index, len(entries) if size is None else size, *entries)


def channel(handle: int, name: bytes) -> bytes:
    return struct.pack("<IH", handle, len(name)) + name


def event(topic: bytes, payload: bytes) -> bytes:
    return struct.pack("<H", len(topic)) + topic + struct.pack("<I", len(payload)) + payload


GLOBALS = section(2, one_global(1, 0x7F, 7) + one_global(4, 0x70, 2))
TABLE = section(3, one_table(0, 1, HUGE, 3))
GOOD = forge(GLOBALS, TABLE)
# One snapshot for each way to be wrong, and some good ones.
CASES: list[tuple[bytes, Expectation | None]] = [
    (GOOD, POD),
    (forge(), None),
    (forge(section(9, b"unknown"), section(9, b"")), None),
    (forge(magic=b"K32L"), None),
    (forge(version=2), POD),
    (forge(flags=1), None),
    (forge(GLOBALS, TABLE, image=bytes(32)), POD),
    (forge(GLOBALS, TABLE, memory=b"m" * 2 * PAGE, pages=2), POD),
    (forge(memory_bytes=100, pages=0), None),
    (forge(memory_bytes=HUGE, pages=HUGE), None),
    (forge(memory=b"m", memory_bytes=PAGE), None),
    (forge(with_memory=False), None),
    (forge(memory=b"", pages=0), POD),
    (forge(memory=b"m" * 3 * PAGE, pages=3), Expectation(IMAGE, 9 * PAGE, 2, 1, [], [], 0)),
    (forge(TABLE), POD),
    (forge(GLOBALS), POD),
    (forge(section(2, one_global(1, 0x7E, 7) + one_global(4, 0x70, 2)), TABLE), POD),
    (forge(section(2, one_global(1, 0x11, 7) * 2)), None),
    (forge(section(2, one_global(1, 0x7F, 7)), TABLE), POD),
    (forge(section(2, one_global(3, 0x7F, 7) + one_global(3, 0x7F, 7))), None),
    (forge(section(2, one_global(3, 0x7F, 1 << 32))), None),
    (forge(section(2, one_global(1, 0x7F, 7) + one_global(4, 0x70, 9)), TABLE), POD),
    (forge(section(2, b"x" * 14)), None),
    (forge(GLOBALS, section(3, one_table(0, 1))), POD),
    (forge(GLOBALS, section(3, one_table(1, 1, 2))), POD),
    (forge(GLOBALS, section(3, one_table(0, 1, 2, 3, 1, 2, 3))), POD),
    (forge(GLOBALS, section(3, one_table(0, 1, 77, 88))), POD),
    (forge(GLOBALS, TABLE, TABLE), None),
    (forge(GLOBALS, GLOBALS), None),
    (forge(section(3, one_table(0, 1, size=HUGE))), None),
    (forge(section(3, b"", HUGE)), None),
    (forge(*[section(3, one_table(i)) for i in range(LIMITS.pod_tables + 1)]), None),
    (forge(section(3, one_table(0, *[0] * 70_000))), None),
    (forge(count=LIMITS.k32s_sections + 1), None),
    (forge(count=HUGE), None),
    (forge(section(4, channel(1, b"a") + channel(2, b"b")), section(5, event(b"t", b"p"))), None),
    (forge(section(4, channel(0, b"a"))), None),
    (forge(section(4, channel(1, b"a") + channel(1, b"b"))), None),
    (forge(section(4, channel(1 << 31, b"a"))), None),
    (forge(section(4, channel(1, b"a") + channel(2, b"a"))), None),
    (forge(section(4, channel(1, b"\xff"))), None),
    (forge(section(4, channel(1, b"n" * 65))), None),
    (forge(section(4, b"".join(channel(i + 1, b"%d" % i) for i in range(65)))), None),
    (forge(section(4, channel(1, b"abc")[:-1])), None),
    (forge(section(5, event(b"t", b"p") * 9)), None),
    (forge(section(5, event(b"t" * 129, b"p"))), None),
    (forge(section(5, event(b"t", b"p" * 65537))), None),
    (forge(section(5, event(b"t", b"p")[:-2])), None),
    (forge(section(5, b"", 50_000_000)), None),
    (GOOD[:-1] + b"\x00", POD),
    (GOOD[:-1], POD),
    (GOOD[:40], None),
    (b"", None),
    (GOOD + b"more", POD),
]


def verdict(data: bytes, piece: int, expect: Expectation | None) -> str:
    """The simulator's: "ok" or the refusal."""
    reader = Reader(limits=LIMITS, expect=expect, keep_memory=False)
    try:
        for at in range(0, len(data), piece):
            reader.feed(data[at : at + piece])
        reader.finish()
    except SnapshotRefused as refusal:
        return f"refused {refusal.cause}"
    return "ok"


def words(expect: Expectation | None) -> list[str]:
    """An Expectation as k32core takes it."""
    if expect is None:
        return []
    found = {
        "image": expect.image_sha256.hex(),
        "limit": expect.memory_limit_bytes,
        "minimum": expect.memory_minimum_pages,
        "maximum": expect.memory_maximum_pages,
        "functions": expect.function_count,
        "globals": ",".join(f"{index}:{kind}" for index, kind in expect.mutable_globals),
        "tables": ",".join(f"{table.minimum}:{table.maximum or ''}" for table in expect.tables),
    }
    return [f"{name}={value}" for name, value in found.items() if value not in (None, "")]


def firmware_verdicts(cases: list[Case], place: Path) -> list[str]:
    """k32core's, for all cases at once; the size of its buffer is left out."""
    lines = []
    for number, (data, piece, expect) in enumerate(cases):
        path = place / f"{number}.k32s"
        path.write_bytes(data)
        lines.append(" ".join([str(path), str(piece), *words(expect)]))
    (place / "list.txt").write_text("\n".join(lines) + "\n")
    done = run("snapshot-check-many", place / "list.txt")
    found = done.stdout.decode().splitlines()
    assert len(found) == len(cases), done.stderr.decode()
    return ["ok" if line.startswith("ok ") else line for line in found]


def compare(cases: list[Case], place: Path) -> list[str]:
    """Both sides' verdicts, which must be the same."""
    found = firmware_verdicts(cases, place)
    for (data, piece, expect), line in zip(cases, found, strict=True):
        assert line == verdict(data, piece, expect), (data[:80].hex(), len(data), piece)
    return found


def test_each_refusal_of_the_contract_is_given_in_the_same_words(tmp_path: Path) -> None:
    cases: list[Case] = [(data, piece, expect) for data, expect in CASES for piece in (1 << 20, 4096, 61)]
    found = compare(cases, tmp_path)
    assert found[0] == "ok"
    texts = load("messages.yaml")["refusals"]
    patterns = {
        name: re.compile("refused " + re.sub(r"\\\{\w+\\\}", ".*", re.escape(text)))
        for name, text in texts.items()
        if name not in NOT_OF_THE_READER
    }
    given = {name for name, pattern in patterns.items() for line in found if pattern.fullmatch(line)}
    assert given == set(patterns)


@pytest.mark.parametrize("seed", range(4))
def test_damaged_snapshots_get_the_same_verdict_in_any_pieces(seed: int, tmp_path: Path) -> None:
    """Bytes changed, taken out, put in, cut off; half of them with a trailer that is right."""
    random = Random(seed)
    cases: list[Case] = []
    for _ in range(150):
        data, expect = random.choice([*CASES, *((path.read_bytes(), None) for path in GOLDEN_FILES)])
        raw = bytearray(data)
        for _ in range(random.randrange(3)):
            at = (
                random.randrange(min(len(raw), 200) or 1)
                if random.random() < 0.7
                else random.randrange(len(raw) or 1)
            )
            change = random.randrange(4)
            if change == 0 and raw:
                raw[at % len(raw)] ^= 1 << random.randrange(8)
            elif change == 1:
                del raw[at : at + random.randrange(1, 40)]
            elif change == 2:
                raw[at:at] = random.randbytes(random.randrange(1, 9))
            else:
                del raw[at:]
        if random.random() < 0.5 and len(raw) > 100:
            raw[-32:] = hashlib.sha256(raw[:-32]).digest()
        cases.append((bytes(raw), random.choice((7, 1000, 1 << 20)), expect))
    compare(cases, tmp_path)


def snapshots(random: Random) -> Iterator[Snapshot]:
    """Snapshots of every shape."""
    for _ in range(60):
        size = random.choice((0, 1, 5000, PAGE, 2 * PAGE))
        yield Snapshot(
            image_sha256=random.randbytes(32),
            memory_bytes=size,
            memory_pages=max(1, size // PAGE) if size else 0,
            pod_time_ms=random.randrange(1 << 64),
            unix_time_ms=random.choice((0, random.randrange(1 << 64))),
            memory=random.randbytes(size),
            globals=[
                Global(i, kind, random.randrange(1 << (64 if kind in ("i64", "f64") else 32)))
                for i, kind in enumerate(
                    random.choices(("i32", "i64", "f32", "f64", "funcref"), k=random.randrange(6))
                )
            ],
            tables=[
                Table(i, [random.choice((HUGE, random.randrange(9))) for _ in range(random.randrange(20))])
                for i in range(random.randrange(4))
            ],
            channels=[Channel(i * 3 + 1, f"ch-{i}-ü") for i in range(random.randrange(4))],
            events=[HeldEvent("t" * i, random.randbytes(i * 50)) for i in range(random.randrange(9))],
            own={
                name: random.randbytes(random.choice((0, 9, 3000)))
                for name in K32S.own_sections
                if random.random() < 0.5
            },
        )


def test_what_the_simulator_writes_is_read_and_written_again_bit_for_bit(tmp_path: Path) -> None:
    for snapshot in snapshots(Random(1)):
        data = bytes(encode(snapshot))
        (tmp_path / "from.k32s").write_bytes(data)
        done = run("snapshot-copy", tmp_path / "from.k32s", tmp_path / "to.k32s")
        assert done.returncode == 0, done.stderr.decode()
        assert (tmp_path / "to.k32s").read_bytes() == data


def test_sections_that_a_board_does_not_know_are_passed_on(tmp_path: Path) -> None:
    done = run("snapshot-copy", GOLDEN / "files-log-and-config.k32s", tmp_path / "to.k32s")
    assert done.returncode == 0, done.stderr.decode()
    assert (tmp_path / "to.k32s").read_bytes() == (GOLDEN / "files-log-and-config.k32s").read_bytes()


@pytest.mark.parametrize("path", GOLDEN_FILES, ids=lambda path: path.stem)
def test_a_golden_snapshot_is_shown_with_its_facts(path: Path) -> None:
    done = run("snapshot-inspect", path)
    assert done.returncode == 0, done.stderr.decode()
    printed = done.stdout.decode().splitlines()
    wasm = (GOLDEN / f"{path.stem}.wasm").read_bytes()
    assert f"module {hashlib.sha256(wasm).hexdigest()}" in printed
    assert any(line.startswith("section MEMORY 1 ") for line in printed)


@pytest.mark.parametrize(
    "data",
    [
        forge(
            section(1, b"x" * 100, HUGE - 65535), memory_bytes=HUGE - 65535, pages=65535, with_memory=False
        ),
        forge(count=HUGE),
        forge(section(3, one_table(0, size=HUGE), 8)),
        forge(section(5, b"", 50_000_000)),
        forge(section(5, event(b"", b"") * 1_000_000)),
        forge(section(9, b"x", HUGE)),
    ],
)
def test_a_claim_takes_no_memory(data: bytes, tmp_path: Path) -> None:
    """In an address space of 40 MB beyond what the file itself needs."""
    path = tmp_path / "lie.k32s"
    path.write_bytes(data)
    most = 40 << 20

    def limit() -> None:
        resource.setrlimit(resource.RLIMIT_AS, (most + 2 * len(data), most + 2 * len(data)))

    done = subprocess.run(
        [core(), "snapshot-check", path, "65536"], capture_output=True, check=False, preexec_fn=limit
    )
    assert done.returncode == 1, done.stderr.decode()
    assert done.stdout.decode().strip() == verdict(data, 65536, None)
