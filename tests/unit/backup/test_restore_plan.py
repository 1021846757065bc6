"""What is restored, for each kind of control plane."""

import hashlib
from copy import deepcopy
from dataclasses import replace

import orjson
import pytest
from tests.unit.backup.samples import BOARD, OF_FIRMWARE, OF_SIMULATOR, OFFLINE, SIMULATOR, add

from kube32.backup import archive, credentials, images, plan
from kube32.backup.model import BackupError
from kube32.backup.options import Choices
from kube32.backup.rebinding import rebind
from kube32.contract import K32L

COUNTER = "/registry/pods/default/counter"


@pytest.fixture
def backup():
    with archive.opened(OF_SIMULATOR) as found:
        yield found


def with_modules(backup, *sizes):
    modules = {hashlib.sha256(data).hexdigest(): data for data in map(bytes, sizes)}
    return replace(backup, module_sizes={k: len(v) for k, v in modules.items()}, read_module=modules.get)


@pytest.mark.parametrize(
    ("kind", "count", "fields", "cause"),
    [
        ("Node", 3, {}, r": 6 nodes \(including the new control plane\) exceed the limit of 5"),
        ("Pod", 32, {}, ": 33 pods exceed the limit of 32"),
        ("ConfigMap", 500, {}, r": 5\d\d objects exceed the limit of 500"),
        ("ConfigMap", 1, {"data": {"k": "x" * 65536}}, r": 65\d+ bytes of configmaps/default/n0 exceed"),
        ("ConfigMap", 9, {"data": {"k": "x" * 60000}}, "bytes in the journal"),
        (
            "Service",
            1,
            {"spec": {"ports": [{"nodePort": 30000 + n} for n in range(5)]}},
            ": 5 NodePorts exceed",
        ),
    ],
)
def test_what_exceeds_a_board_is_refused_and_fits_the_simulator(backup, kind, count, fields, cause):
    for number in range(count):
        add(backup, kind, f"n{number}", **fields)
    assert len(plan.prepare(backup, SIMULATOR, OFFLINE).writes) > count
    with pytest.raises(BackupError, match=cause):
        plan.prepare(backup, BOARD, OFFLINE)


def test_modules_must_fit_the_limits_and_the_partition(backup):
    for sizes, cause in (((1 << 20) + 1,), "bytes of module "), ((800_000, 800_001), "bytes of modules"):
        with pytest.raises(BackupError, match=cause):
            plan.prepare(with_modules(backup, *sizes), BOARD, OFFLINE)
    planned = plan.prepare(with_modules(backup, 4097, 4098), BOARD, OFFLINE)
    with pytest.raises(BackupError, match=": 16384 bytes in the modules partition exceed the limit of 12288"):
        images.build(planned, 1 << 20, 12288)


def test_no_part_of_a_full_journal_is_a_cluster(backup):
    for number in range(8):
        add(backup, "ConfigMap", f"n{number}", data={"k": "x" * 62000})
    journal = images.build(plan.prepare(backup, BOARD, OFFLINE), 1 << 20, images.MODULES_BYTES).journal
    written = len(journal.rstrip(b"\xff"))
    assert images.has_cluster(journal) and written > BOARD.limits.journal_live_bytes
    for size in (*range(0, written, 9 * K32L.sector_bytes + 300), written - 1):
        assert not images.has_cluster(journal[:size].ljust(len(journal), b"\xff")), size


def test_a_board_refuses_kinds_that_it_lacks(backup):
    add(backup, "Role", "reader")
    with pytest.raises(BackupError, match=r"kinds of the backup: Role \(1\); add --partial"):
        plan.prepare(backup, BOARD, OFFLINE)


def test_a_board_gets_roles_as_groups_and_no_kind_that_it_lacks(backup):
    add(backup, "Role", "reader")
    owned = add(backup, "ConfigMap", "owned", metadata={"ownerReferences": [{"uid": "uid-reader"}]})
    planned = plan.prepare(backup, BOARD, Choices(offline=True, partial=True))
    assert "warning: a board does not serve these kinds, so they are left out: Role (1)" in planned.notes
    assert orjson.loads(planned.files["pki/users/viewer"])["groups"] == ["kube32:view"]
    assert "ownerReferences" not in owned["metadata"] and not backup.of_kind("ClusterRole")


