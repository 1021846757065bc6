"""The node's storage as users reach it: files and folders, and nothing outside of them or half written."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import aiohttp
import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench, Node

from kube32.contract import LIMITS, Limits

LARGEST = 300_000


@pytest.fixture
def limits() -> Limits:
    return LIMITS.replace(storage_file_bytes=LARGEST, pod_image_retry_ms=50)


@pytest.fixture
async def node(bench: Bench, tmp_path: Path) -> Node:
    return await bench.node(storage=tmp_path / "card")


async def put(node: Node, path: str, data: Any) -> int:
    return (await node.request("PUT", f"/storage/{path}", data=data)).status


async def test_a_file_is_written_listed_read_replaced_and_deleted(node: Node, tmp_path: Path) -> None:
    made = await node.request("PUT", "/storage/images/a.wasm", data=b"one")
    assert made.status == 201 and {**made.json, "ms": 0} == {"path": "images/a.wasm", "bytes": 3, "ms": 0}
    assert await put(node, "images/a.wasm", b"second") == 200
    assert await put(node, "images/web/index.html", b"") == 201
    assert (await node.get("/storage/images")).json == {
        "path": "images",
        "entries": [{"name": "a.wasm", "size": 6}, {"name": "web", "dir": True}],
    }
    assert (await node.get("/storage/")).json == {"path": "", "entries": [{"name": "images", "dir": True}]}
    assert (await node.get("/storage/images/a.wasm")).body == b"second"
    assert (tmp_path / "card" / "kube32" / "images" / "a.wasm").read_bytes() == b"second"
    assert (await node.request("DELETE", "/storage/images/web")).status == 409
    assert (await node.request("DELETE", "/storage/images/web/index.html")).status == 200
    assert (await node.request("DELETE", "/storage/images/web")).status == 200
    assert (await node.request("DELETE", "/storage/images/web")).status == 404
    assert (await node.get("/storage/images/web")).status == 404


@pytest.mark.parametrize(
    "path", ["../x", "a/%2e%2e/x", "a%2f..%2fx", "a//b", "a%00b", "a%20b", "a~b", "%C3%A9", "a" * 97, "", "."]
)
async def test_a_path_that_is_none_is_refused_and_named(node: Node, tmp_path: Path, path: str) -> None:
    answer = await node.request("PUT", f"/storage/{path}", data=b"x")
    assert answer.status == 400 and "is not a valid path" in answer.json["message"]
    assert not (tmp_path / "card" / "x").exists()


async def test_a_link_does_not_lead_outside(node: Node, tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("s")
    (tmp_path / "card" / "kube32" / "link").symlink_to(tmp_path)
    assert (await node.get("/storage/link/secret")).status == 400
    assert await put(node, "link/new", b"x") == 400


async def test_folders_and_files_do_not_replace_each_other(node: Node) -> None:
    assert await put(node, "a/b", b"x") == 201
    assert await put(node, "a", b"x") == 409
    assert await put(node, "a/b/c", b"x") in (404, 409)
    assert (await node.request("POST", "/storage/a/b")).status == 405


@pytest.mark.parametrize("name", ["volumes", "images", "blobs"])
async def test_no_file_takes_the_place_of_a_folder_that_the_node_needs(node: Node, name: str) -> None:
    """Else no claim of the node could be mounted any more."""
    assert await put(node, name, b"x") == 409
    assert await put(node, f"{name}/a", b"x") == 201


async def test_a_folder_with_files_that_have_no_path_is_not_empty(node: Node, tmp_path: Path) -> None:
    folder = tmp_path / "card" / "kube32" / "site"
    folder.mkdir()
    (folder / "a picture.png").write_text("x")
    answer = await node.request("DELETE", "/storage/site")
    assert answer.status == 409 and answer.json["message"] == 'the directory "site" is not empty'


async def test_what_is_too_large_is_refused_with_and_without_its_length(node: Node, tmp_path: Path) -> None:
    async def pieces(count: int) -> AsyncIterator[bytes]:
        for _ in range(count):
            yield b"x" * 1000

    assert await put(node, "full", b"x" * LARGEST) == 201
    assert await put(node, "a", b"x" * (LARGEST + 1)) == 413
    assert await put(node, "b", pieces(LARGEST // 1000 + 1)) == 413
    assert await put(node, "c", pieces(3)) == 201
    assert sorted(p.name for p in (tmp_path / "card" / "kube32").iterdir()) == ["c", "full"]


async def test_a_file_that_is_cut_on_its_way_is_never_seen(node: Node, tmp_path: Path) -> None:
    folder = tmp_path / "card" / "kube32"
    await put(node, "a", b"old")

    async def cut() -> AsyncIterator[bytes]:
        yield b"new"
        await tools.until(lambda: len(list(folder.iterdir())) == 2)
        assert (await node.get("/storage/")).json["entries"] == [{"name": "a", "size": 3}]
        assert (await node.get("/storage/a")).body == b"old"
        raise RuntimeError("cut")

    for headers in ({}, {"Content-Length": "100"}):
        with pytest.raises((aiohttp.ClientError, RuntimeError)):
            await node.request("PUT", "/storage/a", data=cut(), headers=headers)
        await tools.until(lambda: [p.name for p in folder.iterdir()] == ["a"])
    assert (await node.get("/storage/a")).body == b"old"


async def test_what_a_stopped_node_left_incomplete_is_removed_and_nothing_else(
    bench: Bench, tmp_path: Path
) -> None:
    card = tmp_path / "card" / "kube32"
    left = [card / folder / "~0123456789abcdef" for folder in ("images", "volumes/notes")]
    own = [card / "images" / name for name in ("page.html~", "LONGNA~1.TXT", "~lock")]
    for file in (*left, *own):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text("half")
    await bench.node(storage=tmp_path / "card")
    assert [file.exists() for file in (*left, *own)] == [False] * len(left) + [True] * len(own)


async def test_claims_of_an_older_release_are_found(bench: Bench, tmp_path: Path) -> None:
    older = tmp_path / "card" / "claims" / "one-pvc-1" / "note"
    older.parent.mkdir(parents=True)
    older.write_text("kept")
    node = await bench.node(storage=tmp_path / "card")
    assert (await node.get("/storage/volumes/one-pvc-1/note")).body == b"kept"


async def test_a_node_without_storage_says_so(bench: Bench) -> None:
    answer = await (await bench.node()).get("/storage/")
    assert answer.status == 503
    assert answer.json["message"] == "node one has no storage; a board needs a microSD card"


@pytest.mark.parametrize(("image", "file"), [("wasm://sd/echo", "echo"), ("wasm://sd/echo:v2", "echo-v2")])
async def test_a_pod_runs_a_module_of_its_nodes_storage(
    bench: Bench, node: Node, image: str, file: str
) -> None:
    bench.pod("echo", container={"image": image}, annotations={"kube32.io/wasm-sha256": ""})
    waiting = await bench.until_waiting("echo", "ImagePullBackOff")
    assert f"the node's storage has no images/{file}.wasm" in waiting["message"]
    assert await put(node, f"images/{file}.wasm", tools.wasm(tools.COUNTER)) == 201
    await bench.until_ready("echo")
    assert (await node.ask("echo")).status == 200
