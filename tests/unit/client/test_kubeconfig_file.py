"""The context of a cluster goes into the user's kubeconfig and out again, and nothing else changes."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from kube32.client.kubeconfig import KubeconfigError, load_kubeconfig, render_kubeconfig
from kube32.client.kubeconfig_file import check_change, choice, drop_context, file_to_change, put_context

OWN = render_kubeconfig("https://127.0.0.1:6443", "", user="admin", token="secret", context="kube32-desk")
OTHERS = """\
apiVersion: v1
kind: Config
current-context: work
clusters:
- {name: work, cluster: {server: "https://work", extensions: [{name: x, extension: {at: 2024-01-02, n: 0123}}]}}
contexts:
- name: work
  context: {cluster: work, user: me}
users:
- name: me
  user: {exec: {command: aws, env: [{name: A, value: "yes"}]}}
preferences: {colors: true}
"""


def test_a_context_comes_and_goes_and_others_stay_as_they_are(tmp_path: Path) -> None:
    path = tmp_path / "config"
    path.write_text(OTHERS)
    path.chmod(0o640)
    put_context(path, OWN, "kube32-desk")
    put_context(path, OWN, "kube32-desk")
    config = yaml.safe_load(path.read_text())
    assert config["current-context"] == "kube32-desk"
    assert [row["name"] for row in config["contexts"]] == ["work", "kube32-desk"]
    assert load_kubeconfig(path).token == "secret"
    assert choice(path) == []
    assert path.stat().st_mode & 0o777 == 0o640

    assert drop_context(path, "kube32-desk")
    assert not drop_context(path, "kube32-desk")
    assert choice(path) == []
    assert yaml.safe_load(path.read_text()) == yaml.safe_load(OTHERS)
    assert "0123" in path.read_text()
    assert [p.name for p in tmp_path.iterdir()] == ["config"]


def test_kubectl_is_left_without_a_context_only_if_the_one_before_has_gone_too(tmp_path: Path) -> None:
    path = tmp_path / "config"
    path.write_text(OTHERS)
    put_context(path, OWN, "kube32-desk")
    put_context(path, OWN, "kube32-lab")
    drop_context(path, "kube32-desk")
    assert yaml.safe_load(path.read_text())["current-context"] == "kube32-lab"
    drop_context(path, "kube32-lab")
    assert choice(path) == ["work"]


def test_the_current_context_of_another_cluster_stays(tmp_path: Path) -> None:
    path = tmp_path / "config"
    path.write_text(OTHERS)
    put_context(path, OWN, "kube32-desk")
    path.write_text(path.read_text().replace("current-context: kube32-desk", "current-context: work"))
    drop_context(path, "kube32-desk")
    assert yaml.safe_load(path.read_text()) == yaml.safe_load(OTHERS)


@pytest.mark.parametrize("content", [None, "", "{}", "clusters: []\nusers: null\n"])
def test_a_file_that_is_missing_or_empty_is_filled(tmp_path: Path, content: str | None) -> None:
    path = tmp_path / "new" / "config"
    if content is not None:
        path.parent.mkdir()
        path.write_text(content)
    put_context(path, OWN, "kube32-desk")
    assert load_kubeconfig(path).server == "https://127.0.0.1:6443"
    if content is None:
        assert path.stat().st_mode & 0o777 == 0o600


def test_a_link_stays_a_link(tmp_path: Path) -> None:
    (tmp_path / "dotfiles").write_text(OTHERS)
    link = tmp_path / "config"
    link.symlink_to("dotfiles")
    put_context(link, OWN, "kube32-desk")
    assert link.is_symlink() and "kube32-desk" in (tmp_path / "dotfiles").read_text()


@pytest.mark.parametrize(
    ("content", "cause"),
    [("a: [b", "not YAML (line"), ("- a", "not a kubeconfig"), ("clusters: x", "clusters is not a list")],
)
def test_a_broken_file_is_named_and_left_alone(tmp_path: Path, content: str, cause: str) -> None:
    path = tmp_path / "config"
    path.write_text(content)
    for change in (
        lambda: check_change(path),
        lambda: put_context(path, OWN, "x"),
        lambda: drop_context(path, "x"),
    ):
        with pytest.raises(KubeconfigError, match="cannot be changed") as refused:
            change()
        assert str(path) in str(refused.value) and cause in str(refused.value)
    assert path.read_text() == content


def test_a_read_only_file_is_left_alone(tmp_path: Path) -> None:
    path = tmp_path / "config"
    path.write_text(OTHERS)
    path.chmod(0o444)
    with pytest.raises(KubeconfigError, match="read-only; fix it, or use another kubeconfig"):
        check_change(path)
    assert [p.name for p in tmp_path.iterdir()] == ["config"]


def test_many_writers_lose_nothing(tmp_path: Path) -> None:
    path = tmp_path / "config"
    names = [f"kube32-{number}" for number in range(12)]
    with ThreadPoolExecutor(12) as pool:
        list(pool.map(lambda name: put_context(path, OWN, name), names))
    assert {row["name"] for row in yaml.safe_load(path.read_text())["contexts"]} == set(names)


def test_the_file_is_found_as_kind_finds_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG", raising=False)
    assert file_to_change(None) == tmp_path / ".kube" / "config"
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join([str(tmp_path / "a"), str(tmp_path / "b")]))
    assert file_to_change(None) == tmp_path / "b"
    (tmp_path / "a").touch()
    assert file_to_change(None) == tmp_path / "a"
    assert file_to_change(Path("/x")) == Path("/x")
