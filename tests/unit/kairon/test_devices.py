"""PCI devices are resolved from ResourceSlices, on the node of the claim's allocation only."""

from types import SimpleNamespace

import pytest
from tests.unit.kairon.live import RUNTIME

from kairon.kinds.machine import Impossible
from kairon.kinds.tables import NAMES
from kairon.node.devices import Devices
from kube32.client.api import ApiClient

pytestmark = pytest.mark.tier("medium")


ADDRESS = "0000:3b:00.0"
BY_NAME = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["b"]}]}
BY_LABEL = {"matchExpressions": [{"key": "rack", "operator": "Gt", "values": ["1"]}]}


def slice_of(address, generation, driver="gpu"):
    device = {"name": "gpu-0", "attributes": {"resource.kubernetes.io/pciBusID": {"string": address}}}
    return {
        "spec": {
            "driver": driver,
            "nodeName": "b",
            "pool": {"name": "b", "generation": generation},
            "devices": [device],
        }
    }


@pytest.fixture
def allocation(monkeypatch):
    """kube32-sim has no resource.k8s.io."""
    found = {"devices": {"results": [{"driver": "gpu", "pool": "b", "device": "gpu-0"}]}}
    slices = [slice_of("01:00.0", 1), slice_of("02:00.0", 3, "nic"), slice_of(ADDRESS, 2)]

    def serve(verb, response):
        real = getattr(ApiClient, verb)

        async def call(client, kind, *arguments, **options):
            if getattr(kind, "group", "") == "resource.k8s.io":
                return response
            return await real(client, kind, *arguments, **options)

        monkeypatch.setattr(ApiClient, verb, call)

    serve("get", {"metadata": {"name": "gpu"}, "status": {"allocation": found}})
    serve("list", SimpleNamespace(items=slices))
    return found


@pytest.mark.parametrize("term", [BY_NAME, BY_LABEL])
async def test_a_machine_is_scheduled_to_its_device_and_stays_there(world, allocation, term):
    allocation["nodeSelector"] = {"nodeSelectorTerms": [term]}
    await world.control()
    for name, rack, cpu in (("a", "1", "64"), ("b", "2", "2")):
        await world.node(name, {"rack": rack, NAMES.label_vfio_devices: "gpu"}, cpu, vfio_allowed=(ADDRESS,))
    await world.machine("web", deviceClaims=[{"name": "gpu"}])
    await world.until(lambda: world.phase("web") in ("Running", "Error"))
    assert world.runtimes["b"].vms[RUNTIME]["request"]["vfio_devices"] == [ADDRESS]
    await world.migrate("web", "move", strategy="cold", discard=True)
    assert "did not have the machine's devices" in (await world.reach("move", "Blocked"))["status"]["message"]


@pytest.mark.parametrize(
    ("node", "change", "reason"),
    [
        ("a", {}, "not on node a"),
        ("b", {"nodeSelector": {"nodeSelectorTerms": [BY_LABEL]}}, "not on node b"),
        ("b", {}, f"{ADDRESS} .* not allowed on this node: add it to kairon-node --vfio-allow"),
        ("b", {"devices": {"results": [{"device": "gpu-9"}]}}, "gpu-9 .* has no attribute"),
    ],
)
async def test_the_node_checks_the_allocation_again(world, allocation, node, change, reason):
    allocation.update(change)
    await world.node(node)
    machine = await world.machine("web", nodeName=node, deviceClaims=[{"name": "gpu"}])
    with pytest.raises(Impossible, match=reason):
        await Devices(world.client, ()).addresses(machine)
