"""What would stop a live migration is found before one starts: by doctor, and by the controller."""

import shutil

import pytest
from kube32_build.system_packages import MissingPackages
from tests.unit.kairon.world import MemoryRuntime

from kairon.ctl.cluster import Cluster
from kairon.ctl.install import doctor
from kairon.kinds import certificates
from kairon.runtime.errors import NotOffered
from kairon.runtime.qemu import host, tls
from kairon.runtime.qemu.vmm import Qemu

pytestmark = pytest.mark.tier("medium")


HEALTHY = {
    "accelerator": "kvm",
    "cpuVendor": "AuthenticAMD",
    "missingCpuFeatures": {"Nehalem": ["vme"]},
    "machineTypes": ["pc-i440fx-7.2"],
    "address": "10.0.0.1",
    "certificate": {"authorities": ["1"]},
}


class Offering(MemoryRuntime):
    def __init__(self, **offers):
        super().__init__()
        self.offers = HEALTHY | offers

    async def capabilities(self):
        return await super().capabilities() | self.offers

    def put(self, request, status="running"):
        record = super().put(request, status)
        record["cpu_vendor"] = self.offers["cpuVendor"]
        record["hardware"] = {**record.get("hardware", {}), "cpu_model": "Nehalem"}
        return record


async def start(world, **runtimes):
    await world.control()
    for name, runtime in runtimes.items():
        world.runtimes[name] = runtime
        await world.node(name)


@pytest.mark.parametrize(
    ("offers", "line"),
    [
        ({}, ""),
        ({"accelerator": "tcg", "emulationReason": "no vme"}, "node b emulates its guests, which is slow: no vme"),
        ({"cpuVendor": "GenuineIntel"}, "CPU vendors (AuthenticAMD: a; GenuineIntel: b)"),
        ({"machineTypes": ["pc-i440fx-10.0", "pc-i440fx-7.2"]}, "type pc-i440fx-10.0 cannot migrate to a"),
        ({"missingCpuFeatures": {"Nehalem": ["popcnt", "vme"]}}, "node b lacks popcnt of CPU model Nehalem"),
        ({"missingCpuFeatures": None}, ""),
        ({"migration": []}, "WARNING  node b cannot live-migrate"),
        ({"address": "127.0.0.1"}, "WARNING  other hosts cannot migrate to b"),
        ({"certificate": {"problem": "expired"}}, "certificates of node b are unusable: expired"),
        ({"certificate": {"name": "a"}}, "node b are unusable: they were issued for node a"),
        ({"certificate": {"authorities": ["2"]}}, "BROKEN   the certificates of nodes a, b have no common CA"),
    ],
)  # fmt: skip
async def test_doctor_compares_the_nodes(world, capsys, offers, line):
    await start(world, a=Offering(), b=Offering(**offers))
    await doctor(Cluster(world.client, "default"))
    said = capsys.readouterr().out
    assert line in said and ("WARNING" in said or "BROKEN" in said) == bool(line)


@pytest.mark.parametrize(
    ("offers", "cause"),
    [
        ({"cpuVendor": "GenuineIntel"}, "CPU vendor AuthenticAMD"),
        ({"missingCpuFeatures": {"Nehalem": ["popcnt", "vme"]}}, "support popcnt of CPU model Nehalem"),
    ],
)
async def test_only_a_halted_machine_migrates_to_an_incompatible_cpu_with_its_disk(world, offers, cause):
    await start(world, a=Offering(), b=Offering(**offers))
    await world.machine("web", nodeName="a")
    assert (await world.reach("web", "Running"))["status"]["cpuVendor"] == "AuthenticAMD"
    await world.migrate("web", "move")
    assert cause in (await world.reach("move", "Blocked"))["status"]["message"]
    await world.change("web", powerState="Halted")
    await world.reach("move", "Starting")


@pytest.mark.parametrize(
    ("known", "wanted", "first"),
    [
        (("10.0", "7.2"), "", "7.2"),
        (("14.0", "13.2"), "", "14.0"),
        (("10.0", "9.2", "7.2"), "pc-i440fx-9.2", "9.2"),
    ],
)
def test_new_machines_get_a_type_that_every_supported_qemu_has(monkeypatch, known, wanted, first):
    monkeypatch.setattr(host, "machine_types", lambda: tuple(f"pc-i440fx-{one}" for one in known))
    assert Qemu(host.Host(accelerator="tcg", machine_type=wanted)).machine_types()[0] == f"pc-i440fx-{first}"
    with pytest.raises(NotOffered, match=f"--machine-type pc is not one of .*{first}"):
        Qemu(host.Host(accelerator="tcg", machine_type="pc")).machine_types()


@pytest.mark.tier("slow")
@pytest.mark.parametrize(
    ("fault", "problem"),
    [
        ("", ""),
        ("old", "expired"),
        ("key", "key does not belong"),
        ("ca", "issuer"),
        ("text", "PEM"),
        ("gone", "No such file"),
    ],
)
def test_unusable_certificates_are_described(tmp_path, monkeypatch, fault, problem):
    if shutil.which(host.PROGRAM) is None:
        raise MissingPackages(["qemu-system-x86"])
    authority = certificates.authority()
    if fault == "old":
        monkeypatch.setattr(certificates, "_YEARS", -1)
    own, other = (certificates.node(name, [], authority) for name in "ab")
    trusted = {"ca": certificates.authority()[0], "text": b"text"}.get(fault, authority[0])
    certificates.write((own[0], (other if fault == "key" else own)[1]), trusted, tmp_path)
    found = host.Certificates(*certificates.files_of(tmp_path, ()))
    if fault == "gone":
        found.key.unlink()
    described = tls.describe(found)
    assert problem in described["problem"] if fault else described["name"] == "a"
