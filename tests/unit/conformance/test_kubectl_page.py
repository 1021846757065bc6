"""docs/reference/kubectl.md lists the commands of the kubectl scenarios. KUBE32_WRITE_DOCS=1 regenerates it."""

import os
import re

import pytest
from tests.conftest import ROOT

from kube32.conformance.scenarios.kubectl import AREAS

PAGE = ROOT / "docs" / "reference" / "kubectl.md"


def shown(command: dict) -> str:
    return re.sub(r"\{(\w+)\}", lambda m: m[1].upper(), command["run"].replace("{prefix}", ""))


def page() -> str:
    """docs/reference/kubectl.md."""
    commands = [command for area in AREAS for command in area["commands"]]
    refused = [command for command in commands if "refused" in command]
    lines = [
        "# kubectl compatibility",
        "",
        "Generated from `host/kube32/conformance/data/commands.yaml`.",
        f"`kube32-cli conformance` runs {len(commands)} commands, of which {len(refused)} must fail.",
        "Repeated ones are listed once.",
        "`NODE`, `NAMESPACE`, `PORT` and `MANIFESTS` stand for a node, the namespace, a free local port and",
        "`host/kube32/conformance/data/manifests`.",
        "",
        "## Commands that fail",
        "",
        "| Command | Reason |",
        "|---|---|",
        *(f"| `{shown(command)}` | {command['why']} |" for command in refused),
        "",
        "## Commands that work",
    ]
    listed = set()
    for area in AREAS:
        lines += ["", f"### {area['area']}", ""]
        if "needs" in area:
            lines += [f"Requires the API resource `{area['needs']}`.", ""]
        lines.append("```text")
        for command in area["commands"]:
            if "refused" not in command and command["run"] not in listed:
                listed.add(command["run"])
                lines.append(
                    shown(command) + (f"    # requires {command['needs']}" if "needs" in command else "")
                )
        lines.append("```")
    return "\n".join(lines) + "\n"


def test_the_page_lists_what_was_run(request: pytest.FixtureRequest) -> None:
    if os.environ.get("KUBE32_WRITE_DOCS") and not request.session.testsfailed:
        PAGE.write_text(page(), encoding="utf-8")
    assert PAGE.read_text(encoding="utf-8") == page(), (
        "docs/reference/kubectl.md: run with KUBE32_WRITE_DOCS=1"
    )


def test_there_are_at_least_sixty_commands() -> None:
    assert len({c["run"] for a in AREAS for c in a["commands"]}) >= 60
