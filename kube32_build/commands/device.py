"""The commands for boards at this computer: flash, monitor, provision, kubeconfig, journal and doctor.

They import esptool and pyserial only when they run.
"""

import json
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, replace
from functools import wraps
from pathlib import Path
from typing import Any

import click

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.console.shared_help import board_help
from kube32.formats.firmware_image import MAX_BYTES
from kube32.formats.text_files import TextError, read_bounded
from kube32.system import shell
from kube32_build.commands import chosen, signing
from kube32_build.device import decoding, firmware, port_names
from kube32_build.device.errors import Exit
from kube32_build.device.firmware import check_has_flash, given_image
from kube32_build.device.settings import PLAIN_PORT, wifi_password
from kube32_build.generate import project
from kube32_build.image import images
from kube32_build.image.parts import FLASH_JSON
from kube32_build.image.signing import SigningKey

_PATH = click.Path(path_type=Path)
_NEEDED = shell.pip_install("kube32[boards]")
_INVITATION_CHARS = 1 << 16
_UNPROVISIONED = ("no control plane is set", "Wi-Fi is not configured")
psram_option = click.option(
    "--ignore-psram", is_flag=True, help="Skip the PSRAM check, for a board with a separate PSRAM chip."
)
erase_option = click.option(
    "--erase", is_flag=True, help="Erase the whole flash first, including settings, objects and files."
)
force_option = click.option(
    "--force", is_flag=True, help="Reset the board even if it runs pods, which lose their memory."
)
sha256_option = click.option(
    "--sha256",
    default="",
    metavar="DIGEST",
    help="Checksum of the image archive (default: from the SHA256SUMS beside it).",
)
control_plane_option = click.option(
    "--control-plane", is_flag=True, help="Make the board the control plane of a new cluster. Needs PSRAM."
)
usb_option = click.option(
    "--usb",
    is_flag=True,
    is_eager=True,
    help="Connect the board through its USB cable and this computer, instead of Wi-Fi.",
)
kubeconfig_option = click.option(
    "--kubeconfig",
    "file",
    type=_PATH,
    help="Write the context to this file instead of $KUBECONFIG or ~/.kube/config.",
)
json_option = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


def _symbol_options(verb: Callable[..., None]) -> Callable[..., None]:
    """Adds the options that `_decoder` takes."""
    elf = click.option("--elf", type=_PATH, metavar="FILE", help="ELF file for decoding crash backtraces.")
    board = click.option(
        "--board",
        type=chosen.BoardName(),
        metavar="BOARD",
        help=board_help("Decode crash backtraces with the last build for BOARD."),
    )
    source = click.option(
        "--from",
        "source",
        type=click.Path(),
        metavar="IMAGE",
        help="Decode crash backtraces with an image archive, as a file or URL, or an image directory.",
    )
    return elf(board(source(sha256_option(verb))))


def with_port(verb: Callable[..., None]) -> Callable[..., None]:
    """Adds --port and --mac; the verb gets the port that they mean."""

    @click.option(
        "--port",
        "path",
        default="",
        metavar="PORT",
        help=f"Serial port, such as {shell.EXAMPLE_PORT} (default: the only connected board).",
    )
    @click.option("--mac", default="", metavar="MAC", help="Select the board by MAC address.")
    @wraps(verb)
    def chooses(path: str, mac: str, **options: Any) -> None:
        with needing_extra():
            from kube32_build.device.identity import select

            check_has_flash(options.get("board"))
            verb(port=select(path, mac), **options)

    return chooses


@contextmanager
def needing_extra() -> Iterator[None]:
    """Raises UserError if a package of the extra "boards" is not installed."""
    try:
        yield
    except ModuleNotFoundError as error:
        raise UserError(f"{error.name} is missing: {_NEEDED}") from None


