"""The steps of setup. All questions come before the build, so that the long part runs unattended."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from kube32 import __version__
from kube32.formats.firmware_image import is_older
from kube32.formats.names import is_dns_subdomain
from kube32_build import esp
from kube32_build.boards import Board
from kube32_build.device import firmware, flashing, matching, provisioning
from kube32_build.device.console import opened
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.loader import Facts, connected
from kube32_build.device.ports import Port, whereabouts
from kube32_build.device.verbs import wifi_password
from kube32_build.setup import questions
from kube32_build.setup.cluster import Change, CurrentCluster

_POLL_S = 0.5
_DOWNLOAD_MODE = "unplug it, hold BOOT (G0 on a Cardputer), plug it in, release the button"
_PLAINTEXT = (
    "This board has no PSRAM, and so too little memory for TLS. It joins through the cluster's plaintext HTTP "
    "listener: anyone on the network can read its traffic, including its node token and its pods' state and "
    "configuration. Use it only on a network that you trust."
)


@dataclass(frozen=True, slots=True)
class Options:
    """The command's arguments."""

    board: Board | None
    wifi: str
    name: str
    yes: bool
    plain: bool
    source: Path | None
    wait_s: float
    ignore_psram: bool


class Setup:
    """One run for one board."""

    def __init__(
        self,
        port: Port,
        options: Options,
        cluster: CurrentCluster,
        known: Sequence[Board],
        screen: flashing.Screen,
    ) -> None:
        self._port = port
        self._options = options
        self._cluster = cluster
        self._known = known
        self._screen = screen
        self._settings = provisioning.Settings(network=options.wifi, name=options.name)
        self._plain = False

    def run(self) -> dict[str, str]:
        """Returns the board's status once its node is Ready. Raises DeviceError, BuildError, OSError."""
        self._check_arguments()
        with self._step(f"Identifying the board at {self._port.path}"):
            status = self._status()
        is_member = self._cluster.is_up and self._is_member(status)
        if not self._keeps_firmware(status, is_member):
            return self._join(self._flash(status.get("node", "")))
        name = status["node"]
        self._screen.say(f"Keeping firmware {status['version']}; kube32-build update {name} replaces it.")
        same_name = self._options.name in ("", name)
        if (
            is_member
            and same_name
            and status.get("network") == self._options.wifi
            and not self._cluster.address
        ):
            self._screen.say("The board is already set up.")
            return status
        self._plain = status["tls"] == "off"
        self._apply(self._ask())
        if _has_pods(status) and not (same_name and self._cluster.node(name)):
            raise DeviceError(
                f"the board runs pods as node {name}, and would lose them under another name or in another cluster. "
                f"First run kubectl drain {name} in its cluster, or discard them with kube32-build flash BOARD --erase",
                Exit.BOARD,
            )
        return self._join(name)

    def _check_arguments(self) -> None:
        if not self._options.wifi:
            raise DeviceError("--wifi is empty: give the name of the network", Exit.INPUT)
        if (address := self._cluster.address) and not is_dns_subdomain(address.lower()):
            raise DeviceError(
                f'--address "{address}": give an IPv4 address or a host name, without a port', Exit.INPUT
            )
        provisioning.check(self._settings)

    def _status(self) -> dict[str, str]:
        """What running firmware reports, without a reset; empty if nothing answers."""
        with opened(whereabouts(self._port)) as console:
            # Asked twice: a board that misses the command would be reset, with its pods.
            timeout_s = provisioning.ANSWER_S / 2
            status = console.ask("STATUS", timeout_s) or console.ask("STATUS", timeout_s)
            if status is None:
                return {}
            network = console.ask("NET", provisioning.ANSWER_S)
        return (network.facts if network else {}) | status.facts

    def _is_member(self, status: dict[str, str]) -> bool:
        """Whether this board, and not another of its name, is a Ready node of the cluster."""
        node = self._cluster.node(status["node"]) if _has_joined(status) else None
        return node is not None and node.answers and status.get("address", node.address) == node.address

    def _keeps_firmware(self, status: dict[str, str], is_member: bool) -> bool:
        """Flashing resets the chip without saving its pods."""
        if _has_pods(status):
            return True
        requested = self._options.board or self._options.source
        return is_member and not requested and not is_older(status["version"], __version__)

    def _flash(self, former_name: str) -> str:
        """Identifies, builds and flashes. Returns the node name that the board then has."""
        options, port = self._options, self._port
        wishes = flashing.Wishes(patience_s=options.wait_s, ignore_psram=options.ignore_psram)
        recipe = options.board.download_mode if options.board else _DOWNLOAD_MODE
        # The chip stays in its loader during the build: on some boards it takes a button to get there.
        with connected(port, recipe, wishes.patience_s) as loader:
            with flashing.restarted_on_error(loader):
                board = self._identify(loader.facts, wishes)
                if self._cluster.is_up:
                    self._check_name_before_flashing(former_name)
                change = self._ask()
                image = firmware.read_for(board, options.source or self._build(board), self._known)
                flashing.check_size(image.flash_bytes, loader.facts)
                self._apply(change)
            self._screen.say("Flashing...")
            flashing.install(loader, image, port, wishes, self._screen)
        with self._step("Waiting for the firmware to start"):
            return flashing.await_firmware(port, wishes).get("node", "")

    def _identify(self, facts: Facts, wishes: flashing.Wishes) -> Board:
        flashing.check_unlocked(facts)
        board = self._options.board
        if board is None:
            if not (fitting := matching.candidates(facts, self._known)):
                raise DeviceError(
                    f"no board fits this hardware ({matching.describe(facts)}); kube32-build boards lists them. "
                    "Nothing was written",
                    Exit.BOARD,
                )
            board = questions.pick_board(fitting)
        flashing.check_board(board, facts, wishes, self._known)
        flashing.check_size(board.flash_bytes, facts)
        self._screen.say(f"Found {matching.describe(facts)}: using {board.id} ({board.name}).")
        trusts_board = wishes.ignore_psram or facts.psram_bytes is None
        self._plain = not (board.psram_bytes if trusts_board else facts.psram_bytes)
        return board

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
            self._screen.say("This board supports TLS, so --plain is not needed.")
        change = self._cluster.plan(plain=self._plain)
        if change is not None:
            given = {"--yes": options.yes, "--plain": options.plain}
            questions.get_consent(
                {flag: action for flag, action in change.actions().items() if not given[flag]}
            )
        self._settings = replace(self._settings, password=wifi_password(options.wifi))
        provisioning.check(self._settings)
        return change

    def _build(self, board: Board) -> Path:
        self._screen.say(
            "Preparing the firmware. A first build downloads its tools and takes several minutes..."
        )
        return esp.build(board, if_needed=True)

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
            status = provisioning.provision(whereabouts(self._port), settings, self._options.wait_s)
        if not provisioning.succeeded(settings, status):
            hint = ""
            if status.get("networkState", "up") == "up":
                hint = ". Check that the board's network reaches that address (--address sets another) and the firewall"
            raise DeviceError(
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
                raise DeviceError(
                    f"node {name} has joined, but {problem}: kubectl describe node {name}", Exit.NOT_SEEN
                )
            time.sleep(_POLL_S)

    @contextmanager
    def _step(self, text: str) -> Iterator[None]:
        """One line for logs, and a moving bar on a terminal."""
        self._screen.say(f"{text}...")
        with self._screen.progress("", 0):
            yield


def _has_joined(status: dict[str, str]) -> bool:
    return {"node", "version", "tls"} <= status.keys()  # only a running kubelet reports "tls"


def _has_pods(status: dict[str, str]) -> bool:
    return _has_joined(status) and status.get("pods", "0") != "0"


def _name_taken(name: str) -> DeviceError:
    return DeviceError(
        f"the cluster has another node named {name}: choose a different --name, or kubectl delete node {name}",
        Exit.INPUT,
    )
