"""Native code on the emulated Xtensa answers the whole suite as the interpreter does, with a pause at every poll."""

from tests.contract.firmware import script
from tests.contract.native.engines import NATIVE_OFTEN_PAUSED, differences, run
from tests.wasm_spec.judge import Script
from tests.wasm_spec.suite import commands, names, skips

pytestmark = skips()


def test_native_code_gives_the_same_answers(tmp_path):
    lines = [line for name in names() for line in ["close", *Script(commands(name), " memory=4194304").lines]]
    answers, entries = run(lines, NATIVE_OFTEN_PAUSED, tmp_path)
    assert differences(lines, answers, script(lines, tmp_path)) == []
    assert entries >= 20_000
