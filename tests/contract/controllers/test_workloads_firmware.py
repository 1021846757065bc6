"""The simulator's tests of workloads, garbage collection and claims, run against the firmware's controllers."""

import asyncio
import importlib
import inspect
import re

import pytest

from kube32.model.objects import version_of
from tests.unit.controllers.workloads.conftest import world
from tests.unit.controllers.workloads.world import daemon_set, deployment, job, template

__all__ = ["world"]

MODULES = (
    "workloads.test_daemon_set workloads.test_deployment workloads.test_job workloads.test_module_versions "
    "workloads.test_moves workloads.test_pod_slots test_claims test_garbage test_namespaces"
)
# These intercept the controllers' API client, stop them, or change limits that the firmware has compiled in.
NEEDS_PYTHON = re.compile(r"cell\.transport|\.stop\(\)|cell\.start\(\w|World\.make\(cell, ")
EXCLUDED = {
    "test_a_slip_of_the_finger_makes_no_more_pods_than_may_wait": "330 pods",
    "test_a_job_makes_no_more_pods_than_may_wait": "330 pods",
    "test_two_thousand_objects_do_not_keep_others_waiting": "2,000 objects",
    "test_a_claim_of_another_class_is_not_bound_and_the_pod_waits": "StorageClass",
    "test_every_namespace_has_a_service_account_and_the_cluster_certificate": "the CA's ConfigMap",
    "test_both_are_made_again_when_they_are_deleted_and_put_right_when_changed": "the CA's ConfigMap",
    "test_the_module_of_an_old_revision_is_kept_for_a_rollback": "calls the Python module store",
    "test_a_second_deletion_may_change_what_becomes_of_dependents": "must patch before the collector runs",
}


@pytest.fixture
def cell(cell, monkeypatch):
    async def start(limits=None):
        cell.server.command("start")
        cell.server.command("start_workloads")

    cell.start = start
    # Jobs keep their real back-off, which takes no time on the fake clock.
    monkeypatch.setattr(
        "tests.unit.controllers.workloads.test_job.quickly", lambda _: cell.keep_alive("a", "b", "c")
    )
    return cell


for module in MODULES.split():
    for name, test in vars(importlib.import_module(f"tests.unit.controllers.{module}")).items():
        uses_cell = name.startswith("test_") and {"cell", "world"} & set(inspect.signature(test).parameters)
        if uses_cell and name not in EXCLUDED and not NEEDS_PYTHON.search(inspect.getsource(test)):
            globals()[f"{module.rpartition('.')[2]}_{name.removeprefix('test_')}"] = test
del test


async def test_settled_controllers_write_nothing_for_an_hour(world):
    async def versions():
        kinds = ("Deployment", "DaemonSet", "Job", "Pod")
        return [version_of(item) for kind in kinds for item in (await world.client.list(kind)).items]

    await world.cell.keep_alive("a", "b", "c")
    agents = {"app": "agent"}
    await world.create(deployment())
    await world.create(daemon_set(selector={"matchLabels": agents}, template=template(labels=agents)))
    await world.create(job())
    await asyncio.sleep(60)
    before = await versions()
    await asyncio.sleep(3600)
    assert len(before) == 10 and await versions() == before
