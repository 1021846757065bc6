"""Waiting for a profiled process to become idle."""

from pathlib import Path
from unittest.mock import Mock

import pytest
from bench.callgrind import Callgrind


@pytest.mark.parametrize("error", [FileNotFoundError, ProcessLookupError])
def test_a_thread_that_exits_is_skipped(tmp_path, monkeypatch, error):
    samples = [error, "2 (node) R 1", *[error, "2 (node) S 1"] * 3]
    read = Mock(side_effect=samples)
    with monkeypatch.context() as patch:
        patch.setattr(Path, "glob", lambda self, pattern: [self / "1", self / "2"])
        patch.setattr(Path, "read_text", read)
        Callgrind(tmp_path).until_quiet(1)
    assert read.call_count == len(samples)
