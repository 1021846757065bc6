"""Code for older peers expires with the version window (docs/internals/architecture.md)."""

import re
import subprocess

import pytest
from tests.conftest import ROOT

from kube32 import __version__
from kube32.contract import ABI
from kube32.model.releases import is_before, is_behind, release_of

SOURCES = ("host", "firmware", "kube32_build", ":!firmware/tests", ":!*.json", ":!*.toml.j2")
# These convert stored data, which never expires.
MIGRATION = re.compile(r"(/_?migrations?\.(py|cpp)|^host/kairon/\w+/upgrade\.py)$")
# A whole version, one in a comparison, or a short one after a word that introduces a release.
RELEASE = re.compile(
    r"""(?<![\w.=])v?(0\.\d+)\.\d+(?![.]?\w)"""
    r"""|\bis_(?:before|behind)\(.*"(0\.\d+)\""""
    r"""|\b(?:[Rr]eleases?|(?:node|agent|peer|controller|plane|tool|driver|worker)s? (?:of|before)) (0\.\d+)"""
)


def expired_in(text, version):
    """Returns the releases that the text names, and that are outside the window of `version`."""
    named = (match[match.lastindex] for match in RELEASE.finditer(text))
    return [release for release in named if release_of(release) != (0, 0) and is_behind(release, version)]


def is_on_every_node(since, version):
    major, minor = release_of(version)
    return not is_before(f"{major}.{minor - 1}", since)


@pytest.mark.parametrize(
    "line",
    [
        "# Only nodes of 0.9.0 read it.",
        "// An agent of 0.9 reports no version.",
        'if is_before(version, "0.9"):',
        '_LAST_WITHOUT_GUARDS = "v0.9.0"',
    ],
)
def test_a_line_for_the_previous_release_expires_with_the_next_one(line):
    assert expired_in(line, "0.10.0") == []
    assert expired_in(line, "0.11.0") == ["0.9"]


def test_no_source_serves_a_release_outside_the_window():
    command = ["git", "grep", "-nI", "--untracked", "-E", r"0\.[0-9]", "--", *SOURCES]
    listed = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if listed.returncode:
        pytest.skip("needs a git checkout")
    rows = (row.split(":", 2) for row in listed.stdout.splitlines())
    expired = [
        f"{file}:{number}: {line.strip()}"
        for file, number, line in rows
        if expired_in(line, __version__) and not MIGRATION.search(file)
    ]
    assert not expired, "delete this code, or move it to its format's migration:\n" + "\n".join(expired)


def test_a_new_host_function_names_its_release():
    """Without `since`, its pods would go to nodes of the previous release and trap there."""
    assert sum(not function.since for function in ABI.functions.values()) == 129


def test_only_a_host_function_that_a_node_in_the_window_lacks_has_since():
    assert not is_on_every_node("0.10", "0.10.0")
    assert is_on_every_node("0.10", "0.11.0")
    dated = {name: function.since for name, function in ABI.functions.items() if function.since}
    assert all(release_of(since) and not is_before(__version__, since) for since in dated.values())
    expired = [name for name, since in dated.items() if is_on_every_node(since, __version__)]
    assert not expired, "remove `since` from these in contract/abi.yaml, and count them in the test above"
