"""The cleanup after a scenario reports its first failure, which causes the later ones."""

from types import SimpleNamespace

import orjson
import pytest

from kube32.conformance.runner import run_scenario
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import Response, Session, Settings


@pytest.mark.parametrize(
    ("namespace_code", "reported"),
    [(200, "the removal of Namespace run-1"), (404, "node board to respond and to release")],
)
async def test_a_pod_that_stays_on_its_node(namespace_code, reported, tmp_path, monkeypatch):
    async def send(self, method, path, body=None, headers=None):
        code = namespace_code if path.endswith("/namespaces/run-1") else 200
        return Response(code, {}, [], orjson.dumps({"items": [], "pods": {"run-1/stuck": 0}}))

    async def no_steps(session):
        pass

    monkeypatch.setattr(Session, "send", send)
    node = SimpleNamespace(name="board", free_pods=1)
    side = SimpleNamespace(label="tested", schedulable=[node], reached=set(), nodes=[node], _record=None)
    result = await run_scenario(Scenario("a/b", no_steps), [side], Settings("run", tmp_path, 0, False), 1)
    (problem,) = result.problems
    assert f"cleanup of run-1: timed out waiting for {reported}" in problem
