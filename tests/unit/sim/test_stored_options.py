"""Options after -- are stored for later starts, which may run in another directory."""

import pytest

from kube32.sim.up import checked_options


@pytest.mark.parametrize("flag", ["--storage", "--console", "--egress-ca", "--snapshot-dir"])
def test_paths_are_made_absolute(flag, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert checked_options([flag, "a", f"{flag}=b"]) == [flag, f"{tmp_path}/a", f"{flag}={tmp_path}/b"]


@pytest.mark.parametrize("stored", [["--snapshot-dir", "a"], ["--snapshot-dir=a"]])
def test_the_relative_snapshot_directory_of_a_release_stays_in_place(stored, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert checked_options(["--snapshot-dir", "a"], stored) == ["--snapshot-dir", "a"]
    assert checked_options(["--snapshot-dir=a"], stored) == ["--snapshot-dir=a"]
    assert checked_options(["--snapshot-dir", "b"], stored) == ["--snapshot-dir", f"{tmp_path}/b"]