@pytest.mark.parametrize(("serial", "on_board"), [("abc", "0abc"), ("7f01", "7f01"), ("8001", "008001")])
def test_a_board_gets_serial_numbers_as_their_der_bytes(backup, serial, on_board):
    backup.credentials["nodes"]["worker"]["serial"] = serial
    assert orjson.loads(credentials.board_files(backup.credentials)["pki/nodes/worker"])["serial"] == on_board


@pytest.mark.parametrize("ahead", [0, 1 << 60], ids=["by the clock", "ahead of the clock"])
def test_each_restore_starts_above_what_the_one_before_can_have_used(backup, monkeypatch, ahead):
    backup = replace(backup, source=replace(backup.source, revision=backup.source.revision + ahead))

    def revisions(seconds, target=SIMULATOR):
        monkeypatch.setattr(plan.time, "time", lambda: backup.source.created + seconds)
        writes = plan.prepare(backup, target, OFFLINE).writes
        assert all(orjson.loads(w.value)["metadata"]["resourceVersion"] == str(w.revision) for w in writes)
        return [write.revision for write in writes]

    assert min(revisions(-86400)) > backup.source.revision
    assert min(revisions(70)) > max(revisions(60)) + 500_000
    assert min(revisions(70, replace(SIMULATOR, used_revision=1 << 61))) > 1 << 61


def test_revoked_credentials_are_left_out():
    with archive.opened(OF_FIRMWARE) as backup:
        backup.credentials["nodes"]["worker"]["invitation"] = 4000000000
        planned = plan.prepare(backup, BOARD, Choices(revoke=("node/worker", "user/viewer"), offline=True))
        assert sorted(planned.files) == [
            "pki/ca.pem",
            "pki/nodes/tiny",
            "pki/revoked/4000000000",
            "pki/tokens.json",
        ]
        assert "/registry/nodes/worker" not in backup.objects
        for word, cause in (("tiny", "give node/NAME or user/NAME"), ("node/nobody", "no such credential")):
            with pytest.raises(BackupError, match=cause):
                plan.prepare(backup, BOARD, Choices(revoke=(word,), offline=True))


@pytest.mark.parametrize("target", [SIMULATOR, BOARD], ids=["simulator", "board"])
def test_a_revoked_user_loses_its_role_bindings(backup, target):
    def names():
        found = (*backup.of_kind("ClusterRoleBinding").values(), *backup.of_kind("RoleBinding").values())
        return [binding["metadata"]["name"] for binding in found]

    for name in ("viewer", "viewer2"):
        add(backup, "RoleBinding", f"kube32:user:{name}", "garden")
    before = names()
    assert before.count("kube32:user:viewer") == 2
    planned = plan.prepare(backup, target, Choices(revoke=("user/viewer",), offline=True, partial=True))
    assert not any(write.key.endswith(b"/kube32:user:viewer") for write in planned.writes)
    if target is SIMULATOR:
        assert names() == [name for name in before if name != "kube32:user:viewer"]
    else:
        assert any(note.endswith("left out: RoleBinding (1)") for note in planned.notes)


def test_revoking_a_node_that_used_the_join_token_replaces_that(backup):
    old = backup.credentials["tokens"]["join"]
    for node, is_kept in (("tiny", True), ("worker", False)):
        files = plan.prepare(backup, BOARD, Choices(revoke=(f"node/{node}",), offline=True)).files
        assert (old.encode() in files["pki/tokens.json"]) == is_kept


def test_another_name_leaves_the_old_node_and_must_not_be_a_workers(backup):
    notes = plan.prepare(backup, replace(SIMULATOR, own_nodes=("desk",)), OFFLINE).notes
    assert any(note.endswith("kubectl delete node control") for note in notes)
    with pytest.raises(BackupError, match="tiny is a worker of this cluster"):
        plan.prepare(backup, replace(SIMULATOR, own_nodes=("tiny",)), OFFLINE)


def later(pod, **metadata):
    copy = deepcopy(pod)
    copy["metadata"] |= {"uid": "later", "resourceVersion": str(1 << 60), **metadata}
    return copy


