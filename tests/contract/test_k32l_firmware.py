"""The firmware's log and the simulator's make the same bytes, and each recovers what the other wrote."""

import gzip
from pathlib import Path
from random import Random

import pytest
import yaml

from kube32.formats.k32l import Geometry
from kube32.store.flash_log import FlashLog, LogFull
from kube32.store.flash_memory import MemoryFlash, PowerCut
from kube32.store.recovery import Write
from kube32.store.ring_room import RingRoom
from tests.contract.firmware import run
from tests.contract.k32l import (
    Commit,
    apply,
    digest,
    flash_with,
    found_by_simulator,
    objects_of,
    options,
)
from tests.contract.make_golden_k32l import BLOCK, GEOMETRY, INDEX, LIVE_BYTES, RECORD_BYTES
from tests.contract.pods import GOLDEN

pytestmark = pytest.mark.tier("fast")


FACTS = yaml.safe_load(INDEX.read_text(encoding="utf-8"))
SHAPES = (
    (10, 512, 64, 120),
    (16, 512, 64, 1100),
    (12, 1024, 256, 300),
    (16, 4096, 256, 5000),
    (24, 4096, 256, 9000),
)


def golden(name: str, place: Path) -> Path:
    path = place / f"{name}.k32l"
    path.write_bytes(gzip.decompress((GOLDEN / f"{name}.k32l.gz").read_bytes()))
    return path


def commits_of(random: Random, record_bytes: int, keys: int, count: int) -> list[Commit]:
    """Puts and deletes of a few keys, short and as long as a record may be."""
    revision, commits = 1, []
    for _ in range(count):
        writes: dict[bytes, Write] = {}
        for _ in range(random.choice((1, 1, 2, 4))):
            key = b"/registry/configmaps/default/c%d" % random.randrange(keys)
            size = random.randrange(record_bytes - 24 - len(key))
            writes[key] = Write(key, None if random.random() < 0.2 else random.randbytes(size), revision)
            revision += 1
        commits.append((list(writes.values()), revision + BLOCK if random.random() < 0.1 else 0))
    return commits


def by_simulator(flash: MemoryFlash, commits: list[Commit], live: int, record: int) -> list[str]:
    """Boots and applies commits; what k32core would print."""
    log = FlashLog.open(flash, live_bytes=live, record_bytes=record, revision_block=BLOCK)
    said = [f"boot {log.next_revision}"]
    for writes, reserve in commits:
        try:
            log.commit(writes, reserve or None)
            said.append("ok")
        except LogFull as full:
            said.append(f"error {full}")
    return said


@pytest.mark.parametrize("name", sorted(FACTS))
def test_the_firmware_reads_a_golden_journal(name: str, tmp_path: Path) -> None:
    path = golden(name, tmp_path)
    found = objects_of(path, GEOMETRY)
    assert {key.decode(): revision for key, (revision, _) in found.items()} == FACTS[name]["objects"]
    printed = run("journal-dump", path).stdout.decode().splitlines()
    assert f"nextRevision {FACTS[name]['nextRevision']}" in printed
    assert any(line.startswith("torn ") for line in printed) == FACTS[name]["torn"]
    assert not any(line.startswith("fault ") for line in printed)


@pytest.mark.parametrize("name", sorted(FACTS))
def test_a_boot_of_a_golden_journal_leaves_the_same_bytes_on_both_sides(name: str, tmp_path: Path) -> None:
    path = golden(name, tmp_path)
    flash = flash_with(path.read_bytes(), GEOMETRY)
    FlashLog.open(flash, live_bytes=LIVE_BYTES, record_bytes=RECORD_BYTES, revision_block=BLOCK)
    apply(path, [], options(GEOMETRY, LIVE_BYTES, RECORD_BYTES, BLOCK))
    assert path.read_bytes() == bytes(flash.image), digest(path.read_bytes())


@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("seed", range(6))
def test_the_same_commits_make_the_same_bytes_over_several_rounds(
    shape: tuple[int, int, int, int], seed: int, tmp_path: Path
) -> None:
    """Records that span sectors, reclaim, deletes, reservations, a log that is full, three boots."""
    sectors, sector_bytes, page_bytes, record = shape
    geometry = Geometry(sectors, sector_bytes, page_bytes)
    live = RingRoom(geometry, record).capacity
    random = Random(seed)
    flash, image = MemoryFlash(geometry), tmp_path / "journal.img"
    for _ in range(3):
        commits = commits_of(random, record, random.choice((3, 12, 60)), 60)
        said = apply(image, commits, options(geometry, live, record, BLOCK))
        assert said == by_simulator(flash, commits, live, record)
        assert image.read_bytes() == bytes(flash.image), digest(image.read_bytes())


