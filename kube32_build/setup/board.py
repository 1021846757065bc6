"""The steps of setup that both roles share: identifying, building and flashing the board."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32_build.compile import esp
from kube32_build.device import firmware, flashing, identity, matching, provisioning, stored_data
from kube32_build.device.errors import Exit
from kube32_build.device.firmware import given_image
from kube32_build.device.identity import has_pods
from kube32_build.device.loader import Facts, Loader, connected
from kube32_build.device.ports import Port
from kube32_build.device.settings import wifi_password
from kube32_build.generate import partitions
from kube32_build.image.signing import SigningKey
from kube32_build.setup import _source, questions

_DOWNLOAD_MODE = "unplug it, hold BOOT (G0 on a Cardputer), plug it in, release the button"


@dataclass(frozen=True, slots=True)
class Options:
    """The command's arguments."""

    board: Board | None
    wifi: str
    name: str
    yes: bool
    plain: bool
    source: str | Path | None
    wait_s: float
    ignore_psram: bool
    sha256: str = ""
    signing_key: SigningKey | None = None
    release: bool | None = None
    usb: bool = False
    erase: bool = False

    @property
    def requests_flash(self) -> bool:
        """Whether an argument asks for a flash even if the board is set up."""
        return bool(self.board or self.source or self.signing_key or self.release or self.erase)


