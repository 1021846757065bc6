"""Modules inside of pods and pod templates: taken out by the API server, kept by digest while somebody needs them."""

import base64
import hashlib
import json
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from tests.unit.api.server import Answer, Api, make_server

from kube32.api.http import Request
from kube32.contract import Limits, limits_for
from kube32.formats.k32l import Geometry
from kube32.store import Journal
from kube32.store.flash_memory import MemoryFlash
from kube32.store.journal import open_log

pytestmark = pytest.mark.tier("medium")


Obj = dict[str, Any]
Kubectl = Callable[..., Awaitable[str]]
PODS, DEPLOYMENTS = "/api/v1/namespaces/default/pods", "/apis/apps/v1/namespaces/default/deployments"
INLINE, PIN = "kube32.io/wasm-base64", "kube32.io/wasm-sha256"
LAST = "kubectl.kubernetes.io/last-applied-configuration"
# (module (func (export "_start")) (memory 1))
SMALL = bytes.fromhex("0061736d01000000010401600000030201000503010001070a01065f737461727400000a040102000b")


def module(size: int = 0, mark: bytes = b"x") -> bytes:
    """A module; a custom section fills it up to `size` bytes or a few more."""
    filling = mark + b"\0" * max(size - len(SMALL) - 8, 0)
    length = len(filling) + 2
    coded = bytes([length & 0x7F | 0x80, length >> 7 & 0x7F | 0x80, length >> 14 & 0x7F | 0x80, length >> 21])
    return SMALL + b"\0" + coded + b"\1f" + filling


def digest(wasm: bytes) -> str:
    return hashlib.sha256(wasm).hexdigest()


def coded(wasm: bytes) -> str:
    return base64.b64encode(wasm).decode()


def carrier(wasm: str, image: str = "wasm://inline/echo") -> Obj:
    """What pods and pod templates have in common."""
    return {
        "metadata": {"labels": {"app": "echo"}, "annotations": {INLINE: wasm}},
        "spec": {"containers": [{"name": "main", "image": image}]},
    }


def pod(wasm: str) -> Obj:
    made = carrier(wasm)
    made["metadata"]["name"] = "echo"
    return {"apiVersion": "v1", "kind": "Pod", **made}


def deployment(wasm: str) -> Obj:
    spec = {"selector": {"matchLabels": {"app": "echo"}}, "template": carrier(wasm)}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "echo"}, "spec": spec}


async def data(api: Api, wasm: bytes) -> Answer:
    """What nodes get for this digest."""
    return await api.get(f"/apis/kube32.io/v1/modules/echo/data?digest={digest(wasm)}")


@pytest.mark.parametrize("size", [0, 5_000, 3_000_000])
async def test_a_module_in_a_pod_is_kept_by_its_digest(api: Api, size: int) -> None:
    wasm = module(size)
    made = await api.create(PODS, pod(coded(wasm)))
    annotations = made["metadata"]["annotations"]
    assert annotations == {INLINE: f"sha256:{digest(wasm)}", PIN: digest(wasm)}
    assert (await data(api, wasm)).body == wasm


async def test_a_body_may_come_in_any_pieces_with_line_ends_and_the_module_twice(api: Api) -> None:
    wasm = module(9_000)
    sent = pod(base64.encodebytes(wasm).decode())
    sent["metadata"]["annotations"][LAST] = json.dumps(sent) + "\n"
    body = json.dumps(sent).encode()
    for size in (1, 7, 4096, 65536):

        async def pieces(size: int = size) -> AsyncIterator[bytes]:
            for at in range(0, len(body), size):
                yield body[at : at + size]

        headers = {"Authorization": f"Bearer {api.token}", "Content-Type": "application/json"}
        request = Request("POST", PODS, headers=headers, body=pieces(), content_length=len(body))
        answer = await api.server.dispatch(request)
        assert answer.status == 201 and isinstance(answer.body, bytes), answer.body
        annotations = json.loads(answer.body)["metadata"]["annotations"]
        kept = f"sha256:{digest(wasm)}"
        assert annotations[INLINE] == json.loads(annotations[LAST])["metadata"]["annotations"][INLINE] == kept
        assert (await api.send("DELETE", f"{PODS}/echo")).status == 200


async def test_patches_yaml_and_puts_bring_modules_too(api: Api) -> None:
    one, two, three, four = (module(6_000, mark) for mark in (b"1", b"2", b"3", b"4"))
    made = await api.create(PODS, pod(coded(one)))
    patch = {"metadata": {"annotations": {INLINE: coded(two)}}}
    for kind in ("merge", "strategic"):
        changed = (await api.patch(f"{PODS}/echo", patch, kind)).json
        assert changed["metadata"]["annotations"][PIN] == digest(two)
    operation = {
        "op": "replace",
        "path": "/metadata/annotations/kube32.io~1wasm-base64",
        "value": coded(three),
    }
    assert (await api.patch(f"{PODS}/echo", [operation], "json")).json["metadata"]["annotations"][
        PIN
    ] == digest(three)
    made["metadata"]["annotations"][INLINE] = coded(four)
    del made["metadata"]["resourceVersion"], made["metadata"]["annotations"][PIN]
    put = await api.send("PUT", f"{PODS}/echo", yaml.safe_dump(made).encode(), media="application/yaml")
    assert put.json["metadata"]["annotations"][PIN] == digest(four)
    assert [(await data(api, wasm)).status for wasm in (one, two, three, four)] == [404, 404, 404, 200]


