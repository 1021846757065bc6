"""Debian's QEMU 7.2 and 10, alone and together."""

import subprocess
import sys
from dataclasses import replace

import pytest
from cryptography import x509

from kairon.kinds import certificates
from tests.conftest import ROOT
from tests.kairon import qemu10
from tests.kairon.daemons import answers, shell
from tests.kairon.transfers import begin, commit, end, send
from tests.kairon.transfers import content as read_disk
from tests.support.waiting import poll

pytestmark = pytest.mark.tier("nightly")


@pytest.mark.parametrize("version", ["7.2", "10"])
def test_the_demo(kernel, version):
    environment = qemu10.environment() if version == "10" else None
    said = subprocess.check_output(["qemu-system-x86_64", "--version"], env=environment, text=True)
    assert f"version {version}." in said
    subprocess.run([sys.executable, ROOT / "examples" / "vm_demo.py"], env=environment, check=True)


def issue_as_released(pair, monkeypatch):
    """Until 0.3.0 the key usage was critical, and lacked key encipherment."""
    add = x509.CertificateBuilder.add_extension
    monkeypatch.setattr(
        x509.CertificateBuilder,
        "add_extension",
        lambda self, value, critical: add(self, value, critical or isinstance(value, x509.KeyUsage)),
    )
    authority = certificates.authority()
    for node in (pair.source, pair.target):
        issued = certificates.node(node.name, [node.address], authority)
        certificates.write(issued, authority[0], pair.folder / node.name)


@pytest.fixture
def mixed(pair, monkeypatch):
    """The source has QEMU 10, and both nodes have certificates of an earlier release."""
    issue_as_released(pair, monkeypatch)
    if pair.source.environment is None:
        pair.source.stop()
        pair.source.environment = qemu10.environment()
        pair.source.start()
    assert "pc-i440fx-10.0" in pair.source.ask("GET", "/runtime/capabilities")["machineTypes"]
    return pair


def test_a_machine_that_was_created_on_qemu_10_migrates_to_7_and_back(mixed):
    """Only its firmware runs. It has a local disk and a hot-plugged CPU."""
    content = b"\1" * (1 << 20)
    (mixed.folder / "images" / "os.img").write_bytes(content)
    body = mixed.body(kernel="", image="os.img", volumes=[], memory_mib=16, max_vcpus=2)
    identity = mixed.source.ask("POST", "/vms", body, 201)["id"]
    mixed.source.ask("POST", f"/vms/{identity}/hotplug/cpu", {"add_vcpus": 1})
    (mixed.folder / "images" / "os.img").unlink()  # so that the whole disk is copied
    for way, channels in ((mixed, 0), (replace(mixed, source=mixed.target, target=mixed.source), 2)):
        state = end(way, begin(way, identity, multifdChannels=channels))
        assert state["phase"] == "completed", state
        commit(way)
        way.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
        identity = way.target.machine()["id"]
        assert way.target.machine()["status"] == "running" and read_disk(way.target) == content


def test_a_linux_guest_that_was_created_on_qemu_10_migrates_to_7_and_back(mixed):
    (mixed.folder / "images" / "empty.img").write_bytes(bytes(32 << 20))
    body = mixed.body(image="empty.img", volumes=[], max_vcpus=2, max_memory_mib=512)
    identity = mixed.source.ask("POST", "/vms", body, 201)["id"]
    poll("it writes", lambda: answers(mixed.source.address, mixed.port)[2] > 2)
    mixed.source.ask("POST", f"/vms/{identity}/hotplug/cpu", {"add_vcpus": 1})
    mixed.source.ask("POST", f"/vms/{identity}/hotplug/memory", {"add_memory_mib": 128})
    boot = shell(mixed.source, "cat /proc/sys/kernel/random/boot_id")
    for way, channels in ((mixed, 0), (replace(mixed, source=mixed.target, target=mixed.source), 2)):
        before = answers(way.source.address, way.port)[2]
        state = end(way, begin(way, identity, multifdChannels=channels))
        assert state["phase"] == "completed", state
        commit(way)
        way.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
        identity = way.target.machine()["id"]
        poll(
            "it writes there",
            lambda way=way, before=before: answers(way.target.address, way.port)[2] > before,
        )
        said = shell(way.target, "cat /proc/sys/kernel/random/boot_id; count --check /data/count.db")
        assert boot in said and "consistent after" in said


def test_qemu_10_still_verifies_its_peer(mixed):
    identity = mixed.source.ask("POST", "/vms", mixed.body(volumes=[]), 201)["id"]
    foreign = certificates.authority()
    issued = certificates.node(mixed.target.name, [mixed.target.address], foreign)
    certificates.write(issued, foreign[0], mixed.folder / mixed.target.name)
    state = send(mixed, identity)
    assert state["phase"] == "failed" and "certificate" in state["message"].lower(), state


def test_a_new_certificate_passes_the_check_of_qemu_10(tmp_path):
    authority = certificates.authority()
    files = zip(
        ("ca-cert", "client-cert", "client-key"),
        (authority[0], *certificates.node("a", [], authority)),
        strict=True,
    )
    for name, content in files:
        (tmp_path / f"{name}.pem").write_bytes(content)
    loaded = f"tls-creds-x509,id=tls,dir={tmp_path},endpoint=client,sanity-check=on"
    command = ["qemu-system-x86_64", "-M", "none", "-display", "none", "-object", loaded, "-monitor", "stdio"]
    subprocess.run(command, input=b"quit\n", env=qemu10.environment(), check=True)
