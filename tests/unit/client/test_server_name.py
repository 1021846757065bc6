"""A node's serving certificate does not pass as the API server's, even one that lists its address, as in 0.9.0."""

import json
import ssl
from contextlib import asynccontextmanager

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from kube32.api.identity import pki
from kube32.client.cluster import Target, connected
from kube32.client.kubeconfig import load_kubeconfig, render_kubeconfig
from kube32.conformance._certificates import authority as other_authority
from kube32.console.errors import UserError
from kube32.contract import LIMITS


@pytest.fixture
def authority(tmp_path):
    return pki.Authority.open(tmp_path, LIMITS)


@asynccontextmanager
async def serving(pair, folder):
    """Yields the server's URL, and the credentials that it has received."""
    received = []

    async def respond(request):
        received.append(request.headers.get("Authorization"))
        return web.json_response({})

    pki.write_pair(folder / "serving.pem", pair)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "serving.pem")
    app = web.Application()
    app.router.add_get("/{tail:.*}", respond)
    server = TestServer(app, scheme="https")
    await server.start_server(ssl=context)
    try:
        yield f"https://127.0.0.1:{server.port}", received
    finally:
        await server.close()


def rendered(ca_pem, url="https://127.0.0.1:6443"):
    return json.loads(render_kubeconfig(url, ca_pem, "admin", "secret", "lab", for_people=False))


def without_server_name(folder, ca_pem, url="https://127.0.0.1:6443"):
    """Writes a kubeconfig in the form of 0.9.0."""
    config = rendered(ca_pem, url)
    config["clusters"][0]["cluster"].pop("tls-server-name", None)
    (folder / "config").write_text(json.dumps(config))
    return folder / "config"


async def get_node(kubeconfig):
    await connected(Target(kubeconfig, "", ""), lambda cluster: cluster.client.get("Node", "a"))


async def test_a_node_with_the_servers_address_gets_no_token(authority, tmp_path):
    names = ["127.0.0.1", "kubernetes.node.kube32"]
    node = authority.make("system:node:kubernetes", ("system:nodes",), names=names, server=True)
    async with serving(node, tmp_path) as (url, received):
        with pytest.raises((UserError, OSError), match="certificate"):
            await get_node(without_server_name(tmp_path, authority.cert_pem, url))
    assert received == []


async def test_a_user_with_the_servers_name_gets_no_token(authority, tmp_path):
    async with serving(authority.make("kubernetes"), tmp_path) as (url, received):
        with pytest.raises((UserError, OSError), match="certificate"):
            await get_node(without_server_name(tmp_path, authority.cert_pem, url))
    assert received == []


async def test_the_api_server_is_trusted_at_any_address(authority, tmp_path):
    async with serving(authority.server_pair(tmp_path, ["kubernetes"]), tmp_path) as (url, received):
        await get_node(without_server_name(tmp_path, authority.cert_pem, url))
    assert received == ["Bearer secret"]


def test_a_new_kubeconfig_has_the_name_for_other_clients(authority):
    assert rendered(authority.cert_pem)["clusters"][0]["cluster"]["tls-server-name"] == "kubernetes"


def test_another_kubernetes_is_verified_by_its_address(tmp_path):
    ca_pem = other_authority("k3s-server-ca").pem
    assert "tls-server-name" not in rendered(ca_pem)["clusters"][0]["cluster"]
    assert load_kubeconfig(without_server_name(tmp_path, ca_pem)).server_hostname is None
