"""Runs k32core, the firmware's core, on the snapshots and journals of `make demo`."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote


class CoreFailed(Exception):
    """k32core refused a command."""


@dataclass(frozen=True)
class Core:
    """The program, and a folder for its scripts."""

    program: Path
    folder: Path

    def resume(self, module: Path, snapshot: Path, saved: Path) -> Any:
        """Restores a pod of 64 KiB, requests /, and writes a snapshot to `saved`. Returns the response's JSON."""
        script = self._write_script(
            f"module {quote(str(module))} pod restore memory=65536",
            f"restore {quote(str(snapshot))}",
            "begin",
            "request GET / %",
            f"capture {quote(str(saved))}",
        )
        results = self._run("script", script)
        if [words[0] for words in results] != ["ok", "ok", "ok", "response", "ok"]:
            raise CoreFailed(f"k32core did not resume the pod: {results}")
        _, _status, body, *_headers = results[3]
        return json.loads(unquote(body))

    def objects(self, journal: Path) -> dict[str, Any]:
        """The current objects of a journal, by key."""
        found = {}
        for kind, *fields in self._run("journal-dump", journal):
            if kind == "object":
                key, _revision, value = fields
                found[bytes.fromhex(key).decode()] = json.loads(bytes.fromhex(value))
        return found

    def put(self, journal: Path, key: str, value: Any) -> None:
        """Commits one object to a journal."""
        rows = self._run("journal-dump", journal)
        revision = next(words[1] for words in rows if words[0] == "nextRevision")
        data = json.dumps(value).encode()
        script = self._write_script(f"put {key.encode().hex()} {revision} {data.hex()}", "commit")
        result = self._run("journal-apply", journal, script)[-1]
        if result != ["ok"]:
            raise CoreFailed(f"k32core did not commit {key}: {' '.join(result)}")

    def _write_script(self, *lines: str) -> Path:
        script = self.folder / "core-script.txt"
        script.write_text("\n".join(lines) + "\n")
        return script

    def _run(self, *arguments: str | Path) -> list[list[str]]:
        """The words of each line of output."""
        done = subprocess.run([self.program, *arguments], capture_output=True, text=True, timeout=300)
        if done.returncode != 0:
            raise CoreFailed(f"k32core {arguments[0]} failed: {done.stderr or done.stdout[-500:]}")
        return [line.split(" ") for line in done.stdout.splitlines()]
