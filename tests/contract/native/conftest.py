"""Fixtures that compare native code with the interpreter."""

import pytest
from wasmtime import wat2wasm

from tests.contract.firmware import word
from tests.contract.native.engines import BYTECODE, NATIVE, differences, run


@pytest.fixture
def load(tmp_path):
    """Writes a module, and returns the command that loads it."""

    def write(module, options=""):
        path = tmp_path / f"{len(list(tmp_path.iterdir()))}.wasm"
        path.write_bytes(wat2wasm(module) if isinstance(module, str) else module)
        return f"module {word(path)} mapped {options}"

    return write


@pytest.fixture
def agreed(tmp_path):
    """The answers of both engines, and how often native code was entered."""

    def compare(lines, options="", engine=NATIVE):
        expected, _ = run(lines, f"{BYTECODE} {options}", tmp_path)
        answers, entries = run(lines, f"{engine} {options}", tmp_path)
        assert differences(lines, answers, expected) == []
        assert not any(answer.startswith(("error", "refused")) for answer in answers[:1])
        return answers, entries

    return compare
