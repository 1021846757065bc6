"""Files in the flash of a board without a card slot, on a temporary worker.

The simulator keeps them in a folder, so only expectations count. Those of `files` also hold for a card and a disk.
"""

import asyncio
from pathlib import Path

from kube32.conformance import agent, containers, nodes, pods, workers
from kube32.conformance.agent import Agent, Errors, Out, Row
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.files import _BOTH, _CREATE, _TRUNCATE, _file_rows, _mounts
from kube32.conformance.scenarios.firmware import _tested_only
from kube32.conformance.scenarios.placement import _CLAIM
from kube32.conformance.session import OCTETS, Response, Session
from kube32.contract import CONSTANTS, NAMES
from kube32.model.objects import Obj, annotation

_BLOCK, _CAPACITY = CONSTANTS.flash_storage_block_bytes, CONSTANTS.flash_storage_bytes
_VOLUMES = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
_CLOSE = ("k32_fs_close", 0), 0


async def _join(s: Session) -> workers.Worker:
    return await workers.join(s, "--hardware", "devkit", profile="board-psram")


def _image(s: Session) -> Path:
    return s.folder / s.namespace / "storage.img"


def _content(size: int) -> bytes:
    """Neighboring blocks differ."""
    return (bytes(range(251)) * (size // 251 + 1))[:size]


def _rewrite(name: str, descriptor: int = 0) -> Row:
    return ("k32_fs_open", name, _BOTH | _CREATE | _TRUNCATE), descriptor


async def _request(s: Session, code: int, method: str, path: str, body: bytes | None = None) -> Response:
    response = await s.send(method, s.path("Node", s.namespace, f"proxy/storage{path}"), body, OCTETS)
    s.expect(f"{method} {path}: {response}", response.code, code)
    return response


async def _expect_files(s: Session, folder: str, **contents: bytes) -> None:
    for name, content in contents.items():
        s.expect(f"content of {name}", (await _request(s, 200, "GET", f"{folder}/{name}")).data, content)


async def _start(s: Session, mount: Obj | None = None, volume: Obj | None = None) -> tuple[Agent, str]:
    """Returns an agent with a claim on the worker, and the claim's folder. It may have a second volume."""
    await s.create("PersistentVolumeClaim", "data", spec=_CLAIM)
    pod = await agent.start(
        s,
        "agent",
        _mounts(*filter(None, [mount])),
        volumes=[*_VOLUMES, *filter(None, [volume])],
        nodeName=None,
        affinity=pods.on_nodes(s.namespace),
        tolerations=nodes.tolerations(s),
    )
    claim = await s.get("PersistentVolumeClaim", "data")
    return pod, f"/volumes/{claim['spec']['volumeName']}"


async def _await_offer(s: Session, value: str) -> None:
    await s.wait(
        "Node",
        s.namespace,
        f"to describe its flash as {value}",
        lambda node: annotation(node, NAMES.ann_flash_storage) == value,
    )


@scenario("PersistentVolumeClaim", disruptive=True, may_skip=True)
@_tested_only
async def files(s: Session) -> None:
    """A file survives a power cut once it is closed or flushed, its container ends, or 10 s have passed."""
    worker = await _join(s)
    pod, folder = await _start(s)
    await pod.expect("files", *_file_rows(""))
    await pod.expect(
        "a gap, a write across blocks, and a deletion beside two open files",
        _rewrite("gap"),
        (("k32_fs_seek", 0, 3000, 0), 3000),
        (("k32_fs_write", 0, "end"), 3),
        (("k32_fs_seek", 0, _BLOCK - 1, 0), _BLOCK - 1),
        (("k32_fs_write", 0, "ab"), 2),
        _rewrite("notes", 1),
        (("k32_fs_write", 1, "never closed"), 12),
        (("k32_fs_list", "", Out(64)), 17, b"gap\nnotes\nshelf/\n"),
        *(_rewrite("brief", 2), (("k32_fs_close", 2), 0), (("k32_fs_remove", "brief"), 0)),
        _CLOSE,
    )
    await s.until(
        "the open file to be stored",
        lambda: asyncio.to_thread(lambda: b"never closed" in _image(s).read_bytes()),
    )
    await pod.send(_rewrite("ended")[0], ("k32_fs_write", 0, "1"), ("trap",))
    await containers.restarted(s, "agent")
    await pod.expect(
        "before the power cut",
        *(_rewrite("/data/a b"), _CLOSE),
        *(_rewrite("closed"), (("k32_fs_write", 0, "2"), 1), _CLOSE),
        *(_rewrite("flushed"), (("k32_fs_write", 0, "3"), 1), (("k32_fs_write", 0, ""), 0)),
    )
    await worker.cut_power()
    await worker.start()
    path = s.path("Node", worker.name, f"proxy/storage{folder}")
    listed = await s.until("the node to respond", lambda: s.send("GET", path), lambda got: got.code == 200)
    s.expect("a name with a space", {"name": "a b", "size": 0} in listed.body["entries"])
    gap = (bytes(_BLOCK - 1) + b"ab").ljust(3000, b"\0") + b"end"
    await _expect_files(s, folder, gap=gap, notes=b"never closed", ended=b"1", closed=b"2", flushed=b"3")
    await s.delete("Pod", "agent")
    await s.delete("PersistentVolumeClaim", "data")
    await _request(s, 404, "GET", folder)


@scenario("PersistentVolumeClaim", disruptive=True, may_skip=True)
@_tested_only
async def full(s: Session) -> None:
    """The capacity is exact, a refused write loses nothing, and deleted or replaced files free their space."""
    await _join(s)
    await _await_offer(s, str(_CAPACITY))
    s.expect("a blank partition", (await _request(s, 200, "GET", "")).body["entries"], [])
    s.expect("reading does not format it", set(_image(s).read_bytes()), {0xFF})
    pod, folder = await _start(s)
    # Four directories and the file's entry take a block each, which leaves three.
    large = _content(_CAPACITY - 8 * _BLOCK)
    await _request(s, 201, "PUT", "/large", large)
    refusal = await _request(s, 507, "PUT", "/large", _content(3 * _BLOCK))
    s.expect(f"the cause in {refusal}", "the flash storage is full" in str(refusal))
    await _request(s, 409, "PUT", "/large/below", b"x")
    await _request(s, 409, "DELETE", "/volumes")
    await _request(s, 404, "DELETE", "/absent")
    rest = _content(3 * _BLOCK - 1)
    fill = _rewrite("a"), (("k32_fs_write", 0, rest), len(rest)), (("k32_fs_write", 0, "x"), Errors.NOSPC)
    for step in ("the last blocks", "a rewrite on a full volume"):
        await pod.expect(step, *fill, _CLOSE, _rewrite("b", Errors.NOSPC))
    await _request(s, 507, "PUT", "/folder/file", b"")
    mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data", "subPath": "new"}]}
    await pods.create_pod(s, "late", container=mounts, volumes=_VOLUMES, nodeName=s.namespace)
    await containers.event(s, "late", "FailedMount", "the flash storage is full")
    await _expect_files(s, "", large=large)
    await _expect_files(s, folder, a=rest)
    await _request(s, 200, "DELETE", "/large")
    await _request(s, 200, "PUT", f"{folder}/a", large[::-4])
    await _expect_files(s, folder, a=large[::-4])


@scenario("PersistentVolumeClaim", disruptive=True, may_skip=True)
@_tested_only
async def foreign_data(s: Session) -> None:
    """A FAT file system in the partition is erased only on request."""
    fat = (b"\xeb".ljust(510, b"\0") + b"\x55\xaa").ljust(CONSTANTS.flash_storage_partition_bytes, b"\xff")
    _image(s).parent.mkdir()
    _image(s).write_bytes(fat)
    worker = await _join(s)
    await _await_offer(s, NAMES.flash_storage_foreign)
    await s.create("PersistentVolumeClaim", "data", spec=_CLAIM)
    await pods.create_pod(s, "mounting", container=_mounts(), volumes=_VOLUMES, nodeName=worker.name)
    await containers.event(s, "mounting", "FailedMount", "data of other firmware")
    await s.delete("Pod", "mounting")
    await s.delete("PersistentVolumeClaim", "data")
    refusal = await _request(s, 503, "DELETE", "")
    s.expect(f"the remedy in {refusal}", "erase=true" in str(refusal))
    s.expect("the data is unchanged", _image(s).read_bytes() == fat)
    await _request(s, 200, "DELETE", "?erase=true")
    s.expect("the erased partition", set(_image(s).read_bytes()), {0xFF})
    await _request(s, 201, "PUT", "/a", b"kept")
    await _request(s, 409, "DELETE", "?erase=true")
    await _expect_files(s, "", a=b"kept")


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def interrupted_format(s: Session) -> None:
    """A power cut during the first mount can leave anything in the first sectors."""
    _image(s).parent.mkdir()
    _image(s).write_bytes(_content(16_000).ljust(CONSTANTS.flash_storage_partition_bytes, b"\xff"))
    await _join(s)
    await _request(s, 201, "PUT", "/a", b"stored")
    await _expect_files(s, "", a=b"stored")


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def unreadable_log(s: Session) -> None:
    """A partition that only looks like a volume is not formatted by the first write."""
    content = b"K32L" + _content(CONSTANTS.flash_storage_partition_bytes - 4)
    _image(s).parent.mkdir()
    _image(s).write_bytes(content)
    await _join(s)
    await s.send("PUT", s.path("Node", s.namespace, "proxy/storage/a"), b"first", OCTETS)
    await _request(s, 503, "PUT", "/a", b"second")
    s.expect("the data is unchanged", _image(s).read_bytes() == content)


@scenario("PersistentVolumeClaim", disruptive=True, may_skip=True)
@_tested_only
async def damaged_block(s: Session) -> None:
    """It makes reads and writes of its own file fail, and that file can be replaced."""
    await _join(s)
    pod, folder = await _start(s)
    await _request(s, 201, "PUT", f"{folder}/a", b"marker".ljust(2 * _BLOCK))
    await _request(s, 201, "PUT", f"{folder}/b", b"intact")
    with _image(s).open("r+b") as image:
        image.seek(image.read().rindex(b"marker"))
        image.write(b"\0")
    await pod.expect(
        "the damaged file",
        (("k32_fs_open", "a", _BOTH), 0),
        (("k32_fs_read", 0, Out(8)), Errors.IO, b""),
        (("k32_fs_write", 0, "x"), Errors.IO),
        _CLOSE,
    )
    await _request(s, 200, "PUT", f"{folder}/a", b"new")
    await _expect_files(s, folder, a=b"new", b=b"intact")
