"""The test suite's own rules: tiers, shares, order, skips, ports and lease timers."""

import os
import re
import subprocess
import sys
from itertools import chain

import pytest
import yaml
from tests import edited, leases
from tests.conftest import ROOT, own_port
from tests.plugins import costs
from tests.plugins.tiers import START_FIRST
from tests.support.pytest_runs import run, write_files

pytestmark = pytest.mark.tier("slow")


def test_a_run_leaves_the_clusters_of_its_user_alone(tmp_path):
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", f"--basetemp={tmp_path / 'run'}"]
    environment = {**os.environ, "KUBE32_HOME": str(tmp_path / "clusters")}
    done = subprocess.run(
        [*command, "tests/unit/sim/test_clusters.py"],
        cwd=ROOT,
        env=environment,
        capture_output=True,
        text=True,
    )
    assert not (tmp_path / "clusters").exists()
    assert done.returncode == 0, done.stdout


@pytest.mark.parametrize(
    ("body", "strict_code"),
    [("raise MissingPackages(['g++'])", 1), ("pytest.skip('no WebAssembly spec suite')", 0)],
)
def test_only_unexpected_skips_fail_a_strict_run(tmp_path, body, strict_code):
    imports = "import pytest\nfrom kube32_build.system_packages import MissingPackages\n"
    (tmp_path / "test_it.py").write_text(f"{imports}def test_a(): {body}\ndef test_b(): {body}\n")
    lenient = run(tmp_path, "skips")
    assert lenient.returncode == 0 and lenient.stdout.count("\n    2  ") == 1, lenient.stdout
    strict = run(tmp_path, "skips", "--strict-skips")
    assert strict.returncode == strict_code
    assert strict.stdout.splitlines()[-1].startswith("FAILED: --strict-skips") == bool(strict_code)


def test_the_folder_and_the_marker_decide_the_tier_and_a_selection_reaches_any_test(tmp_path):
    def mark(tier):
        return f'pytest.mark.tier("{tier}")'

    cases = f"@pytest.mark.parametrize('n', [1, pytest.param(2, marks={mark('slow')})])"
    files = {
        "unit/test_quick.py": "def test_it(): pass",
        "unit/test_long.py": f"pytestmark = {mark('medium')}\ndef test_it(): pass",
        "unit/test_costly.py": f"pytestmark = {mark('nightly')}\n@{mark('slow')}\ndef test_it(): pass",
        "e2e/test_other.py": "def test_it(): pass",
        "e2e/test_main.py": f"@{mark('fast')}\n{cases}\ndef test_it(n): pass\ndef test_more(): pass",
    }
    for name, source in files.items():
        (tmp_path / "tests" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "tests" / name).write_text(f"import pytest\n{source}\n")
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = tier\n")

    def collected(*arguments):
        return [name.removeprefix("tests/") for name in collect(tmp_path, "tiers", *arguments)]

    fast, slow, nightly = (collected(f"--default-tier={tier}") for tier in ("fast", "medium,slow", "nightly"))
    assert fast == ["unit/test_quick.py::test_it", "e2e/test_main.py::test_it[1]"]
    assert nightly == ["unit/test_costly.py::test_it"]
    assert slow[-1] == "unit/test_long.py::test_it"
    assert collected("--default-tier=medium,slow,nightly") == nightly + slow
    assert sorted(fast + slow + nightly) == sorted(collected())
    assert collected("--default-tier=fast", "-k", "test_other") == ["e2e/test_other.py::test_it"]
    assert collected("--tier=medium", "tests/unit") == ["unit/test_long.py::test_it"]
    assert collected("--tier=fast", "tests/e2e") == ["e2e/test_main.py::test_it[1]"]


def test_a_misspelled_tier_is_refused(tmp_path):
    (tmp_path / "test_it.py").write_text("import pytest\n@pytest.mark.tier('long')\ndef test_it(): pass\n")
    assert "the marker tier takes one of fast, medium, slow, nightly" in run(tmp_path, "tiers").stderr


def collect(folder, plugin, *arguments):
    return [line for line in run(folder, plugin, "--co", *arguments).stdout.splitlines() if "::" in line]