class BoardSetup(ABC):
    """One run for one board."""

    def __init__(self, port: Port, options: Options, known: Sequence[Board], screen: flashing.Screen) -> None:
        self._port = port
        self._options = options
        self._known = known
        self._screen = screen
        self._settings = provisioning.Settings(network=options.wifi, name=options.name, usb=options.usb)
        self._lacks_psram = False
        self._board = options.board
        self._image: firmware.Firmware | None = None
        self._released: dict[str, str] = {}

    @abstractmethod
    def _prepare(self, board: Board, former_name: str) -> Callable[[], None]:
        """Checks and asks before the build. Returns what to do between the build and flashing."""

    def _check_arguments(self) -> None:
        if not self._options.wifi and not self._options.usb:
            raise UserError("--wifi is empty: give the name of the network")
        provisioning.check(self._settings)
        if self._options.release and (self._options.source or self._options.signing_key):
            raise UserError("--release cannot be combined with --from or --signing-key")
        self._image = given_image(self._options.source, self._options.sha256, self._screen.say)
        if self._image is not None:
            self._image = firmware.signed(self._image, self._options.signing_key)
            self._board = self._board or firmware.board_of(self._image, self._known)
            if self._board is not None:
                self._check_image(self._board, self._image)

    def _check_image(self, board: Board, image: firmware.Firmware) -> None:
        if warning := firmware.check_for(board, image, self._known):
            self._screen.say(warning)

    def _choose_source(self) -> None:
        """Finds what prevents a build or a download, while the board is still untouched."""
        possible = [self._board] if self._board else [one for one in self._known if one.network == "wifi"]
        # A released image cannot verify signatures.
        release = False if self._options.signing_key else self._options.release
        self._released = _source.choose(possible, release, self._screen.say)
        if self._board is not None:
            self._download(self._board)

    def _download(self, board: Board) -> None:
        if url := self._released.get(board.id):
            self._screen.say(f"Downloading and verifying {url}...")
            self._image = firmware.load(url)
            self._check_image(board, self._image)
        elif self._options.release:
            raise _source.no_release([board])
        elif self._released:
            self._screen.say(f"The release has no image for {board.id}, so it will be built.")

    def _ask_password(self) -> None:
        if self._options.usb:
            return
        self._settings = replace(self._settings, password=wifi_password(self._options.wifi))
        provisioning.check(self._settings)

    def _inspect(self) -> dict[str, str]:
        """The board's status, unless the requested role would delete data."""
        with self._step(f"Identifying the board at {self._port.path}"):
            status = self._status()
        if not self._options.erase:
            provisioning.check_role(self._settings.control_plane, status)
        elif has_pods(status):
            raise UserError(
                f"the board runs pods, so setup does not erase it. First run kubectl drain {status['node']} "
                "in its cluster, or discard them with kube32-build flash BOARD --erase",
                Exit.BOARD,
            )
        return status

    def _status(self) -> dict[str, str]:
        """What running firmware reports, without a reset. Empty only if the board shows no sign of Kube32."""
        self._port, status = identity.inspect(self._port, provisioning.ANSWER_S)
        return status

    def _flash(self, former_name: str) -> str:
        """Identifies, builds and flashes. Returns the node name that the board then has."""
        options, port = self._options, self._port
        if self._image is None:
            self._choose_source()
        wishes = flashing.Wishes(
            erase=options.erase,
            patience_s=options.wait_s,
            ignore_psram=options.ignore_psram,
            board_is_named=options.board is not None,
        )
        recipe = self._board.download_mode if self._board else _DOWNLOAD_MODE
        with connected(port, recipe, wishes.patience_s) as loader:
            with flashing.restarted_on_error(loader):
                board = self._identify(loader.facts, wishes)
                if self._image is None:
                    self._download(board)
                elif self._board is None:
                    self._check_image(board, self._image)
                wishes = self._with_consent_to_erase(loader, board, wishes)
                commit = self._prepare(board, former_name)
                is_built = self._image is not None or esp.is_built(board, key=options.signing_key)
                image = (self._image or self._built(board)) if is_built else None
            if image is not None:
                self._install(loader, image, wishes, commit)
            else:
                loader.start()
        self._port = loader.port
        if image is None:
            image = self._build_and_install(board, wishes, commit)
        with self._step("Waiting for the firmware to start"):
            status = flashing.await_firmware(self._port, wishes)
        # A board that has kept its settings drives no pin until it knows its type.
        if board.hardware and image.board in ("", board.id):
            with identity.Connection(self._port) as console:
                provisioning.store_commands(console, [f"BOARD:{board.hardware[0].name}"], status)
        return status.get("node", "")

    def _build_and_install(
        self, board: Board, wishes: flashing.Wishes, commit: Callable[[], None]
    ) -> firmware.Firmware:
        """The board runs its old firmware during the build, so it may have got pods or files since the checks."""
        self._screen.say(
            "Building the firmware. A first build downloads about 1 GB of tools and takes several minutes..."
        )
        image = self._built(board)
        if has_pods(status := self._status()):
            raise UserError(
                f"the board has started pods during the build. Run kubectl drain {status['node']}, "
                "and then this again. Nothing was written",
                Exit.BOARD,
            )
        with connected(self._port, board.download_mode, wishes.patience_s) as loader:
            with flashing.restarted_on_error(loader):
                wishes = self._with_consent_to_erase(loader, board, wishes)
            self._install(loader, image, wishes, commit)
        self._port = loader.port
        return image

    def _install(
        self, loader: Loader, image: firmware.Firmware, wishes: flashing.Wishes, commit: Callable[[], None]
    ) -> None:
        with flashing.restarted_on_error(loader):
            flashing.check_size(image.flash_bytes, loader.facts)
            commit()
        self._screen.say("Flashing...")
        flashing.install(loader, image, self._port, wishes, self._screen)

    def _with_consent_to_erase(
        self, loader: Loader, board: Board, wishes: flashing.Wishes
    ) -> flashing.Wishes:
        """Asks before the build, if the new partition table would lose data."""
        table = self._image.partitions if self._image else partitions.of_board(board)
        if wishes.erase or not (loss := stored_data.loss(loader, table)):
            return wishes
        action = f"erase the whole flash, because the new partition table cannot keep {loss}"
        questions.get_consent({"--erase": action})
        return replace(wishes, erase=True)

    def _identify(self, facts: Facts, wishes: flashing.Wishes) -> Board:
        flashing.check_unlocked(facts)
        board = self._board or matching.identified(facts, self._known)
        if board is None:
            if not (fitting := matching.candidates(facts, self._known)):
                raise UserError(
                    f"no board definition matches this hardware ({matching.describe(facts)}); "
                    "kube32-build boards lists the supported boards. Nothing was written",
                    Exit.BOARD,
                )
            board = questions.ask_board(fitting, matching.describe(facts))
        if warning := flashing.check_board(board, facts, wishes, self._known):
            self._screen.say(warning)
        flashing.check_size(board.flash_bytes, facts)
        self._screen.say(f"Found {matching.describe(facts)}: using {board.id} ({board.name}).")
        trusts_board = wishes.ignore_psram or facts.psram_bytes is None
        self._lacks_psram = not (board.psram_bytes if trusts_board else facts.psram_bytes)
        return board

    def _built(self, board: Board) -> firmware.Firmware:
        folder = esp.build(board, if_needed=True, key=self._options.signing_key)
        return firmware.read_for(board, folder, self._known)

    @contextmanager
    def _step(self, text: str) -> Iterator[None]:
        """One line for logs, and a moving bar on a terminal."""
        self._screen.say(f"{text}...")
        with self._screen.progress("", 0):
            yield
