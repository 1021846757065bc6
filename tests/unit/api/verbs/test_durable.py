"""The API over a journal: what is answered, and what is seen when the flash fails or is full."""

import asyncio
import gc
import threading
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from tests.patience import PATIENCE_S
from tests.support.objects import config_map, pod
from tests.unit.api.server import Api, make_server

from kube32.contract import NAMES, Limits, limits_for
from kube32.formats.k32l import Geometry
from kube32.store import Journal
from kube32.store.flash import FlashError
from kube32.store.flash_memory import MemoryFlash
from kube32.store.journal import open_log

MAPS = "/api/v1/namespaces/default/configmaps"


class Flash(MemoryFlash):
    """A flash whose syncs can be held up, and made to fail."""

    broken = False

    def sync(self) -> None:
        if self.broken:
            raise FlashError("journal.img: Input/output error")
        super().sync()


@pytest.fixture
def limits() -> Limits:
    return limits_for("sim").replace(journal_live_bytes=100_000, journal_update_reserve_bytes=10_000)


@pytest.fixture
def flash() -> Flash:
    return Flash(Geometry(256))


@pytest.fixture
async def api(pki_dir: Path, limits: Limits, flash: Flash) -> AsyncIterator[Api]:
    server = make_server(pki_dir, limits, Journal(open_log(flash, limits), limits))
    await server.start()
    yield Api(server)
    await server.close()
    await server.cluster.store.close()


async def test_a_write_that_fails_is_500_and_leaves_the_object_and_its_watchers_alone(
    api: Api, flash: Flash
) -> None:
    before = await api.create(MAPS, config_map("a", data={"v": "1"}))
    watch = await api.watch(f"{MAPS}?watch=1&resourceVersion={before['metadata']['resourceVersion']}")
    flash.broken = True
    answers = await asyncio.gather(
        api.send("PUT", f"{MAPS}/a", config_map("a", data={"v": "2"})),
        api.patch(f"{MAPS}/a", {"data": {"v": "3"}}),
        api.send("POST", MAPS, config_map("b")),
        api.send("DELETE", f"{MAPS}/a"),
    )
    for answer in answers:
        assert answer.status == 500
        assert "accepts no more writes: journal.img: Input/output error" in answer.message
    flash.broken = False  # a disk that says so now is not believed
    assert (await api.send("POST", MAPS, config_map("c"))).status == 500
    assert (await api.get(f"{MAPS}/a")).json == before
    names = [item["metadata"]["name"] for item in (await api.get(MAPS)).json["items"]]
    assert "a" in names and not {"b", "c"} & set(names)
    ready = await api.get("/readyz")
    assert (ready.status, b"Input/output error" in ready.body) == (500, True)
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.2):
            await watch.next()
    await watch.close()


async def test_a_control_plane_starts_with_a_full_store_that_lacks_a_role(
    api: Api, pki_dir: Path, limits: Limits, flash: Flash
) -> None:
    """As a later release that has more of them. Who cannot start cannot make room either."""
    role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/view"
    assert (await api.send("DELETE", role)).status == 200
    number = 0
    while (await api.send("POST", MAPS, config_map(f"c{number}", data={"v": "x" * 900}))).status == 201:
        number += 1
    later = make_server(pki_dir, limits, Journal(open_log(flash, limits), limits))
    await later.start()
    assert (await Api(later).get(role)).status == 404
    assert (await Api(later).send("DELETE", f"{MAPS}/c0")).status == 200
    await later.close()
    await later.cluster.store.close()


async def test_a_full_store_is_500_storage_full(api: Api) -> None:
    answer = None
    for number in range(100):
        answer = await api.send("POST", MAPS, config_map(f"c{number}", data={"v": "x" * 5_000}))
        if answer.status != 201:
            break
    assert answer is not None
    assert (answer.status, answer.json["reason"]) == (500, "StorageFull")
    assert answer.message.startswith("the store is full: ")
    assert (await api.get(f"{MAPS}/c{number}")).status == 404
    dry = await api.send("POST", f"{MAPS}?dryRun=All", config_map("dry", data={"v": "x" * 5_000}))
    assert (dry.status, dry.json["reason"]) == (500, "StorageFull")
    assert (await api.send("DELETE", f"{MAPS}/c0")).status == 200
    assert (await api.send("POST", MAPS, config_map("again", data={"v": "x" * 5_000}))).status == 201