@click.command()
@click.argument("board", type=chosen.BoardName(), metavar="[BOARD]", required=False)
@click.option(
    "--from",
    "source",
    type=click.Path(),
    metavar="IMAGE",
    help="A release's image archive, as a file or URL, or an image directory (default: the last build).",
)
@sha256_option
@erase_option
@force_option
@click.option("--dry-run", is_flag=True, help="Identify the board and print the plan without writing.")
@click.option(
    "--wait",
    default=30.0,
    show_default=True,
    metavar="SECONDS",
    help="Time to wait for a disconnected board to return.",
)
@signing.option
@psram_option
@json_option
@with_port
def flash(
    board: Board | None,
    source: str | Path | None,
    erase: bool,
    dry_run: bool,
    wait: float,
    as_json: bool,
    port: Any,
    ignore_psram: bool,
    sha256: str = "",
    signing_key: SigningKey | None = None,
    force: bool = False,
) -> None:
    """Flash a board, verify the image and wait for it to boot.

    Settings, objects and files are preserved. If a new partition table would lose objects or files, --erase is
    required. BOARD defaults to the board that IMAGE was built for.
    """
    from kube32_build.device import flashing, identity
    from kube32_build.device.screen import Terminal

    screen = Terminal()
    wishes = flashing.Wishes(erase, dry_run, wait, ignore_psram, board_is_named=board is not None)
    known = chosen.known()
    found = given_image(source, sha256, screen.say)
    board = board or (firmware.board_of(found, known) if found else None)
    if board is None:
        raise UserError("name the board to flash; kube32-build boards lists them")
    found = firmware.signed(found or firmware.read(last_build(board, signing_key)), signing_key)
    if warning := firmware.check_for(board, found, known):
        screen.say(warning)
    if not (force or erase):
        identity.check_no_pods(port, "kube32-build update {node} keeps it. To flash anyway, add --force")
    result = flashing.flash(board, found, port, wishes, screen, known)
    if as_json:
        print(json.dumps(asdict(result)))
    elif result.node:
        screen.say(
            f"{result.node.get('node', 'the board')} runs version {result.node.get('version', 'unknown')}"
        )
        if _lacks_cluster(result.node):
            screen.say("To join it to a cluster: kube32-build provision URL --token TOKEN --wifi NETWORK")


def _lacks_cluster(status: dict[str, str]) -> bool:
    """A provisioned board is not ready either just after its boot. Only the text of its state tells the two apart."""
    has_no_network = status.get("networkState") == "unconfigured"
    return has_no_network or status.get("state", "").startswith(_UNPROVISIONED)


@click.command()
@click.argument("commands", nargs=-1, metavar="[COMMAND ...]")
@_symbol_options
@click.option("--time", "has_times", is_flag=True, help="Prefix each line with a timestamp.")
@click.option("--seconds", type=float, metavar="N", help="Exit after N seconds (default: run until Ctrl-C).")
@json_option
@with_port
def monitor(
    commands: Sequence[str],
    elf: Path | None,
    board: Board | None,
    has_times: bool,
    seconds: float | None,
    as_json: bool,
    port: Any,
    source: str | None = None,
    sha256: str = "",
) -> None:
    """Open a board's serial console without resetting it.

    Type commands such as STATUS; Tab completes them. With COMMAND arguments, print the responses and exit.
    """
    from kube32_build.device import monitor as watch

    if commands:
        for verb, facts in watch.ask(port, list(commands)):
            lines = [f"{name}={value}" for name, value in facts.items()]
            print(json.dumps({verb: facts}) if as_json else "\n".join(lines or [f"{verb}: ok"]))
            if crash := facts.get("lastCrash"):
                for place in _explainer(elf, board, source, sha256)(crash):
                    print(f"   {place}", file=sys.stderr)
        return
    explain = _explainer(elf, board, source, sha256)
    show = watch.stamped(_print) if has_times else _print
    if sys.stdin.isatty() and seconds is None:
        watch.talk(port, show, explain)
    else:
        watch.listen(port, show, explain, seconds)


def last_build(board: Board, key: SigningKey | None = None) -> Path:
    """The images of what was built last for a board. Raises UserError."""
    folder = images.default_folder(board)
    try:
        images.make(board, images.build_folder(board, project.default_folder(board)), folder, key=key)
    except UserError:
        if images.built_programs(board, project.default_folder(board)) or not (folder / FLASH_JSON).is_file():
            raise
    except OSError as error:
        raise UserError(f"{error.filename}: cannot be written: {error.strerror}") from None
    return folder


def _built_elf(board: Board) -> Path:
    """The ELF file of a board's last build. Raises UserError."""
    built = images.build_folder(board, project.default_folder(board))
    if (found := images.elf_file(built)) is None:
        raise UserError(f"{built} has no ELF file; use kube32-build build {board.id}")
    return found


