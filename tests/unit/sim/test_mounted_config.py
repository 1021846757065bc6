"""A node in the control plane's process watches the ConfigMaps that its pods have mounted."""

import base64

import pytest
from tests.support.waiting import until
from tests.unit.kubelet.samples import READS_FILE
from tests.unit.kubelet.tools import wasm

from kube32.contract import NAMES


async def mount(world, pod, config_map):
    container = {
        "name": "main",
        "image": "wasm://inline/main",
        "volumeMounts": [{"name": "v", "mountPath": "/v"}],
    }
    volume = {"name": "v", "configMap": {"name": config_map, "optional": True}}
    metadata = {
        "name": pod,
        "annotations": {NAMES.ann_wasm_base64: base64.b64encode(wasm(READS_FILE)).decode()},
    }
    spec = {"nodeName": "one", "containers": [container], "volumes": [volume]}
    await world.client.create("Pod", {"metadata": metadata, "spec": spec}, "default")
    await world.ready("one", pod)


async def until_read(world, pod, wanted):
    async def reads():
        path = f"/api/v1/namespaces/default/pods/{pod}/proxy/?/v/note"
        async with await world.client.raw("GET", path) as response:
            return await response.read() == wanted

    await until(reads)


@pytest.mark.parametrize("world", [{"volume_refresh_ms": 10**9}], indirect=True)
async def test_each_change_reaches_the_pods_without_a_poll(world):
    await mount(world, "first", "conf")
    await mount(world, "second", "conf")
    await world.client.create("ConfigMap", {"metadata": {"name": "conf"}, "data": {"note": "a"}}, "default")
    await until_read(world, "first", b"a")
    await until_read(world, "second", b"a")

    await world.client.delete("Pod", "first", "default")
    await until(lambda: world.kubelets["one"].registry.worker("default", "first") is None)
    await world.client.patch("ConfigMap", "conf", {"data": {"note": "b"}}, "default")
    await until_read(world, "second", b"b")
    await world.client.delete("ConfigMap", "conf", "default")
    await until_read(world, "second", b"")

    await world.client.delete("Pod", "second", "default")
    await until(lambda: not world.kubelets["one"]._config_watches._watches)
