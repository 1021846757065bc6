"""The command kube32-build. Each subcommand calls one module."""

import sys
from collections.abc import Sequence
from pathlib import Path

import click
from click.core import ParameterSource

from kube32 import __version__, system
from kube32.boards.catalog import FULL_FLASH_BYTES, VARIABLE, Board, default_table
from kube32.boards.components import CONTROL_PLANE
from kube32.client.api import ApiError
from kube32.console.errors import UserError
from kube32.console.help_sections import InSections
from kube32.console.messages import BUILD
from kube32.console.shared_help import board_help
from kube32.console.terminal import escape_output
from kube32.contract import paths
from kube32_build.commands import chip as chip_verbs
from kube32_build.commands import chosen, update
from kube32_build.commands import device as device_verbs
from kube32_build.commands import signing as signing_commands
from kube32_build.commands.conformance import conformance
from kube32_build.commands.decode import decode
from kube32_build.commands.installer import installer
from kube32_build.commands.link import link
from kube32_build.commands.report import report
from kube32_build.commands.restore import restore
from kube32_build.commands.setup import setup
from kube32_build.compile import build, emulate, esp, toolchain, xtensa
from kube32_build.generate import abi, firmware, partitions, types
from kube32_build.image import signing
from kube32_build.image.signing import SigningKey

_PATH = click.Path(path_type=Path)


@click.group(
    cls=InSections,
    messages=BUILD,
    refusals=(ApiError,),
    aborts=True,
    sections={
        "Everyday commands": (
            "setup",
            "doctor",
            "boards",
            "update",
            "monitor",
            "link",
            "kubeconfig",
            "restore",
            "report",
            "conformance",
            "decode",
        ),
        "Commands for single steps": ("build", "flash", "provision"),
        "Commands for distributing firmware": ("image", "installer", "keygen", "sign", "release"),
    },
)
@click.version_option(__version__, message="kube32-build %(version)s", help="Print the version.")
@click.option(
    "--boards",
    type=_PATH,
    envvar=VARIABLE,
    show_envvar=True,
    metavar="FOLDER",
    help="Directory of custom board definitions (NAME.yaml).",
)
def app(boards: Path | None) -> None:  # chosen.own_folder reads it
    """Generate, build and flash Kube32 firmware."""


@app.group()
def render() -> None:
    """Generate build directories, headers and type stubs."""


@render.command("abi")
@click.option("-o", "--output", type=_PATH, metavar="FILE", help="Output file (default: stdout).")
def render_abi(output: Path | None) -> None:
    """Write k32_app_abi.h, the header for pods in C."""
    header = abi.render()
    if output is None:
        sys.stdout.write(header)
        return
    try:
        output.write_text(header, encoding="utf-8", newline="\n")
    except OSError as error:
        raise UserError(f"{output}: cannot be written: {error.strerror}") from None


@render.command("firmware")
@click.option("-o", "--output", type=_PATH, required=True, metavar="FOLDER", help="Output directory.")
@chosen.option
def render_firmware(output: Path, board: Board) -> None:
    """Write the generated headers of the firmware."""
    try:
        firmware.write(board, output)
    except OSError as error:
        raise UserError(f"{error.filename}: cannot be written: {error.strerror}") from None


@render.command("types")
@click.option("--check", is_flag=True, help="Write nothing; fail if a stub is out of date.")
def render_types(check: bool) -> None:
    """Write the type stubs (*.pyi) of host/kube32/contract."""
    if not check:
        _need_checkout("render types")
        types.write()
    elif stale := types.stale():
        names = " and ".join(path.name for path in stale)
        raise UserError(f"{names}: out of date with the YAML in host/kube32/contract; run make format")