def _print(line: str) -> None:
    print(line, flush=True)


def _decoder(
    elf: Path | None, board: Board | None, source: str | None, sha256: str
) -> decoding.Decoder | None:
    """None if no option names a firmware. Raises UserError."""
    options = {"--elf": elf, "--board": board, "--from": source}
    given = [name for name, value in options.items() if value]
    if len(given) > 1:
        raise UserError(f"give either {given[0]} or {given[1]}, not both")
    if source or sha256:
        return decoding.of_image(source or "", sha256)
    file = _built_elf(board) if board else elf
    if file is None:
        return None
    from kube32_build.device.backtrace import Program

    return Program(file)


def _explainer(
    elf: Path | None, board: Board | None, source: str | None, sha256: str
) -> Callable[[str], list[str]]:
    decoder = _decoder(elf, board, source, sha256)
    return decoder.explain if decoder else lambda line: []


@click.command()
@click.argument("url", default="", metavar="[URL|-]")
@click.option(
    "--token", envvar="KUBE32_TOKEN", default="", metavar="TOKEN", help="Join token from kube32-sim invite."
)
@click.option(
    "--wifi", "network", default="", metavar="NETWORK", help="Wi-Fi SSID. Prompts for the password."
)
@usb_option
@click.option(
    "--name",
    default="",
    metavar="NAME",
    help="Node name (default: from the invitation on stdin, else unchanged).",
)
@click.option(
    "--wait",
    default=60.0,
    show_default=True,
    metavar="SECONDS",
    help="Time to wait for the node to become Ready.",
)
@control_plane_option
@click.option(
    "--plain",
    type=click.IntRange(1, 65535),
    is_flag=False,
    flag_value=PLAIN_PORT,
    metavar="[PORT]",
    help=f"Enable the control plane's plaintext listener for boards without TLS (default port: {PLAIN_PORT}).",
)
@click.option("--no-plain", is_flag=True, help="Disable the control plane's plaintext listener.")
@click.option(
    "--change-role", is_flag=True, help="Change the role even if that deletes the board's pods or cluster."
)
@kubeconfig_option
@json_option
@with_port
def provision(
    url: str,
    token: str,
    network: str,
    name: str,
    wait: float,
    as_json: bool,
    port: Any,
    control_plane: bool = False,
    plain: int | None = None,
    no_plain: bool = False,
    change_role: bool = False,
    file: Path | None = None,
    usb: bool = False,
) -> None:
    """Configure a board's Wi-Fi and cluster over USB.

    URL is the control plane's address. With -, the URL and token are read from stdin: kube32-sim invite |
    kube32-build provision - --wifi Home. Set KUBE32_WIFI_PASSWORD to skip the password prompt.

    With --control-plane the board runs its own cluster, which becomes the current kubectl context.
    """
    from kube32_build.device import kubeconfig as contexts
    from kube32_build.device import provisioning

    if (plain or no_plain or file) and not control_plane:
        raise UserError("--plain, --no-plain and --kubeconfig need --control-plane")
    if plain and no_plain:
        raise UserError("give either --plain or --no-plain")
    if usb and network:
        raise UserError("give either --wifi or --usb")
    if change_role and not (url or control_plane):
        raise UserError("--change-role needs --control-plane or the URL of a cluster to join")
    target = contexts.target_file(file) if control_plane else None
    invited = (
        provisioning.read_invitation(_piped_invitation())
        if url == "-"
        else provisioning.Settings("", "", "", url, token)
    )
    wanted = replace(
        invited,
        network=network,
        password=wifi_password(network) if network else "",
        name=name or invited.name,
        control_plane=control_plane,
        plain=0 if no_plain else plain,
        change_role=change_role,
        usb=usb,
    )
    if not wanted.commands() and not usb:
        raise UserError("no settings were given; give a URL, --wifi or --name")
    facts = provisioning.provision(port, wanted, wait)
    port = replace(port, mac=port.mac or port_names.mac_of(facts))
    if as_json:
        print(json.dumps(facts))
    else:
        print(
            f"{facts.get('node', wanted.name or 'the board')}: {facts.get('state', 'the settings are stored')}"
        )
    if not provisioning.succeeded(wanted, facts):
        raise SystemExit(int(Exit.NOT_SEEN))
    if target is not None:
        print(
            contexts.summary(contexts.install(port, target), target),
            file=sys.stderr if as_json else sys.stdout,
        )


