"""Which journal a control plane opens, and that an old data directory gives a clear sentence and loses nothing."""

import asyncio
from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.sim.durable import JOURNAL, limits_of, open_store
from kube32.sim.options import NodeFlags, SimOptions

MIB = 1 << 20
OBJECT = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "default"}}
KEY = "/registry/configmaps/default/x"


def options(folder: Path, profile: str = "laptop", **flags: bool) -> SimOptions:
    """Those of a control plane with one node."""
    return SimOptions(
        name="desk",
        nodes=1,
        profile=profile,
        data_dir=folder,
        ready_file=None,
        node=NodeFlags(),
        node_ip="127.0.0.1",
        kubelet_port=0,
        **flags,
    )


def objects(wanted: SimOptions, *, put: bool = False) -> int:
    """Opens the store, puts an object there if wanted, closes it; returns how many objects it had."""

    async def opened() -> int:
        store = await open_store(wanted, limits_of(wanted))
        try:
            found, _ = store.scan("/registry/")
            if put:
                store.put(KEY, OBJECT)
                await store.settle()
            return len(found)
        finally:
            await store.close()

    return asyncio.run(opened())


@pytest.mark.parametrize(
    ("profile", "flash", "size"),
    [
        ("laptop", False, 64),
        ("board", False, 64),
        ("laptop", True, 4),
        ("sim", True, 4),
        ("board-psram", True, 1),
        ("board", True, 1),
    ],
)
def test_the_flags_choose_the_journal(tmp_path: Path, profile: str, flash: bool, size: int) -> None:
    wanted = options(tmp_path, profile, enable_flash=flash)
    assert objects(wanted, put=True) == 0
    assert (tmp_path / JOURNAL).stat().st_size == size * MIB
    assert objects(wanted) == 1


def test_the_cluster_of_a_test_has_a_smaller_journal_and_a_shorter_speed_probe(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_TEST_CLUSTER", "1")
    wanted = options(tmp_path)
    assert (objects(wanted, put=True), objects(wanted)) == (0, 1)
    assert (tmp_path / JOURNAL).stat().st_size == 16 * MIB
    assert limits_of(wanted).journal_live_bytes == 8 * MIB
    assert limits_of(wanted).interp_mops_ms < limits_for("laptop").interp_mops_ms
    assert limits_of(wanted).store_value_bytes == limits_for("laptop").store_value_bytes


@pytest.mark.parametrize(("made", "taken"), [("board", "sim"), ("sim", "board"), ("sim", "board-psram")])
def test_a_boards_journal_is_taken_in_its_size(tmp_path: Path, made: str, taken: str) -> None:
    objects(options(tmp_path, made, enable_flash=True), put=True)
    wanted = options(tmp_path, taken, enable_flash=True)
    assert objects(wanted) == 1
    assert limits_of(wanted).journal_live_bytes == limits_for(made).journal_live_bytes
    assert (tmp_path / JOURNAL).stat().st_size == limits_for(made).journal_bytes


def test_a_journal_of_other_flags_is_left_alone_and_says_how_to_start(tmp_path: Path) -> None:
    objects(options(tmp_path, enable_flash=True), put=True)
    with pytest.raises(
        UserError, match=r"was created with --enable-flash\. Use the same flags, or convert it"
    ) as refused:
        objects(options(tmp_path))
    assert "--profile laptop" in str(refused.value)
    with pytest.raises(UserError, match="contains a cluster's objects, which --ephemeral would not serve"):
        objects(options(tmp_path, ephemeral=True))
    assert objects(options(tmp_path, enable_flash=True)) == 1


def test_saved_pods_without_their_journal_are_not_deleted(tmp_path: Path) -> None:
    saved = tmp_path / "node" / "pods" / "uid" / "kept" / "main.k32s"
    saved.parent.mkdir(parents=True)
    saved.touch()
    with pytest.raises(UserError, match="is missing, but there are saved pods of its cluster"):
        objects(options(tmp_path))
    assert saved.exists() and not (tmp_path / JOURNAL).exists()


def test_an_ephemeral_store_writes_nothing(tmp_path: Path) -> None:
    assert objects(options(tmp_path, ephemeral=True), put=True) == 0
    assert not list(tmp_path.iterdir())
