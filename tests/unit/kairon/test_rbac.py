"""What the installed roles allow."""

import pytest
from tests.unit.kairon.disks import with_disk
from tests.unit.kairon.permissions import may

from kairon.ctl.cluster import Cluster
from kairon.ctl.relay import execute
from kairon.kinds.tables import VOLUME_SNAPSHOT, read
from kube32.client.api import ApiClient, ApiError

pytestmark = pytest.mark.tier("medium")


@pytest.mark.parametrize("role", ["view", "edit", "admin"])
async def test_namespace_users_can_read_but_not_lift_their_quota(world, role):
    for meta in (obj["metadata"] for obj in read("install.yaml")):
        if f"rbac.authorization.k8s.io/aggregate-to-{role}" in meta.get("labels", {}):
            reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": meta["name"]}
            binding = {"metadata": meta, "roleRef": reference, "subjects": [{"kind": "User", "name": "u"}]}
            await world.client.create("RoleBinding", binding, "default")
    assert await may(world, "u", "list", "machines") and await may(world, "u", "get", "machinequotas")
    assert await may(world, "u", "patch", "machines") == (role != "view")
    assert not await may(world, "u", "delete", "machinequotas")
    assert not await may(world, "u", "patch", "machines/status")


async def test_the_account_can_run_kairon_storage(world):
    account = "system:serviceaccount:kairon-system:kairon"
    assert await may(world, account, "patch", "volumesnapshots/status", VOLUME_SNAPSHOT.group)


async def test_exec_needs_no_access_to_leases(world, clock):
    class NamespaceUser(ApiClient):
        async def get(self, kind, *arguments):
            if kind == "Lease":
                raise ApiError(403, "Forbidden", "leases are forbidden")
            return await super().get(kind, *arguments)

    await with_disk(world, exec_access="users")
    clock.network_s = 0.02
    await execute(Cluster(NamespaceUser(world.client.transport), "default"), "db", ["true"], 30)
    assert world.runtimes["a"].calls["qga/exec"] == 1


async def test_the_account_reads_no_secret_but_the_key_for_uefi_variables(world):
    allowed = []
    for name in ("kairon-uefi-key", "kairon-ca"):
        attributes = {"namespace": "kairon-system", "verb": "get", "resource": "secrets", "name": name}
        spec = {"user": "system:serviceaccount:kairon-system:kairon", "resourceAttributes": attributes}
        allowed.append(
            (await world.client.create("SubjectAccessReview", {"spec": spec}))["status"]["allowed"]
        )
    assert allowed == [True, False]
