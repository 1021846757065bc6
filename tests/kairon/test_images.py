"""A local disk keeps the image that it was created on. QEMU runs here, but no guest boots."""

import os
import subprocess

import pytest

from tests.kairon.daemons import NAME
from tests.kairon.transfers import commit, content, send
from tests.support.waiting import poll

OLD, NEW = b"\1" * (1 << 20), b"\2" * (1 << 20)


@pytest.fixture
def image(pair):
    path = pair.folder / "images" / "os.img"
    path.write_bytes(OLD)
    yield path
    for file in path.parent.glob("*.img"):
        file.unlink()


def create(pair, name=NAME):
    body = {"name": name, "image": "os.img", "memory_mib": 16}
    return pair.source.ask("POST", "/vms", body, 201)["id"]


def halt(node, identity):
    node.ask("POST", f"/vms/{identity}/stop?timeout_seconds=0")


def rename_over(image):
    """The size and the modification time stay, as after `cp -p` of a reproducible build."""
    before, draft = image.stat(), image.with_name("draft")
    draft.write_bytes(NEW)
    os.utime(draft, ns=(before.st_atime_ns, before.st_mtime_ns))
    draft.replace(image)


def as_released(node, image):
    """Stops the daemon and leaves its halted machine as 0.3.0 stored it: directly on the image."""
    disk = node.machine()["disk"]
    node.stop()
    subprocess.run(["qemu-img", "rebase", "-u", "-b", image, "-F", "raw", disk], check=True)
    for copy in node.root.glob("vms/*/base-*"):
        copy.unlink()


@pytest.mark.parametrize("change", [rename_over, lambda image: image.write_bytes(NEW), os.unlink])
def test_a_disk_keeps_its_image_through_a_restore_and_a_restart(pair, image, change):
    identity = create(pair)
    pair.source.ask("POST", f"/vms/{identity}/snapshot", {"tag": "before"})
    change(image)
    pair.source.ask("POST", f"/vms/{identity}/restore-snapshot", {"tag": "before"})
    assert content(pair.source) == OLD
    halt(pair.source, identity)
    assert pair.source.ask("POST", f"/vms/{identity}/start")["status"] == "running"
    assert content(pair.source) == OLD


def test_machines_share_a_copy_that_goes_with_the_last_and_new_ones_get_the_new_image(pair, image):
    first, second = create(pair, "first"), create(pair, "second")
    assert len({copy.stat().st_ino for copy in pair.source.root.glob("vms/*/base-*")}) == 1
    rename_over(image)
    third = create(pair)
    pair.source.ask("DELETE", f"/vms/{first}", expected=204)
    assert (content(pair.source, "second"), content(pair.source)) == (OLD, NEW)
    for identity in (second, third):
        pair.source.ask("DELETE", f"/vms/{identity}", expected=204)
    assert list(pair.source.root.rglob("base-*")) == []


@pytest.mark.parametrize("replaced", ["before", "after"])
def test_a_halted_machine_migrates_with_its_image(pair, image, replaced):
    identity = create(pair)
    halt(pair.source, identity)
    if replaced == "before":
        rename_over(image)
    assert send(pair, identity)["phase"] == "completed"
    commit(pair)
    rename_over(image)
    pair.target.ask("POST", f"/vms/{pair.target.machine()['id']}/start")
    assert content(pair.target) == OLD


def test_a_released_machine_does_not_start_until_its_image_is_back_under_any_name(pair, image):
    identity = create(pair)
    halt(pair.source, identity)
    as_released(pair.source, image)
    rename_over(image)
    refusal = pair.source.start().ask("POST", f"/vms/{identity}/start", expected=501)["error"]
    assert "image os.img was replaced or removed" in refusal
    assert pair.source.machine()["hardware"]["disks"][0]["base"] in refusal
    image.with_name("found.img").write_bytes(OLD)
    pair.source.ask("POST", f"/vms/{identity}/start")
    image.with_name("found.img").unlink()
    assert content(pair.source) == OLD


def test_the_image_of_a_released_machine_is_copied_at_the_upgrade(pair, image):
    identity = create(pair)
    halt(pair.source, identity)
    as_released(pair.source, image)
    pair.source.start()
    poll("the image is copied", lambda: list(pair.source.root.glob("vms/*/base-*")))
    rename_over(image)
    pair.source.ask("POST", f"/vms/{identity}/start")
    assert content(pair.source) == OLD