@app.command("build")
@click.argument("chip_board", type=chosen.BoardName(), metavar="[BOARD]", required=False)
@click.option(
    "--board",
    type=chosen.BoardName(),
    metavar="BOARD",
    help=board_help(
        "Build the firmware for this computer with the heap limits of BOARD, instead of a chip image."
    ),
)
@click.option(
    "--variant",
    default="release",
    show_default=True,
    metavar="VARIANT",
    help=f"Build variant: {', '.join(build.VARIANTS)}.",
)
@click.option(
    "--target",
    default="all",
    show_default=True,
    metavar="PROGRAM",
    help="Build only k32core, k32node or k32tests.",
)
@signing_commands.option
def build_firmware(
    chip_board: Board | None,
    board: Board | None,
    variant: str,
    target: str,
    signing_key: SigningKey | None = None,
) -> None:
    """Build the firmware for a board (default: native).

    `build devkit` builds the chip image in build/firmware/devkit with ESP-IDF or PlatformIO. Host builds go
    to build/BOARD/ or build/BOARD-VARIANT/, where --signing-key adds k32node-signed.
    """
    if chip_board and board:
        raise UserError(f"give only one board: {chip_board.id}, or --board {board.id}")
    chosen_board = chip_board or board or build.described("native")
    if chosen_board.id == xtensa.BOARD:
        _refuse_key(xtensa.BOARD)
        _need_linux(f"the build for {xtensa.BOARD}")
        print(xtensa.build())
    elif chip_board and chip_board.is_esp:
        if (variant, target) != ("release", "all"):
            raise UserError(
                "--variant and --target apply only to host builds; omit them to build the chip image, "
                f"or use --board {chip_board.id} for a host build"
            )
        print(esp.build(chip_board, key=signing_key))
    elif signing_key is not None and target in ("all", "k32node"):
        place = build.build(signing.board_for(chosen_board, signing_key), variant, target)
        signing.sign_file(place / "k32node", place / signing.SIGNED_K32NODE, signing_key)
        print(place)
    else:
        _refuse_key(target)
        print(build.build(chosen_board, variant, target))


def _refuse_key(program: str) -> None:
    """Ends the command if --signing-key was typed. The environment variable applies only where it can."""
    if click.get_current_context().get_parameter_source("signing_key") is ParameterSource.COMMANDLINE:
        raise UserError(f"--signing-key applies to k32node and to chip images, not to {program}")


@app.command("toolchain")
def set_up_toolchain() -> None:
    """Set up the Xtensa cross-compiler for emulator tests.

    It is unpacked from Debian packages and targets the ESP32-S3 instruction set.
    """
    _need_linux("toolchain")
    print(toolchain.set_up(again=True))


@app.command("emulate", context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False})
@click.argument("arguments", nargs=-1, metavar="[SUBCOMMAND ...]")
@click.option(
    "--icount",
    "count",
    is_flag=True,
    help="Derive the emulated clock from the instruction count, and print that count at exit.",
)
def emulate_core(arguments: Sequence[str], count: bool) -> None:
    """Run the firmware test tool k32core in QEMU (Xtensa).

    It has access to local files. `emulate help` lists its subcommands.
    """
    _need_linux("emulate")
    code = emulate.run(list(arguments), count=count)
    raise SystemExit(code)


@app.command("size")
@click.argument("board", type=chosen.BoardName(), metavar="[BOARD]", required=False)
@click.option("--accept", is_flag=True, help="Record the current sizes as the baseline for tests.")
@click.option(
    "--from",
    "source",
    type=_PATH,
    metavar="FOLDER",
    help="Build directory to measure (default: the last build for BOARD).",
)
@click.option(
    "--against", type=_PATH, metavar="FILE", help="Compare with the --json output of another build."
)
@click.option("--json", "as_json", is_flag=True, help="Print BOARD's sizes as JSON.")
def show_sizes(
    board: Board | None, accept: bool, source: Path | None, against: Path | None, as_json: bool
) -> None:
    """Report flash, RAM and stack usage against their budgets.

    With BOARD, report on its chip image. Without, compare the Xtensa build with the baseline in
    firmware/sizes.yaml.
    """
    if accept:
        _need_checkout("size --accept")
    if board is not None:
        if accept:
            BUILD.warn("--accept has no effect with BOARD")
        chip_verbs.show_sizes(board, source, against, as_json)
        return
    if source or against or as_json:
        BUILD.warn("--from, --against and --json have no effect without BOARD")
    _need_linux("size without a BOARD")
    _show_core(accept)


