"""Compressed and foreign images, disk sizes and UEFI variables, on QEMU. The guest is only a boot sector."""

import lzma
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from kube32_build.system_packages import MissingPackages

from tests.kairon.daemons import NAME
from tests.kairon.transfers import commit, content, send
from tests.support.waiting import poll

MIB = 1 << 20
# Prints "OK" on the serial port, and halts.
BOOT_CODE = bytes.fromhex("baf803b04feeb04beef4ebfd")
DISK = (BOOT_CODE.ljust(510, b"\0") + b"\x55\xaa").ljust(MIB, b"\0")


@pytest.fixture
def make(pair, tmp_path):
    """Runs a script that turns the file `raw` into the node's image `os`."""
    if not shutil.which("zstd") or not Path("/usr/share/OVMF").is_dir():
        raise MissingPackages(["ovmf", "zstd"])

    def run(script):
        (tmp_path / "raw").write_bytes(DISK)
        subprocess.run(["sh", "-ec", script], cwd=tmp_path, check=True)
        return (tmp_path / "os").replace(pair.folder / "images" / "os")

    return run


def create(node, name=NAME, expected=201, **more):
    return node.ask("POST", "/vms", {"name": name, "image": "os", "memory_mib": 16, **more}, expected)


def copies(node):
    return {copy.stat().st_ino for copy in node.root.rglob("base-*")}


@pytest.mark.parametrize(
    "script",
    [
        "xz <raw >os",
        "gzip <raw >os; echo signature >>os",
        "bzip2 <raw >os",
        "qemu-img convert -O qcow2 raw x; zstd <x >os",
        "qemu-img convert -O vmdk raw os",
        "qemu-img convert -O vmdk -o subformat=streamOptimized raw x; xz <x >os",
        "qemu-img convert -O vhdx raw os",
        "qemu-img convert -O vdi raw os",
        "qemu-img convert -O vpc raw os",
    ],
)
def test_an_image_boots_on_a_larger_disk(pair, make, script):
    make(script)
    machine = create(pair.source, disk_size_mib=2)
    log = Path(machine["log_path"])
    assert machine["warning"] is None
    assert content(pair.source) == DISK + bytes(MIB)
    poll("the guest prints", lambda: b"OK" in log.read_bytes())


@pytest.mark.parametrize(
    ("script", "cause"),
    [
        ("tar cf os raw", "is a tar archive"),
        ("tar cJf os raw", "is a tar archive"),
        ("python3 -m zipfile -c os raw", "is a zip archive"),
        ("xz <raw | gzip >os", "is compressed twice"),
        ("xz <raw | head -c 100 >os", "cannot be decompressed"),
        ("qemu-img convert -O qed raw os", "has the unsupported format qed"),
        ("printf vhdxfile >os", "is not a valid, self-contained vhdx"),
        ("qemu-img convert -O vmdk -o subformat=monolithicFlat raw os", "is not self-contained"),
        ("qemu-img create -qf vmdk os 0", "is not self-contained"),
        (
            "qemu-img create -qf vmdk x 1M; qemu-img create -qf vmdk -b $PWD/x -F vmdk os",
            "is not self-contained",
        ),
        ("qemu-img create -qf qcow2 -b $PWD/raw -F raw x; xz <x >os", "is not self-contained"),
        ("qemu-img create -qf qcow2 -o data_file=$PWD/y x 1M; xz <x >os", "is not self-contained"),
    ],
)
def test_an_unusable_image_is_refused_by_name(pair, make, script, cause):
    make(script)
    for _ in range(2):
        assert f"image os {cause}" in create(pair.source, expected=400)["error"]
    assert list(pair.source.root.glob("vms/*")) == [] and not copies(pair.source)


def truncated(options):
    return f"seq 400000 >>raw; qemu-img convert {options} raw x; head -c $(($(wc -c <x) * 2 / 3)) x >os"


@pytest.mark.parametrize("kind", ["qcow2", "qcow2 -c", "vmdk", "vdi"])
def test_a_truncated_image_is_refused(pair, make, kind):
    make(truncated(f"-O {kind}"))
    for _ in range(2):
        assert "image os is truncated" in create(pair.source, expected=400)["error"]
    assert list(pair.source.root.glob("vms/*")) == [] and not copies(pair.source)


@pytest.mark.parametrize("script", ["echo 404 >os", ": >os"])
def test_an_image_that_may_not_boot_is_named(pair, make, script):
    make(script)
    for name in (NAME, "second"):
        assert "image os has neither a boot signature" in create(pair.source, name)["warning"]


STREAM = "-O vmdk -o subformat=streamOptimized"
# Its metadata is whole, and one of its compressed blocks is not.
OVERWRITTEN = (
    f"seq 400000 >>raw; qemu-img convert {STREAM} raw os;"
    "dd if=/dev/zero of=os bs=1 count=64 seek=$(($(wc -c <os) / 2)) conv=notrunc"
)


