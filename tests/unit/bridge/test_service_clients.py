"""Who may use the port that the bridge opens for a Service."""

import asyncio
from contextlib import closing, suppress
from ipaddress import ip_network

import pytest
from tests.conftest import own_port
from tests.unit.controllers.peers import eventually

from kube32.client.api import ApiClient

pytestmark = pytest.mark.tier("medium")


NODE, POD, GATEWAY, STRANGER, OTHER_SITE = (f"127.0.{n}.1" for n in range(1, 6))


async def status(port, source):
    """The bridge responds with 400 to an admitted client, because the path is not forwarded. None: it is closed."""
    line = b""
    with suppress(ConnectionError):
        reader, writer = await asyncio.open_connection("127.0.0.1", port, local_addr=(source, 0))
        with closing(writer):
            writer.write(b"GET /../x HTTP/1.0\r\n\r\n")
            line = await reader.readline()
    return int(line.split()[1]) if line else None


async def becomes(port, source, expected):
    async def check():
        return await status(port, source) == expected

    await eventually(check)


async def told(pair, words):
    async def check():
        return any(words in event["message"] for event in (await pair.upstream.client.list("Event")).items)

    await eventually(check)


async def add_node(client, name, address, labels, **spec):
    await client.create("Node", {"metadata": {"name": name, "labels": labels}, "spec": spec})
    addresses = [{"type": "Hostname", "address": name}, {"type": "InternalIP", "address": address}]
    await client.patch("Node", name, {"status": {"addresses": addresses}}, subresource="status")


async def add_policy(client, name, app, **spec):
    spec = {"podSelector": {"matchLabels": {"app": app}}, **spec}
    await client.create("NetworkPolicy", {"metadata": {"name": name, "namespace": "default"}, "spec": spec})


@pytest.fixture
async def port(pair, monkeypatch):
    async def create(self, kind, obj, *arguments, **options):
        """The stand-in for Kubernetes computes its EndpointSlices, and stores none."""
        return obj if kind == "EndpointSlice" else await real(self, kind, obj, *arguments, **options)

    real, client, port = ApiClient.create, pair.upstream.client, own_port()
    monkeypatch.setattr(ApiClient, "create", create)
    await add_node(client, "worker", NODE, {}, podCIDRs=["127.0.2.0/24"])
    await add_node(client, "barn", OTHER_SITE, {"kube32.io/site": "barn"})
    await pair.start(range(port, port + 1), service_clients=(ip_network(GATEWAY),))
    await pair.run("web")
    await client.patch("Pod", "web", {"metadata": {"labels": {"app": "web"}}}, "default")
    spec = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
    await client.create("Service", {"metadata": {"name": "web", "namespace": "default"}, "spec": spec})
    await becomes(port, NODE, 400)
    return port


async def test_only_the_clusters_addresses_are_admitted(pair, port):
    found = [await status(port, source) for source in (POD, GATEWAY, STRANGER, OTHER_SITE)]
    assert found == [400, 400, 403, 403]
    await told(pair, f"--service-client {STRANGER}")
    await pair.upstream.client.delete("Node", "worker")
    await becomes(port, NODE, 403)


async def test_a_policy_that_restricts_ingress_closes_the_port(pair, port):
    client = pair.upstream.client
    await add_policy(client, "other", "other")
    await add_policy(client, "outgoing", "web", policyTypes=["Egress"])
    await add_policy(client, "limited", "web", ingress=[{"from": [{"podSelector": {}}]}])
    await becomes(port, NODE, None)
    await told(pair, "ingress rules of NetworkPolicy limited")
    await client.delete("NetworkPolicy", "limited", "default")
    await becomes(port, NODE, 400)
    await add_policy(client, "deny", "web")
    await becomes(port, NODE, None)
    await add_policy(client, "allow", "web", ingress=[{}])
    await becomes(port, NODE, 400)
