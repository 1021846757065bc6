"""Counts the instructions of a running process with Valgrind's callgrind."""

import re
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from bench.programs import output


@dataclass(frozen=True, slots=True)
class Profile:
    """Instructions of all threads: in total, and by caller and callee, including what the callee calls."""

    total: int
    calls: Counter[tuple[str, str]]

    @classmethod
    def read(cls, path: Path) -> "Profile":
        """Reads a dump of `Callgrind`."""
        total, caller, callee, is_call = 0, "", "", False
        calls: Counter[tuple[str, str]] = Counter()
        for line in path.read_text(encoding="utf-8").splitlines():
            key, _, value = line.partition("=")
            if is_call:
                calls[caller, callee] += int(line.split()[1])
            elif key == "fn":
                caller = value
            elif key == "cfn":
                callee = value
            elif line.startswith("totals:"):
                total = int(line.split()[1])
            is_call = key == "calls"
        return cls(total, calls)

    def within(self, pattern: str) -> int:
        """The instructions in the functions whose names match, and in what they call."""
        matches = re.compile(pattern).search
        return sum(n for (caller, callee), n in self.calls.items() if matches(callee) and not matches(caller))


@dataclass(frozen=True, slots=True)
class Callgrind:
    """One process under callgrind, whose files are in `folder`."""

    folder: Path

    @property
    def command(self) -> list[str]:
        """The prefix of the process's command line."""
        options = ["--tool=callgrind", "--compress-strings=no", "--compress-pos=no", self._pipes]
        return ["valgrind", *options, f"--callgrind-out-file={self.folder / 'callgrind.out'}"]

    @property
    def _pipes(self) -> str:
        return f"--vgdb-prefix={self.folder / 'vgdb'}"

    def until_quiet(self, pid: int) -> None:
        """Waits until no thread has been runnable for three samples, so that work in the background is counted."""
        quiet = 0
        while quiet < 3:
            time.sleep(0.03)
            states = []
            for thread in Path(f"/proc/{pid}/task").glob("*"):
                with suppress(FileNotFoundError, ProcessLookupError):  # it has exited since it was listed
                    states.append((thread / "stat").read_text().rpartition(")")[2])
            quiet = 0 if any(state.split()[0] in "RD" for state in states) else quiet + 1

    def reset(self, pid: int) -> None:
        """Sets the counts to zero."""
        output(["vgdb", self._pipes, f"--pid={pid}", "zero"])

    def dump(self, pid: int, path: Path) -> Profile:
        """Returns the counts since the last reset, and saves them at `path` for callgrind_annotate."""
        output(["vgdb", self._pipes, f"--pid={pid}", "dump"])
        (written,) = self.folder.glob("callgrind.out.*")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(written.read_bytes())
        written.unlink()
        return Profile.read(path)
