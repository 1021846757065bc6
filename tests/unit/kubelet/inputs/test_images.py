"""Images: inline and named modules, pinned by digest, cached on disk, waited for when they are missing."""

import hashlib
import os
from pathlib import Path
from typing import Any

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench

from kube32.client.api import ApiClient
from kube32.contract import LIMITS, Limits
from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.inputs.images import Images
from kube32.wasm import Engine

pytestmark = pytest.mark.tier("medium")


PIN = "kube32.io/wasm-sha256"
OTHER = '(module (memory 1) (func (export "k32_tick") (param i32)))'


@pytest.fixture
def limits() -> Limits:
    return LIMITS.replace(pod_image_retry_ms=50, pod_call_timeout_ms=1000)


def named(name: str, **fields: Any) -> dict[str, Any]:
    """Fields of a pod with a named image and no pin."""
    annotations = {PIN: fields.get("pin", "")}
    return {"container": {"image": f"wasm://{name}"}, "annotations": annotations}


def push(bench: Bench, name: str, binary: bytes) -> str:
    """A Module with data; its digest."""
    digest = hashlib.sha256(binary).hexdigest()
    bench.cluster.put("Module", {"metadata": {"name": name}, "spec": {}})
    bench.cluster.data["Module", name] = bench.cluster.data["Module", digest] = binary
    return digest


async def test_a_named_module_is_pinned_when_admission_could_not(bench: Bench, tmp_path: Path) -> None:
    node = await bench.node()
    digest = push(bench, "counter", tools.wasm(tools.COUNTER))
    await bench.running("echo", **named("counter"))
    assert bench.cluster.pod("echo")["metadata"]["annotations"][PIN] == digest
    assert (tmp_path / "one" / "modules" / f"{digest}.wasm").exists()
    assert (await node.ask("echo")).status == 200


async def test_a_pod_keeps_its_module_when_the_name_gets_another(bench: Bench) -> None:
    node = await bench.node()
    digest = push(bench, "counter", tools.wasm(tools.COUNTER))
    await bench.running("echo", **named("counter", pin=digest))
    push(bench, "counter", tools.wasm(OTHER))
    bench.cluster.replace_pod("echo", "one")
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"


async def test_a_cached_module_needs_no_api_server(bench: Bench) -> None:
    await bench.node()
    digest = push(bench, "counter", tools.wasm(tools.COUNTER))
    await bench.running("echo", **named("counter", pin=digest))
    await bench.stop("one")
    bench.cluster.data.clear()
    await bench.node()
    await tools.until(lambda: tools.status(bench.cluster.pod("echo"))["restartCount"] == 1)
    await bench.until_ready("echo")


async def test_a_damaged_cached_module_is_fetched_again(bench: Bench, tmp_path: Path) -> None:
    digest = push(bench, "counter", tools.wasm(tools.COUNTER))
    cached = tmp_path / "one" / "modules" / f"{digest}.wasm"
    cached.parent.mkdir(parents=True)
    cached.write_bytes(tools.wasm(OTHER))
    node = await bench.node()
    await bench.running("echo", **named("counter", pin=digest))
    assert (await node.ask("echo")).status == 200


async def test_a_missing_module_is_waited_for(bench: Bench) -> None:
    node = await bench.node()
    bench.pod("echo", **named("counter"))
    waiting = await bench.until_waiting("echo", "ImagePullBackOff")
    assert waiting["message"] == (
        'Back-off pulling image "wasm://counter": module "counter" not found; '
        "push it: kube32-cli push FILE --name counter (images are WebAssembly modules here, not containers)"
    )
    assert bench.cluster.pod("echo")["status"]["phase"] == "Pending"
    await tools.until(lambda: bench.cluster.events("Failed"))
    push(bench, "counter", tools.wasm(tools.COUNTER))
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"


async def test_a_wait_for_a_module_does_not_wake_itself_with_its_own_status(bench: Bench) -> None:
    bench.limits = bench.limits.replace(pod_image_retry_ms=60_000)
    await bench.node()
    bench.pod("echo", **named("counter"))
    await bench.until_waiting("echo", "ImagePullBackOff")
    bench.pod("other")
    await bench.until_ready("other")
    assert bench.cluster.requests.count(("GET", "modules/counter/data")) == 1


async def test_a_module_without_data_and_a_lost_digest_are_told_apart(bench: Bench) -> None:
    await bench.node()
    bench.cluster.put("Module", {"metadata": {"name": "empty"}, "spec": {}})
    bench.pod("a", **named("empty"))
    assert "has no data yet" in (await bench.until_waiting("a", "ImagePullBackOff"))["message"]
    bench.pod("b", **named("empty", pin="1" * 64))
    assert (
        f"with digest {'1' * 64} is no longer stored"
        in (await bench.until_waiting("b", "ImagePullBackOff"))["message"]
    )


@pytest.mark.parametrize(
    "image", ["counter", "counter:v2", "registry.example.com:5000/shop/Counter:v2@sha256:00"]
)
async def test_an_image_without_a_scheme_is_the_module_of_its_last_part(bench: Bench, image: str) -> None:
    await bench.node()
    bench.pod("web", container={"image": image}, annotations={PIN: ""})
    waiting = await bench.until_waiting("web", "ImagePullBackOff")
    assert 'module "counter" not found; push it: kube32-cli push FILE --name counter' in waiting["message"]


