"""docs/reference/kubectl.md lists the commands of the kubectl scenarios. KUBE32_WRITE_DOCS=1 regenerates it."""

import os
import re

import pytest
from tests.conftest import ROOT

from kube32.conformance.scenarios.kubectl import AREAS

PAGE = ROOT / "docs" / "reference" / "kubectl.md"


def page() -> str:
    """docs/reference/kubectl.md."""
    total = sum(len(a["commands"]) for a in AREAS)
    refused = sum("refused" in c and c.get("why") != "" for a in AREAS for c in a["commands"])
    lines = [
        "# kubectl compatibility",
        "",
        "Generated from `host/kube32/conformance/data/commands.yaml`.",
        "`kube32-cli conformance` runs these commands in order.",
        f"Of {total} commands, {total - refused} succeed and {refused} fail for the reason shown.",
        "`NODE`, `NAMESPACE`, `PORT` and `MANIFESTS` stand for a node, the namespace, a free local port and",
        "`host/kube32/conformance/data/manifests`.",
    ]
    for area in AREAS:
        lines += ["", f"## {area['area']}", ""]
        if "needs" in area:
            lines += [f"Requires the API resource `{area['needs']}`.", ""]
        lines += ["| Command | Result |", "|---|---|"]
        for command in area["commands"]:
            run = re.sub(
                r"\{(\w+)\}", lambda m: m[1].upper(), command["run"].replace("{prefix}", "")
            ).replace("|", "\\|")
            note = f"fails: {command['why']}" if "refused" in command else "works"
            if "needs" in command:
                note += f" (requires `{command['needs']}`)"
            lines.append(f"| `{run}` | {note} |")
    return "\n".join(lines) + "\n"


def test_the_page_lists_what_was_run(request: pytest.FixtureRequest) -> None:
    if os.environ.get("KUBE32_WRITE_DOCS") and not request.session.testsfailed:
        PAGE.write_text(page(), encoding="utf-8")
    assert PAGE.read_text(encoding="utf-8") == page(), (
        "docs/reference/kubectl.md: run with KUBE32_WRITE_DOCS=1"
    )


def test_there_are_at_least_sixty_commands() -> None:
    assert len({c["run"] for a in AREAS for c in a["commands"]}) >= 60
