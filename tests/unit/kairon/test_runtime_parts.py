"""Parts of kairon-runtime that need no QEMU: command lines, seeds, limits, the guest agent's line."""

import asyncio
import io
import itertools
import json
import shutil
from pathlib import Path
from typing import Any

import pycdlib
import pytest
import yaml

from kairon.runtime import cgroups, disks, seed
from kairon.runtime.errors import BadRequest, NotOffered, VmmFault
from kairon.runtime.qemu.command import command
from kairon.runtime.qemu.guest import Agent
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.process import last_words
from kairon.runtime.records import Disk, Machine, mac_of, new
from kairon.runtime.request import CloudInit, Limits, VmRequest, read

pytestmark = pytest.mark.tier("medium")


def machine(folder: Path, **more: Any) -> Machine:
    """A record as the VMM leaves it."""
    body = {"name": "web", "volumes": [{"name": "data", "path": "/disks/a,b.img"}], "qga": {"enabled": True}}
    record = new(read(VmRequest, {**body, **more}), "qemu")
    record.hardware.accelerator, record.hardware.machine_type = "tcg", "pc-i440fx-7.2"
    record.hardware.cpu_model, record.hardware.uuid = "qemu64", "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"
    disk = Disk(name="own", kind="own", path=str(folder / "disk.qcow2"), format="qcow2")
    record.hardware.disks = [disk, Disk(name="data", kind="volume", path="/disks/a,b.img", format="raw")]
    return record


def devices(words: list[str], folder: Path) -> list[str]:
    """What the guest sees, in its order."""
    return [
        word.replace(str(folder), "")
        for option, word in itertools.pairwise(words)
        if option in ("-device", "-M", "-cpu", "-m", "-smp", "-vga")
    ]


def test_both_ends_of_a_migration_have_the_same_machine() -> None:
    source, target = Path("/var/a"), Path("/srv/b")
    here = command(machine(source), source, Host("10.0.0.1"))
    there = command(machine(target), target, Host("10.0.0.2"), incoming=True)
    assert devices(here, source) == devices(there, target)
    assert there[-3:] == ["-S", "-incoming", "defer"] and "-incoming" not in here


def test_what_was_added_to_a_machine_is_there_at_its_next_start(tmp_path: Path) -> None:
    record = machine(tmp_path, vcpus=1, max_vcpus=4, memory_mib=512, max_memory_mib=2048)
    record.hardware.plugged_vcpus, record.hardware.plugged_memory_mib = 1, [512]
    found = devices(command(record, tmp_path, Host()), tmp_path)
    assert json.loads(next(word for word in found if "x86_64-cpu" in word))["socket-id"] == 1
    assert "pc-dimm,id=dimm0,memdev=memory0" in found
    assert "size=524288K,slots=16,maxmem=2048M" in found


@pytest.mark.parametrize(
    ("accelerator", "max_vcpus", "is_single"),
    [("tcg", 3, True), ("tcg", 2, False), ("tcg", None, False), ("kvm", 3, False)],
)
def test_an_emulated_machine_with_cpu_hotplug_has_one_thread(tmp_path, accelerator, max_vcpus, is_single):
    record = machine(tmp_path, vcpus=2, max_vcpus=max_vcpus)
    record.hardware.accelerator = accelerator
    words = command(record, tmp_path, Host())
    assert ("thread=single" in words[words.index("-accel") + 1].split(",")) == is_single


def test_an_image_outside_the_nodes_folder_is_refused(tmp_path: Path) -> None:
    (tmp_path / "images").mkdir()
    (tmp_path / "secret").write_text("")
    (tmp_path / "images" / "link").symlink_to(tmp_path / "secret")
    host = Host(images=tmp_path / "images")
    for name in ("../secret", "/etc/passwd"):
        with pytest.raises(NotOffered, match="is outside the image directory"):
            host.image(name)
    with pytest.raises(NotOffered, match=rf"link is a symbolic link to {tmp_path}/secret, outside"):
        host.image("link")


async def test_of_a_disk_only_its_own_layer_is_copied_where_the_image_is_the_same(tmp_path: Path) -> None:
    if shutil.which("qemu-img") is None:
        pytest.skip("there is no qemu-img")
    for name in ("image", "same", "other"):
        (tmp_path / name).write_bytes(bytes(4096) if name != "other" else b"x" * 4096)
    disk = await disks.overlay("own", tmp_path / "image", tmp_path / "disk")
    assert await disks.again(disk, tmp_path / "same", tmp_path / "1") == "top"
    assert await disks.again(disk, tmp_path / "other", tmp_path / "2") == "full"
    assert await disks.again(disk, None, tmp_path / "3") == "full"


def test_a_machine_has_the_same_address_each_time_it_is_made() -> None:
    assert mac_of("web") == mac_of("web") != mac_of("other")
    assert mac_of("web").startswith("52:54:00:")


