"""The test suite's own rules: tiers, skips, ports and lease timers."""

import os
import subprocess
import sys

import pytest
from tests import leases
from tests.conftest import ROOT, own_port
from tests.plugins.tiers import MAIN_JOB

pytestmark = pytest.mark.long


def run(folder, plugin, *arguments):
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    environment.pop("PYTEST_ADDOPTS", None)
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "--import-mode=importlib",
        "-p",
        f"tests.plugins.{plugin}",
    ]
    return subprocess.run([*command, *arguments], cwd=folder, env=environment, capture_output=True, text=True)


@pytest.mark.parametrize(
    ("body", "strict_code"),
    [("raise MissingPackages(['g++'])", 1), ("pytest.skip('no WebAssembly spec suite')", 0)],
)
def test_only_unexpected_skips_fail_a_strict_run(tmp_path, body, strict_code):
    imports = "import pytest\nfrom kube32_build.system_packages import MissingPackages\n"
    (tmp_path / "test_it.py").write_text(f"{imports}def test_a(): {body}\ndef test_b(): {body}\n")
    lenient = run(tmp_path, "skips")
    assert lenient.returncode == 0 and lenient.stdout.count("\n    2  ") == 1, lenient.stdout
    assert run(tmp_path, "skips", "--strict-skips").returncode == strict_code


def test_the_tiers_partition_the_suite_and_a_selection_reaches_any_test(tmp_path):
    deferred = "tests/unit/kairon/test_optional.py"
    for entry in (*MAIN_JOB, "tests/unit/test_quick.py", "tests/e2e/test_other.py", deferred):
        file, _, name = entry.partition("::")
        (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
        with (tmp_path / file).open("a") as out:
            out.write(f"def {name or 'test_it'}(): pass\n")
    (tmp_path / "tests/unit/test_costly.py").write_text(
        "import pytest\n@pytest.mark.nightly\ndef test_it(): pass\n"
    )

    def collected(*arguments):
        return [
            line for line in run(tmp_path, "tiers", "--co", *arguments).stdout.splitlines() if "::" in line
        ]

    fast, slow = collected("--tier=fast"), collected("--tier=slow")
    nightly = collected("--tier=nightly")
    assert nightly == ["tests/unit/test_costly.py::test_it"]
    assert sorted(fast + slow + nightly) == sorted(collected())
    assert fast[0].startswith("tests/unit/")
    compiles = fast.index("tests/contract/test_k32s_firmware.py::test_it")
    assert compiles < fast.index("tests/unit/test_quick.py::test_it")
    assert slow == ["tests/e2e/test_other.py::test_it", f"{deferred}::test_it"]
    assert slow == collected("--tier=fast", "-k", "test_other or test_optional")[::-1]


def test_a_port_is_not_handed_out_twice():
    assert len({own_port() for _ in range(200)}) == 200


def test_a_test_cluster_has_long_leases(own_cluster):
    own_cluster.control_plane()
    lease = own_cluster.get("lease", "control", "-n", "kube-node-lease")
    assert lease["spec"]["leaseDurationSeconds"] == 600
    assert [name for name in leases.PRODUCTION if not (ROOT / "tests" / "e2e" / name).exists()] == []
