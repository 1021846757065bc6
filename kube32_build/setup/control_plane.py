"""setup --control-plane: the board becomes a cluster of its own."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from kube32 import __version__
from kube32.boards.catalog import Board
from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.formats.firmware_image import is_older
from kube32_build.device import kubeconfig, provisioning
from kube32_build.device.errors import Exit
from kube32_build.device.identity import has_pods
from kube32_build.device.settings import PLAIN_PORT
from kube32_build.setup.board import BoardSetup


class ControlPlaneSetup(BoardSetup):
    """One run for one board."""

    def run(self, target: Path) -> dict[str, str]:
        """Returns the board's status once its context in the kubeconfig `target` works.

        Raises UserError, OSError.
        """
        options = self._options
        self._settings = replace(
            self._settings, control_plane=True, plain=PLAIN_PORT if options.plain else None
        )
        self._check_arguments()
        status = self._inspect()
        is_current = (
            status.get("role") == CONTROL_PLANE
            and status.get("state") == "ready"
            and not options.requests_flash
            and not is_older(status["version"], __version__)
        )
        if is_current or has_pods(status):
            self._screen.say(
                f"Keeping firmware {status['version']}. To replace it: kube32-build update {status['node']}"
            )
            self._ask_password()
        else:
            self._flash(status.get("node", ""))
        with self._step("Starting the control plane"):
            status = provisioning.provision(self._port, self._settings, options.wait_s)
        if not provisioning.succeeded(self._settings, status):
            raise UserError(
                f"the control plane has not started. The board reports: {status['state']}", Exit.NOT_SEEN
            )
        self._screen.say(kubeconfig.summary(kubeconfig.install(self._port, target), target))
        return status

    def _prepare(self, board: Board, former_name: str) -> Callable[[], None]:
        if self._lacks_psram or CONTROL_PLANE not in board.components:
            cause = (
                "it has no PSRAM"
                if self._lacks_psram
                else f"the board file of {board.id} does not list the component {CONTROL_PLANE}"
            )
            raise UserError(f"this board cannot be a control plane: {cause}. Nothing was written", Exit.BOARD)
        self._ask_password()
        return lambda: None
