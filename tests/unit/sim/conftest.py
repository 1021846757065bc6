"""The cluster of world.py."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest
from tests.unit.sim.world import World

from kube32.api.cluster import Cluster
from kube32.api.identity.credentials import Credentials
from kube32.api.server import ApiServer
from kube32.client.api import ApiClient
from kube32.contract import limits_for
from kube32.controllers.manager import Controllers
from kube32.kubelet.kubelet import Kubelet
from kube32.kubelet.node.status import NodeOptions
from kube32.sim.inprocess import InProcessTransport
from kube32.store import Store
from kube32.wasm import Engine


@pytest.fixture
async def world(tmp_path: Path, request: pytest.FixtureRequest) -> AsyncIterator[World]:
    """An indirect parameter gives limits to change."""
    limits = limits_for("laptop").replace(interp_mops_ms=1, **getattr(request, "param", {}))
    loop = asyncio.get_running_loop()
    credentials = Credentials.create(tmp_path / "pki", limits, advertise=[])
    async with AsyncExitStack() as stack:
        cluster = Cluster.open(Store(limits), credentials, tmp_path, limits)
        stack.push_async_callback(cluster.kubelets.close)
        server = ApiServer(cluster)
        await server.start()
        stack.push_async_callback(server.close)
        stack.callback(cluster.hub.close)

        def client(token: str) -> ApiClient:
            return ApiClient(InProcessTransport(server, token, loop))

        controllers = Controllers(client(credentials.controller_token), limits, credentials.ca_pem)
        await controllers.start()
        stack.push_async_callback(controllers.stop)
        engine = Engine(limits)
        stack.callback(engine.close)
        kubelets = {}
        for name in ("one", "two"):
            own = credentials.local_node_credentials(name)
            kubelets[name] = kubelet = _kubelet(name, tmp_path / name, own, client, engine)
            await kubelet.start()
            stack.push_async_callback(kubelet.stop)
        for kubelet in kubelets.values():
            await kubelet.ready.wait()
        yield World(client(credentials.admin_token), kubelets)


def _kubelet(name: str, directory: Path, own: Any, client: Any, engine: Engine) -> Kubelet:
    return Kubelet(
        name=name,
        client=client(own.token),
        lease_transport=lambda: client(own.token).transport,
        engine=engine,
        limits=engine.limits,
        data_dir=directory,
        credentials=own,
        host="127.0.0.1",
        port=0,
        options=NodeOptions(memory_bytes=1 << 30, cpu_millis=2000, pods=110),
    )
