"""Bench "firmware": what the firmware takes of each board that it was built for (`kube32-build build BOARD`)."""

from pathlib import Path

from kube32_build.generate import project
from kube32_build.image import images
from kube32_build.measure import esp_sizes

from bench.harness import Report
from kube32.boards import catalog
from kube32.console.errors import UserError


def run() -> Path:
    """Prints the table, returns the JSON's path: it also has each board's memories, libraries and largest parts."""
    report = Report("firmware", "The firmware on boards")
    report.facts["boards"] = {}
    for board in map(catalog.board, catalog.names()):
        if not board.is_esp:
            continue
        try:
            built = images.build_folder(board, project.default_folder(board))
        except UserError as error:
            print(f"no figures of {board.id}: {error}")
            continue
        found = esp_sizes.measured(board, built)
        report.facts["boards"][board.id] = found.as_json()
        report.add(f"image, {board.id}", found.image, "bytes", aim=found.slot)
        report.add(f"static RAM inside the chip, {board.id}", found.static_ram, "bytes")
        for task, stack in found.stacks.items():
            most = esp_sizes.STACK_SHARE * stack.stack_bytes
            report.add(f"worst stack of {task}, {board.id}", stack.bytes, "bytes", aim=most)
    return report.finish()
