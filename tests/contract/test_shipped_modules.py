"""The drivers, the rules engine and the page in the packages are exactly what their sources compile to."""

import runpy
import subprocess

import pytest

from kube32.contract.devices import driver_module
from kube32.page.bundle import signer
from kube32.page.module import prebuilt
from kube32.rules import objects
from kube32.sdk.compilers import c_compiler
from kube32.testing.cabled import stand_ins
from tests.conftest import ROOT

BUILD = runpy.run_path(str(ROOT / "examples/build.py"))
DRIVERS = BUILD["DRIVERS"]
OTHERS = {
    BUILD["RULES"]: objects.module,
    BUILD["PAGE"]: prebuilt,
    BUILD["SIGNER"]: signer,
    BUILD["STAND_IN"]: stand_ins.module,
}


@pytest.fixture(scope="module", autouse=True)
def _reference_compiler():
    """Another compiler makes other bytes. CI fails on this skip."""
    compiler = c_compiler()
    for program in (compiler.compile[0], compiler.link[0]):
        version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
        if " 14.0.6" not in version:
            pytest.skip("the shipped modules are built with Debian 12's clang and lld 14.0.6")


@pytest.mark.parametrize("name", [*DRIVERS, *OTHERS])
def test_a_shipped_module_matches_its_source(name, tmp_path):
    shipped = OTHERS[name]() if name in OTHERS else driver_module(DRIVERS[name])
    is_equal = BUILD["build"]([name], tmp_path)[name].read_bytes() == shipped
    assert is_equal, f"run `python examples/build.py {name}`, and commit the module"


def test_each_driver_source_is_in_the_contract():
    assert {source.stem for source in (ROOT / "firmware/modules/drivers").glob("*.c")} == set(
        DRIVERS.values()
    )
