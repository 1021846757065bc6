"""Options after -- are stored for later starts, which may run in another directory."""

import pytest

from kube32.sim.up import checked_options


@pytest.mark.parametrize("flag", ["--storage", "--console", "--egress-ca"])
def test_paths_are_made_absolute(flag, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert checked_options([flag, "a", f"{flag}=b"]) == [flag, f"{tmp_path}/a", f"{flag}={tmp_path}/b"]
