"""The stored values in a backup: their format, what a newer backup carries over, and how a restore writes them."""

import zipfile
from dataclasses import replace

import orjson
import pytest
from tests.unit.backup.samples import BOARD, OF_FIRMWARE, OFFLINE, SIMULATOR, add

from kube32.backup import archive, carrying, flash_files, folder, plan
from kube32.backup.model import BackupError, Volume
from kube32.backup.options import Choices
from kube32.contract import NAMES
from kube32.model.output_levels import PinLevel, with_outputs_off
from kube32.model.state_records import StateRecord
from kube32.model.workloads import Workload

METER = StateRecord(Workload("default/devices/meter", "uid-meter"), 0, b"777")
LAMP = PinLevel(1, "uid-lamp", 40 << 1 | 1)
FILES = {
    "settings.json": b"{}",
    "a/K\u00fcche \\ 100%.csv": bytes(range(256)) * 5,
    "none": b"",
    "empty/": b"",
}


def volume(files=FILES):
    return Volume({path: len(data) for path, data in files.items()}, files.__getitem__)


def cluster(node=None):
    """Returns a backup with a meter, a lamp and a PVC, and with their values if `node` is given."""
    with archive.opened(OF_FIRMWARE) as found:
        modules = {digest: found.read_module(digest) for digest in found.module_sizes}
    backup = replace(found, read_module=modules.__getitem__)
    add(backup, "Device", "meter", spec={"driver": "pulse-meter"})
    add(backup, "Device", "lamp", spec={"driver": "light", "config": {"restore": True}})
    bound = {"annotations": {NAMES.ann_selected_node: node or "worker"}}
    add(backup, "PersistentVolumeClaim", "data", metadata=bound, spec={"volumeName": "v"})
    if node:
        backup.states[node], backup.levels[node], backup.volumes[node] = [METER], [LAMP], {"v": volume()}
    return backup


def written(backup, path):
    with path.open("wb") as file, archive.writing(file) as writer:
        writer.finish(backup)
    return str(path)


def test_values_are_read_as_they_were_written(tmp_path):
    backup = cluster("removed")
    backup.carried["removed"] = {"default/devices/meter": 5000}
    with archive.opened(written(backup, tmp_path / "file")) as found:
        assert (found.states, found.levels, found.carried) == (backup.states, backup.levels, backup.carried)
        read = found.volumes["removed"]["v"]
        assert read.sizes == volume().sizes
        assert all(read.read(path) == data for path, data in FILES.items() if path != "empty/")


def with_sizes(sizes):
    return {"volumes": {"worker": {"v": {"sizes": sizes}}}}


@pytest.mark.parametrize(
    ("values", "cause"),
    [
        *((with_sizes({path: 0}), "is invalid") for path in ("../x/", "/x/", "a//b/", "a/./", "", "a\0/")),
        (with_sizes({"none": 0, "none/b/": 0}), "is invalid"),
        (with_sizes({"none": 0, "none/": 0}), "is invalid"),
        (with_sizes({"none": "0"}), "is invalid"),
        (with_sizes({"settings.json": 3}), "has another size"),
        (with_sizes({"absent": 0}), "is incomplete"),
        ({"volumes": {"worker": {"..": {"sizes": {}}}}}, "is invalid"),
        ({"volumes": {"../x": {}}}, "not a valid node name"),
        ({"levels": {"worker": ["49 a 1"]}}, "is invalid"),
        ({"levels": []}, "missing or invalid"),
        ({"carried": {"worker": {"a": "b"}}}, "is invalid"),
        (None, "has no values.json"),
    ],
)
def test_invalid_values_are_refused(tmp_path, values, cause):
    with (
        zipfile.ZipFile(written(cluster("worker"), tmp_path / "good")) as old,
        zipfile.ZipFile(tmp_path / "bad", "w") as new,
    ):
        for name in set(old.namelist()) - {"values.json"}:
            new.writestr(name, old.read(name))
        if values:
            new.writestr("values.json", orjson.dumps(values))
    with pytest.raises(BackupError, match=cause), archive.opened(str(tmp_path / "bad")):
        pass


@pytest.mark.parametrize("is_unread", [True, False], ids=["unreachable", "erased or removed"])
def test_carried_values_keep_the_time_at_which_they_were_read(is_unread):
    backup = first = cluster("worker")
    for night in (1, 2):
        earlier, backup = backup, cluster()
        backup = replace(backup, source=replace(backup.source, created_ms=first.source.created_ms + night))
        carrying.carry_over(backup, earlier, ["worker"] * is_unread)
    assert (backup.states, backup.levels) == (first.states, first.levels)
    assert backup.volumes["worker"]["v"].sizes == volume().sizes
    assert [*backup.carried["worker"].values()] == [first.source.created_ms] * 3
    (line,) = carrying.ages(backup)
    assert line.endswith("default/devices/meter, the files of PVC default/data, the level of default/lamp")


