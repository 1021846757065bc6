"""With `--profile board` the API server refuses what a board could not run, and says what the limit is."""

import base64

import pytest
from tests.support.objects import pod
from tests.unit.api.server import Answer, Api
from wasmtime import wat2wasm

from kube32.contract import NAMES, Limits, limits_for

pytestmark = pytest.mark.tier("medium")


PODS = "/api/v1/namespaces/default/pods"
MODULES = "/apis/kube32.io/v1/modules"
TOO_LARGE = "module refused: table 0 declares 2000 entries; the limit is 1024"


@pytest.fixture
def limits() -> Limits:
    return limits_for("board")


@pytest.fixture
def wasm() -> bytes:
    """A module whose table is larger than a board's pods may have."""
    wat = '(module (table 2000 funcref) (memory 1) (func (export "k32_handle") (param i32 i32)))'
    return bytes(wat2wasm(wat))


async def create(api: Api, annotations: dict[str, str], image: str = "wasm://echo") -> Answer:
    spec = {"containers": [{"name": "main", "image": image}]}
    return await api.send("POST", PODS, pod("ears", metadata={"annotations": annotations}, spec=spec))


async def test_a_pod_with_more_topics_than_a_board_takes_is_refused(api: Api) -> None:
    refused = await create(api, {NAMES.ann_topics: ",".join(f"t{i}" for i in range(20))})
    assert refused.status == 422 and "names 20 topics; the limit is 8" in refused.message
    taken = await create(api, {NAMES.ann_topics: ",".join(f"t{i}" for i in range(8))})
    assert taken.status == 201


async def test_a_module_that_no_board_could_start_is_refused_in_a_pod_and_when_it_is_pushed(
    api: Api, wasm: bytes
) -> None:
    inline = {NAMES.ann_wasm_base64: base64.b64encode(wasm).decode()}
    refused = await create(api, inline, "wasm://inline/large")
    assert refused.status == 422 and TOO_LARGE in refused.message
    module = {"apiVersion": "kube32.io/v1", "kind": "Module", "metadata": {"name": "large"}}
    await api.create(MODULES, module)
    size = {"Content-Length": str(len(wasm))}
    pushed = await api.send("PUT", f"{MODULES}/large/data", wasm, media="application/wasm", headers=size)
    assert pushed.status == 422 and TOO_LARGE in pushed.message