def test_a_migrated_pod_keeps_the_spec_of_the_backup(backup):
    before = deepcopy(backup.objects[COUNTER])
    claimed = later(before)
    claimed["spec"] |= {"nodeName": "tiny", "tolerations": [{"operator": "Exists"}]}
    add(backup, "Checkpoint", "move", spec={"podName": "counter", "action": "Move"})
    rebind(backup, {"tiny": [claimed], "worker": [before]})
    assert backup.objects[COUNTER] == before, "its own worker still runs it"
    rebind(backup, {"tiny": [claimed], "worker": []})
    assert backup.objects[COUNTER]["metadata"]["uid"] == "later" and not backup.of_kind("Checkpoint")
    assert backup.objects[COUNTER]["spec"] == {**before["spec"], "nodeName": "tiny"}


@pytest.mark.parametrize(
    ("part", "change"),
    [
        ("spec", {"volumes": [{"name": "stolen", "secret": {"secretName": "key"}}]}),
        ("spec", {"nodeSelector": {"kubernetes.io/hostname": "worker"}}),
        ("container", {"env": [{"name": "PIN_PIN", "value": "7"}]}),
        ("container", {"resources": {"limits": {"esp32.io/gpio-7": "1"}}}),
        ("annotations", {"kube32.io/i2c-device": "bus=0,addr=0x45"}),
        ("metadata", {"ownerReferences": [{"kind": "Deployment", "uid": "other", "controller": True}]}),
    ],
)
def test_a_pod_that_was_created_again_differently_is_restarted(backup, part, change):
    backup.objects[COUNTER]["metadata"]["ownerReferences"] = [
        {"kind": "Deployment", "uid": "web", "controller": True}
    ]
    before = deepcopy(backup.objects[COUNTER])
    pod = later(before)
    parts = {**pod, **pod["metadata"], "container": pod["spec"]["containers"][0]}
    parts[part] |= change
    (note,) = rebind(backup, {"worker": [pod]})
    assert note.startswith("warning: ") and note.endswith("as in the backup, without state: default/counter")
    assert backup.objects[COUNTER] == before


@pytest.mark.parametrize(
    ("node", "generation", "is_kept"), [("worker", "1", True), ("worker", "2", False), ("tiny", "1", False)]
)
def test_a_driver_is_taken_over_only_for_the_same_device_on_the_same_node(backup, node, generation, is_kept):
    owner = {"kind": "Device", "uid": "valve", "controller": True}
    saved = backup.objects[COUNTER]
    saved["metadata"] |= {"ownerReferences": [owner], "labels": {"pod-template-generation": "1"}}
    pod = later(saved, labels={"pod-template-generation": generation})
    pod["spec"]["nodeSelector"] = {"kubernetes.io/hostname": node}  # where a selector had placed the first
    rebind(backup, {"worker": [], node: [pod]})
    assert (backup.objects[COUNTER]["metadata"]["uid"] == "later") == is_kept


def test_a_pod_that_its_deployment_replaced_is_taken_over(backup):
    pod = backup.objects[COUNTER]
    pod["metadata"]["ownerReferences"] = [{"kind": "Deployment", "uid": "web", "controller": True}]
    running = [later(pod, name="counter-b"), later(pod, name="counter-c", uid="third")]
    notes = rebind(backup, {"tiny": running, "worker": None})
    assert list(backup.of_kind("Pod")) == [f"{COUNTER}-b"]
    assert "will be stopped: default/counter-c on tiny" in notes[2] and notes[1].endswith("state: worker")


def test_a_pod_that_was_scheduled_after_the_backup_is_bound(backup):
    running = deepcopy(backup.objects[COUNTER])
    del backup.objects[COUNTER]["spec"]["nodeName"]
    rebind(backup, {"worker": [running]})
    assert backup.objects[COUNTER] == running


def test_a_pod_with_another_module_is_not_taken_over(backup):
    before = deepcopy(backup.objects[COUNTER])
    notes = rebind(backup, {"worker": [later(before, annotations={"kube32.io/wasm-sha256": "0" * 64})]})
    assert backup.objects[COUNTER] == before
    assert (
        "will be stopped: default/counter" in notes[0] and "start without state: default/counter" in notes[1]
    )
