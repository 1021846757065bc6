"""Which tests of the nightly tier a change affects."""

import subprocess
from fnmatch import fnmatchcase

_CLUSTER_TESTS = ("tests/e2e/chaos/*", "tests/e2e/migration/*", "tests/e2e/durability/*")
# Patterns of changed files, and of the test files that they select. Every row that matches counts.
# Shared code, such as the contract, has no row, so a change to it is unclassified.
AREAS = {
    ("*.md", "docs/*", ".github/*"): (),
    ("docs/guide/first-project.md",): ("tests/e2e/cli/test_first_project.py",),
    ("docs/guide/thermostat.md",): ("tests/e2e/cli/test_thermostat.py",),
    ("bench/*",): ("tests/bench/*",),
    ("host/kairon/*", "tests/*kairon/*", "kube32_build/guest*", "kube32_build/cloud_image.py"): (
        "tests/*kairon/*",
    ),
    ("host/kube32/system/*", "tests/portability/*"): ("tests/portability/*",),
    (
        "firmware/fuzz/*",
        "firmware/*/formats/*",
        "firmware/*/json/*",
        "firmware/*/mqtt/*",
        "firmware/*/net/*",
        "firmware/*/wasm/*",
    ): ("tests/fuzz/test_fuzz.py",),
    ("firmware/*/wasm/*", "host/kube32/wasm/*"): ("tests/contract/*", "tests/e2e/pods/*"),
    ("firmware/*/mqtt/*", "host/kube32/mqtt/*"): ("tests/home_assistant/*",),
    ("firmware/*/api/*", "host/kube32/api/*"): ("tests/*/api/*",),
    ("firmware/*/storage/*", "host/kube32/store/*", "host/kube32/backup/*"): (
        "tests/e2e/durability/*",
        "tests/unit/store/*",
    ),
    ("firmware/*/controllers/*", "host/kube32/controllers/*"): (*_CLUSTER_TESTS, "tests/unit/controllers/*"),
    ("firmware/*/kubelet/*", "host/kube32/kubelet/*"): (*_CLUSTER_TESTS, "tests/e2e/boards/*"),
    ("firmware/modules/python/*", "host/kube32/*python/*", "examples/python/*"): ("tests/python/*",),
    ("firmware/modules/rules/*", "host/kube32/rules/*"): ("tests/*rules*", "tests/e2e/cli/*_projects.py"),
    ("firmware/modules/drivers/*", "host/kube32/contract/drivers/*"): (
        "tests/*device*",
        "tests/e2e/cli/*_projects.py",
    ),
    ("host/kube32/cli/*", "host/kube32/sdk/*"): ("tests/e2e/cli/*",),
    ("host/kube32/bridge/*", "host/kube32/oci/*"): ("tests/fleet/*",),
    ("host/kube32/conformance/*",): ("tests/conformance/*",),
}
_RECENT_S = 12 * 3600


def matches(name, patterns):
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def classify(names):
    """The patterns of the affected test files, and the names that no area has."""
    patterns = set()
    unclassified = []
    for name in names:
        rows = [tests for sources, tests in AREAS.items() if matches(name, sources)]
        if fnmatchcase(name, "tests/*/test_*.py"):
            rows = [(name,)]
        patterns.update(*rows)
        if not rows:
            unclassified.append(name)
    return patterns, unclassified


def changed_files(root, base):
    """The files that differ from the commit `base`, or None if git cannot tell.

    Without a base, the commits of the 12 hours up to HEAD count as one change.
    """

    def git(*arguments):
        return subprocess.run(
            ["git", *arguments], cwd=root, capture_output=True, text=True, check=True
        ).stdout

    try:
        if not base:
            newest = int(git("log", "-1", "--format=%ct"))
            base = git("rev-list", "-1", "--first-parent", f"--min-age={newest - _RECENT_S}", "HEAD").strip()
        return git("diff", "--name-only", "--no-renames", "-z", "--merge-base", base, "--").split("\0")[:-1]
    except (OSError, subprocess.CalledProcessError):
        return None
