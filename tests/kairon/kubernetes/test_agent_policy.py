"""On Kubernetes, an agent's credential is valid only for the work of its own node."""

import asyncio
import base64
from contextlib import AsyncExitStack

import pytest
from kube32_build.rigs.kubernetes import Kubernetes

from kairon.controller.view import Settings, View
from kairon.controller.volume_grants import update_grants
from kairon.ctl.cluster import Cluster
from kairon.ctl.install import certificate, install
from kairon.kinds.tables import MACHINE
from kairon.kinds.volumes import PERSISTENT_VOLUME
from kube32.api.identity import pki
from kube32.client.api import ApiError
from kube32.client.connect import connect
from kube32.client.kinds import custom
from tests.conftest import own_port
from tests.patience import PATIENCE_S
from tests.unit.kairon import agent_rights
from tests.unit.kairon.agent_rights import CLAIM, annotated, create, is_refused, patch

pytestmark = pytest.mark.tier("slow")

ATTACHMENT = custom("storage.k8s.io", "v1", "VolumeAttachment", "volumeattachments", namespaced=False)


async def until(check):
    """The API server learns of new policies, roles and Secrets through watches."""
    async with asyncio.timeout(PATIENCE_S):
        while not (found := await check()):  # noqa: ASYNC110
            await asyncio.sleep(0.1)
    return found


async def fails_with(code, request):
    try:
        await request
    except ApiError as error:
        return error.code == code
    return False


async def grant_volumes(client):
    """Does the controller's part, without its other decisions."""
    view = View(client, Settings(), lambda: 0)
    watches = (view.claims, view.watches["Machine"])
    tasks = [asyncio.create_task(watch.run()) for watch in watches]
    try:
        await asyncio.gather(*(watch.synced.wait() for watch in watches))
        await update_grants(view)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)


def attach(client, name, node, volume):
    spec = {"attacher": "example.com", "nodeName": node, "source": {"persistentVolumeName": volume}}
    return create(client, ATTACHMENT, f"/{name}", spec=spec)


async def bind_volumes(admin):
    for node in "ab":
        spec = {
            "capacity": {"storage": "1Mi"},
            "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": "/none"},
        }
        await create(admin, PERSISTENT_VOLUME, f"/pv-{node}", spec=spec)
        await patch(admin, CLAIM, f"default/of-{node}", {"spec": {"volumeName": f"pv-{node}"}})
        await patch(admin, CLAIM, f"default/of-{node}", {"status": {"phase": "Bound"}})


async def test_agents_are_limited_to_their_nodes_and_released_credentials_are_revoked(tmp_path, capsys):
    async with AsyncExitStack() as stack:
        kubernetes = stack.enter_context(Kubernetes(tmp_path / "k", ports=own_port))
        key = kubernetes.folder / pki.SERVER_FILE
        kubernetes.start_controllers(
            "--controllers=serviceaccount-token", f"--service-account-private-key-file={key}"
        )

        def client_of(kubeconfig):
            client, _ = connect(kubeconfig)
            stack.push_async_callback(client.transport.close)
            return client

        admin = client_of(kubernetes.kubeconfig)
        cluster = Cluster(admin, "default", f"https://127.0.0.1:{kubernetes.port}")
        await install(cluster)
        await agent_rights.populate(admin)
        await bind_volumes(admin)

        async def token_in(name):
            return ((await admin.get("Secret", name, "kairon-system")).get("data") or {}).get("token")

        released = []
        for node in "ab":
            name = await agent_rights.shared_token(admin, node)
            token = base64.b64decode(await until(lambda name=name: token_in(name))).decode()
            released.append(client_of(kubernetes.write_kubeconfig(f"released-{node}", token)))
        await grant_volumes(released[0])  # the account `kairon` also runs the controller
        await certificate(cluster, "a", ["127.0.0.1"], tmp_path / "a")
        await install(cluster)
        said = capsys.readouterr().err
        assert "kaironctl certificate b" in said and "kaironctl certificate a" not in said

        agent = client_of(tmp_path / "a" / "kubeconfig")
        await until(lambda: is_refused(patch(agent, "Node", "/b", annotated("probe"))))
        await attach(admin, "kairon-b", "b", "pv-b")
        await attach(agent, "kairon-a", "a", "pv-a")
        assert await is_refused(attach(agent, "kairon-theft", "a", "pv-b"))
        assert await is_refused(attach(agent, "kairon-elsewhere", "b", "pv-a"))
        assert await is_refused(agent.delete(ATTACHMENT, "kairon-b"))
        await agent.delete(ATTACHMENT, "kairon-a")
        await agent_rights.check(agent)

        # Without any machine, the role must not turn into one that allows every volume.
        await patch(admin, MACHINE, "default/on-a", {"metadata": {"finalizers": None}})
        await admin.delete_collection(MACHINE, "default")
        await grant_volumes(admin)
        assert not (await admin.get("ClusterRole", "kairon-volumes")).get("rules")
        for client in released:
            await until(lambda client=client: fails_with(401, client.list(MACHINE)))