async def test_in_a_store_full_of_pods_people_can_still_make_room(api: Api) -> None:
    pods = "/api/v1/namespaces/default/pods"
    agent = {
        "Impersonate-User": NAMES.user_controller_prefix + "scheduler",
        "Impersonate-Group": "system:masters",
    }
    spec = {"containers": [{"name": "m", "image": "wasm://x"}], "nodeName": "n"}
    names = []
    while (await api.send("POST", pods, {**pod(f"p{len(names)}", spec=spec)})).status == 201:
        names.append(f"p{len(names)}")
    # Statuses of nodes and controllers grow until they have taken what they may.
    message = "x" * 900
    for name in names:
        condition = {"type": "PodScheduled", "status": "False", "message": message}
        answer = await api.patch(
            f"{pods}/{name}/status", {"status": {"conditions": [condition]}}, headers=agent
        )
        if answer.status != 200:
            break
    assert (answer.status, answer.json["reason"]) == (500, "StorageFull")
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "joins"}}
    await api.create("/api/v1/nodes", node)
    assert (await api.patch(f"{pods}/p0", {"metadata": {"labels": {"scaled": "down"}}})).status == 200
    for name in names:
        answer = await api.send("DELETE", f"{pods}/{name}?gracePeriodSeconds=30")
        assert answer.status == 200 and answer.json["metadata"]["deletionTimestamp"], answer.body
    assert (await api.send("DELETE", f"{pods}/p0?gracePeriodSeconds=0")).status == 200


async def test_writers_that_race_for_one_object_each_get_a_revision_of_their_own(api: Api) -> None:
    await api.create(MAPS, config_map("a", data={}))

    async def patch(number: int) -> Any:
        answer = await api.patch(f"{MAPS}/a", {"data": {f"k{number}": "v"}})
        assert answer.status == 200
        return answer.json["metadata"]["resourceVersion"]

    versions = await asyncio.gather(*(patch(number) for number in range(20)))
    assert len(set(versions)) == 20
    assert len((await api.get(f"{MAPS}/a")).json["data"]) == 20


async def test_a_definition_goes_without_a_word_on_the_terminal(api: Api) -> None:
    """Its last changes are told after it has gone: then there is nothing left to clean."""
    unheard: list[dict[str, Any]] = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: unheard.append(context))
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    body = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "lamps.home.test"},
        "spec": {
            "group": "home.test",
            "scope": "Namespaced",
            "names": {"plural": "lamps", "kind": "Lamp"},
            "versions": [
                {
                    "name": "v1",
                    "served": True,
                    "storage": True,
                    "schema": {"openAPIV3Schema": {"type": "object"}},
                }
            ],
        },
    }
    await api.create(definitions, body)
    lamp = {"apiVersion": "home.test/v1", "kind": "Lamp", "metadata": {"name": "a"}}
    await api.create("/apis/home.test/v1/namespaces/default/lamps", lamp)
    await api.send("DELETE", f"{definitions}/lamps.home.test")
    async with asyncio.timeout(PATIENCE_S):
        while (await api.get(f"{definitions}/lamps.home.test")).status != 404:  # noqa: ASYNC110
            await asyncio.sleep(0.01)
    await asyncio.sleep(0.1)
    gc.collect()
    assert not unheard


@pytest.mark.tier("slow")
async def test_a_server_whose_disk_hangs_is_not_ready(api: Api, flash: Flash) -> None:
    assert (await api.get("/readyz")).status == 200
    thawed, real = threading.Event(), flash.sync
    flash.sync = lambda: (thawed.wait(), real())  # type: ignore[method-assign, assignment, func-returns-value]
    writing = asyncio.create_task(api.create(MAPS, config_map("a")))
    try:
        async with asyncio.timeout(PATIENCE_S):
            while (answer := await api.get("/readyz")).status == 200:  # noqa: ASYNC110 - nobody tells
                await asyncio.sleep(0.1)
        assert b"the disk has not responded for" in answer.body
    finally:
        thawed.set()
    await writing
    assert (await api.get("/readyz")).status == 200
