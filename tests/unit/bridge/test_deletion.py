"""What the bridge deletes, against mock API servers whose lists are empty or fail."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from kube32.bridge import translate
from kube32.bridge.clusters import Clusters
from kube32.bridge.configs import Configs
from kube32.bridge.pods import Pods
from kube32.client.api import ApiClient, ApiError
from kube32.client.http import HttpTransport
from kube32.client.queue import NotYet
from kube32.oci.cache import ModuleCache

pytestmark = pytest.mark.tier("medium")


POD = {
    "metadata": {"name": "web", "namespace": "default", "uid": "u"},
    "spec": {"containers": [{"name": "main", "image": "wasm://web"}]},
}
GONE = (404, {"kind": "Status", "reason": "NotFound", "details": {"name": "web", "kind": "pods"}})


@asynccontextmanager
async def bridged(answers):
    """Yields the clusters, with a copy of POD in the site, and the names that were deleted."""
    deleted = []

    async def handle(request):
        name = request.path.rpartition("/")[2]
        if request.method == "DELETE":
            deleted.append(name)
            return web.json_response({})
        return web.json_response(answers[name][1], status=answers[name][0])

    async with RawTestServer(handle) as server:
        client = ApiClient(HttpTransport(f"http://127.0.0.1:{server.port}"))
        clusters = Clusters("shed", client, client, ("kubernetes", "site"))
        clusters.site_pods.items["k8s-default", "web"] = translate.site_pod(POD, clusters.site_owner)
        try:
            yield clusters, deleted
        finally:
            await client.transport.close()


@pytest.mark.parametrize(
    ("pod", "cluster", "error"),
    [
        (GONE, "kubernetes", None),
        ((200, POD), "kubernetes", NotYet),
        ((500, {}), "kubernetes", ApiError),
        ((403, {}), "kubernetes", ApiError),
        ((404, "a load balancer's page"), "kubernetes", ApiError),
        (GONE, "another cluster", ConnectionError),
    ],
)
async def test_a_pod_that_no_list_shows_is_deleted_only_if_its_cluster_confirms(pod, cluster, error):
    answers = {"web": pod, "shed": (200, {}), "kube-system": (200, {"metadata": {"uid": cluster}})}
    async with bridged(answers) as (clusters, deleted):
        pods = Pods(clusters, None, Configs(clusters), "192.0.2.1")
        (outcome,) = await asyncio.gather(pods._reconcile(("default", "web")), return_exceptions=True)
    assert (outcome and type(outcome), deleted) == (error, [] if error else ["web"])


async def test_a_module_is_deleted_when_no_pod_is_pinned_to_it():
    modules = {"items": [{"metadata": {"name": f"oci-{digit * 24}"}} for digit in "12"]}
    async with bridged({"modules": (200, modules)}) as (clusters, deleted):
        clusters.copy_of(("default", "web"))["metadata"]["annotations"]["kube32.io/wasm-sha256"] = "1" * 64
        await ModuleCache(clusters.site_pods, clusters.site_owner, "oci", 100)._collect()
    assert deleted == [f"oci-{'2' * 24}"]
