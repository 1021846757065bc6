"""A request to a Service whose pod is busy, then moves."""

import asyncio

import pytest

from kube32.contract import LIMITS
from kube32.proxy.forward import Forwarder, NoAnswer
from kube32.proxy.pods import NotDelivered, PodAnswer, PodRequest
from kube32.proxy.table import Endpoint, RouteTable, ServicePort

HOLD_MS = 50


class BusyThenMoving:
    """A pod that has the request in its queue for longer than requests are held, gives it back, and answers then."""

    asked = 0

    async def call(self, namespace: str, pod: str, request: PodRequest) -> PodAnswer:
        self.asked += 1
        if self.asked == 1:
            await asyncio.sleep(3 * HOLD_MS / 1000)
            raise NotDelivered("frozen", soon=True)
        return PodAnswer(200, [], b"moved")


async def test_time_in_a_pods_queue_does_not_count_as_held() -> None:
    port = ServicePort("default", "web", "", 80, 0, (Endpoint("web-1", "here"),))
    limits = LIMITS.replace(proxy_hold_ms=HOLD_MS, proxy_hold_retry_ms=1)
    pods = BusyThenMoving()
    forwarder = Forwarder("here", pods, pods, lambda: RouteTable((port,)), limits)
    answer = await forwarder.send("default", "web", 80, PodRequest("GET", "/", {}))
    assert (answer.status, answer.body) == (200, b"moved")


async def test_a_local_driver_is_reached_although_the_table_lists_no_endpoint() -> None:
    class Local:
        async def call(self, namespace: str, pod: str, request: PodRequest) -> PodAnswer:
            if pod != "pump-driver":
                raise NotDelivered("not here", elsewhere=True)
            return PodAnswer(200, [], b"pump")

    ports = [ServicePort("default", name, "", 80, 0, (), is_device=True) for name in ("pump", "far")]
    ports.append(ServicePort("other", "pump", "", 80, 0, ()))
    forwarder = Forwarder("here", Local(), Local(), lambda: RouteTable(tuple(ports)), LIMITS)
    assert (await forwarder.send("default", "pump", 80, PodRequest("GET", "/", {}))).body == b"pump"
    for namespace, service in (("default", "far"), ("other", "pump")):
        with pytest.raises(NoAnswer):
            await forwarder.send(namespace, service, 80, PodRequest("GET", "/", {}))