@click.command()
@kubeconfig_option
@with_port
def kubeconfig(file: Path | None, port: Any) -> None:
    """Get admin access to a control plane board over USB.

    Adds the context kube32-NODE, makes it current and sets the board's clock. The board keeps running.
    """
    from kube32_build.device import kubeconfig as contexts

    target = contexts.target_file(file)
    print(contexts.summary(contexts.install(port, target), target))


def _piped_invitation() -> str:
    try:
        text = sys.stdin.read(_INVITATION_CHARS + 1)
    except UnicodeDecodeError:
        raise UserError(f"standard input is not text (invalid {sys.stdin.encoding})") from None
    if len(text) > _INVITATION_CHARS:
        raise UserError(f"standard input is too long for an invitation: over {_INVITATION_CHARS} characters")
    return text


@click.group()
def journal() -> None:
    """Copy the journal from or to a board.

    Inspect the file with kube32-cli journal.
    """


@journal.command()
@click.argument("file", type=_PATH, metavar="FILE")
@force_option
@with_port
def pull(file: Path, force: bool, port: Any) -> None:
    """Copy the board's journal to FILE.

    It may contain Secrets, so the file is readable only by its owner.
    """
    from kube32_build.device import identity, journals
    from kube32_build.device.loader import connected
    from kube32_build.device.screen import Terminal

    if file.exists():
        raise UserError(f"{file} already exists; choose another file")
    if not force:
        identity.check_no_pods(
            port, "kube32-cli backup create needs no reset. To reset it anyway, add --force"
        )
    screen = Terminal()
    with connected(port) as loader:
        try:
            with screen.progress("reading", journals.size(loader)) as progress:
                image = journals.pull(loader, progress)
        finally:
            loader.start()
    journals.write_file(file, image)
    screen.say(
        f"saved the board's journal to {file}: {len(image)} bytes, revision {journals.revision(image)}"
    )


@journal.command()
@click.argument("file", type=_PATH, metavar="FILE")
@force_option
@click.option("--overwrite-newer", is_flag=True, help="Also replace a journal that is newer than FILE.")
@with_port
def push(file: Path, force: bool, overwrite_newer: bool, port: Any) -> None:
    """Write FILE to the board's journal partition."""
    from kube32_build.device import identity, journals
    from kube32_build.device.loader import connected
    from kube32_build.device.screen import Terminal

    try:
        image = read_bounded(file, MAX_BYTES)
    except TextError as error:
        raise UserError(f"{file}: {error}") from None
    except OSError as error:
        raise UserError(f"{file}: cannot be read: {error.strerror}") from None
    if not force:
        identity.check_no_pods(port, "To replace its journal anyway, add --force")
    screen = Terminal()
    with connected(port) as loader:
        try:
            with screen.progress("writing", len(image)) as progress:
                journals.push(loader, image, progress, overwrites_newer=overwrite_newer)
        finally:
            loader.start()
    screen.say(f"wrote the journal {file} to the board, at revision {journals.revision(image)}")


@click.command()
@json_option
@click.option(
    "--build", "must_build", is_flag=True, help="Also fail if this computer cannot build the firmware."
)
def doctor(as_json: bool, must_build: bool = False) -> None:
    """Check the prerequisites for building and flashing.

    Prints how to fix each problem. Exits with 2 if this computer cannot flash a board.
    """
    from kube32_build.device.doctor import BUILDERS, findings

    found = list(findings())
    if as_json:
        print(json.dumps([asdict(one) for one in found]))
    for one in found if not as_json else ():
        print(f"{'ok  ' if not one.remedy else 'no  ' if one.is_needed else 'note'} {one.what}: {one.found}")
        if one.remedy:
            print(f"     {one.remedy}")
    cannot_build = any(one.remedy and one.what in BUILDERS for one in found)
    if cannot_build and not as_json:
        print("This computer cannot build the firmware. Flashing a prebuilt image needs no build.")
    if (must_build and cannot_build) or any(one.remedy and one.is_needed for one in found):
        raise SystemExit(int(Exit.INPUT))


VERBS: tuple[click.Command, ...] = (flash, monitor, provision, kubeconfig, journal, doctor)
"""In the order of the help."""
