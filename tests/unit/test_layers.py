"""Each package imports only what the architecture allows (docs/internals/architecture.md)."""

import ast
import graphlib
import re
from functools import cache
from pathlib import Path

import pytest

from kube32.cli.command import app

ROOT = Path(__file__).resolve().parents[2]
HOST = ROOT / "host" / "kube32"
KAIRON = ROOT / "host" / "kairon"
BUILD = ROOT / "kube32_build"

# From the bottom. Each may import those before it, and every other package may import all of them.
SHARED = ("caches", "system", "contract", "console", "formats", "net", "model", "boards")
CLUSTER = {
    "store": "",
    "egress": "",
    "client": "",
    "hardware": "",
    "wasm": "hardware",
    "api": "egress store",
    "backup": "client store",
    "oci": "client",
    "controllers": "client egress oci",
    "bridge": "client controllers oci",
    "kubelet": "client hardware wasm",
    "proxy": "client egress",
    "mqtt": "api client store",
    "sim": "api backup client controllers egress hardware kubelet mqtt proxy store wasm",
}
_LANGUAGES = "page python rules sdk wasm"
TOOLS = {
    "sdk": "wasm",
    "rules": "",
    "python": "sdk wasm",
    "page": "client",
    "ui": "client page",
    "conformance": "client python rules sdk",
    "project": _LANGUAGES,
    "operations": f"project {_LANGUAGES} backup client mqtt oci store",
    "deploy": f"operations project {_LANGUAGES} api client controllers mqtt",
    "testing": f"deploy operations project {_LANGUAGES} client conformance",
    "check": f"testing deploy operations project {_LANGUAGES} api",
    "cli": f"check testing deploy operations project {_LANGUAGES} backup bridge client conformance ui",
    "pytest": "cli testing operations project conformance",
    "pytest_plugin": "pytest",
}
MAY_IMPORT = {name: set(SHARED[:at]) for at, name in enumerate(SHARED)} | {
    name: {*SHARED, *others.split()} for name, others in (CLUSTER | TOOLS).items()
}
# `test --port` flashes a board with the code of kube32-build. Nothing below the commands knows that.
CROSSING = ("cli/port_options.py", "kube32_build.conformance.bench")
BELOW_THE_COMMANDS = ("check", "testing", "deploy", "operations", "project")

# The parts of kube32_build from the top, each with the packages of kube32 that it may import besides the shared ones.
# A part imports only those in the lines below its own. `device` and `link` share a serial port, and import each other.
BUILD_LAYERS = (
    {"main": "client"},
    {"commands": "backup cli client operations"},
    {"conformance": "conformance", "installer": "", "qemu": ""},
    {"setup": "client operations sim"},
    {"device": "backup client", "link": "sim"},
    {"packaging": "python sdk", "rigs": "api client"},
    {"guest": "", "measure": ""},
    {"compile": "sdk"},
    {"image": ""},
    {"generate": "api sdk"},
    {"debian": "", "downloads": "sdk", "folders": ""},
    {"system_packages": ""},
    {"causes": "", "probes": "", "steps": ""},
)

