"""docs/reference/kubernetes.md names what is served, and no more."""

import re
from pathlib import Path

import pytest

from kube32.contract import RESOURCES, limits_for

pytestmark = pytest.mark.tier("medium")


REFERENCE = Path(__file__).resolve().parents[3] / "docs" / "reference"
PAGE = (REFERENCE / "kubernetes.md").read_text(encoding="utf-8")


def section(title: str) -> str:
    return PAGE.partition(f"\n## {title}\n")[2].partition("\n## ")[0]


def test_every_kind_that_is_served_is_listed_and_no_other() -> None:
    rows = [row for row in section("Supported resources").splitlines() if row.startswith("| ")][1:]
    named = {word for row in rows for word in re.findall(r"\b[A-Z][A-Za-z]+\b", row.split("|")[2])}
    assert named == {resource.kind for resource in RESOURCES}
    groups = {group for row in rows for group in re.findall(r"`([a-z0-9.]+)`", row.split("|")[1])}
    assert groups == {resource.group for resource in RESOURCES if resource.group}


def test_the_profiles_have_these_numbers() -> None:
    table = (REFERENCE / "limits.md").read_text(encoding="utf-8")
    laptop, sim = limits_for("laptop"), limits_for("sim")
    for row in (
        f"| {laptop.store_value_bytes >> 10:,} KiB | {sim.store_value_bytes >> 10} KiB |",
        f"| {laptop.watch_streams:,} | {sim.watch_streams} |",
        f"| {laptop.watch_ring_events:,} | {sim.watch_ring_events} |",
        f"| {laptop.watch_ring_bytes >> 20} MiB | {sim.watch_ring_bytes >> 10} KiB |",
        f"| {laptop.snapshot_pool_bytes >> 20} MiB | {sim.snapshot_pool_bytes >> 20} MiB |",
        f"| {laptop.journal_bytes >> 20} MiB | {sim.journal_bytes >> 20} MiB",
    ):
        assert row in table
