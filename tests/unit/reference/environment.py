"""Generates the end of docs/reference/cli.md from the click options and the variables that the sources read."""

import re
from collections.abc import Iterator

from tests.unit.reference.cli import commands
from tests.unit.reference.markdown import ROOT, table

# Variables that are not bound to an option. A test compares this table with the sources.
DESCRIPTIONS = {
    "CMAKE_BUILD_PARALLEL_LEVEL": "Parallel jobs for host builds of the firmware. Default: the CPU count.",
    "DOCKER_CONFIG": "Directory of the `config.json` with Docker's logins. Default: `~/.docker`.",
    "IDF_PATH": "ESP-IDF installation. If set and `idf.py` is on `PATH`, it is used instead of PlatformIO.",
    "IDF_PYTHON_ENV_PATH": "ESP-IDF's Python environment, as set by its export script.",
    "IDF_TOOLS_PATH": "Where `kube32-sim up --qemu` looks for QEMU after `PATH`. Default: `~/.espressif`.",
    "KUBE32_BUILD_DIR": "Directory for firmware builds; see [Installation](../guide/install.md#files).",
    "KUBE32_CACHE_DIR": "Directory of the [build cache](../guide/install.md#the-build-cache).",
    "TZ": "The time zone that `kube32-cli new` writes into a template, instead of the system's.",
    "KUBE32_CPU_SLOWDOWN": "For tests: a node with a simulated heap sleeps for N times its CPU time.",
    "KUBE32_FAILING_ALLOCATIONS": "For tests: fail one in every N to 2N allocations in builds with a simulated heap.",
    "KUBE32_HOME": "Directory of the clusters that `kube32-sim up` manages. Default: `~/.kube32`.",
    "KUBE32_MICROPYTHON_SOURCE": "A copy of the source archive from which the "
    "[Python runtime](../guide/install.md#the-python-runtime) is built. Default: download it.",
    "KUBE32_K32NODE": "A prebuilt `k32node` for `kube32-sim up --board` and `--control-plane`. Default: compile it. "
    "`kube32-cli conformance` runs it as a temporary worker.",
    "KUBE32_REGISTRY_PASSWORD": "Password or token of `KUBE32_REGISTRY_USER`.",
    "KUBE32_REGISTRY_USER": "User for `kube32-cli push --to`. Default: that of `docker login`.",
    "KUBE32_MDNS": "For tests: an `ADDRESS:PORT` that replaces the mDNS multicast group.",
    "KUBE32_COVERAGE": "Internal: the folder through which the nodes of `kube32-cli test` report coverage.",
    "KUBE32_COSTS": "Internal: how the nodes of `kube32-cli test` count what calls cost on the chip.",
    "KUBE32_MOCKS": "Internal: a file in which `kube32-cli test` stores the responses of its `mock` steps.",
    "KUBE32_MOCKS_PORT": "Internal: the port on which `kube32-cli test` serves its mocks to `k32node`.",
    "KUBE32_NODE_IP": "Internal: `deploy` sets it in a pod with a host port, for Python's `ifconfig`.",
    "KUBE32_EVERY_TICK": "With `1`, `kube32-sim` and `k32node` skip no tick of an idle pod.",
    "KUBE32_POD_CLOCK": "Internal: a file in which `kube32-cli test` stores the offset of the pods' clock, in ms.",
    "KUBE32_SLOT": "Internal: passes the active OTA slot to a `k32node` child process.",
    "KUBE32_CHIP": "For tests: a file through which `k32node` models a chip's crashes, hangs, Wi-Fi and pins.",
    "KUBE32_PIN_HISTORY": "For tests: a file to which simulated boards append each change of an output pin.",
    "KUBE32_POWER_CUT": "For tests: `k32node` dies in the flash operation with this number, counted from SIGUSR1.",
    "KUBE32_TEST_CLUSTER": "Internal: set by `kube32-cli test`. A simulator then stores at most 8 MiB of objects.",
    "KUBE32_TRIAL_MS": "For tests: `k32node`'s OTA verification period and deadline, such as `1500 12000`.",
    "KUBE32_HOLD_PODS": "Internal: no container starts while this file exists, so that a test can set the inputs.",
    "KUBE32_STEADY_CLUSTER": "Internal: a test cannot lose a node, so the nodes may lengthen the cluster's timers.",
    "KUBE32_TEST_CLOCK": "Internal: the port and the token with which a node joins the clock of `kube32-cli test`.",
    "KUBE32_WIFI_PASSWORD": "Wi-Fi password for provisioning a board. Replaces the prompt.",
    "KUBECONFIG": "Kubeconfig files, as for kubectl. Default: `~/.kube/config`.",
    "KUBERNETES_SERVICE_HOST": "API server host, when a Kairon component runs in a Kubernetes pod.",
    "KUBERNETES_SERVICE_PORT": "API server port, when a Kairon component runs in a Kubernetes pod.",
    "NODE_NAME": "Default for `kairon-node --name`.",
    "KUBE32_REPOSITORY": (
        "Where `setup` looks for [released images](../guide/flashing.md#released-images). Empty disables the lookup."
    ),
    "PLATFORMIO_CORE_DIR": "PlatformIO's data directory. Default: `~/.platformio`.",
    "SOURCE_DATE_EPOCH": "Timestamp for reproducible output of `kube32-build release`.",
    "SYSTEMDRIVE": "On Windows, the drive of a [substitute build folder](../guide/install.md#build-folders).",
}
INTERNAL = ("For tests:", "Internal:")
"""The page leaves out the variables whose descriptions begin like this."""
_READ = re.compile(r'(?:environ(?:ment)?(?:\.get\(|\[)|getenv\()"([A-Z][A-Z0-9_]+)"')
_NAMED = re.compile(r' = "((?:KUBE32|KAIRON)_[A-Z0-9_]+)"')


def read_by_sources() -> set[str]:
    """Variables that are read by a literal name, and the project's own that are named by a constant."""
    patterns = ("host/**/*.py", "kube32_build/**/*.py", "firmware/platform/**/*.cpp")
    text = "".join(path.read_text(encoding="utf-8") for pattern in patterns for path in ROOT.glob(pattern))
    return {*_READ.findall(text), *_NAMED.findall(text)} - {"PATH"}


def options() -> list[tuple[str, str, str]]:
    """Variable, command line and help of each option that has an environment variable."""
    return sorted(
        (str(option.envvar), f"{context.command_path} {option.opts[-1]}", getattr(option, "help", ""))
        for context in commands()
        for option in context.command.params
        if option.envvar
    )


def _option_rows() -> Iterator[tuple[str, str, str]]:
    users: dict[tuple[str, str], list[str]] = {}
    for name, line, _ in options():
        command, _, option = line.rpartition(" ")
        users.setdefault((name, option), []).append(f"`{command}`")
    for (name, option), found in users.items():
        yield f"`{name}`", f"`{option}`", ", ".join(found)


def blocks() -> Iterator[str]:
    yield "## Environment variables"
    yield (
        "Internal variables are described in [this section's generator](../../tests/unit/reference/environment.py). "
        "For the test suite, use the options of its [campaigns](../internals/testing.md#campaigns)."
    )
    yield "### Option defaults"
    yield "An option on the command line overrides its variable."
    yield table(("Variable", "Option", "Commands"), _option_rows())
    yield "### Other variables"
    rows = (
        (f"`{name}`", text) for name, text in sorted(DESCRIPTIONS.items()) if not text.startswith(INTERNAL)
    )
    yield table(("Variable", "Description"), rows)
