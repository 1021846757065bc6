"""The languages of compiled programs."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Language:
    """What a project in a language consists of. `marks` are the files, as patterns, that tell it from others."""

    title: str
    main: str
    abi: str
    ignored: str
    marks: tuple[str, ...]
    others: tuple[str, ...] = ()


C_SUFFIXES = (".c", ".cpp", ".cc", ".cxx")
C_SOURCES = tuple(f"{place}*{suffix}" for place in ("", "src/**/") for suffix in C_SUFFIXES)
"""The default sources of a project in C or C++."""

LANGUAGES = {
    "c": Language("C", "main.c", "runtime/k32_app_abi.h", "/build/", ("*.c",)),
    "rust": Language(
        "Rust",
        "src/lib.rs",
        "src/kube32.rs",
        "/build/\n/target/",
        ("Cargo.toml",),
        ("Cargo.toml", ".cargo/config.toml"),
    ),
    "assemblyscript": Language(
        "AssemblyScript",
        "assembly/index.ts",
        "assembly/kube32.ts",
        "/build/\n/node_modules/",
        ("asconfig.json",),
        ("package.json", "asconfig.json"),
    ),
    "zig": Language("Zig", "main.zig", "kube32.zig", "/build/\n/.zig-cache/", ("main.zig",)),
}