def test_a_full_log_is_refused_in_the_same_words(tmp_path: Path) -> None:
    live = 4_000
    commits: list[Commit] = [
        ([Write(b"/registry/k%d" % number, b"v" * 900, number + 1)], 0) for number in range(6)
    ]
    said = apply(tmp_path / "full.img", commits, options(GEOMETRY, live, RECORD_BYTES, BLOCK))
    assert said == by_simulator(MemoryFlash(GEOMETRY), commits, live, RECORD_BYTES)
    assert said[-1].startswith("error ") and "live bytes would exceed the capacity of 4000" in said[-1]


@pytest.mark.parametrize("mode", ["flash", "block"])
@pytest.mark.parametrize("seed", range(12))
def test_what_the_firmware_left_when_its_power_was_cut_is_recovered_by_the_simulator(
    mode: str, seed: int, tmp_path: Path
) -> None:
    """And then both make the same of it, bit for bit."""
    random = Random(seed)
    sectors, sector_bytes, page_bytes, record = random.choice(SHAPES)
    geometry = Geometry(sectors, sector_bytes, page_bytes)
    live = RingRoom(geometry, record).capacity
    sizes = options(geometry, live, record, BLOCK)
    commits = commits_of(random, record, 8, 40)
    image = tmp_path / "cut.img"
    cut = str(random.randrange(4, 200))
    said = apply(image, commits, sizes, "--cut", cut, "--seed", str(seed), "--mode", mode)
    answers = [line for line in said if line == "ok" or line.startswith("error ")]
    done = len(answers)
    for (writes, _), answer in zip(commits, answers, strict=False):
        if answer != "ok":
            writes.clear()  # no room
    torn = image.read_bytes()

    flash = flash_with(torn, geometry)
    log = FlashLog.open(flash, live_bytes=live, record_bytes=record, revision_block=BLOCK)
    found = found_by_simulator(torn, log)
    assert_kept(found, commits, done)
    assert not log.report.faults
    apply(image, [], sizes)
    assert image.read_bytes() == bytes(flash.image)
    assert objects_of(image, geometry) == found


@pytest.mark.parametrize("seed", range(12))
def test_what_the_simulator_left_when_its_power_was_cut_is_recovered_by_the_firmware(
    seed: int, tmp_path: Path
) -> None:
    random = Random(1000 + seed)
    sectors, sector_bytes, page_bytes, record = random.choice(SHAPES)
    geometry = Geometry(sectors, sector_bytes, page_bytes)
    live = RingRoom(geometry, record).capacity
    commits = commits_of(random, record, 8, 40)
    flash = MemoryFlash(geometry, seed=seed)
    flash.cut_after(random.randrange(4, 200))
    done = 0
    try:
        log = FlashLog.open(flash, live_bytes=live, record_bytes=record, revision_block=BLOCK)
        for writes, reserve in commits:
            try:
                log.commit(writes, reserve or None)
            except LogFull:
                writes.clear()
            done += 1
    except PowerCut:
        pass
    flash.reboot()
    image = tmp_path / "cut.img"
    image.write_bytes(bytes(flash.image))
    said = apply(image, [], options(geometry, live, record, BLOCK))
    assert said[0].startswith("boot ") and not any(line.startswith("fault") for line in said)
    assert_kept(objects_of(image, geometry), commits, done)
    FlashLog.open(flash, live_bytes=live, record_bytes=record, revision_block=BLOCK)
    assert image.read_bytes() == bytes(flash.image)


def assert_kept(found: dict[bytes, tuple[int, bytes]], commits: list[Commit], done: int) -> None:
    """The first `done` commits are there (those that found no room apart); of the next one each write or none."""
    state: dict[bytes, tuple[int, bytes]] = {}
    for writes, _ in commits[:done]:
        put_into(state, writes)
    if done < len(commits):
        for write in commits[done][0]:
            new = None if write.value is None else (write.revision, write.value)
            if found.get(write.key) == new:
                put_into(state, [write])
    assert found == state


def put_into(state: dict[bytes, tuple[int, bytes]], writes: list[Write]) -> None:
    for write in writes:
        if write.value is None:
            state.pop(write.key, None)
        else:
            state[write.key] = write.revision, write.value


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (b"", "has 0 bytes"),
        (b"\xff" * 5000, "has 5000 bytes"),
        (b"\x00" * (16 * 4096), "contains no complete K32L record"),
    ],
)
def test_what_is_no_journal_is_refused_and_left_as_it_is(content: bytes, words: str, tmp_path: Path) -> None:
    image = tmp_path / "no.img"
    image.write_bytes(content)
    script = tmp_path / "empty.script"
    script.write_text("")
    done = run("journal-apply", image, script, "--sectors", "16")
    assert done.returncode == 1
    assert words in done.stderr.decode()
    assert image.read_bytes() == content
