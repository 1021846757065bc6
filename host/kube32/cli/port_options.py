"""The options of `test` for a board on a USB cable."""

from collections.abc import Callable
from dataclasses import dataclass, fields
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from kube32.console.errors import UserError
from kube32.system import shell

if TYPE_CHECKING:
    from kube32.testing.cabled.cable import Cable, Cabling

_OPTIONS = (
    click.option(
        "--port",
        default="",
        metavar="PORT",
        help=f"Flash the spare board at this serial port, such as {shell.EXAMPLE_PORT}, run the steps on it too, "
        "and report differences. --board or --control-plane then gives its type and role.",
    ),
    click.option(
        "--drive",
        default="",
        metavar="PINS",
        help="With --port: the GPIOs that the test may drive, such as 8,9,15. Without them, it prints the list.",
    ),
    click.option(
        "--from",
        "source",
        type=click.Path(),
        metavar="IMAGE",
        help="With --port: flash a release's image archive, as a file or URL, or an image directory, "
        "instead of building.",
    ),
    click.option("--sha256", default="", metavar="DIGEST", help="The expected SHA-256 of that archive."),
    click.option(
        "--take",
        is_flag=True,
        help="With --port: also use a board that belongs to a cluster or holds files. This erases its whole flash.",
    ),
    click.option(
        "--power-cycle",
        default="",
        metavar="COMMAND",
        help="With --port: a shell command that turns the board's power off and on, for the step power-cut "
        "(default: a reset through the cable).",
    ),
    click.option(
        "--wait",
        type=click.FloatRange(0.1, 3600),
        metavar="SECONDS",
        help="With --port: the time limit for the board to boot, to join and to become Ready (default: 90).",
    ),
)
_WAIT_S = 90.0


def port_options[F: Callable[..., Any]](command: F) -> F:
    """Adds the fields of PortOptions."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return command


@dataclass(frozen=True, slots=True)
class PortOptions:
    """As they were given."""

    port: str
    drive: str
    source: str | None
    sha256: str
    take: bool
    power_cycle: str
    wait: float | None

    def cabling(self) -> Cabling | None:
        """None without --port. Raises UserError."""
        from kube32.testing.cabled import pins
        from kube32.testing.cabled.cable import Cabling

        if self.port:
            return Cabling(self._cable, pins.parse(self.drive))
        for each in fields(self):
            if getattr(self, each.name):
                option = "from" if each.name == "source" else each.name.replace("_", "-")
                raise UserError(f"--{option} needs --port")
        return None

    def _cable(self, board: str, output: Path) -> Cable:
        from kube32.boards import catalog

        try:
            from kube32_build.conformance.bench import bench_for
        except ModuleNotFoundError as error:
            remedy = shell.pip_install("kube32[boards]")
            raise UserError(
                f"--port needs the Python package {error.name}, which is not installed: {remedy}"
            ) from None
        return bench_for(
            catalog.board(board, catalog.user_folder()),
            self.port,
            output,
            source=self.source,
            sha256=self.sha256,
            take=self.take,
            wait_s=self.wait or _WAIT_S,
            power_cycle=self.power_cycle,
        )