def test_cloud_init_finds_its_disk_by_label_and_what_was_asked_for_in_it(tmp_path: Path) -> None:
    wanted = {
        "hostname": "web-1",
        "user": "ann",
        "ssh_authorized_keys": ["ssh-ed25519 A"],
        "run_cmd": ["date"],
    }
    seed.write(tmp_path / "seed.iso", machine(tmp_path, cloud_init=wanted))
    disk = pycdlib.PyCdlib()
    disk.open(str(tmp_path / "seed.iso"))
    assert disk.pvd.volume_identifier.strip() == b"cidata"
    found = {}
    for name in ("user-data", "meta-data"):
        data = io.BytesIO()
        disk.get_file_from_iso_fp(data, joliet_path=f"/{name}")
        found[name] = data.getvalue().decode()
    disk.close()
    first, _, rest = found["user-data"].partition("\n")
    user = json.loads(rest)
    assert first == "#cloud-config" and user["hostname"] == "web-1" and user["runcmd"] == ["date"]
    assert user["users"][0]["name"] == "ann" and "packages" not in user
    assert json.loads(found["meta-data"])["local-hostname"] == "web-1"


def test_limits_are_written_where_the_kernel_looks_for_them(tmp_path: Path) -> None:
    group = tmp_path / "kairon" / "vm"
    group.mkdir(parents=True)
    for name in ("cgroup.procs", "cpu.max", "memory.max"):
        (group / name).write_text("")
    groups = cgroups.Groups(tmp_path)
    groups.limit("vm", 1, Limits(cpu_quota_percent=150))
    assert (group / "cpu.max").read_text() == "150000 100000"
    assert (group / "memory.max").read_text() == "max"
    with pytest.raises(NotOffered, match=r"this host's cgroups do not support pids\.max"):
        groups.limit("vm", 1, Limits(pids_max=10))
    with pytest.raises(NotOffered, match="does not have cgroup v2"):
        cgroups.Groups(None).limit("vm", 1, Limits(pids_max=10))


@pytest.mark.parametrize("text", ["", "a", "3-1", "-1", "1,,2", "0-99999999"])
def test_a_wrong_list_of_cores_is_refused(text: str) -> None:
    assert cgroups.parse("2-4,8") == {2, 3, 4, 8}
    with pytest.raises(BadRequest, match="is not a list of cores such as 2-5,8"):
        cgroups.parse(text)


async def test_answers_to_others_are_not_taken_for_ours(tmp_path: Path) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        number = json.loads((await reader.readline()).lstrip(b"\xff"))["arguments"]["id"]
        writer.write(b'{"return": "late"}\n\xff{"return": 1}\n\xff{"return": %d}\n' % number)
        order = json.loads(await reader.readline())
        if order["execute"] == "guest-ping":
            writer.write(b'{"return": {}}\n')
        elif order["execute"] == "guest-fsfreeze-freeze":
            writer.write(b'{"error": {"desc": "no file systems"}}\n')
        await writer.drain()
        await reader.read()
        writer.close()
        served.release()

    served = asyncio.Semaphore(0)

    server = await asyncio.start_unix_server(serve, tmp_path / "qga.sock")
    async with server:
        agent = Agent(tmp_path / "qga.sock")
        assert await agent.ask("guest-ping", {}, 60) == {}
        with pytest.raises(VmmFault, match="rejected guest-fsfreeze-freeze: no file systems"):
            await agent.ask("guest-fsfreeze-freeze", {}, 60)
        with pytest.raises(VmmFault, match=r"did not respond to guest-exec within 0\.01 s"):
            await agent.ask("guest-exec", {}, 0.01, 60)
        for _ in range(3):
            await served.acquire()


@pytest.mark.parametrize(
    ("said", "words"),
    [
        (
            '-device {"driver": "virtio-blk-pci", "drive": "disk-a"}: Failed to get "write" lock\n'
            "Is another process using the image [/claims/default.data.img]?",
            "another machine or process uses the disk /claims/default.data.img",
        ),
        (
            "-netdev user,id=net0,hostfwd=tcp:10.0.0.1:80-:80: "
            "Could not set up host forwarding rule 'tcp:10.0.0.1:80-:80'",
            "port 80/tcp at 10.0.0.1 is in use, or kairon-runtime is not allowed to bind it",
        ),
        ("Bus error", "Bus error"),
    ],
)
def test_qemus_last_words_are_plain_where_people_can_mend_it(tmp_path: Path, said: str, words: str) -> None:
    log = tmp_path / "qemu.log"
    log.write_text(f"qemu-system-x86_64: {said}\n")
    assert last_words(log) == words


@pytest.mark.parametrize("text", ["done \N{PARTY POPPER}", "é\x7f\x85\u2028\ufffe", "\\ud83c\\udf89"])
def test_cloud_init_reads_any_text_unchanged(tmp_path, text):
    wanted = {"run_cmd": [text], "write_files": [{"path": "/etc/motd", "content": text}]}
    seed.write(tmp_path / "seed.iso", machine(tmp_path, cloud_init=wanted))
    disk, data = pycdlib.PyCdlib(), io.BytesIO()
    disk.open(str(tmp_path / "seed.iso"))
    disk.get_file_from_iso_fp(data, joliet_path="/user-data")
    disk.close()
    read_back = yaml.safe_load(data.getvalue())  # cloud-init's loader is PyYAML's
    assert (read_back["runcmd"], read_back["write_files"][0]["content"]) == ([text], text)


def test_a_user_without_keys_has_no_empty_list_which_cloud_init_rejects():
    (user,) = seed.user_data(CloudInit(user="ann"))["users"]
    assert user["name"] == "ann" and "ssh_authorized_keys" not in user
