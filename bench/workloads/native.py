"""Builds a C workload for the emulated Xtensa itself, to compare pods with native C."""

from pathlib import Path

from kube32_build.compile import toolchain, xtensa
from kube32_build.compile.build import ROOT

from bench.harness import OUTPUT
from bench.programs import output

# These need no C library.
NAMES = ("c_algorithms", "c_device")
_MAIN = "unsigned run(unsigned); int main(int argc, char **argv) { if (argc > 1) run(1); return 0; }\n"


def program(name: str) -> Path:
    """An ELF file that calls `run(1)` if it gets an argument. It uses the start-up code of a built k32core."""
    main, target = OUTPUT / "workloads" / "main.c", OUTPUT / "workloads" / f"{name}.elf"
    main.parent.mkdir(parents=True, exist_ok=True)
    main.write_text(_MAIN, encoding="utf-8")
    platform = sorted((xtensa.objects() / "platform" / "xtensa_qemu").glob("*.obj"))
    options = ["-O2", "-w", "-ffreestanding", "-ffp-contract=off", "-mlongcalls", "-mtext-section-literals"]
    script = ROOT / "firmware" / "platform" / "xtensa_qemu" / "memory.ld"
    linking = ["-fno-use-linker-plugin", "-nostdlib", f"-T{script}", "-Wl,--gc-sections"]
    inputs = [Path(__file__).with_name(f"{name}.c"), main, *platform, toolchain.CACHE / "libpieces.a"]
    output([toolchain.CACHE / "bin" / "gcc", *options, *linking, *inputs, "-o", target], timeout_s=300)
    return target