async def test_an_image_of_another_kind_has_an_invalid_name(bench: Bench) -> None:
    await bench.node()
    bench.pod("web", container={"image": "docker://nginx"})
    waiting = await bench.until_waiting("web", "InvalidImageName")
    assert waiting["message"].startswith('image "docker://nginx" is not the name of a module')
    await tools.until(lambda: bench.cluster.events("InspectFailed"))


async def test_data_with_another_digest_than_the_pods_is_refused(bench: Bench) -> None:
    await bench.node()
    bench.cluster.data["Module", "1" * 64] = tools.wasm(OTHER)
    bench.pod("bad", annotations={PIN: "1" * 64})
    waiting = await bench.until_waiting("bad", "CreateContainerConfigError")
    assert waiting["message"].startswith("module refused: its SHA-256 is ")


async def test_a_module_that_needs_more_than_the_memory_limit_is_refused_at_start(bench: Bench) -> None:
    await bench.node()
    two_pages = '(module (memory 2) (func (export "k32_handle") (param i32 i32)))'
    bench.pod("big", two_pages, container={"resources": {"limits": {"memory": "64Ki"}}})
    waiting = await bench.until_waiting("big", "CreateContainerConfigError")
    assert waiting["message"] == (
        "module refused: declares 2 pages of memory, but the memory limit of 65536 bytes allows 1; "
        "raise limits.memory, or link with a smaller stack (-z stack-size=8192)"
    )


async def test_a_start_function_that_never_ends_does_not_keep_other_pods_from_starting(bench: Bench) -> None:
    await bench.node()
    endless = """(module (memory 1) (func (export "k32_handle") (param i32 i32))
      (func $f (loop (br 0))) (start $f))"""
    for number in range(12):
        bench.pod(f"bad-{number}", endless)
    await bench.running("good")


async def test_modules_that_no_pod_uses_leave_the_cache_when_it_is_full(
    bench: Bench, limits: Limits, engine: Engine, tmp_path: Path
) -> None:
    few = limits.replace(node_cached_modules=2)
    images = Images(ApiClient(bench.cluster), engine, few, tmp_path, NodeThreads())
    for number in range(4):
        images._store(f"{number:064x}", bytes(number + 1))
        os.utime(tmp_path / f"{number:064x}.wasm", (number, number))
    assert sorted(int(p.stem, 16) for p in tmp_path.glob("*.wasm")) == [2, 3]
    assert [image["sizeBytes"] for image in await images.listed()] == [4, 3]


async def test_a_cached_module_is_never_listed_without_its_name(bench, limits, engine, tmp_path, monkeypatch):
    bench.cluster.module("hello", tools.wasm(OTHER))
    images = Images(ApiClient(bench.cluster), engine, limits, tmp_path, NodeThreads())
    listed = []

    async def report_while_pinning(*_):
        listed.extend(await images.listed())

    monkeypatch.setattr(images, "_pin", report_while_pinning)
    container = {"name": "main", "image": "wasm://hello"}
    await images.load({"metadata": {}, "spec": {"containers": [container]}}, container)
    assert [image["names"][1:] for image in listed] == [["wasm://hello"]]


async def test_a_preload_compiles_the_module_for_the_pods_memory_limit(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    compiled, real = [], Engine.compile

    def compile_and_count(self, wasm, info, *others):
        compiled.append(info.digest)
        return real(self, wasm, info, *others)

    monkeypatch.setattr(Engine, "compile", compile_and_count)
    node = await bench.node()
    await bench.running("other")
    digest = push(
        bench, "moving", tools.wasm('(module (memory 1) (func (export "k32_tick") (param i32) nop))')
    )
    reply = await node.request("POST", f"/preload?image=wasm://moving&digest={digest}&memoryLimit=8192")
    assert reply.status == 200
    assert compiled.count(digest) == 1

    node.kubelet._services.images.keep(set())  # as when another pod leaves
    fields = named("moving", pin=digest)
    fields["container"]["resources"] = {"limits": {"memory": "8Ki"}}
    await bench.running("moving", **fields)
    assert compiled.count(digest) == 1


@pytest.mark.parametrize(
    ("query", "status", "cause"),
    [
        ("image=ftp://a&digest={digest}", 400, "ftp://a"),
        ("image=large&digest=../x", 400, "64 hex digits"),
        ("image=large&digest={digest}&memoryLimit=-1", 400, "memoryLimit must be"),
        ("image=large&digest={digest}&memoryLimit=8192", 400, "memory limit of 8192 bytes"),
        ("image=absent&digest=" + "0" * 64, 404, "absent"),
    ],
)
async def test_a_refused_preload_names_its_cause(bench: Bench, query: str, status: int, cause: str) -> None:
    node = await bench.node()
    digest = push(bench, "large", tools.wasm('(module (memory 2) (func (export "k32_tick") (param i32)))'))
    reply = await node.request("POST", "/preload?" + query.format(digest=digest))
    assert reply.status == status
    assert cause in reply.body.decode()