@pytest.mark.parametrize(
    ("wasm", "cause"),
    [
        ("%%%", "not base64: "),
        ("AAAA" * 3000 + "%", "not base64: "),
        ("AAAA" * 3000 + "AA", "not base64: it is truncated"),
        (coded(b"GIF89a" * 9), "module refused: not a WebAssembly module"),
        (coded(b"GIF89a" * 3000), "module refused: not a WebAssembly module"),
        (
            "sha256:" + "1" * 64,
            f"no module with sha256:{'1' * 64} is stored in this cluster; include the module itself",
        ),
    ],
)
async def test_what_is_no_module_is_refused_with_its_cause(api: Api, wasm: str, cause: str) -> None:
    for path, sent in ((PODS, pod(wasm)), (DEPLOYMENTS, deployment(wasm))):
        answer = await api.send("POST", path, sent)
        assert answer.status == 422, answer.body
        assert answer.message.startswith("annotation kube32.io/wasm-base64: ") and cause in answer.message
    assert not list(api.server.cluster.modules._directory.glob(".incoming*"))


class TestSmallLimits:
    @pytest.fixture
    def limits(self) -> Limits:
        return limits_for("sim").replace(module_bytes=20_000, api_body_bytes=10_000)

    async def test_the_largest_module_is_taken_and_a_larger_one_refused(self, api: Api) -> None:
        await api.create(PODS, pod(coded(module(19_990))))
        answer = await api.send("POST", DEPLOYMENTS, deployment(coded(module(20_010))))
        assert answer.status == 413
        assert "kube32.io/wasm-base64" in answer.message and "the limit is 20000" in answer.message
        padded = pod("") | {"metadata": {"name": "x", "annotations": {"a": "b" * 12_000}}}
        assert (await api.send("POST", PODS, padded)).status == 413


async def test_a_module_goes_some_time_after_the_last_object_that_names_it(api: Api) -> None:
    wasm = module()
    await api.create(DEPLOYMENTS, deployment(coded(wasm)))
    # A pod of the Deployment has what its template says.
    await api.create(PODS, pod(f"sha256:{digest(wasm)}"))
    assert (await api.send("DELETE", f"{DEPLOYMENTS}/echo")).status == 200
    for number in range(9):
        assert (await data(api, wasm)).status == 200
        assert (await api.send("DELETE", f"{PODS}/echo")).status == 200
        await api.create(PODS, pod(coded(module(0, b"%d" % number))))
    assert (await data(api, wasm)).status == 404


@pytest.mark.tier("slow")
async def test_a_pod_that_is_replaced_by_force_keeps_its_module(api: Api, kubectl: Kubectl) -> None:
    """kubectl sends what it has read, after it has deleted the pod."""
    wasm = module()
    await api.create(PODS, pod(coded(wasm)))
    saved = await kubectl("get", "pod", "echo", "-o", "json")
    await kubectl("replace", "--force", "-f", "-", stdin=saved)
    assert (await api.get(f"{PODS}/echo")).json["metadata"]["annotations"][PIN] == digest(wasm)
    assert (await data(api, wasm)).body == wasm


async def test_a_dry_run_and_a_refused_object_leave_nothing(api: Api) -> None:
    wasm = module()
    assert (await api.send("POST", f"{PODS}?dryRun=All", pod(coded(wasm)))).status == 201
    refused = pod(coded(wasm)) | {"spec": {"containers": []}}
    assert (await api.send("POST", PODS, refused)).status == 422
    assert (await data(api, wasm)).status == 404


@pytest.mark.tier("slow")
@pytest.mark.parametrize("flags", [[], ["--server-side"]])
@pytest.mark.parametrize("size", [0, 200_000])
async def test_applying_the_same_file_again_changes_nothing(
    api: Api, kubectl: Kubectl, flags: list[str], size: int
) -> None:
    wasm = module(size)
    manifest = json.dumps(deployment(coded(wasm)))
    await kubectl("apply", *flags, "-f", "-", stdin=manifest)
    before = (await api.get(f"{DEPLOYMENTS}/echo")).json
    assert len(json.dumps(before)) < 8_000
    await kubectl("apply", *flags, "-f", "-", stdin=manifest)
    assert (await api.get(f"{DEPLOYMENTS}/echo")).json == before
    await kubectl("diff", *flags, "-f", "-", stdin=manifest)
    # Another module is a change, and so is none.
    await kubectl("apply", *flags, "-f", "-", stdin=json.dumps(deployment(coded(module(size, b"other")))))
    after = (await api.get(f"{DEPLOYMENTS}/echo")).json
    assert after["metadata"]["generation"] == before["metadata"]["generation"] + 1
    assert (await data(api, wasm)).status == 404
    named = deployment("")
    named["spec"]["template"] |= {"metadata": {"labels": {"app": "echo"}}}
    named["spec"]["template"]["spec"]["containers"][0]["image"] = "wasm://echo"
    await kubectl("apply", *flags, "-f", "-", stdin=json.dumps(named))
    template = (await api.get(f"{DEPLOYMENTS}/echo")).json["spec"]["template"]
    assert not template["metadata"].get("annotations")


async def test_modules_are_there_after_a_restart(tmp_path: Path) -> None:
    wasm, flash = module(), MemoryFlash(Geometry(256))
    limits = limits_for("sim").replace(journal_live_bytes=100_000, journal_update_reserve_bytes=10_000)
    for start in range(2):
        server = make_server(tmp_path, limits, Journal(open_log(flash, limits), limits))
        await server.start()
        api = Api(server)
        if start == 0:
            await api.create(DEPLOYMENTS, deployment(coded(wasm)))
        assert (await data(api, wasm)).body == wasm
        await server.close()
        await server.cluster.store.close()
