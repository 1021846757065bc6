"""The Machine that `kaironctl create` makes of its options."""

import pytest
from click.testing import CliRunner

from kairon.ctl import machines, main
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.tables import INSTANCE_TYPE, MACHINE

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
def spec_of(monkeypatch):
    made = []
    monkeypatch.setattr(main, "run", lambda target, verb: verb(None))
    monkeypatch.setattr(
        machines,
        "create",
        lambda cluster, name, new, wait: made.append(machines.manifest(name, "default", new)),
    )

    def create(line):
        CliRunner().invoke(main.main, f"create db {line}", catch_exceptions=False)
        return made.pop()["spec"]

    return create


def test_every_claim_is_attached_in_order(spec_of):
    assert spec_of("--claim b")["volumes"] == [{"name": "disk", "claimName": "b"}]
    assert spec_of("--claim b --claim a")["volumes"] == [
        {"name": "disk", "claimName": "b"},
        {"name": "disk-2", "claimName": "a"},
    ]


def test_a_claim_cannot_be_attached_twice(spec_of):
    with pytest.raises(CtlError, match="--claim a is given twice"):
        spec_of("--claim a --claim b --claim a")


def test_the_cpu_model_is_set(spec_of):
    assert spec_of("--image a --cpu-model x86-64-v3")["runtime"] == {"cpuModel": "x86-64-v3"}


@pytest.mark.parametrize(
    ("options", "resources"),
    [
        ("", None),
        ("--cpu 1", {"cpu": "1"}),
        ("--memory 1Gi --pin", {"memory": "1Gi", "cpuPinning": True}),
    ],
)
def test_explicit_options_override_the_instance_type(spec_of, options, resources):
    spec = spec_of(f"--image a --instance-type small {options}")
    assert (spec["instanceTypeName"], spec.get("resources")) == ("small", resources)


def test_an_override_is_validated(spec_of):
    with pytest.raises(CtlError, match="lots"):
        spec_of("--image a --instance-type small --memory lots")


async def test_overriding_both_sizes_keeps_the_rest_of_the_instance_type(world):
    spec = {"cpu": "1", "memory": "128Mi", "maxCpu": "4", "cpuPinning": True}
    kind = {"apiVersion": INSTANCE_TYPE.api_version, "kind": INSTANCE_TYPE.kind}
    await world.client.create(INSTANCE_TYPE, {**kind, "metadata": {"name": "t"}, "spec": spec}, "default")
    new = machines.NewMachine("a", "2", "1Gi", instance_type="t", overrides=["cpu", "memory"])
    await machines.create(Cluster(world.client, "default"), "db", new, 0)
    machine = await world.client.get(MACHINE, "db", "default")
    assert machine["spec"]["resources"] == spec | {"cpu": "2", "memory": "1Gi"}


async def test_every_claim_must_exist(world):
    await world.claim("boot")
    new = machines.NewMachine("", "1", "128Mi", claims=["boot", "typo"])
    with pytest.raises(CtlError, match="typo not found"):
        await machines.create(Cluster(world.client, "default"), "db", new, 0)
    assert await world.client.find(MACHINE, "db", "default") is None


def test_the_disk_size_and_the_firmware_are_set(spec_of):
    spec = spec_of("--image a --disk-size 20Gi --firmware uefi")
    assert (spec["image"], spec["runtime"]) == ({"path": "a", "diskSize": "20Gi"}, {"firmware": "uefi"})


@pytest.mark.parametrize(
    ("line", "cause"), [("--image a --disk-size 20", "20Gi"), ("--claim a --disk-size 1Gi", "needs --image")]
)
def test_an_unusable_disk_size_is_refused(spec_of, line, cause):
    with pytest.raises(CtlError, match=cause):
        spec_of(line)
