"""A whole bridge between two in-process API servers, on a fake clock. The tests act as Kubernetes' controllers."""

import asyncio
import copy

import pytest
from tests.unit.controllers.clock import Clock
from tests.unit.controllers.peers import Cell, Intercepted, eventually

from kube32.bridge import bridge
from kube32.client.api import ApiClient
from kube32.model.objects import is_true, name_of


class Pair:
    """`upstream` stands in for Kubernetes. The site has one node, whose pods run at once."""

    def __init__(self, upstream, site, folder):
        self.upstream, self.site, self.task = upstream, site, None
        self.ca = folder / "ca.pem"
        self.ca.write_text(upstream.server.cluster.credentials.ca_pem)
        self.uplink, self.downlink = (
            Intercepted(cell.server, cell.server.cluster.credentials.admin_token, asyncio.get_running_loop())
            for cell in (upstream, site)
        )

    async def start(self, ports=range(0), **more):
        options = bridge.Options("shed", "127.0.0.1", 0, "192.0.2.1", ports, (), None, self.ca, 4096, **more)
        started = asyncio.get_running_loop().create_future()
        clients = ApiClient(self.uplink), ApiClient(self.downlink)
        self.task = asyncio.create_task(bridge.run(*clients, options, started.set_result))
        await asyncio.wait([started, self.task], return_when=asyncio.FIRST_COMPLETED)
        if self.task.done():
            self.task.result()

    async def stop(self):
        if self.task is not None:
            self.task.cancel()
            await asyncio.gather(self.task, return_exceptions=True)

    async def create(self, name, controller="", node="shed", priority=None, **container):
        owner = {
            "apiVersion": "apps/v1",
            "kind": "ReplicaSet",
            "name": "r",
            "uid": controller,
            "controller": True,
        }
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": name,
                "namespace": "default",
                "ownerReferences": [owner] if controller else [],
            },
            "spec": {"nodeName": node, "containers": [{"name": "main", "image": "wasm://m", **container}]},
        }
        if priority is not None:
            pod["spec"]["priority"] = priority
        await self.upstream.client.create("Pod", pod)

    async def run(self, name, *arguments, **container):
        """Creates a pod and waits until it is Ready."""
        await self.create(name, *arguments, **container)
        await self.upstream.until(lambda: is_true(self.upstream.pod(name), "Ready"))

    async def remove(self, *names):
        for name in names:
            await self.upstream.client.delete("Pod", name, "default", grace_s=0)
            await self.upstream.until(lambda name=name: not self.upstream.pod(name)["metadata"])

    async def node(self):
        async def ready():
            found = await self.upstream.client.find("Node", "shed")
            return found and is_true(found, "Ready") and found

        return await eventually(ready)

    def copies(self):
        """The UIDs of the site's pods that are not being deleted, by name."""
        return {
            name_of(pod): pod["metadata"]["uid"]
            for pod in self.site.pods.items.values()
            if "deletionTimestamp" not in pod["metadata"]
        }

    async def end(self, name, phase, exit_code=None):
        """The site reports a final phase, and with `exit_code` the container's end."""
        pod = self.site.pod(name, "k8s-default")
        status = copy.deepcopy(pod["status"]) | {"phase": phase}
        if exit_code is not None:
            status["containerStatuses"][0] |= {
                "ready": False,
                "state": {"running": None, "terminated": {"exitCode": exit_code}},
            }
        await self.site.set_status(pod, status)


@pytest.fixture
async def pair(tmp_path):
    with Clock():
        for name in ("upstream", "site"):
            (tmp_path / name).mkdir()
        found = Pair(await Cell.make(tmp_path / "upstream"), await Cell.make(tmp_path / "site"), tmp_path)
        try:
            await found.site.add_node("a")
            await found.site.keep_alive("a")
            await found.site.push_module()
            await found.site.start()
            yield found
        finally:
            await found.stop()
            await found.site.close()
            await found.upstream.close()
