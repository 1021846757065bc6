"""The node's store behind k32_state_save."""

import errno
from types import SimpleNamespace

import pytest

from kube32.contract import ABI, LIMITS
from kube32.formats.k32s import SnapshotRefused
from kube32.formats.k32s.own_sections import pack
from kube32.kubelet.state import saved_states
from kube32.kubelet.state.saved_states import SavedStates

NOENT, NOSPC, AGAIN = (ABI.errors[f"K32_ERR_{name}"] for name in ("NOENT", "NOSPC", "AGAIN"))


def pod(name, namespace="default", /, **owner):
    owners = [{"kind": "Deployment", "name": "app", "uid": "u1", "controller": True} | owner] if owner else []
    return {"metadata": {"name": name, "namespace": namespace, "ownerReferences": owners}}


def store(folder, node="a", **limits):
    return SavedStates(folder / node, node, LIMITS.replace(**limits))


class Api:
    def __init__(self, error=None):
        self.error = error

    async def find(self, *_):
        if self.error:
            raise self.error


@pytest.mark.parametrize(
    "other",
    [
        pod("app"),
        pod("p", "elsewhere", uid="u1"),
        pod("p", kind="Job"),
        pod("p", controller=False),
        pod("p", name="app u1 0\n"),
        pod("p", name="../deployments/app"),
    ],
)
def test_no_other_workload_reads_the_value(tmp_path, other):
    assert store(tmp_path).save(pod("first", uid="u1"), b"a\nb") == 0
    assert store(tmp_path).load(pod("second", uid="u1")) == b"a\nb"
    assert store(tmp_path).load(other) == NOENT


@pytest.mark.parametrize("kind", ["Deployment", "DaemonSet", "Job", "Device"])
def test_a_recreated_workload_reads_the_value(tmp_path, kind):
    store(tmp_path).save(pod("first", kind=kind), b"25")
    assert store(tmp_path).load(pod("second", kind=kind, uid="u2")) == b"25"


@pytest.mark.parametrize("levels", [b"\0out\1", b"\0outKEY1\1", b"\0outKEY1\n\0outKEY2\1\0out\1"])
@pytest.mark.parametrize("own", [b"", b'{"a":1}\0out:features{"target_c":21}'])
def test_a_recreated_device_does_not_read_the_levels_of_its_outputs(tmp_path, own, levels):
    states, old, new = store(tmp_path), pod("p", kind="Device"), pod("p", kind="Device", uid="u2")
    states.save(old, own + levels)
    assert (states.load(old), states.load(new)) == (own + levels, own)
    assert states.save(new, own + levels) == 0 and states.load(new) == own + levels


def test_a_stopping_pod_may_exceed_the_write_limit_only_by_a_reserve(tmp_path):
    states, values = store(tmp_path, state_bytes_per_s=1), (bytes([n]) * 1024 for n in range(99))
    while states.save(pod("a"), next(values)) == 0:
        assert states.retry_wait_s(pod("a")) == 0
    assert states.retry_wait_s(pod("a")) > LIMITS.state_retry_ms / 1000 and states.retry_wait_s(pod("b")) == 0
    assert [states.save(pod("a"), next(values), is_stopping=True) for _ in range(3)] == [0, 0, 0]
    assert states.retry_wait_s(pod("a")) == 0
    assert [states.save(pod("a"), next(values), is_stopping=True) for _ in range(2)][-1] == AGAIN


def test_a_full_node_refuses_only_new_workloads(tmp_path):
    states = store(tmp_path, node_saved_states=2)
    assert [states.save(pod(name), b"1") for name in "abc"] == [0, 0, NOSPC]
    assert states.save(pod("a"), b"") == 0
    assert states.load(pod("a")) == b""
    with pytest.raises(OSError, match="2 workloads already have state"):
        states.restore(pod("c"), pack("STATE", [(1, 0, "b", b"1")]))


def test_a_failed_write_keeps_the_old_value(tmp_path, monkeypatch):
    def fail(*_):
        raise OSError(errno.ENOSPC, "full")

    states = store(tmp_path)
    states.save(pod("a"), b"old")
    monkeypatch.setattr(saved_states, "write_atomic", fail)
    assert (states.save(pod("a"), b"new"), states.load(pod("a"))) == (NOSPC, b"old")


@pytest.mark.parametrize(
    "content", [b"", b"\xff\xfe", b"default/pods/a - x\n1", b"default/pods/a - 0", b"x" * 9000]
)
def test_a_damaged_file_counts_as_missing_and_is_replaced(tmp_path, content):
    store(tmp_path).save(pod("a"), b"old")
    next((tmp_path / "a").iterdir()).write_bytes(content)
    states = store(tmp_path)
    assert (states.load(pod("a")), states.listing()) == (NOENT, [])
    assert (states.save(pod("a"), b"new"), states.load(pod("a"))) == (0, b"new")


def test_an_oversized_section_is_refused(tmp_path):
    with pytest.raises(SnapshotRefused, match="STATE"):
        store(tmp_path).restore(pod("a"), pack("STATE", [(1, 0, "b", bytes(1025))]))


async def test_only_the_state_of_deleted_workloads_is_collected(tmp_path, monkeypatch):
    states, running = store(tmp_path), pod("running")
    for each in (running, pod("bare"), pod("owned", uid="u1")):
        states.save(each, b"1")
    await states.collect(Api(ConnectionError()), lambda: [running])
    assert len(states.listing()) == 3
    await states.collect(Api(), lambda: [running])
    assert len(states.listing()) == 3, "a new workload of the same name may need them on another node"
    later = saved_states.time.monotonic() + LIMITS.state_orphan_ms / 1000
    monkeypatch.setattr(saved_states, "time", SimpleNamespace(monotonic=lambda: later))
    await states.collect(Api(), lambda: [running])
    assert states.listing() == ["kube32.io/state/default/pods/running/0"]
    assert store(tmp_path).load(pod("bare")) == NOENT


async def test_an_orphan_outlasts_a_wrong_restore_but_not_a_day(tmp_path, monkeypatch):
    states, meter = store(tmp_path), pod("owned", uid="u1")
    states.save(meter, b"777")
    await states.collect(Api(), list)
    await states.collect(Api(), lambda: [meter])
    assert (states.load(meter), len(states.listing())) == (b"777", 1)

    await states.collect(Api(), list)
    later = saved_states.time.monotonic() + LIMITS.state_orphan_ms / 1000
    monkeypatch.setattr(saved_states, "time", SimpleNamespace(monotonic=lambda: later))
    await states.collect(Api(), list)
    assert store(tmp_path).load(meter) == NOENT


async def test_only_an_orphan_gives_way_to_new_state(tmp_path):
    states, orphan, running = store(tmp_path, node_saved_states=2), pod("owned", uid="u1"), pod("running")
    for each in (running, orphan):
        states.save(each, b"1")
    await states.collect(Api(), lambda: [running])
    assert [states.save(pod(name), b"2") for name in ("new", "surplus")] == [0, NOSPC]
    assert [states.load(each) for each in (running, orphan)] == [b"1", NOENT]
