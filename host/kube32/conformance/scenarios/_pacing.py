"""Decisions that change only when, or in which order, something happens. Times are only lower bounds."""

import time
from itertools import pairwise

from kube32.conformance import pods
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.mqtt_errors import _driver
from kube32.conformance.scenarios.rollouts import _create
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import active_pods, set_exited

# For the difference between a node's clock and this computer's.
_TOLERANCE = 0.8


async def _expect_back_off(s: Session, failures: int, initial_ms: int) -> None:
    """These failures must cause one delay, and then one of twice its length."""
    (pod,) = await active_pods(s, "web", 1)
    began = time.monotonic()
    for _ in range(failures):
        await set_exited(s, pod, 1)
        (pod,) = await active_pods(s, "web", 1)
    taken_ms = 1000 * (time.monotonic() - began)
    s.expect(f"{failures} replacements take {3 * initial_ms} ms", taken_ms >= _TOLERANCE * 3 * initial_ms)


@scenario("Deployment")
async def deployment_back_off(s: Session) -> None:
    """Each failed pod doubles the delay of its replacement."""
    await _create(s, "Deployment", replicas=1)
    await _expect_back_off(s, 2, s.side.limits.deployment_backoff_initial_ms)


@scenario("DaemonSet")
async def daemon_back_off(s: Session) -> None:
    """Only the first failed pod is replaced at once."""
    await _create(s, "DaemonSet", {"affinity": pods.on_nodes(s.nodes[0])})
    await _expect_back_off(s, 3, s.side.limits.daemon_backoff_initial_ms)


@scenario("Service", "Service/proxy", pods=1)
async def round_robin(s: Session) -> None:
    """The API server's proxy alternates between a Service's pods, also across edits of the Service."""
    for name in ("a", "b"):
        await pods.run_pod(s, name, container={"image": await pods.uploaded(s, name, _driver({}, name))})
    await s.create("Service", "web", spec={"selector": {"conformance": s.namespace}, "ports": [{"port": 80}]})
    await s.wait("Endpoints", "web", "to have both pods", lambda found: found["subsets"][0]["addresses"][1])
    names = []
    for number in range(4):
        names.append(await s.call("GET", s.path("Service", "web", "proxy/")))
        await s.patch("Service", "web", metadata={"labels": {"edit": str(number)}})
    s.expect(f"the responses alternate: {names}", all(one != other for one, other in pairwise(names)))
