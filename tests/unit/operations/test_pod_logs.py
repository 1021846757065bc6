"""`kube32-cli dev` prints what each run of a container has said, however soon the run has ended."""

import asyncio
from collections.abc import Mapping

import pytest
from tests.patience import PATIENCE_S
from tests.unit.client.scripted import Answer, Obj, listed

from kube32.client.api import ApiClient
from kube32.client.cluster import Cluster
from kube32.client.transport import Body, ClientResponse, Query, Transport
from kube32.operations.pod_logs import PodLogs


class Restarting(Transport):
    """A pod whose container is in its `run`th run."""

    run = 1

    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        body: Body | None = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        if not path.endswith("/log"):
            return listed(1, self.pod())
        run = dict(query or {})["containerID"].removeprefix("kube32://")
        return Answer(200, [f"said by run {run}\n".encode()])

    def pod(self) -> Obj:
        container: Obj = {"name": "main", "containerID": f"kube32://{self.run}"}
        if self.run > 1:
            container["lastState"] = {"terminated": {"containerID": f"kube32://{self.run - 1}"}}
        return {"metadata": {"name": "hello"}, "status": {"containerStatuses": [container]}}

    async def close(self) -> None:
        """Nothing to close."""


async def test_a_run_that_ended_between_two_looks_is_printed(capsys: pytest.CaptureFixture[str]) -> None:
    pod, printed = Restarting(), ""
    cluster = Cluster(ApiClient(pod), "default", "", "", "")
    async with PodLogs(cluster, lambda: None) as logs, asyncio.timeout(PATIENCE_S):
        await logs.follow("hello", "default")
        for run in (1, 3):
            pod.run = run
            while f"run {run}" not in printed:
                await asyncio.sleep(0.01)
                printed += capsys.readouterr().out
    assert printed.splitlines() == ["said by run 1", "said by run 2", "said by run 3"]
