"""Guest CPU models: QEMU's named models, and the x86-64 microarchitecture levels."""

import functools
import json
import subprocess
from collections.abc import Sequence
from typing import Any

from kairon.runtime.errors import VmmFault

# The levels extend a vendor-neutral model. Software emulation lacks some features of every named model with AVX.
_BASE = "qemu64"
_V2 = ("cx16", "lahf-lm", "pni", "popcnt", "sse4.1", "sse4.2", "ssse3")
# Beyond the level. Without xsaveopt, Linux hangs at boot in QEMU 7.2's emulation.
_V3_EXTRAS = ("aes", "pclmulqdq", "xsaveopt")
_V3 = (*_V2, "abm", "avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "movbe", "xsave", *_V3_EXTRAS)
_V4 = (*_V3, "avx512bw", "avx512cd", "avx512dq", "avx512f", "avx512vl")
_LEVELS = {"x86-64-v2": _V2, "x86-64-v3": _V3, "x86-64-v4": _V4}
# Intel's and AMD's controls against Spectre v2, Speculative Store Bypass and MDS. Most models lack some of them.
_CONTROLS = ("spec-ctrl", "stibp", "ssbd", "md-clear", "ibpb", "ibrs", "amd-stibp", "amd-ssbd", "virt-ssbd")
_QUERIES = (
    {"execute": "qmp_capabilities"},
    {"execute": "query-cpu-definitions", "id": "models"},
    {
        "execute": "query-cpu-model-expansion",
        "arguments": {"type": "full", "model": {"name": "max"}},
        "id": "host",
    },
    {"execute": "quit"},
)


def base(model: str) -> str:
    """The name of the model's CPU type in QEMU. Hot-plugged CPUs inherit the features given with -cpu."""
    return _BASE if model in _LEVELS else model


def option(model: str, controls: Sequence[str] = ()) -> str:
    """The value of -cpu for a model with these speculation controls."""
    return ",".join((base(model), *(f"{feature}=on" for feature in (*_LEVELS.get(model, ()), *controls))))


@functools.cache
def _query(program: str, accelerator: str) -> dict[str, Any]:
    command = [program, "-nodefaults", "-no-user-config", "-display", "none", "-M", "none"]
    try:
        done = subprocess.run(
            [*command, "-accel", accelerator, "-qmp", "stdio"],
            input="".join(f"{json.dumps(query)}\n" for query in _QUERIES),
            capture_output=True,
            text=True,
            check=False,
            timeout=60,
        )
        answers = {row.get("id"): row.get("return") for row in map(json.loads, done.stdout.splitlines())}
    except (OSError, ValueError, subprocess.TimeoutExpired) as error:
        raise VmmFault(f"cannot list the CPU models of {program}: {error}") from None
    if not (answers.get("models") and answers.get("host")):
        raise VmmFault(f"cannot list the CPU models of {program}: {done.stderr.strip() or 'no response'}")
    return answers


def missing_features(program: str, accelerator: str, model: str) -> list[str]:
    """The features of a named model that QEMU would leave out here. Raises VmmFault."""
    rows = _query(program, accelerator)["models"]
    return sorted(
        {name for row in rows if row["name"] == model for name in row.get("unavailable-features", ())}
    )


def speculation_controls(program: str) -> list[str]:
    """Returns the controls that KVM can give a guest on this host. Raises VmmFault."""
    features = _query(program, "kvm")["host"]["model"]["props"]
    return [name for name in _CONTROLS if features.get(name)]


def supported(program: str, accelerator: str) -> list[str]:
    """The models that run here with all their features and can migrate, which excludes `host`. Raises VmmFault."""
    answers = _query(program, accelerator)
    features = answers["host"]["model"]["props"]
    levels = [level for level, needed in _LEVELS.items() if all(map(features.get, needed))]
    # The model "base" has no features at all.
    return levels + sorted(
        row["name"]
        for row in answers["models"]
        if row.get("migration-safe") and not row.get("unavailable-features") and row["name"] != "base"
    )
