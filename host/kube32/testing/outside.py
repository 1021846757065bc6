"""Keeps a test from calling real hosts, unless test.yaml has `unmocked: call`."""

from collections.abc import Sequence

from kube32.contract import NAMES
from kube32.model.destinations import entries, parse
from kube32.model.objects import annotation
from kube32.project import destinations, manifests
from kube32.project.wanted import Wanted
from kube32.testing.plan import CALL, FAIL, FILE, Plan
from kube32.testing.steps.mock import AddMock
from kube32.testing.steps.peer import ScriptPeer


def problem_with(host: str, file: str = FILE) -> str:
    """For a pod's refused call of a host without a mock, or its refused socket to HOST:PORT.

    `file` is the name of the test file, or "" for a test in virtual time, which cannot call real hosts.
    """
    choice = f', or add "unmocked: {CALL}" to {file} to reach the real host' if file else ""
    if parse(host):
        return f"a pod tried to connect to {host}, which has no peer; script one in setup{choice}"
    return f"a pod tried to call {host}, which has no mock; mock it in setup{choice}"


def _socket_grants(projects: Sequence[Wanted]) -> list[str]:
    pods = [manifests.pod_of(obj) for wanted in projects for obj in wanted.objects]
    return [entry for pod in pods if pod for entry in entries(annotation(pod, NAMES.ann_connect) or "")]


def needs_mocks(plan: Plan, projects: Sequence[Wanted]) -> bool:
    """Whether the test would call a real host against its own words, on a node that knows nothing of mocks."""
    has_mock = plan.has(AddMock) or plan.has(ScriptPeer)
    may_call = any(map(destinations.may_call, projects)) or bool(_socket_grants(projects))
    return has_mock or (plan.unmocked == FAIL and may_call)
