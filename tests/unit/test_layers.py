"""The rooms know only whom the architecture lets them know (docs/internals/architecture.md)."""

import ast
import graphlib
import re
from functools import cache
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
HOST = ROOT / "host" / "kube32"
KAIRON = ROOT / "host" / "kairon"
MAY_KNOW = {
    "system": set(),
    "contract": set(),
    "formats": {"contract"},
    "egress": {"contract", "formats"},
    "store": {"contract", "formats"},
    "api": {"egress", "contract", "formats", "store"},
    "client": {"contract", "formats"},
    "backup": {"contract", "formats", "store", "client"},
    "oci": {"contract", "formats", "client"},
    "controllers": {"egress", "contract", "formats", "client", "oci"},
    "bridge": {"contract", "formats", "client", "oci", "controllers"},
    "hardware": {"contract", "formats"},
    "wasm": {"contract", "formats", "hardware"},
    "kubelet": {"contract", "formats", "hardware", "client", "wasm"},
    "proxy": {"egress", "contract", "formats", "client"},
    "mqtt": {"contract", "formats", "store", "api", "client"},
    "sim": {
        "mqtt",
        "backup",
        "egress",
        "contract",
        "formats",
        "hardware",
        "store",
        "api",
        "client",
        "controllers",
        "kubelet",
        "wasm",
        "proxy",
    },
    "rules": {"contract", "formats"},
    "sdk": {"contract", "formats"},
    "python": {"contract", "formats", "sdk", "wasm"},
    "_page": {"contract", "formats", "client"},
    "ui": {"contract", "formats", "client", "_page"},
    "conformance": {"contract", "formats", "client", "python", "rules", "sdk"},
    "cli": {
        "_page",
        "api",
        "controllers",
        "mqtt",
        "backup",
        "conformance",
        "contract",
        "formats",
        "store",
        "client",
        "wasm",
        "python",
        "rules",
        "sdk",
        "ui",
        "oci",
        "bridge",
    },
}

KAIRON_MAY_KNOW = {
    "kinds": set(),
    "controller": {"kinds"},
    "node": {"kinds", "peer"},
    "peer": {"kinds"},
    "runtime": {"kinds"},
    "storage": {"kinds"},
    "ctl": {"kinds"},
    "ui": {"kinds", "ctl"},
    "deploy": set(),
}


