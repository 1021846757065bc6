"""What Services and Ingresses say when no request can come to them: taken NodePorts, no listener, a class of nobody."""

import asyncio
from typing import Any

import pytest
from tests.unit.controllers.peers import Cell, Obj, eventually

from kube32.contract import NAMES

pytestmark = pytest.mark.tier("medium")


TAKEN = {"taken": {"30080": "Address already in use"}}
OPEN = {"open": [30080]}


async def service(cell: Cell) -> None:
    ports = [{"port": 80, "nodePort": 30080}]
    spec = {"type": "NodePort", "selector": {"app": "web"}, "ports": ports}
    meta = {"name": "web", "namespace": "default"}
    await cell.client.create(
        "Service", {"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}
    )


async def at(cell: Cell, address: str, **ports: Obj) -> None:
    """Nodes at one address, and what they say of their ports."""
    for name, said in ports.items():
        cell.kubelets.nodes[name].node_ports = said
        status = {"status": {"addresses": [{"type": "InternalIP", "address": address}]}}
        await cell.client.patch("Node", name, status, subresource="status")


async def told(cell: Cell, name: str, reason: str) -> str:
    """The message of the first event with this reason."""

    async def look() -> str:
        return next((message for found, message in await cell.reasons(name) if found == reason), "")

    message: str = await eventually(look)
    return message


async def state(cell: Cell) -> tuple[str, str] | None:
    found = (await cell.client.get("Service", "web", "default"))["status"].get("conditions")
    return (found[0]["status"], found[0]["message"]) if found else None


async def test_a_node_port_of_another_program_is_said_and_so_is_its_return(cell: Cell) -> None:
    await at(cell, "10.0.0.1", a=TAKEN, b=TAKEN)
    await at(cell, "10.0.0.2", c=OPEN)
    await cell.start()
    await service(cell)
    message = await told(cell, "web", "NodePortTaken")
    assert message.startswith("another program listens on port 30080 of 10.0.0.1 ")
    assert await state(cell) == ("False", message)
    # The program has ended, and the first node to try has the port.
    cell.kubelets.nodes["b"].node_ports = OPEN
    message = await told(cell, "web", "NodePortOpen")
    assert "port 30080 of 10.0.0.1 now forwards to this Service" in message
    assert await state(cell) == ("True", message)


async def test_an_outdated_node_port_condition_is_corrected(cell: Cell) -> None:
    """The controller may see its own write only after the port has become free."""
    await at(cell, "10.0.0.1", a=TAKEN)
    await at(cell, "10.0.0.2", b={}, c={})
    await cell.start()
    await service(cell)
    await told(cell, "web", "NodePortTaken")
    outdated = {"status": (await cell.client.get("Service", "web", "default"))["status"]}
    cell.kubelets.nodes["a"].node_ports = OPEN
    message = await told(cell, "web", "NodePortOpen")
    await cell.client.patch("Service", "web", outdated, "default", subresource="status")

    async def is_open() -> bool:
        return await state(cell) == ("True", message)

    await eventually(is_open)


async def test_a_node_port_that_a_neighbour_has_is_not_taken(cell: Cell) -> None:
    """Nodes on one computer share its address."""
    await at(cell, "127.0.0.1", a=OPEN, b=TAKEN, c={})
    await cell.start()
    await service(cell)
    await ingress(cell, "marker")
    await told(cell, "marker", "NoListener")
    assert await state(cell) is None and await cell.reasons("web") == []


async def ingress(cell: Cell, name: str, **spec: Any) -> None:
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    meta = {"name": name, "namespace": "default"}
    body = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": meta}
    await cell.client.create("Ingress", {**body, "spec": {"defaultBackend": backend, **spec}})


async def test_an_ingress_that_nobody_serves_says_why(cell: Cell) -> None:
    await cell.start()
    await ingress(cell, "web")
    await ingress(cell, "other", ingressClassName="nginx")
    assert "--ingress HOST:PORT" in await told(cell, "web", "NoListener")
    assert 'serves the class "nginx"' in await told(cell, "other", "UnknownClass")
    await cell.client.patch("Node", "a", {"metadata": {"annotations": {NAMES.ann_ingress: "127.0.0.1:8080"}}})

    async def address() -> Any:
        found = await cell.client.get("Ingress", "web", "default")
        return (found["status"].get("loadBalancer") or {}).get("ingress")

    assert (await eventually(address))[0]["ip"] == "127.0.0.1"


async def test_a_table_that_changes_back_while_a_node_takes_another_reaches_it_at_once(cell: Cell) -> None:
    """As when a pod ends and is ready again: the node would send nobody there until the next regular table."""
    took: list[int] = []
    arrived, go_on = asyncio.Event(), asyncio.Event()

    async def take(table: Obj) -> None:
        ports = sum(service["name"] == "web" for service in table["services"])
        if ports:
            arrived.set()
            await go_on.wait()
        took.append(ports)

    cell.kubelets.nodes["a"].on_routes = take
    await cell.start()
    await eventually(lambda: took)
    await service(cell)
    await arrived.wait()
    await cell.client.delete("Service", "web", "default")
    await asyncio.sleep(1)
    go_on.set()
    await asyncio.sleep(1)
    assert took[-2:] == [1, 0]