def test_the_shares_partition_a_selection_and_split_only_large_files(tmp_path):
    cases = "import pytest\n@pytest.mark.parametrize('n', range({}))\ndef test_it(n): pass\n"
    for name, count in {"large": 40, "other": 3, "small": 5}.items():
        (tmp_path / f"test_{name}.py").write_text(cases.format(count))
    shares = [collect(tmp_path, "share", "-k", "not other", f"--share={k}/4") for k in (1, 2, 3, 4)]
    assert [len(share) for share in shares] == [5, 16, 16, 8]
    assert sorted(chain(*shares)) == sorted(collect(tmp_path, "share", "-k", "not other"))
    assert "5/4 is not K/N" in run(tmp_path, "share", "--share=5/4").stderr


def test_a_costly_file_gets_a_share_of_its_own(tmp_path):
    write_files(tmp_path, {f"test_{name}.py": "def test_it(): pass\n" for name in "abcd"})
    write_files(tmp_path, {costs.TABLE: f"{costs.HEADER}\ntest_d.py\tslow\t500\n"})
    shares = [collect(tmp_path, "share", f"--share={k}/2") for k in (1, 2)]
    assert shares == [["test_d.py::test_it"], [f"test_{name}.py::test_it" for name in "abc"]]


def test_reverse_keeps_the_order_of_the_files(tmp_path):
    for name in "ab":
        (tmp_path / f"test_{name}.py").write_text("def test_1(): pass\ndef test_2(): pass\n")
    assert collect(tmp_path, "order", "--reverse") == [
        f"test_{name}.py::test_{number}" for name in "ab" for number in "21"
    ]


def test_a_port_is_not_handed_out_twice():
    assert len({own_port() for _ in range(200)}) == 200


def test_a_test_cluster_has_long_leases(own_cluster):
    own_cluster.control_plane()
    lease = own_cluster.get("lease", "control", "-n", "kube-node-lease")
    assert lease["spec"]["leaseDurationSeconds"] == 600
    assert [name for name in leases.PRODUCTION if not (ROOT / "tests" / "e2e" / name).exists()] == []


def test_make_check_selects_the_tests_of_the_edited_files(tmp_path):
    def write(*names):
        for name in names:
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text("")

    def commit():
        git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid"]
        for command in (["init"], ["add", "."], ["commit", "--no-gpg-sign", "-m", "Edit"]):
            subprocess.run([*git, *command], cwd=tmp_path, check=True, capture_output=True)

    def selected():
        return {str(path).removeprefix("tests/unit/") for path in edited.selection(tmp_path)} - {
            *edited.ALWAYS
        }

    write(*(f"tests/unit/{folder}/test_it.py" for folder in ("api", "api/verbs", "boards", "cli")))
    assert selected() == {"tests/unit"}, "without git, every unit test runs"
    commit()
    write("host/kube32/api/verbs/patch.py", "docs/guide/pods.md")
    assert selected() == {"api/verbs"}
    write("host/kube32/api/egress/gateway.py", "boards/new.yaml", "tests/unit/cli/test_new.py")
    assert selected() == {"api", "boards", "cli/test_new.py"}
    commit()
    assert selected() == {"api", "boards", "cli/test_new.py"}, "the last commit, if nothing is edited"
    (tmp_path / "tests/unit/cli/test_new.py").unlink()
    assert selected() == set()
    write("tests/unit/kairon/test_it.py")
    commit()
    write("host/kairon/node/machines.py")
    assert selected() == {"kairon"}
    assert all((ROOT / edited.UNIT / name).exists() for name in (*edited.ALWAYS, *edited.MIRRORS.values()))
    assert all((ROOT / name).exists() for name in (*edited.MIRRORS, *START_FIRST))


def test_the_nightly_workflow_runs_every_campaign():
    campaigns = set(re.findall(r"^([a-z-]+):.* ## ", (ROOT / "tests/campaigns.mk").read_text(), re.MULTILINE))
    workflow = yaml.safe_load((ROOT / ".github/workflows/nightly.yaml").read_text())
    targets = " ".join(workflow["jobs"]["campaign"]["strategy"]["matrix"]["target"]).split()
    # These repeat a part of the tiers without any change. Coverage has its own job.
    in_tiers = {"home-assistant", "kairon-cloud-image", "kairon-deaths", "kairon-host", "kairon-kubernetes"}
    in_tiers |= {"kairon-kubelet", "kairon-sandboxes", "projects"}
    assert campaigns - {*targets} == in_tiers | {"coverage"}
