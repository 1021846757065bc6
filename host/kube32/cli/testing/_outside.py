"""Keeps a test from calling real hosts, or warns that it may: the field `unmocked` of test.yaml."""

from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from kube32.cli import _destinations
from kube32.cli.projects import _secrets
from kube32.cli.projects._wanted import Wanted
from kube32.cli.testing import world
from kube32.cli.testing.plan import FAIL, FILE, Plan

_REMEDY = f'mock it in setup, or add "unmocked: fail" or "unmocked: call" to {FILE}'


def warnings(plan: Plan, projects: Sequence[Wanted]) -> list[str]:
    """For the time before anything runs. They name a secret, and never quote it."""
    return [] if plan.unmocked else list(dict.fromkeys(_warnings(plan, projects)))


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


def verdict(plan: Plan, host: str) -> tuple[list[str], list[str]]:
    """The problems and the warnings for a pod's call of a host without a mock."""
    if plan.unmocked == FAIL:
        return [f"a pod tried to call {host}, which has no mock"], []
    return [], [] if plan.unmocked else [f"a pod called the real host {host}: {_REMEDY}"]


def needs_mocks(plan: Plan, projects: Sequence[Wanted]) -> bool:
    """Whether the test would call a real host against its own words, on a node that knows nothing of mocks."""
    has_mock = plan.first(lambda action: isinstance(action, world.Mock)) is not None
    return has_mock or (plan.unmocked == FAIL and any(map(_destinations.may_call, projects)))