def _show_core(accept: bool) -> None:
    """The core, as it was built for the emulated Xtensa."""
    from kube32_build.measure import budget

    before = budget.accepted()
    now = budget.measured({name: entry["from"] for name, entry in before["stacks"].items()})
    for name, size in xtensa.sizes().items():
        print(f"{size:8} {name}")
    for name, size in now.static_ram.items():
        print(f"{size:8} static RAM {name}")
    for name, way in now.stacks.items():
        print(f"{way.bytes:8} stack, {name}: {' > '.join(way.path)}")
    if accept:
        budget.accept(now, before)
    elif before.get("compiler") != toolchain.version():
        print(f"no baseline sizes exist for gcc {toolchain.version()}; record them with --accept")
    elif faults := budget.grown(now, before):
        raise UserError(
            "the firmware core exceeds its size baseline; if that is intended, record it with --accept:\n"
            + "\n".join(faults)
        )


@app.command("partitions")
@click.argument("file", type=_PATH, required=False, metavar="[FILE]")
@click.option(
    "-o", "--output", type=_PATH, metavar="FILE", help="Write the binary partition table (flashed at 0x8000)."
)
@click.option(
    "--board", type=chosen.BoardName(), metavar="BOARD", help=board_help("Check against the flash of BOARD.")
)
@click.option(
    "--flash-size",
    type=click.Choice([f"{1 << power}MB" for power in range(8)], case_sensitive=False),
    metavar="SIZE",
    help="Check against this flash size, such as 16MB (default: the board's, else 8MB).",
)
def show_partitions(
    file: Path | None, output: Path | None, board: Board | None, flash_size: str | None
) -> None:
    """Validate and print a partition table.

    FILE defaults to the board's table, or else the built-in one for the flash size.
    """
    if board and not board.is_esp:
        raise UserError(f"board {board.id} has no flash, so it has no partition table")
    flash_bytes, chip = (board.flash_bytes, board.chip) if board else (8 << 20, "esp32s3")
    if flash_size:
        flash_bytes = int(flash_size.removesuffix("MB")) << 20
    file = file or (Path(board.partitions) if board and board.partitions else default_table(flash_bytes))
    worker_only = CONTROL_PLANE not in board.components if board else flash_bytes < FULL_FLASH_BYTES
    try:
        layout = partitions.read(file, flash_bytes, chip, worker_only=worker_only)
        if output is not None:
            output.write_bytes(partitions.binary(layout))
    except OSError as error:
        raise UserError(f"{output}: cannot be written: {error.strerror}") from None
    for line, warning in partitions.warnings(layout):
        BUILD.say(f"{file}:{line}: warning: {warning}")
    for one in layout:
        print(f"{one.offset:#08x}  {one.size >> 10:8} KiB  {one.name:<9} {one.kind}")


@app.command("release")
@click.option(
    "-o",
    "--output",
    type=_PATH,
    default=paths.build_dir() / "release",
    show_default=True,
    metavar="FOLDER",
    help="Output directory.",
)
def make_release(output: Path) -> None:
    """Build the wheel, the container image and their checksums."""
    from kube32_build.packaging import release

    _need_linux("release")
    _need_checkout("release")
    for file in release.make(output):
        print(f"{file.stat().st_size / 1e6:8.1f} MB  {file}")


def _need_linux(what: str) -> None:
    if refusal := system.needs_linux(what):
        raise UserError(refusal)


def _need_checkout(command: str) -> None:
    if paths.INSTALLED:
        raise UserError(f"{command} works on Kube32's own source tree: run it in a git checkout")


render.add_command(chip_verbs.render_board)
for verb in (
    setup,
    *chip_verbs.VERBS,
    installer,
    *device_verbs.VERBS,
    link,
    restore,
    report,
    conformance,
    decode,
    update.update_node,
    *signing_commands.COMMANDS,
):
    app.add_command(verb)


def main() -> None:
    """Entry point of the command."""
    escape_output()
    app()


if __name__ == "__main__":
    main()
