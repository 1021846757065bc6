"""Commits and workloads as k32core reads them, and the same commits on the simulator's log."""

from collections.abc import Iterable
from pathlib import Path
from zlib import crc32

from kube32.formats.k32l import Geometry
from kube32.store.flash_log import FlashLog
from kube32.store.flash_memory import MemoryFlash
from kube32.store.recovery import Write
from tests.contract.firmware import run
from tests.powercut.harness import Workload

Commit = tuple[list[Write], int]
"""Writes, and a revision to reserve (0: none)."""


def lines_of(writes: Iterable[Write], reserve: int | None = None) -> list[str]:
    """One commit, without its last line."""
    lines = [
        f"delete {w.key.hex()} {w.revision}"
        if w.value is None
        else f"put {w.key.hex()} {w.revision} {w.value.hex() or '-'}"
        for w in writes
    ]
    return [*lines, f"reserve {reserve}"] if reserve else lines


def options(geometry: Geometry, live: int, record: int, block: int) -> list[str]:
    """The sizes of a log as k32core takes them."""
    return [
        *("--sectors", str(geometry.sectors), "--sector-bytes", str(geometry.sector_bytes)),
        *("--page-bytes", str(geometry.page_bytes)),
        *("--live", str(live), "--record", str(record), "--block", str(block)),
    ]


def apply(image: Path, commits: Iterable[Commit], sizes: list[str], *more: str) -> list[str]:
    """Boots the image (made when it is not there) and applies commits with k32core; what it printed."""
    script = image.with_suffix(".script")
    script.write_text(
        "".join(f"{line}\n" for writes, reserve in commits for line in (*lines_of(writes, reserve), "commit"))
    )
    done = run("journal-apply", image, script, *sizes, *more)
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout.decode().splitlines()


def objects_of(image: Path, geometry: Geometry) -> dict[bytes, tuple[int, bytes]]:
    """What k32core finds in an image: key -> revision, value."""
    sizes = ["--sector-bytes", str(geometry.sector_bytes), "--page-bytes", str(geometry.page_bytes)]
    done = run("journal-dump", image, *sizes)
    rows = [line.split(" ") for line in done.stdout.decode().splitlines() if line.startswith("object ")]
    return {bytes.fromhex(key): (int(revision), _raw(value)) for _, key, revision, value in rows}


def found_by_simulator(image: bytes, log: FlashLog) -> dict[bytes, tuple[int, bytes]]:
    """The same of a log that has just been opened."""
    return {w.key: (w.revision, w.value) for w in log.take_recovered() if w.value is not None}


def flash_with(image: bytes, geometry: Geometry) -> MemoryFlash:
    """The simulator's flash with a content."""
    flash = MemoryFlash(geometry)
    flash.image[:] = image
    return flash


def digest(image: bytes) -> str:
    """What an assertion shows of an image."""
    return f"{len(image)} bytes, CRC {crc32(image):08x}"


def _raw(text: str) -> bytes:
    return b"" if text == "-" else bytes.fromhex(text)


class Recorded(Workload):
    """A workload of the power-cut test that writes down what it does instead of cutting."""

    def __init__(self, seed: int) -> None:
        self.lines: list[str] = []
        super().__init__(seed)

    def text(self) -> str:
        """The whole workload for `k32core powercut`."""
        geometry = self.flash.geometry
        head = [
            f"geometry {geometry.sectors} {geometry.sector_bytes} {geometry.page_bytes}",
            f"mode {self.flash.mode}",
            f"seed {self.seed}",
            f"live {self.live_bytes}",
            f"record {self.record_bytes}",
            "block 20",
        ]
        return "\n".join([*head, *self.lines, "end", ""])

    def note(self, kind: str, writes: Iterable[Write], reserve: int | None) -> None:
        """See Workload."""
        self.lines += [*lines_of(writes, reserve), kind]

    def cut_everywhere(self, step: int, writes: list[Write], reserve: int | None) -> None:
        """The firmware does it."""
        if not any(line.startswith("cutfrom") for line in self.lines):
            self.lines.insert(0, f"cutfrom {step}")
