"""Compiles a rules file with the Devices of manifests. The functions raise UserError."""

from collections.abc import Sequence
from pathlib import Path

from kube32.console.errors import UserError
from kube32.project import device_file
from kube32.rules import Compiled, compile_text, read_file


def read(file: Path) -> str:
    """The file's text."""
    return read_file(file)


def with_manifests(text: str, file: Path, sources: Sequence[Path]) -> Compiled:
    """Needs no cluster. A source is a manifest or a project's devices.yaml."""
    devices = []
    for source in sources:
        if not (found := [entry.device for entry in device_file.read(source, is_project=False)]):
            raise UserError("it has no Device", file=source)
        devices += found
    return compile_text(text, file, devices, {})
