"""Keeps a test from calling real hosts, or warns that it may: the field `unmocked` of test.yaml."""

from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from kube32.cli import _destinations, manifests
from kube32.cli.projects import _secrets
from kube32.cli.projects._wanted import Wanted
from kube32.cli.testing import world
from kube32.cli.testing._socket_steps import PeerScript
from kube32.cli.testing.plan import FAIL, FILE, Plan
from kube32.contract import NAMES
from kube32.formats._destinations import entries, parse
from kube32.formats.objects import annotation

_CHOICE = f'add "unmocked: fail" or "unmocked: call" to {FILE}'
_REMEDY = f"mock it in setup, or {_CHOICE}"
_PEER_REMEDY = f"script a peer for it in setup, or {_CHOICE}"


def warnings(plan: Plan, projects: Sequence[Wanted]) -> list[str]:
    """For the time before anything runs. They name a secret, and never quote it."""
    if plan.unmocked:
        return []
    return list(dict.fromkeys([*_warnings(plan, projects), *_socket_warnings(plan, projects)]))


def _warnings(plan: Plan, projects: Sequence[Wanted]) -> Iterator[str]:
    mocks = [step.action for step in plan.setup if isinstance(step.action, world.Mock)]
    mocked = {urlsplit(mock.url).hostname for mock in mocks}
    for wanted in filter(_destinations.may_call, projects):
        uses_real_secrets = plan.secrets is None and bool(wanted.secrets)
        advice = f"; it uses the real {_secrets.FILE} unless {FILE} has secrets" * uses_real_secrets
        for url, secret in sorted(_destinations.urls_of(wanted).items()):
            if (host := world._outside_host(url)) and host not in mocked:
                subject = f"in the secret {secret}" if secret else host
                yield f"the test may call the real host {subject}: {_REMEDY}{advice}"


def _socket_warnings(plan: Plan, projects: Sequence[Wanted]) -> Iterator[str]:
    peers = [step.action.target for step in plan.setup if isinstance(step.action, PeerScript)]
    for grant in filter(None, map(parse, _socket_grants(projects))):
        if not any(map(grant.covers, peers)):
            yield f"the test may connect to the real host {grant}: {_PEER_REMEDY}"


def _socket_grants(projects: Sequence[Wanted]) -> list[str]:
    pods = [manifests.pod_of(obj) for wanted in projects for obj in wanted.objects]
    return [entry for pod in pods if pod for entry in entries(annotation(pod, NAMES.ann_connect) or "")]


def verdict(plan: Plan, host: str) -> tuple[list[str], list[str]]:
    """The problems and the warnings for a pod's call of a host without a mock, or its socket to HOST:PORT."""
    if parse(host):
        problem = f"a pod tried to connect to {host}, which has no peer"
        warning = f"a pod connected to the real host {host}: {_PEER_REMEDY}"
    else:
        problem = f"a pod tried to call {host}, which has no mock"
        warning = f"a pod called the real host {host}: {_REMEDY}"
    if plan.unmocked == FAIL:
        return [problem], []
    return [], [] if plan.unmocked else [warning]


def needs_mocks(plan: Plan, projects: Sequence[Wanted]) -> bool:
    """Whether the test would call a real host against its own words, on a node that knows nothing of mocks."""
    has_mock = plan.first(lambda action: isinstance(action, world.Mock | PeerScript)) is not None
    may_call = any(map(_destinations.may_call, projects)) or bool(_socket_grants(projects))
    return has_mock or (plan.unmocked == FAIL and may_call)