@cache
def imports(path: Path) -> set[tuple[str, int]]:
    """Every imported module name of a file, imports inside functions too, with its line."""
    found = set()
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            found |= {(alias.name, node.lineno) for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{path}:{node.lineno}: relative imports hide who knows whom"
            module = node.module or ""
            # `from kube32.api import tables` imports kube32.api.tables.
            room = re.fullmatch(r"(kube32|kairon)\.[a-z]+", module) is not None
            found |= {(f"{module}.{a.name}" if room else module, node.lineno) for a in node.names}
    return found


def test_every_room_stands_in_the_rule() -> None:
    rooms = {p.name for p in HOST.iterdir() if p.is_dir() and p.name != "__pycache__"}
    assert rooms == set(MAY_KNOW)


@pytest.mark.parametrize("room", sorted(MAY_KNOW))
def test_a_room_knows_only_the_rooms_below_it(room: str) -> None:
    faults = []
    files = sorted((HOST / room).rglob("*.py"))
    assert files
    for path in files:
        for module, line in imports(path):
            parts = module.split(".")
            if parts[0] == "kube32_build":
                faults.append(f"{path}:{line}: {module}")
            if (
                parts[0] == "kube32"
                and len(parts) > 1
                and parts[1] != room
                and parts[1] not in {"system", *MAY_KNOW[room]}
            ):
                faults.append(f"{path}:{line}: {room} knows {module}")
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize("room", sorted(KAIRON_MAY_KNOW))
def test_a_room_of_kairon_knows_the_client_and_nothing_else_of_kube32(room: str) -> None:
    faults = []
    for path in sorted((KAIRON / room).rglob("*.py")):
        for module, line in imports(path):
            parts = module.split(".")
            own = parts[0] == "kairon" and parts[1] not in {room, *KAIRON_MAY_KNOW[room]}
            # The runtime could be of any other make, and serve any other cluster.
            others = parts[0] == "kube32" and (parts[1] not in ("client", room) or room == "runtime")
            if (own or others) and module != "kube32.system.disk":
                faults.append(f"{path}:{line}: {room} knows {module}")
    assert not faults, "\n".join(faults)


def test_every_room_of_kairon_stands_in_the_rule() -> None:
    rooms = {p.name for p in KAIRON.iterdir() if p.is_dir() and p.name != "__pycache__"}
    assert rooms <= set(KAIRON_MAY_KNOW)


def test_kube32_build_knows_the_contract_its_bindings_and_the_formats_alone() -> None:
    """Except for the files that talk to a cluster or read its stored data."""
    for path in (ROOT / "kube32_build").rglob("*.py"):
        allowed = ["system", "contract", "sdk", "formats", *(["cli"] if path.name == "updating.py" else [])]
        if path.name == "release.py":
            allowed += ["python"]  # the wheel includes its runtime
        if path.name == "kubernetes.py":
            allowed += ["api"]  # its PKI
        if path.name in (
            "admission_data.py",
            "api_tables.py",
            "documents.py",
        ):  # they embed its schemas and documents
            allowed += ["api"]
        if path.match("device/kubeconfig.py") or path.match("device/report*.py"):
            allowed += ["cli", "client"]
        if path.match("device/restor*.py") or path.match("device/stored_data.py"):
            allowed += ["backup", "client"]
        if path.match("link/_records.py"):
            allowed += ["sim"]  # links are recorded beside its clusters
        if path.match("_conformance/*.py"):
            allowed += ["cli", "conformance"]
        if path.match("setup/cluster.py"):
            allowed += ["cli", "client", "sim"]
        for module, line in imports(path):
            if module.startswith("kube32."):
                assert module.split(".")[1] in allowed, f"{path}:{line}: {module}"


PLATFORM_CODE = re.compile(
    r"\bsys\.platform\b|\bos\.name\b|platform\.system\(\) *(==|!=|in|not)|\bsystem\.NAME *(==|!=|in|not)"
    r"|^ *(import|from) (fcntl|resource|termios|msvcrt|winreg|_winapi|win32\w+|uvloop)\b"
    r"|\bos\.(open|fsync|fdatasync|kill|killpg|fork|fwalk|pread|preadv|pwrite|pwritev)\((?!os\.devnull)"
    r"|\.add_signal_handler\(|start_new_session=|\bsignal\.SIG(KILL|HUP|STOP|CONT)\b"
)
# Do not add to these. They need Linux or macOS as a whole, or drive the system's own serial ports and build tools.
MAY_HAVE_PLATFORM_CODE = (
    *(f"host/kube32/sim/{name}.py" for name in ("boards", "console", "firmware_control_plane", "qemu")),
    "host/kube32/wasm/alarm.py",
    *(f"kube32_build/{name}.py" for name in ("build", "esp", "image", "pio", "pypi_tools")),
    *(f"kube32_build/{name}.py" for name in ("device/doctor", "device/ports", "qemu/emulator")),
)


def test_only_the_system_package_has_platform_code() -> None:
    found = {}
    for path in (*HOST.rglob("*.py"), *(ROOT / "kube32_build").rglob("*.py")):
        if not path.is_relative_to(HOST / "system"):
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                if any(
                    word in line for word in ("sys", "os.", "import", "sig", "session")
                ) and PLATFORM_CODE.search(line):
                    found[path.relative_to(ROOT).as_posix()] = (
                        f"{path}:{number}: use kube32.system: {line.strip()}"
                    )
    faults = [fault for name, fault in found.items() if name not in MAY_HAVE_PLATFORM_CODE]
    assert not faults, "\n".join(faults)
    assert set(found) == set(MAY_HAVE_PLATFORM_CODE), "remove the files that no longer need the exception"


# Inside a room, from the top: who stands in a line may know whom the lines below name, and nobody beside or above him.
API = """
    plain_door
    server
    discovery metrics streams
    subresources
    verbs
    apply ingress_rules
    call
    cluster
    data computed
    identity
    nodes rbac
    kinds listener yaml_answers
    tables selectors
    custom
    counts _subscribers printers admission
    routes
    schema
    http
    status
"""
KUBELET = """
    kubelet
    endpoints
    node
    held
    pods
    state
    _sockets
    inputs
    calls
"""


@pytest.mark.parametrize(("room", "order"), [("api", API), ("kubelet", KUBELET)], ids=["api", "kubelet"])
def test_inside_a_room_imports_go_down(room: str, order: str) -> None:
    lines = [line.split() for line in order.split("\n")]
    height = {part: -number for number, parts in enumerate(lines) for part in parts}
    files = sorted((HOST / room).rglob("*.py"))
    there = {part_of(path, room) for path in files} - {"__init__"}
    assert there == set(height), "a part of the room stands in no line, or is no longer there"
    faults = []
    for path in files:
        own = part_of(path, room)
        for module, line in imports(path):
            parts = module.split(".")
            inside = parts[:2] == ["kube32", room] and parts[2] != own
            # What the room shows to others (__init__) is above all.
            if inside and own != "__init__" and height.get(parts[2], 1) >= height[own]:
                faults.append(f"{path}:{line}: {own} knows {module}")
    assert not faults, "\n".join(faults)


def part_of(path: Path, room: str) -> str:
    """The folder or loose file of a room that a file belongs to."""
    return path.relative_to(HOST / room).parts[0].removesuffix(".py")


def test_the_simulator_has_no_import_cycle() -> None:
    graph = {
        path.stem: {module.split(".")[2] for module, _ in imports(path) if module.startswith("kube32.sim.")}
        for path in (HOST / "sim").glob("*.py")
    }
    order = list(graphlib.TopologicalSorter(graph).static_order())  # raises CycleError
    assert order.index("spawn") < order.index("command")


def test_the_cli_has_no_import_cycle() -> None:
    graph = {}
    for path in (HOST / "cli").rglob("*.py"):
        found = re.findall(
            r"from (kube32\.cli\S*) import (\([^)]*|[^#\n]*)", path.read_text(encoding="utf-8")
        )
        members = {
            f"{module}.{name}" for module, names in found for name in re.findall(r"\b(?<!as )\w+", names)
        }
        name = ".".join(path.relative_to(HOST.parent).with_suffix("").parts)
        graph[name] = members | {module for module, _ in found}
    order = list(graphlib.TopologicalSorter(graph).static_order())  # raises CycleError
    assert order.index("kube32.deploy.planning") < order.index("kube32.deploy.workflow")


def test_no_import_of_the_api_is_for_type_checkers_only() -> None:
    """Such an import hides a circle."""
    hidden = [str(p) for p in sorted((HOST / "api").rglob("*.py")) if "TYPE_CHECKING" in p.read_text()]
    assert not hidden, "\n".join(hidden)


def test_tests_share_helpers_only_through_support_modules() -> None:
    """A test module may import test cases, to run them again on the firmware, and nothing else."""
    faults = []
    for path in sorted((ROOT / "tests").rglob("*.py")):
        source = path.read_text(encoding="utf-8")
        for node in ast.walk(ast.parse(source)) if re.search(r"from tests\S*[. ].*test_", source) else ():
            if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("tests"):
                is_test_module = node.module.rpartition(".")[2].startswith("test_")
                names = [each.name for each in node.names if each.name.startswith("test_") != is_test_module]
                faults += [f"{path}:{node.lineno}: {name}" for name in names]
    assert not faults, "\n".join(faults)