def test_a_value_is_given_up_only_with_its_owner_or_for_its_copy():
    def carried(change):
        backup = cluster()
        change(backup)
        carrying.carry_over(backup, cluster("worker"), [])
        return "default/devices/meter" in backup.carried.get("worker", {})

    assert carried(lambda backup: backup.states.update(tiny=[replace(METER, value=b"0")]))
    assert not carried(lambda backup: backup.states.update(tiny=[replace(METER, value=b"0", generation=1)]))
    assert not carried(lambda backup: backup.states.update(worker=[replace(METER, value=b"778")]))
    assert not carried(lambda backup: backup.objects.clear())


@pytest.mark.parametrize("uid", ["uid-meter", "recreated"])
def test_a_value_that_a_node_has_lost_is_carried_over_unless_its_owner_was_removed(uid):
    backup = cluster()
    add(backup, "Device", "meter", metadata={"uid": uid})
    backup.states["worker"] = []
    carrying.carry_over(backup, cluster("worker"), [])
    assert backup.states["worker"] == [METER] * (uid == "uid-meter")


def test_files_that_a_program_has_deleted_are_not_carried_over():
    backup = cluster()
    backup.volumes["worker"] = {"v": volume({})}
    carrying.carry_over(backup, cluster("worker"), [])
    assert backup.volumes["worker"]["v"].sizes == {}


def test_only_the_levels_in_a_drivers_state_are_turned_off():
    own = b'{"a":1}\0out:features{"mode":"heat"}'
    on, off = (own + b"\0outkey1%c\0outkey3%c\0out%c" % numbers for numbers in ((1, 81, 201), (0, 80, 200)))
    assert with_outputs_off(replace(METER, value=on)).value == off
    assert with_outputs_off(replace(METER, value=own)).value == own
    program = StateRecord(Workload("default/deployments/app", "uid"), 0, on)
    assert with_outputs_off(program) == program


@pytest.mark.parametrize("outputs_on", [False, True])
def test_a_programs_number_of_a_pin_is_restored_only_on_request(outputs_on):
    backup = cluster("control")
    add(backup, "Deployment", "app")
    backup.levels["control"].append(number := PinLevel(2, "uid-app", 6))
    planned = plan.prepare(backup, SIMULATOR, Choices(offline=True, outputs_on=outputs_on))
    assert planned.levels == [[LAMP, number] if outputs_on else [LAMP.turned_off()]]
    assert any(note.endswith("is not given: default/app") for note in planned.notes) != outputs_on


def test_a_restore_keeps_a_volume_that_is_there_and_binds_the_pvc_to_the_new_name(tmp_path):
    backup = cluster("control")
    planned = plan.prepare(backup, replace(SIMULATOR, own_nodes=("other",)), OFFLINE)
    (claim,) = backup.of_kind("PersistentVolumeClaim").values()
    assert claim["metadata"]["annotations"][NAMES.ann_selected_node] == "other"
    folder.install(tmp_path / "data", planned, planned.files, tmp_path / "disk")
    place = tmp_path / "disk/kube32/volumes/v"
    assert (place / "empty").is_dir() and (place / "settings.json").read_bytes() == b"{}"
    (place / "settings.json").unlink()
    folder.install(tmp_path / "data", planned, planned.files, tmp_path / "disk")
    assert not (place / "settings.json").exists()


def test_volumes_are_added_to_a_flash_storage_without_changing_those_in_it():
    first = flash_files.with_volumes(flash_files.BLANK, {"v": volume()})
    assert flash_files.with_volumes(first, {"v": volume({"other": b""})}) is None
    before, after = map(flash_files._records, (first, flash_files.with_volumes(first, {"w": volume()})))
    assert before.items() < after.items()
    assert sum(key.startswith(b"B") for key in after) == 4


@pytest.mark.parametrize(
    ("image", "size", "cause"),
    [
        (flash_files.BLANK, 190_000, "bytes free"),
        (bytes(flash_files.PARTITION_BYTES), 1, "holds other data"),
        (b"", 1, "no usable storage partition"),
    ],
    ids=["full", "foreign", "absent"],
)
def test_files_that_a_board_cannot_store_are_left_out_only_on_request(image, size, cause):
    def prepare(choices):
        backup = cluster("control")
        backup.volumes["control"]["v"] = volume({"log": bytes(size)})
        return plan.prepare(backup, replace(BOARD, flash_storage=image), choices)

    with pytest.raises(BackupError, match=f"PVC default/data: .*{cause}.*add --partial"):
        prepare(OFFLINE)
    planned = prepare(Choices(offline=True, partial=True))
    assert planned.flash_storage is None and any("they are left out" in note for note in planned.notes)
