"""security_promises.yaml maps every promise of SECURITY.md to tests that exist."""

import re
from pathlib import Path

import yaml

from kube32.conformance.scenario import all_scenarios

ROOT = Path(__file__).parents[3]
NO_PROMISES = {"What an owner must do", "Reporting a vulnerability"}


def sections(path):
    """By heading, and without the targets of links."""
    text = re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", (ROOT / path).read_text())
    return dict(part.split("\n", 1) for part in text.split("\n## ")[1:])


def protections(section):
    """The list items that stand before the limits of each part."""
    parts = (part.partition("\nLimits:\n")[0] for part in section.split("\n### "))
    return [line for part in parts for line in part.splitlines() if line.startswith("- ")]


POLICY = sections("SECURITY.md")
MAPPED = yaml.safe_load(Path(__file__).with_name("security_promises.yaml").read_text())


def test_every_quote_is_in_its_section():
    assert set(MAPPED) == set(POLICY) - NO_PROMISES
    for heading, table in MAPPED.items():
        assert [quote for quote in table if quote not in " ".join(POLICY[heading].split())] == []


def test_every_protection_has_a_row():
    quotes = MAPPED["Threat model"]
    promised = protections(POLICY["Threat model"])
    assert promised
    assert [one for one in promised if not any(quote in one for quote in quotes)] == []


def test_every_row_names_tests_that_exist():
    known = {one.name for one in all_scenarios()}
    for quote, entry in (row for table in MAPPED.values() for row in table.items()):
        assert set(entry) <= {"scenarios", "tests"}, quote
        scenarios, tests = entry.get("scenarios", []), entry.get("tests", [])
        assert scenarios or tests, quote
        assert set(scenarios) <= known, quote
        for path, _, name in (test.partition("::") for test in tests):
            assert not name or f"def {name}(" in (ROOT / path).read_text(), quote
            assert (ROOT / path).is_file(), quote
