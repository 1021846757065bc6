"""The runtime passes MicroPython's test suite, which is also the check of the passes that rewrite the module."""

import pytest
from tests.unit.python import basics
from tests.unit.python.rig import Pod

from kube32.contract import limits_for
from kube32.formats.wasm_module import parse_module
from kube32.python import program, runtime

pytestmark = pytest.mark.tier("slow")


# The source is compiled inside the pod, so that the compiler is exposed to the collections too.
COLLECTING = "import gc\ngc.threshold(0)\nexec({!r}, {{'__name__': '__main__'}})"


@pytest.mark.parametrize("collects_always", [False, True])
def test_micropythons_basic_tests(collects_always):
    failed = {}
    for name, text in basics.sources().items():
        pod = Pod(COLLECTING.format(text) if collects_always else text, memory=128 << 10, is_indented=False)
        if "".join(pod.log) != basics.expected(name) or pod.log == ["SKIP"]:
            failed[name] = pod.log[-3:]
    assert {name: log for name, log in failed.items() if name not in basics.NOT_PASSING} == {}
    assert failed.keys() == basics.NOT_PASSING.keys()
    assert (len(basics.sources()), len(failed) <= 20) == (540, True)


def test_a_board_without_psram_accepts_the_module():
    info = parse_module(runtime.runtime().data, limits_for("board"))
    assert (info.kind, info.memory_minimum) == ("request", 1)
    assert limits_for("board").module_bytes - len(runtime.runtime().data) >= 4 << 10


def test_the_licences_are_beside_the_module():
    notices = runtime.runtime().file.with_name(runtime.NOTICES).read_text()
    for holder in ("Damien P. George", "Russ Cox", "Sun Microsystems", "Joergen Ibsen", "Brad Conte"):
        assert holder in notices


def test_every_module_that_deploy_accepts_can_be_imported():
    names = ", ".join(sorted(program.available()))
    assert Pod(f"import {names}\nprint('ok')", memory=256 << 10).log == ["ok"]
