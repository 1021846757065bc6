"""Compiles the firmware's core for the emulated Xtensa, and measures its parts."""

from pathlib import Path

from kube32.console.errors import UserError
from kube32_build.compile import toolchain
from kube32_build.compile.build import ROOT, compile_all, configure, described, folder
from kube32_build.steps import alone

BOARD = "qemu-xtensa"
_FIRMWARE = ROOT / "firmware"
_PLATFORM = _FIRMWARE / "platform" / "xtensa_qemu"

# Rooms that the emulated core does not have: there is no network.
_NEEDS_SOCKETS = ("api", "async", "client", "controllers", "hardware", "kubelet", "mqtt", "net", "proxy")


def program() -> Path:
    """The ELF file."""
    return folder(BOARD) / "k32core.elf"


def objects() -> Path:
    """Where the compiled sources are, in the folders of firmware/."""
    return folder(BOARD) / "CMakeFiles" / "k32core.dir"


def build() -> Path:
    """Builds what has changed and returns the ELF file. Raises UserError with the compiler's output."""
    toolchain.set_up()
    target = folder(BOARD)
    with alone(target):
        configure(
            described(BOARD),
            target,
            (
                f"-DCMAKE_TOOLCHAIN_FILE={_PLATFORM / 'toolchain.cmake'}",
                f"-DKUBE32_TOOLCHAIN={toolchain.CACHE}",
            ),
        )
        compile_all(target, compiler=toolchain.identity())
    return program()


def sizes() -> dict[str, int]:
    """Sizes in bytes: the code of each source file and room, then the program's sections."""
    need_program()
    parts: dict[str, int] = {}
    rooms: dict[str, int] = {}
    for source in sorted((_FIRMWARE / "src").rglob("*.cpp")):
        if source.relative_to(_FIRMWARE / "src").parts[0] in _NEEDS_SOCKETS:
            continue
        name = source.relative_to(_FIRMWARE / "src").with_suffix("").as_posix()
        parts[name] = code_bytes(name)
        room = name.partition("/")[0]
        rooms[room] = rooms.get(room, 0) + parts[name]
    whole = toolchain.size_of(program())
    return {
        **parts,
        **{f"package {room}": size for room, size in rooms.items()},
        **{f"program {name}": size for name, size in whole.items()},
    }


def need_program() -> None:
    """Raises UserError if nothing is built."""
    if not program().exists():
        raise UserError(f"no {program().name} is built for {BOARD}; use kube32-build build --board {BOARD}")


def code_bytes(name: str) -> int:
    """The instructions of a source file and their literals, wherever they go: flash or IRAM."""
    compiled = next((objects() / "src").glob(f"{name}.cpp.obj"), None)
    if compiled is None:
        raise UserError(f"{name} is not compiled yet; use kube32-build build --board {BOARD}")
    sections = toolchain.size_of(compiled)
    return sum(size for name, size in sections.items() if name.startswith((".text", ".iram", ".literal")))
