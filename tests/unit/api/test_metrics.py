"""/metrics: who may read it, and what a Prometheus server finds there."""

import re
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from prometheus_client.parser import text_string_to_metric_families
from tests.unit.api.people import Person
from tests.unit.api.server import Api

from kube32.api.counts import MoveCounts
from kube32.contract import resource_of
from kube32.contract.metrics import METRIC_FAMILIES

pytestmark = pytest.mark.tier("medium")


ROOT = Path(__file__).parents[3]
CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"


async def scrape(api: Api) -> dict[str, dict[tuple[str, ...], float]]:
    """The metrics: name -> values of the labels, by the names of these -> number."""
    answer = await api.get("/metrics", headers={"Accept": "text/plain;version=0.0.4;q=0.5,*/*;q=0.1"})
    assert answer.status == 200 and answer.content_type.startswith("text/plain; version=0.0.4")
    found: dict[str, dict[tuple[str, ...], float]] = {}
    for family in text_string_to_metric_families(answer.body.decode()):
        for sample in family.samples:
            found.setdefault(sample.name, {})[tuple(sample.labels.values())] = sample.value
    return found


async def test_every_metric_of_the_contract_is_there_with_its_type(api: Api) -> None:
    answer = await api.get("/metrics")
    types = dict(re.findall(r"^# TYPE (kube32\S+) (\w+)$", answer.body.decode(), re.MULTILINE))
    of_a_journal = {name for name in METRIC_FAMILIES if "journal" in name} | {"kube32_store_capacity_bytes"}
    assert types == {name: f.type for name, f in METRIC_FAMILIES.items() if name not in of_a_journal}
    assert "process_resident_memory_bytes" in answer.body.decode()


async def test_names_keep_the_rules_of_prometheus() -> None:
    for name, family in METRIC_FAMILIES.items():
        assert re.fullmatch(r"kube32(_[a-z]+)+", name)
        assert name.endswith("_total") == (family.type == "counter")
        assert not re.search(r"_(ms|milliseconds|kb|mb|minutes)(_|$)", name), "base units: seconds and bytes"


async def test_only_who_has_the_role_may_read_them(
    api: Api, person: Callable[..., Awaitable[Person]]
) -> None:
    anybody = await person("anybody")
    assert "cannot get path" in await anybody.refusal("GET /metrics")
    assert (await api.get("/metrics", token="")).status in (401, 403)
    reader = await person("prometheus", role="system:monitoring")
    assert await reader.code("GET /metrics") == 200


async def test_requests_are_counted_by_what_they_ask_for(api: Api) -> None:
    await api.get("/api/v1/pods")
    await api.get("/api/v1/namespaces/default/pods/none")
    for number in range(20):
        await api.get(f"/api/v1/namespaces/default/pods/none/made-up-{number}")
        await api.get(f"/apis/made-up-{number}/v1/things")
    requests = (await scrape(api))["kube32_api_requests_total"]
    assert requests["200", "pods", "list"] == 1
    assert requests["404", "pods", "get"] == 21, "what clients make up is not a label"
    assert (await scrape(api))["kube32_api_request_seconds_count"]["list",] >= 1


async def test_pods_and_saved_states_are_told_until_they_are_gone(
    api: Api, pod: dict[str, Any], checkpoint: dict[str, Any]
) -> None:
    pod["metadata"]["annotations"]["kube32.io/checkpoint-interval"] = "1m30s"
    await api.create("/api/v1/namespaces/default/pods", pod)
    checkpoint["spec"] = {"podName": "echo", "action": "Save"}
    await api.create(CHECKPOINTS, checkpoint)
    saved = {"status": {"phase": "Saved", "takenAt": "2026-01-02T03:04:05Z"}}
    assert (await api.patch(f"{CHECKPOINTS}/echo-move/status", saved)).status == 200
    found = await scrape(api)
    assert found["kube32_pods"] == {("", "Pending"): 1}
    assert found["kube32_pod_checkpoint_interval_seconds"] == {("default", "echo"): 90}
    assert found["kube32_pod_checkpoint_timestamp_seconds"] == {("default", "echo"): 1767323045}
    assert found["kube32_objects"]["pods",] == 1 and found["kube32_store_bytes"][()] > 0
    await api.send("DELETE", "/api/v1/namespaces/default/pods/echo?gracePeriodSeconds=0")
    found = await scrape(api)
    assert "kube32_pods" not in found and "kube32_pod_checkpoint_timestamp_seconds" not in found


@pytest.mark.parametrize(
    ("phases", "more", "counted"),
    [
        (["Saving", "Moving", "Completed"], {}, ("completed", "user")),
        (["Saving", "Failed"], {"trigger": "eviction"}, ("failed", "eviction")),
        (["Failed"], {"trigger": "whatever users write"}, ("failed", "other")),
        (["Failed"], {}, ("refused", "user")),
        (["Failed"], {"trigger": "eviction", "reason": "NoRoom"}, ("refused", "eviction")),
        (["Saving", "Moving", "Saved", "Completed"], {"trigger": "eviction"}, ("completed", "eviction")),
        (["Saving", "Moving", "Failed"], {"cancel": True}, ("cancelled", "user")),
    ],
)
async def test_moves_are_counted_by_how_they_end(
    api: Api, checkpoint: dict[str, Any], phases: list[str], more: dict[str, Any], counted: tuple[str, str]
) -> None:
    now = 0.0
    counts = MoveCounts(lambda: now)
    store = api.server.cluster.store
    counts.follow(store.settled)
    if "trigger" in more:
        checkpoint["metadata"]["labels"] = {"kube32.io/trigger": more["trigger"]}
    checkpoint["metadata"]["uid"] = "uid"
    checkpoint["spec"]["cancel"] = more.get("cancel", False)
    key = resource_of("Checkpoint").object_key("default", "echo-move")
    for phase in ["Pending", *phases, phases[-1]]:
        now += 2
        store.put(
            key, {**checkpoint, "status": {"phase": phase, "message": str(now), "reason": more.get("reason")}}
        )
    assert dict(counts.ended) == {counted: 1}
    assert counts.freeze_seconds.sum == (4 if phases == ["Saving", "Moving", "Completed"] else 0)


def test_each_alert_uses_metrics_that_exist_and_has_its_paragraph() -> None:
    rules = yaml.safe_load((ROOT / "docs" / "alerts.yaml").read_text())["groups"][0]["rules"]
    guide = (ROOT / "docs" / "guide" / "operations.md").read_text()
    known = set(METRIC_FAMILIES)
    for rule in rules:
        names = set(re.findall(r"kube32_\w+", rule["expr"]))
        assert names and {re.sub("_(count|sum|bucket)$", "", name) for name in names} <= known
        assert rule["annotations"]["runbook"] == f"docs/guide/operations.md#{rule['alert'].lower()}"
        assert f"\n### {rule['alert']}\n" in guide
