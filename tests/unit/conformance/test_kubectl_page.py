"""docs/reference/kubernetes.md lists the commands of the kubectl scenarios. KUBE32_WRITE_DOCS=1 regenerates them."""

import os
import re

import pytest
from tests.conftest import ROOT

from kube32.conformance.scenarios.kubectl import AREAS

PAGE = ROOT / "docs" / "reference" / "kubernetes.md"
SECTION = re.compile(r"^## kubectl\n.*?(?=\n## )", re.MULTILINE | re.DOTALL)
SOURCE = "host/kube32/conformance/data/commands.yaml"
GROUPS = {"auth", "create", "rollout", "set"}
"""Their second word belongs to the subcommand."""


def shown(command: dict) -> str:
    return command["run"].replace("{prefix}", "").replace("{manifests}/", "")


def subcommand(command: dict) -> str:
    words = re.sub(r"-n \S+", "", command["run"]).split()[1:]
    return " ".join(words[: 2 if words[0] in GROUPS else 1])


def options(command: dict) -> list[str]:
    return re.findall(r"(?<= )(?:-o [a-z-]+|--[a-z-]+|-[a-zA-Z]\b)", command["run"])


def listed(names) -> str:
    return ", ".join(f"`{name}`" for name in dict.fromkeys(names))


def section() -> str:
    commands = [command for area in AREAS for command in area["commands"]]
    working = [command for command in commands if "refused" not in command]
    flags = {option for command in working for option in options(command)}
    unsupported = [command for command in commands if "why" in command]
    needs = [part["needs"] for part in (*AREAS, *commands) if "needs" in part]
    lines = [
        "## kubectl",
        "",
        f"`kube32-cli conformance` runs the {len(commands)} commands of [`commands.yaml`](../../{SOURCE}), "
        "from which this section is generated.",
        f"Some are skipped if [the cluster](#board-profiles) lacks one of these: {listed(needs)}.",
        "",
        "### Commands that work",
        "",
        f"Subcommands: {listed(sorted(map(subcommand, working)))}.",
        "",
        f"Tested options: {listed(sorted(flags, key=lambda flag: (flag.lstrip('-').lower(), flag)))}.",
        "",
        "### Commands that fail",
        "",
        "| Command | Reason |",
        "|---|---|",
        *(f"| `{shown(command)}` | {command['why']} |" for command in unsupported),
    ]
    return "\n".join(lines) + "\n"


def test_the_page_lists_what_was_run(request: pytest.FixtureRequest) -> None:
    if os.environ.get("KUBE32_WRITE_DOCS") and not request.session.testsfailed:
        PAGE.write_text(SECTION.sub(lambda _: section(), PAGE.read_text(encoding="utf-8")), encoding="utf-8")
    assert SECTION.findall(PAGE.read_text(encoding="utf-8")) == [section()], (
        "docs/reference/kubernetes.md: run with KUBE32_WRITE_DOCS=1"
    )


def test_there_are_at_least_sixty_commands() -> None:
    assert len({c["run"] for a in AREAS for c in a["commands"]}) >= 60
