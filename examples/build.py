"""Compiles the pods of this folder to WebAssembly with clang, or with ziglang from PyPI where clang cannot.

    python examples/build.py [NAME ...] [--out DIR]

Each examples/NAME/NAME.c becomes NAME.wasm beside it, or in DIR. The headers in runtime/ come from the contract.
The name driver-X stands for firmware/modules/drivers/X.c, rules-engine and rules-engine-large for the two builds of
firmware/modules/rules, project-page and page-signer for firmware/modules/page, and stand-in for
firmware/modules/stand-in. Their modules are written to the packages kube32.contract, kube32.rules, kube32.page and
kube32.testing.cabled. The page's two modules need MicroPython's source archive, which is downloaded once.
"""

import argparse
import json
import tempfile
from pathlib import Path

from kube32_build.generate.driver_header import driver_header

from kube32.console.errors import UserError
from kube32.contract import NAMES, devices
from kube32.contract.hardware import latin1_columns
from kube32.model.rule_reasons import Note
from kube32.page import format as page_format
from kube32.python.builder import source as micropython
from kube32.rules import format as rules_format
from kube32.sdk.compilers import c_compiler
from kube32.sdk.rendering import C_HEADER, bindings
from kube32.testing import cabled

HERE = Path(__file__).resolve().parent
MODULES = HERE.parent / "firmware" / "modules"
# One page of memory, 4 KiB of it for the stack.
LINK = ("--initial-memory=65536", "--max-memory=65536", "-z", "stack-size=4096")
# Drivers must fit `built_in_memory` in devices.yaml. tests/unit/contract/test_driver_modules.py checks their stack.
# They are part of the firmware image, so they are optimized for size. The image stores each as its difference from
# another, which is smaller if the linker does not reorder strings (-O0).
DRIVER_LINK = (*LINK[:-1], "stack-size=480", "--compress-relocations", "-O0")
# Even with -Oz, these passes of LLVM make the drivers about 1% larger.
DRIVER_PASSES = ("-mllvm", "-disable-lsr", "-mllvm", "-enable-pre=false")
DRIVERS = {f"driver-{name}": name for name in devices.DRIVERS}
RULES, LARGE_RULES = "rules-engine", "rules-engine-large"
# tests/unit/rules/test_module.py checks that the stack is enough, and that the data fits the pod's limit.
RULES_LINK = (*LINK[:-1], "stack-size=528", "--compress-relocations", "--export=__heap_base")
STAND_IN_LINK = (*LINK[:-1], "stack-size=896", "--compress-relocations", "--export=__heap_base")
# The page's deepest calls, which filter a report and check a login, take 560 bytes. Its data must fit FIXED_BYTES.
PAGE_LINK = (*LINK[:-1], "stack-size=608", "--compress-relocations", "--export=__heap_base")
PAGE, SIGNER = "project-page", "page-signer"
STAND_IN = "stand-in"


def macros(constants: dict[str, object]) -> list[str]:
    """The compiler's options that define those in uppercase."""
    return [f"-D{name}={json.dumps(value)}" for name, value in constants.items() if name.isupper()]


def rules_macros(*, is_large: bool = False) -> list[str]:
    """The compiler's options that define the constants of the compiled form of rules."""
    constants = vars(rules_format) | {f"NOTE_{note.name}": note.value for note in Note}
    constants["DEVICE_PREFIX"] = NAMES.device_route_prefix
    if is_large:
        constants["MAX_DEVICES"] = rules_format.MAX_DEVICES_LARGE
    return macros(constants)


def names() -> list[str]:
    """The examples that are there."""
    return sorted(p.parent.name for p in HERE.glob("*/*.c") if p.stem == p.parent.name)


def font_header() -> str:
    """The contract's font for drivers: the five columns of each glyph, with the top pixel in bit 0."""
    columns = latin1_columns()
    return f"static const unsigned char font[] = {{{', '.join(map(str, columns))}}};\n"


def unpack_sha256(folder: Path) -> Path:
    """Writes the SHA-256 of MicroPython's source archive, which is in the public domain. Returns its C file."""
    for path, content in micropython.files_of(micropython.archive(), ["lib/crypto-algorithms/"]).items():
        (folder / Path(path).name).write_bytes(content)
    # The modules have no C library.
    (folder / "stdlib.h").write_text("#include <stdint.h>\n#define memset __builtin_memset\n")
    return folder / "sha256.c"


def build(wanted: list[str], out: Path | None = None) -> dict[str, Path]:
    """Compiles the named examples; gives the modules' paths. SystemExit with one line when it cannot."""
    made: dict[str, Path] = {}
    with tempfile.TemporaryDirectory() as folder:
        header = Path(folder, "runtime", C_HEADER)
        header.parent.mkdir()
        header.write_text(bindings(C_HEADER))
        header.with_name("font.h").write_text(font_header())
        for name in wanted:
            source, home, link = HERE / name / f"{name}.c", HERE / name, LINK
            options = []
            if name in DRIVERS:
                header.with_name("contract.h").write_text(driver_header(DRIVERS[name]), encoding="utf-8")
                options = ["-Oz", *DRIVER_PASSES, "-include", str(header.with_name("contract.h"))]
                source, link = MODULES / "drivers" / f"{DRIVERS[name]}.c", DRIVER_LINK
                home = Path(devices.__file__).with_name("drivers")
            if name == STAND_IN:
                source, home = MODULES / STAND_IN / f"{STAND_IN}.c", Path(cabled.__file__).parent
                options, link = ["-Oz"], STAND_IN_LINK
            made[name] = (out or home) / f"{source.stem}.wasm"
            if name in (RULES, LARGE_RULES):
                source, link = MODULES / "rules" / "main.c", RULES_LINK
                options = ["-Oz", *rules_macros(is_large=name == LARGE_RULES)]
                file = "rules-large.wasm" if name == LARGE_RULES else "rules.wasm"
                made[name] = (out or Path(rules_format.__file__).parent) / file
            if name == PAGE:
                source, link, options = (
                    MODULES / "page" / "main.c",
                    PAGE_LINK,
                    ["-Os", *macros(vars(page_format))],
                )
                made[name] = (out or Path(page_format.__file__).parent) / "page.wasm"
            if name == SIGNER:
                source, link, options = MODULES / "page" / "signer.c", PAGE_LINK, ["-Oz"]
                made[name] = (out or Path(page_format.__file__).parent) / "signer.wasm"
            try:
                libraries = [unpack_sha256(Path(folder))] if name in (PAGE, SIGNER) else []
                c_compiler().build(
                    [source, *libraries],
                    made[name],
                    [Path(folder), MODULES / "include"],
                    ["-Werror", *options],
                    link,
                )
            except UserError as error:
                raise SystemExit(str(error)) from None
    return made


def main() -> None:
    """The command line."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("names", nargs="*", metavar="NAME", help="examples to compile (default: all)")
    parser.add_argument(
        "--out",
        type=Path,
        metavar="DIR",
        help="output directory (default: the example's folder, or kube32/contract/drivers for a driver)",
    )
    arguments = parser.parse_args()
    known = [*names(), *DRIVERS, RULES, LARGE_RULES, PAGE, SIGNER, STAND_IN]
    unknown = sorted(set(arguments.names) - set(known))
    if unknown:
        parser.error(f"no such example: {', '.join(unknown)}; choose from {', '.join(known)}")
    for name, path in build(arguments.names or known, arguments.out).items():
        print(f"{name}: {path.stat().st_size} bytes")


if __name__ == "__main__":
    main()
