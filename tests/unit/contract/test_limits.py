"""A node keeps the limits of its own profile, and nothing in the contract is there for nobody."""

import ast
import re
from pathlib import Path

from kube32.contract import LIMITS
from kube32.contract.texts import sections

ROOT = Path(__file__).resolve().parents[3]
HOST = ROOT / "host" / "kube32"
# The first release let callers of these functions omit the limits.
RELEASED_DEFAULTS = {
    "describe": "operations/migration/inspect.py",
    "decode": "formats/k32s/decode.py",
    "parse_module": "formats/wasm_module/parse.py",
}


def words(path: Path) -> set[str]:
    """The words of a source file."""
    return set(re.findall(r"\w+", path.read_text(encoding="utf-8")))


def test_only_the_command_line_reads_the_limits_of_the_simulators_profile() -> None:
    tools = ("cli", "check", "testing", "deploy", "operations", "project")
    rooms = [folder for folder in HOST.iterdir() if folder.name not in (*tools, "contract")]
    faults = [str(path) for room in rooms for path in room.rglob("*.py") if "LIMITS" in words(path)]
    faults = sorted(set(faults) - {str(HOST / name) for name in RELEASED_DEFAULTS.values()})
    assert not faults, f"hand in the node's limits, or use CONSTANTS: {', '.join(faults)}"


def test_nothing_in_kube32_relies_on_a_released_default_for_its_limits():
    faults = []
    for path in HOST.rglob("*.py"):
        nodes = (
            list(ast.walk(ast.parse(path.read_text("utf-8"))))
            if RELEASED_DEFAULTS.keys() & words(path)
            else []
        )
        imported = {
            alias.name
            for node in nodes
            if isinstance(node, ast.ImportFrom)
            and re.match(
                r"kube32.(operations.migration.inspect|formats.k32s|formats.wasm_module)", node.module
            )
            for alias in node.names
        } & RELEASED_DEFAULTS.keys()
        calls = [
            node for node in nodes if isinstance(node, ast.Call) and getattr(node.func, "id", "") in imported
        ]
        faults += [
            f"{path}:{call.lineno}"
            for call in calls
            if len(call.args) < 2 and "limits" not in {keyword.arg for keyword in call.keywords}
        ]
    assert not faults


def test_every_number_and_text_is_used_by_the_simulator_or_the_firmware() -> None:
    sources = [path for path in HOST.rglob("*.py") if path.parent.name != "contract"]
    used = set().union(*map(words, (*sources, *(ROOT / "firmware").rglob("*.?pp"))))
    named = {*LIMITS, *(name for texts in sections().values() for name in texts)}
    assert not named - used, f"use them, or remove them from the contract: {', '.join(sorted(named - used))}"