KAIRON_MAY_IMPORT = {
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


def module_name(path):
    parts = path.relative_to(ROOT).with_suffix("").parts
    return ".".join(parts).removeprefix("host.").removesuffix(".__init__")


@cache
def sources():
    """The file of each module."""
    return {module_name(path): path for top in (HOST, KAIRON, BUILD) for path in sorted(top.rglob("*.py"))}


def statements(node):
    """Also those inside functions. It skips expressions, which are most of a tree."""
    for field in ("body", "orelse", "finalbody", "handlers", "cases"):
        for child in getattr(node, field, ()):
            yield child
            yield from statements(child)


def parsed(path):
    return ast.parse(path.read_text(encoding="utf-8"))


@cache
def import_statements(path):
    return [node for node in statements(parsed(path)) if isinstance(node, ast.Import | ast.ImportFrom)]


@cache
def imports(path):
    """Every module that a file imports, with its line."""
    found = set()
    for node in import_statements(path):
        if isinstance(node, ast.Import):
            found |= {(alias.name, node.lineno) for alias in node.names}
        else:
            assert node.level == 0, f"{path}:{node.lineno}: write an absolute import"
            members = (f"{node.module}.{alias.name}" for alias in node.names)
            found |= {(member if member in sources() else node.module, node.lineno) for member in members}
    return found


def modules_of(package):
    return {name: path for name, path in sources().items() if f"{name}.".startswith(f"{package}.")}


def parts_of(package):
    """The folders and modules directly in a package."""
    return {name.split(".")[1] for name in modules_of(package) if name != package}


def own_imports(package):
    """The place, the top package and the part of each import of our own code."""
    for path in modules_of(package).values():
        for module, line in imports(path):
            if module in sources() and "." in module:
                yield f"{path}:{line}: {module}", *module.split(".")[:2]


def reached_from(package):
    """Every module that a package can import, directly or not, with the module that imports it."""
    importers = dict.fromkeys(modules_of(package), package)
    pending = list(importers)
    while pending:
        name = pending.pop()
        for module in {name.rpartition(".")[0] or name, *(module for module, _ in imports(sources()[name]))}:
            if module not in importers:
                importers[module] = name
                pending += [module] if module in sources() else []
    return importers


def test_every_package_has_its_place_in_one_order():
    assert parts_of("kube32") == set(MAY_IMPORT)
    assert parts_of("kairon") - {"start"} <= set(KAIRON_MAY_IMPORT)
    assert parts_of("kube32_build") == {part for layer in BUILD_LAYERS for part in layer}
    order = list(MAY_IMPORT)
    assert all(allowed <= set(order[: order.index(name)]) for name, allowed in MAY_IMPORT.items())


@pytest.mark.parametrize("package", MAY_IMPORT)
def test_a_package_imports_only_those_below_it(package):
    allowed = {("kube32", name) for name in (package, *MAY_IMPORT[package])}
    faults = [place for place, *part in own_imports(f"kube32.{package}") if tuple(part) not in allowed]
    faults = [place for place in faults if not all(each in place for each in CROSSING)]
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize("package", KAIRON_MAY_IMPORT)
def test_kairon_imports_only_the_client_and_the_system_package_of_kube32(package):
    allowed = {("kairon", name) for name in (package, *KAIRON_MAY_IMPORT[package])} | {("kube32", "system")}
    if package != "runtime":  # it could serve any other cluster
        allowed.add(("kube32", "client"))
    if package == "ui":
        allowed.add(("kube32", "ui"))
    faults = [place for place, *part in own_imports(f"kairon.{package}") if tuple(part) not in allowed]
    assert not faults, "\n".join(faults)


def test_a_part_of_kube32_build_imports_only_those_below_it():
    faults, below = [], set()
    for layer in reversed(BUILD_LAYERS):
        for name, packages in layer.items():
            own = layer if "device" in layer else [name]
            allowed = {("kube32_build", part) for part in (*own, *below)}
            allowed |= {("kube32", package) for package in (*SHARED, *packages.split())}
            faults += [
                place for place, *part in own_imports(f"kube32_build.{name}") if tuple(part) not in allowed
            ]
        below.update(layer)
    assert not faults, "\n".join(faults)


def test_each_command_has_a_module_of_its_name():
    modules = {name: command.callback.__module__ for name, command in app.commands.items()}
    assert modules == {name: f"kube32.cli.{name}" for name in app.commands}


@pytest.mark.parametrize("package", BELOW_THE_COMMANDS)
def test_nothing_below_the_commands_imports_click(package):
    importer = reached_from(f"kube32.{package}").get("click")
    assert not importer, f"{importer} imports click"


def test_reading_a_project_needs_no_cluster_and_no_network():
    """Only the build of the Python runtime downloads something, and a release has the runtime built."""
    reached = reached_from("kube32.project")
    assert not {
        module: by for module, by in reached.items() if module.startswith(("kube32.client", "aiohttp"))
    }
    network = re.compile(r"(asyncio|http\.client|requests|socket|ssl|urllib\.request|kube32\.sdk\.https)\b")
    own = {module for path in modules_of("kube32.project").values() for module, _ in imports(path)}
    assert not list(filter(network.match, own))


def test_reading_a_project_prints_nothing():
    faults = [
        f"{path}:{node.lineno}"
        for path in modules_of("kube32.project").values()
        for node in ast.walk(parsed(path))
        if (isinstance(node, ast.Call) and getattr(node.func, "id", "") == "print")
        or (isinstance(node, ast.Attribute) and ast.unparse(node) in ("sys.stdout", "sys.stderr"))
    ]
    assert not faults, "\n".join(faults)


def test_a_module_with_an_underscore_is_private_to_its_package():
    faults = [
        f"{path}:{line}: {module}"
        for name, path in sources().items()
        for module, line in imports(path)
        if module in sources()
        and "._" in module
        and not f"{name}.".startswith(module.rpartition("._")[0] + ".")
    ]
    assert not faults, "\n".join(faults)


def test_no_package_uses_a_name_with_an_underscore_of_another():
    faults = []
    for name, path in sources().items():
        source = path.read_text(encoding="utf-8")
        for node in import_statements(path):
            if not isinstance(node, ast.ImportFrom):
                continue
            for alias in node.names:
                member = f"{node.module}.{alias.name}"
                if node.module not in sources() or member.split(".")[:2] == name.split(".")[:2]:
                    continue
                attribute = rf"(?<![\w.`]){alias.asname or alias.name}\._[A-Za-z]"
                if re.match("_[A-Za-z]", alias.name) or (
                    member in sources() and re.search(attribute, source)
                ):
                    faults.append(f"{path}:{node.lineno}: {member}")
    assert not faults, "\n".join(faults)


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
    *(f"kube32_build/compile/{name}.py" for name in ("build", "esp", "pio", "pypi_tools")),
    "kube32_build/packaging/container.py",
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


# Inside a package, from the top. A part imports only those in the lines below its own.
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
    counts _subscribers _viewed_topics printers admission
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


@pytest.mark.parametrize("package", ["sim", "cli", *BELOW_THE_COMMANDS])
def test_a_package_has_no_import_cycle(package):
    modules = modules_of(f"kube32.{package}")
    graph = {name: {module for module, _ in imports(path)} & modules.keys() for name, path in modules.items()}
    assert set(graphlib.TopologicalSorter(graph).static_order()) == set(modules)  # raises CycleError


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
