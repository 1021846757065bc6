"""Programs written against a release keep working: its Python names exist, and accept the same calls."""

import importlib
import re
import warnings
from pathlib import Path

import pytest
from tests.unit.releases import names

from kube32 import __version__

RELEASES = (
    "a57265f",
    "15019590",
    "9676abcf",
    "be556544",
    "cc1eeec1",
    "a4a57663",
    "bf2ab460",
    "1ae0a7d3",
    "cd77f52a",
)


def known_breaks(release):
    lines = Path(__file__).with_name("known_breaks.txt").read_text().splitlines()
    return {line.partition(" ")[2] for line in lines if line.startswith(f"{release} ")}


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_the_names_of_a_release_still_work(release):
    found, known = set(names.differences(names.read()[release])), known_breaks(release)
    assert sorted(found - known) == [], "restore these, or give the new parameters defaults"
    assert sorted(known - found) == [], "these work again: remove them from known_breaks.txt"


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_no_name_of_an_all_list_is_a_known_break(release):
    broken = {line.partition(" ")[0] for line in known_breaks(release)}
    broken |= {name.rpartition(".")[0] for name in broken}  # the class of a member
    exported = set()
    for module, name in names.read()["__all__"][release]:
        with warnings.catch_warnings(action="ignore"):
            home = getattr(getattr(importlib.import_module(module), name), "__module__", module)
        exported |= {f"{module}.{name}", f"{home}.{name}"}
    assert exported and exported & broken == set()


@pytest.mark.long
def test_the_manual_states_how_many_names_are_broken():
    listed = {
        f"{module}.{name}"
        for module, found in names.read()["a57265f"].items()
        for name in found
        if "." not in name
    }
    lines = [line.split(" ", 1) for line in known_breaks("a57265f")]
    missing = {name for name, fault in lines if name in listed and fault == "is missing"}
    changed = {name if name in listed else name.rpartition(".")[0] for name, _ in lines} - missing
    page = (Path(__file__).parents[3] / "docs/reference/compatibility.md").read_text()
    stated = re.search(
        r"([\d,]+) top-level Python names, (\d+) no longer exist and (\d+)", " ".join(page.split())
    )
    assert stated.groups() == (f"{len(listed):,}", str(len(missing)), str(len(changed)))


@pytest.mark.parametrize(
    ("old", "new", "faults"),
    [
        ("a", "a b=1", []),
        ("a /", "b /", []),
        ("a * b", "a b", []),
        ("a b=1", "*args **more", []),
        ("a b=None", "a b=callable", []),
        ("a", "a b", ["requires b"]),
        ("a=1", "a", ["requires a"]),
        ("a=1", "a=2", ["has a=2 instead of 1"]),
        ("a b", "b a", ["has another order of positional parameters"]),
        ("a b", "a * b", ["has another order of positional parameters"]),
        ("a * b=1", "a", ["lost b"]),
        ("a **more", "a", ["no longer takes *args or **kwargs"]),
    ],
)
def test_the_comparison_of_signatures(old, new, faults):
    assert list(names.incompatibilities(old.split(), new.split())) == faults


def test_only_the_version_may_change_as_a_default():
    found = names.signature(lambda version=__version__, other="2": None)
    assert list(names.incompatibilities(["version='1'", "other='1'"], found)) == [
        "has other='2' instead of '1'"
    ]


def test_missing_modules_names_and_members_are_reported():
    listing = {
        "kube32.gone": {"Gone": None, "Gone.member": None},
        "kube32.client.api": {"gone": None, "ApiClient.gone": ["self"], "ApiClient": None},
    }
    assert list(names.differences(listing)) == [
        "kube32.gone.Gone is missing",
        "kube32.client.api.gone is missing",
        "kube32.client.api.ApiClient.gone is missing",
    ]