@pytest.mark.parametrize(
    ("script", "cause"),
    [(OVERWRITTEN, "cannot be converted"), (truncated(STREAM), "is truncated")],
    ids=["overwritten", "truncated"],
)
async def test_a_failed_conversion_is_tried_once(make, tmp_path, monkeypatch, script, cause):
    from kairon.runtime import disks
    from kairon.runtime._conversion import Conversions
    from kairon.runtime.errors import BadRequest

    image = make(script)
    (folder := tmp_path / "vms/new").mkdir(parents=True)
    conversions = Conversions(64 * MIB)
    for _ in range(2):
        with pytest.raises(BadRequest, match=f"image os {cause}"):
            await conversions.base(image, "os", folder)
        monkeypatch.setattr(disks, "_img", None)


def test_an_efi_system_partition_in_an_mbr_selects_uefi(pair, make):
    make(": >os").write_bytes(((bytes(450) + b"\xef").ljust(510, b"\0") + b"\x55\xaa").ljust(MIB, b"\0"))
    assert create(pair.source, memory_mib=128)["hardware"]["disks"][0]["kind"] == "nvram"


def test_exported_variables_fill_the_store_of_a_new_machine(pair, make):
    make("cp raw os")
    uefi = {"firmware": "uefi", "memory_mib": 128}
    machine = create(pair.source, **uefi)
    path = f"/vms/{machine['id']}"
    pair.source.ask("GET", f"{path}/uefi-variables", expected=409)
    pair.source.ask("POST", f"{path}/stop?timeout_seconds=0")
    # OVMF does not use this block, which follows the variables.
    subprocess.run(
        ["qemu-io", "-c", "write -P 7 256k 4k", Path(machine["workspace"], "uefi.qcow2")], check=True
    )
    data = pair.source.ask("GET", f"{path}/uefi-variables")["data"]
    assert "damaged" in create(pair.target, expected=400, uefi_variables=data[:-8], **uefi)["error"]
    copy = create(pair.target, uefi_variables=data, **uefi)
    assert "uefi_variables" not in copy["request"]
    subprocess.run(
        ["qemu-io", "-rUc", "read -P 7 256k 4k", Path(copy["workspace"], "uefi.qcow2")], check=True
    )


def test_an_image_is_converted_once_and_its_copy_goes_with_the_last_machine(pair, make):
    image = make("truncate -s 3M raw; xz <raw >os")
    assert "at least 3Mi" in create(pair.source, expected=400, disk_size_mib=2)["error"]
    (converted,) = copies(pair.source)
    machines = [create(pair.source, name)["id"] for name in (NAME, "second")]
    assert copies(pair.source) == {converted}
    image.unlink()
    pair.source.ask("POST", f"/vms/{machines[0]}/stop?timeout_seconds=0")
    pair.source.ask("POST", f"/vms/{machines[0]}/start")
    assert content(pair.source) == DISK + bytes(2 * MIB)
    for identity in machines:
        pair.source.ask("DELETE", f"/vms/{identity}", expected=204)
    assert not copies(pair.source)


@pytest.mark.parametrize("target_has_it", [False, True])
def test_a_halted_machine_migrates_with_its_converted_image_and_its_variables(pair, make, target_has_it):
    make("xz <raw >os")
    if target_has_it:
        create(pair.target, "other")
    machine = create(pair.source, disk_size_mib=2, firmware="uefi", memory_mib=128)
    pair.source.ask("POST", f"/vms/{machine['id']}/stop?timeout_seconds=0")
    variables = Path(machine["workspace"], "uefi.qcow2")
    subprocess.run(["qemu-io", "-c", "write -P 7 64k 4k", variables], check=True)
    assert send(pair, machine["id"])["phase"] == "completed"
    commit(pair)
    arrived = Path(pair.target.machine()["workspace"])
    assert content(pair.target) == DISK + bytes(MIB)
    assert any(arrived.glob("base-*")) == target_has_it
    subprocess.run(["qemu-img", "compare", "-U", variables, arrived / variables.name], check=True)


def test_a_uefi_machine_restores_a_saved_state_and_migrates(pair, make):
    make("cp raw os")
    identity = create(pair.source, firmware="uefi", memory_mib=128)["id"]
    pair.source.ask("POST", f"/vms/{identity}/snapshot", {"tag": "first"})
    pair.source.ask("POST", f"/vms/{identity}/restore-snapshot", {"tag": "first"})
    assert send(pair, identity)["phase"] == "completed"
    commit(pair)
    assert pair.target.machine()["status"] == "running"


async def test_a_conversion_stops_at_the_size_limit_and_before_the_disk_is_full(
    kernel, tmp_path, monkeypatch
):
    from kairon.runtime._conversion import Conversions
    from kairon.runtime.errors import BadRequest, NoRoom

    image = tmp_path / "os"
    image.write_bytes(lzma.compress(b"x" * 8 * MIB, preset=0))
    folder = tmp_path / "vms" / "new"
    folder.mkdir(parents=True)
    with pytest.raises(BadRequest, match="--max-image-gib"):
        await Conversions(MIB).base(image, "os", folder)
    (draft,) = folder.iterdir()
    assert draft.stat().st_size <= MIB

    conversions = Conversions(8 * MIB)
    with monkeypatch.context() as patch:
        patch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=20 * MIB - draft.stat().st_size))
        with pytest.raises(NoRoom):
            await conversions.base(image, "os", folder)
    copy, _ = await conversions.base(image, "os", folder)
    assert copy.stat().st_size == 8 * MIB
