"""The steps of setup for a worker. All questions come before the build, so that the long part runs unattended."""

import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from kube32 import __version__
from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.formats.firmware_image import is_older
from kube32.model.names import is_dns_subdomain
from kube32_build.device import flashing, provisioning
from kube32_build.device.errors import Exit
from kube32_build.device.identity import has_joined, has_pods
from kube32_build.device.ports import Port
from kube32_build.link.provisioning import is_linked
from kube32_build.setup import questions
from kube32_build.setup.board import BoardSetup, Options
from kube32_build.setup.cluster import Change, CurrentCluster

_POLL_S = 0.5
_PLAINTEXT = (
    "This board joins through the cluster's plaintext HTTP listener: anyone on the network can read its traffic, "
    "including its node token and its pods' state and configuration. Use it only on a network that you trust."
)


class Setup(BoardSetup):
    """One run for one board."""

    def __init__(
        self,
        port: Port,
        options: Options,
        cluster: CurrentCluster,
        known: Sequence[Board],
        screen: flashing.Screen,
    ) -> None:
        super().__init__(port, options, known, screen)
        self._cluster = cluster
        self._plain = False

    def run(self) -> dict[str, str]:
        """Returns the board's status once its node is Ready. Raises UserError, OSError."""
        self._check_arguments()
        status = self._inspect()
        is_member = self._cluster.is_up and self._is_member(status)
        # A plaintext node stays one until it is removed from the cluster.
        self._plain = is_member and status["tls"] == "off"
        if self._options.usb and status.get("tls") == "off" and (is_member or has_pods(status)):
            raise UserError(
                f"node {status['node']} has joined without TLS, which the USB link needs: first run "
                f"kubectl drain {status['node']} and kubectl delete node {status['node']}",
                Exit.BOARD,
            )
        if not self._keeps_firmware(status, is_member):
            return self._join(self._flash(status.get("node", "")))
        name = status["node"]
        self._screen.say(f"Keeping firmware {status['version']}. To replace it: kube32-build update {name}")
        same_name = self._options.name in ("", name)
        if is_member and same_name and self._has_same_connection(status):
            self._screen.say("The board is already set up.")
            return status
        self._plain = status.get("tls") == "off"
        self._apply(self._ask())
        if has_pods(status) and not (same_name and self._cluster.node(name)):
            raise UserError(
                f"the board runs pods as node {name}, and would lose them under another name or in another cluster. "
                f"First run kubectl drain {name} in its cluster, or discard them with kube32-build flash BOARD --erase",
                Exit.BOARD,
            )
        return self._join(name)

    def _check_arguments(self) -> None:
        if (address := self._cluster.address) and not is_dns_subdomain(address.lower()):
            raise UserError(f'--address "{address}": give an IPv4 address or a host name, without a port')
        super()._check_arguments()

    def _is_member(self, status: dict[str, str]) -> bool:
        """Whether this board, and not another of its name, is a Ready node of the cluster."""
        node = self._cluster.node(status["node"]) if has_joined(status) else None
        return node is not None and node.answers and status.get("address", node.address) == node.address

    def _has_same_connection(self, status: dict[str, str]) -> bool:
        if self._options.usb or is_linked(status):
            return self._options.usb and is_linked(status)
        return status.get("network") == self._options.wifi and not self._cluster.address

    def _keeps_firmware(self, status: dict[str, str], is_member: bool) -> bool:
        """Flashing resets the chip without saving its pods."""
        if has_pods(status):
            return True
        is_set_up = is_member or is_linked(status)  # the link may be stopped
        return is_set_up and not self._options.requests_flash and not is_older(status["version"], __version__)

    def _prepare(self, board: Board, former_name: str) -> Callable[[], None]:
        if self._cluster.is_up:
            self._check_name_before_flashing(former_name)
        self._plain = self._plain or (self._options.plain and self._lacks_psram)
        change = self._ask()
        return lambda: self._apply(change)

    def _check_name_before_flashing(self, former_name: str) -> None:
        """A board that was silent may own an offline node: `_join` decides once it has told its name."""
        name = self._options.name
        node = self._cluster.node(name) if name and name != former_name else None
        if node is not None and (node.answers or former_name):
            raise _name_taken(name)

    def _ask(self) -> Change | None:
        """Gets the Wi-Fi password, and consent for the change that the cluster needs."""
        options = self._options
        if self._plain:
            self._screen.say(_PLAINTEXT)
        elif options.plain:
            self._screen.say("This board uses TLS, so --plain is not needed.")
        change = self._cluster.plan(plain=self._plain)
        if change is not None:
            given = {"--yes": options.yes, "--plain": options.plain}
            questions.get_consent(
                {flag: action for flag, action in change.actions().items() if not given[flag]}
            )
        self._ask_password()
        return change

    def _apply(self, change: Change | None) -> None:
        if change is not None:
            with self._step(f"Starting the cluster {change.local.name}"):
                self._cluster.apply(change)

    def _join(self, own_name: str) -> dict[str, str]:
        name = self._options.name or own_name
        node = self._cluster.node(name)
        if node is not None and (name != own_name or (node.answers and not self._is_member(self._status()))):
            raise _name_taken(name)
        url, token = self._cluster.credentials(name, plain=self._plain)
        settings = replace(self._settings, name=name, url=url, token=token)
        with self._step(f"Joining {url} as {name}"):
            status = provisioning.provision(self._port, settings, self._options.wait_s)
        if not provisioning.succeeded(settings, status):
            hint = ""
            if self._options.usb:
                hint = ". kube32-build link status shows the state of its link"
            elif status.get("networkState", "up") == "up":
                hint = (
                    ". Check that the board can reach that address and that no firewall blocks it; "
                    "--address sets another address"
                )
            raise UserError(
                f"the board has not joined {url}. It reports: {status['state']}{hint}", Exit.NOT_SEEN
            )
        with self._step(f"Waiting for node {name} to be Ready"):
            self._await_ready(name)
        return status

    def _await_ready(self, name: str) -> None:
        deadline = time.monotonic() + self._options.wait_s
        while (node := self._cluster.node(name)) is None or not node.answers:
            if time.monotonic() > deadline:
                problem = "is not Ready"
                if node is not None and node.is_ready:
                    problem = f"cannot be reached at {node.address} from the control plane"
                raise UserError(
                    f"node {name} has joined, but {problem}; run kubectl describe node {name} for details",
                    Exit.NOT_SEEN,
                )
            time.sleep(_POLL_S)


def _name_taken(name: str) -> UserError:
    return UserError(
        f"the cluster has another node named {name}: choose a different --name, or run kubectl delete node {name}",
    )
