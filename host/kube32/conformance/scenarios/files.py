"""Files of pods, in an emptyDir and on the node's storage, and that storage through the kubelet."""

import hashlib
from dataclasses import replace
from typing import Any

from kube32.conformance import agent, containers, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.agent import MEMORY, Agent, Errors, Out, Row
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Node, Side
from kube32.contract import NAMES
from kube32.model import programs, python_pods
from kube32.model.objects import Obj, annotation

_READ, _WRITE, _BOTH, _CREATE, _EXCLUSIVE, _TRUNCATE, _APPEND = 0, 1, 2, 0x40, 0x80, 0x200, 0x400
_OPEN, _CLOSE, _LIST, _REMOVE = "k32_fs_open", "k32_fs_close", "k32_fs_list", "k32_fs_remove"
_LAST_OFFSET = 0x7FFFFFFF
_FEW_FILES = Needs(
    "a node with a board's limit for an emptyDir",
    lambda side: side.schedulable[0].limits.pod_empty_dir_files <= 64,
)


def _file_rows(at: str) -> list[Row]:
    """Calls in the directory `at`, which is mounted at /data and has only the empty directory shelf."""
    notes, shelf = f"{at}notes", f"{at}shelf"
    return [
        ((_OPEN, notes, _READ), Errors.NOENT),
        ((_OPEN, notes, _BOTH | _CREATE), 0),
        (("k32_fs_write", 0, "twelve bytes"), 12),
        (("k32_fs_read", 0, Out(8)), 0, b""),
        (("k32_fs_seek", 0, 7, 0), 7),
        (("k32_fs_read", 0, Out(2)), 2, b"by"),
        (("k32_fs_seek", 0, 1, 1), 10),
        (("k32_fs_read", 0, Out(8)), 2, b"es"),
        (("k32_fs_seek", 0, -1, 0), Errors.INVAL),
        (("k32_fs_seek", 0, 0, 3), Errors.INVAL),
        (("k32_fs_seek", 0, 3, 2), 15),
        (("k32_fs_write", 0, ""), 0),
        (("k32_fs_write", 0, "end"), 3),
        (("k32_fs_write", 0, "s"), 1),
        (("k32_fs_write", 0, MEMORY - 1, 2), Errors.FAULT),
        (("k32_fs_read", 0, MEMORY - 1, 2), Errors.FAULT),
        (("k32_fs_seek", 0, _LAST_OFFSET, 0), _LAST_OFFSET),
        (("k32_fs_write", 0, "x"), Errors.NOSPC),
        (("k32_fs_size", 0), 19),
        ((_OPEN, "/data/notes", _WRITE | _APPEND), 1),
        (("k32_fs_write", 1, "!"), 1),
        (("k32_fs_read", 1, Out(4)), Errors.BADF, b""),
        ((_OPEN, notes, _READ), 2),
        (("k32_fs_write", 2, "x"), Errors.BADF),
        (("k32_fs_read", 2, Out(32)), 20, b"twelve bytes\0\0\0ends!"),
        ((_OPEN, notes, _READ), 3),
        ((_OPEN, notes, _READ), Errors.MFILE),
        ((_OPEN, notes, 3), Errors.INVAL),
        ((_OPEN, notes, 0x1000), Errors.INVAL),
        ((_REMOVE, notes), Errors.INVAL),
        *(((_CLOSE, descriptor), 0) for descriptor in range(4)),
        ((_CLOSE, 3), Errors.BADF),
        (("k32_fs_size", 3), Errors.BADF),
        (("k32_fs_seek", 3, 0, 0), Errors.BADF),
        ((_OPEN, notes, _WRITE | _CREATE | _EXCLUSIVE), Errors.EXIST),
        ((_OPEN, notes, _READ | _TRUNCATE), Errors.INVAL),
        ((_OPEN, notes, _BOTH | _TRUNCATE), 0),
        (("k32_fs_size", 0), 0),
        (("k32_fs_write", 0, 0, 5000), 4096),
        (("k32_fs_seek", 0, 32, 0), 32),
        (("k32_fs_read", 0, Out(2100)), 2100),
        (("k32_fs_seek", 0, 0, 1), 2132),
        ((_CLOSE, 0), 0),
        ((_OPEN, shelf, _READ), Errors.ISDIR),
        ((_OPEN, shelf, _WRITE | _CREATE), Errors.ISDIR),
        ((_OPEN, f"{at}none/book", _WRITE | _CREATE), Errors.NOENT),
        ((_OPEN, f"{shelf}/A_z-9.txt", _WRITE | _CREATE), 0),
        ((_OPEN, "/data/shelf/../notes", _READ), 1),
        *(((_CLOSE, descriptor), 0) for descriptor in range(2)),
        ((_OPEN, "/data/../data/notes", _READ), Errors.NOENT),
        ((_OPEN, "/elsewhere", _WRITE | _CREATE), Errors.NOENT),
        *(((_OPEN, path, _READ), Errors.INVAL) for path in ("/data/a\0", b"/data/\xff")),
        ((_OPEN, "/data/" + "x" * 90, _READ), Errors.NOENT),
        ((_OPEN, "/data/" + "x" * 91, _READ), Errors.NAMETOOLONG),
        ((_OPEN, MEMORY - 1, 2, _READ), Errors.FAULT),
        ((_LIST, at, Out(64)), 13, b"notes\nshelf/\n"),
        ((_LIST, at, Out(12)), 6, b"notes\n"),
        ((_LIST, shelf, Out(10)), 10, b"A_z-9.txt\n"),
        ((_LIST, notes, Out(64)), Errors.NOENT),
        ((_LIST, f"{at}none", Out(64)), Errors.NOENT),
        ((_LIST, at, MEMORY - 1, 2), Errors.FAULT),
        ((_OPEN, "/shelf/A_z-9.txt", _READ), 0),
        ((_CLOSE, 0), 0),
        ((_OPEN, "/shelf/A_z-9.txt", _BOTH), Errors.PERM),
        ((_OPEN, "/shelf/new", _READ | _CREATE), Errors.PERM),
        ((_REMOVE, "/shelf/A_z-9.txt"), Errors.PERM),
        ((_LIST, "/shelf", Out(64)), 10, b"A_z-9.txt\n"),
        ((_REMOVE, shelf), Errors.INVAL),
        ((_REMOVE, f"{shelf}/A_z-9.txt"), 0),
        ((_REMOVE, f"{shelf}/A_z-9.txt"), Errors.NOENT),
        ((_REMOVE, "/data"), Errors.INVAL),
        ((_REMOVE, "/data/notes\0"), Errors.INVAL),
    ]


def _mounts(*more: Obj) -> Obj:
    shelf = {"name": "data", "mountPath": "/shelf", "subPath": "shelf/", "readOnly": True}
    return {"volumeMounts": [{"name": "data", "mountPath": "/data"}, shelf, *more]}


@scenario(on_node=True, pods=1)
async def empty_dir(s: Session) -> None:
    volumes = [{"name": "data", "emptyDir": {}}, {"name": "small", "emptyDir": {"sizeLimit": "10"}}]
    small = {"name": "small", "mountPath": "/small", "subPathExpr": "$(HOSTNAME)"}
    pod = await agent.start(s, "agent", _mounts(small), volumes=volumes)
    await pod.expect("files", *_file_rows("/data/"))
    await pod.expect(
        "without a claim, and at the size limit",
        ((_OPEN, "notes", _READ), Errors.PERM),
        ((_LIST, "", Out(9)), Errors.PERM),
        ((_REMOVE, "notes"), Errors.PERM),
        (("k32_blob_size", 0), Errors.BADF),
        ((_OPEN, "/small/a", _WRITE | _CREATE), 0),
        (("k32_fs_write", 0, "ten bytes."), 10),
        (("k32_fs_write", 0, "!"), Errors.NOSPC),
        ((_CLOSE, 0), 0),
        ((_REMOVE, "/small/a"), 0),
    )
    await pod.send(("trap",))
    await containers.restarted(s, "agent")
    await pod.expect("files after a restart", ((_LIST, "/data", Out(64)), 13, b"notes\nshelf/\n"))


@scenario(on_node=True, pods=1, only_if=_FEW_FILES)
async def full_empty_dir(s: Session) -> None:
    """The number of its files is limited, and so is that of its directories."""
    most = s.side.schedulable[0].limits.pod_empty_dir_files
    mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = await agent.start(s, "agent", mounts, volumes=[{"name": "data", "emptyDir": {}}])

    def create(name: object) -> list[Row]:
        return [((_OPEN, f"/data/{name}", _WRITE | _CREATE), 0), ((_CLOSE, 0), 0)]

    await pod.expect(
        "files",
        *(row for number in range(most) for row in create(number)),
        ((_OPEN, "/data/last", _WRITE | _CREATE), Errors.NOSPC),
        ((_REMOVE, "/data/0"), 0),
        *create("last"),
    )
    await pod.expect(
        "directories",
        *((("k32_fs_mkdir", f"/data/d{number}"), 0) for number in range(most)),
        (("k32_fs_mkdir", "/data/further"), Errors.NOSPC),
    )


def _with_storage(side: Side) -> list[Node]:
    """Nodes with a card come first, which are the same ones in the reference."""
    found = [
        node
        for node in side.schedulable
        if annotation(node.obj, NAMES.ann_storage) == "true" and side.subject in ("", node.name)
    ]
    return sorted(found, key=lambda node: NAMES.resource_sd not in node.obj["status"]["allocatable"])


_STORAGE = Needs("a node with storage", lambda side: bool(_with_storage(side)))


def _stored(s: Session, path: str) -> str:
    return s.path("Node", _with_storage(s.side)[0].name, f"proxy/storage/{path}")


async def _put(s: Session, files: dict[str, bytes]) -> None:
    """Stores files until the scenario ends. Their directories go too, if they are empty."""
    for path, content in files.items():
        for end in (
            *(at for at, char in enumerate(path) if char == "/" and s.settings.run in path[:at]),
            None,
        ):
            s.undo_with("DELETE", _stored(s, path[:end]))
        await s.call("PUT", _stored(s, path), content, OCTETS)


async def _start_with_storage(s: Session, name: str, *arguments: Obj | None, **spec: Any) -> Agent:
    """The scheduler places it, because that binds its claim."""
    node = pods.on_nodes(_with_storage(s.side)[0].name)
    return await agent.start(s, name, *arguments, nodeName=None, affinity=node, **spec)


@scenario("PersistentVolumeClaim", on_node=True, pods=1, only_if=_STORAGE)
async def claim(s: Session) -> None:
    """Its files outlive the pod, and are deleted with it."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    await s.create("PersistentVolumeClaim", "data", spec=spec)
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    pod = await _start_with_storage(s, "first", _mounts(), volumes=volumes)
    await pod.expect("files", *_file_rows(""))
    invalid = ("", ".", "a//b", "a/", "../a", "a/..", "a b", "ä")
    await pod.expect("relative paths", *(((_OPEN, path, _READ), Errors.INVAL) for path in invalid))
    await pod.expect("the claim's root", ((_REMOVE, ""), Errors.INVAL))
    await s.delete("Pod", "first")

    read_only = [{"name": "data", "persistentVolumeClaim": {"claimName": "data", "readOnly": True}}]
    pod = await _start_with_storage(s, "second", volumes=read_only)
    await pod.expect(
        "a read-only claim without a mount",
        ((_OPEN, "notes", _WRITE), Errors.PERM),
        ((_OPEN, "notes", _READ), 0),
        (("k32_fs_size", 0), 4096),
    )
    volume = _stored(s, f"volumes/{(await s.get('PersistentVolumeClaim', 'data'))['spec']['volumeName']}")
    s.expect(
        "files on the node",
        sorted((await s.call("GET", volume))["entries"], key=lambda entry: entry["name"]),
        [{"name": "notes", "size": 4096}, {"name": "shelf", "dir": True}],
    )
    await s.delete("Pod", "second")
    await s.delete("PersistentVolumeClaim", "data")
    await s.until("the volume's deletion", lambda: s.send("GET", volume), lambda got: got.code == 404)


@scenario("PersistentVolumeClaim", on_node=True, pods=1, only_if=_STORAGE)
async def unusable_volumes(s: Session) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    await s.create("PersistentVolumeClaim", "unbound", spec={**spec, "storageClassName": ""})
    mount = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}
    for name, container, source, message in (
        ("unbound", {}, {"persistentVolumeClaim": {"claimName": "unbound"}}, '"unbound" is not bound'),
        ("driver", mount, {"csi": {"driver": "example.com"}}, "unsupported type"),
    ):
        node, volumes = _with_storage(s.side)[0].name, [{"name": "v", **source}]
        await pods.create_pod(s, name, container=container, volumes=volumes, nodeName=node)
        await containers.waiting(s, name, "ContainerCreating", message)
        await containers.event(s, name, "FailedMount", 'volume "v"')
        await s.delete("Pod", name)


@scenario(on_node=True, pods=1, only_if=_STORAGE)
async def blobs_and_assets(s: Session) -> None:
    blob, assets = f"{s.namespace}.bin", f"images/{s.settings.run}-agent"
    large = bytes(range(251)) * 80
    files = {"a.HTML": b"plain", "a.HTML.gz": b"packed", "css/b.css.gz": b"only packed", "large": large}
    await _put(s, {f"blobs/{blob}": b"weights", **{f"{assets}/{name}": data for name, data in files.items()}})
    pod = await _start_with_storage(s, "agent", None, {NAMES.ann_blobs: f"absent.bin, {blob}"})
    await pod.expect(
        "blobs",
        (("k32_blob_open", "other.bin"), Errors.PERM),
        (("k32_blob_open", "absent.bin"), Errors.NOENT),
        *((("k32_blob_open", name), Errors.INVAL) for name in ("", "..", "a/b", "a b")),
        (("k32_blob_open", "n" * 47), Errors.PERM),
        (("k32_blob_open", "n" * 48), Errors.NAMETOOLONG),
        (("k32_blob_open", MEMORY - 1, 2), Errors.FAULT),
        *((("k32_blob_open", blob), handle) for handle in (0, 1, 2, 3, Errors.MFILE)),
        (("k32_blob_size", 3), 7),
        (("k32_blob_mapped", 0), 0),
        (("k32_blob_read", 0, 2, Out(16)), 5, b"ights"),
        (("k32_blob_read", 0, 9, Out(16)), 0, b""),
        (("k32_blob_read", 0, 0, MEMORY - 1, 2), Errors.FAULT),
        (("k32_blob_close", 0), 0),
        *((("k32_blob_size", handle), Errors.BADF) for handle in (0, 4)),
    )
    await pod.expect(
        "assets that cannot be sent",
        *(
            (("k32_resp_asset", name, 0), Errors.NOENT)
            for name in ("absent", "css", "css/../large", "n" * 96)
        ),
        (("k32_resp_asset", "n" * 97, 0), Errors.NAMETOOLONG),
        (("k32_resp_asset", "", 0), Errors.INVAL),
        (("k32_resp_asset", MEMORY - 1, 2, 0), Errors.INVAL),
        *((("k32_resp_asset", "large", status), Errors.INVAL) for status in (99, 600)),
    )
    html, vary = "text/html; charset=utf-8", "Accept-Encoding"
    for name, status, accepted, expected in (
        ("large", 404, "gzip", [404, "application/octet-stream", None, None, large]),
        ("a.HTML", 0, "br", [200, html, None, vary, b"plain"]),
        ("a.HTML", 0, "br, GZIP; q=0.0", [200, html, None, vary, b"plain"]),
        ("a.HTML", 0, "br, gzip;q=0.5", [200, html, "gzip", vary, b"packed"]),
        ("css/b.css", 0, "gzip", [200, "text/css; charset=utf-8", "gzip", vary, b"only packed"]),
        ("css/b.css", 0, "identity", [406, "application/json", None, None]),
    ):
        script = bytes(agent.Script(("k32_resp_asset", name, status)))
        response = await s.send("POST", s.path("Pod", "agent", "proxy/"), script, OCTETS | {vary: accepted})
        headers = [response.headers.get(one) for one in ("Content-Type", "Content-Encoding", "Vary")]
        s.expect(
            f"{name} for {accepted}", [response.code, *headers, response.data][: len(expected)], expected
        )
    footprint = await s.call("GET", pods.kubelet_path(s, "footprint", "agent", _with_storage(s.side)[0].name))
    capacity = await s.call("GET", s.path("Node", _with_storage(s.side)[0].name, "proxy/capacity"))
    s.expect("assets in the node's capacity", assets.removeprefix("images/") in capacity["assets"])
    s.expect("assets in the footprint", footprint.get("assets"), assets.removeprefix("images/"))


@scenario(on_node=True, only_if=_STORAGE)
async def storage_endpoint(s: Session) -> None:
    folder, content, node = s.namespace, bytes(range(251)) * 20, _with_storage(s.side)[0]

    async def compare(step: str, code: int, method: str, path: str, body: bytes | None = None) -> None:
        """The two clusters may have their storage on different nodes."""
        response = await s.send(method, path, body, OCTETS)
        data = response.data.replace(f"node {node.name}".encode(), b"the node")
        s.observe_response(step, code, replace(response, data=data), ("ms",))

    await _put(s, {f"{folder}/deep/a": b""})
    s.undo_with("DELETE", _stored(s, f"{folder}/b"))
    for step, code, method, path, body in (
        ("create", 201, "PUT", f"{folder}/b", b"one"),
        ("replace", 200, "PUT", f"{folder}/b", content),
        ("read", 200, "GET", f"{folder}/b", None),
        ("list", 200, "GET", f"{folder}/", None),
        ("read a missing file", 404, "GET", f"{folder}/c", None),
        ("delete a missing file", 404, "DELETE", f"{folder}/c", None),
        ("replace a directory", 409, "PUT", f"{folder}/deep", b"x"),
        ("replace a reserved directory", 409, "PUT", "blobs", b"x"),
        ("write below a file", 409, "PUT", f"{folder}/b/c", b"x"),
        ("delete a directory with files", 409, "DELETE", f"{folder}/deep", None),
        ("write to the root", 400, "PUT", "", b"x"),
        ("invalid name", 400, "GET", f"{folder}/a%20b", None),
        ("longest path", 404, "GET", "n" * 96, None),
        ("too long path", 400, "GET", "n" * 97, None),
        ("leave the storage", 400, "GET", "..%2f..%2fpki", None),
        ("another method", 405, "POST", f"{folder}/b", b"x"),
    ):
        await compare(step, code, method, _stored(s, path), body)
    s.expect("content", (await s.send("GET", _stored(s, f"{folder}/b"))).data == content)
    s.expect(
        "the root lists it", {"name": folder, "dir": True} in (await s.call("GET", _stored(s, "")))["entries"]
    )
    await s.compare("delete", 200, "DELETE", _stored(s, f"{folder}/b"))
    await compare("read a deleted file", 404, "GET", _stored(s, f"{folder}/b"))
    await s.compare("read a claim", 405, "GET", s.path("Node", node.name, f"proxy/claims/{folder}"))
    await s.compare("invalid claim", 400, "DELETE", s.path("Node", node.name, f"proxy/claims/{folder}%2Fa"))
    if node.is_firmware:  # a control plane may keep its journal there
        s.expect(
            "HTTP status for the journal", (await s.send("GET", _stored(s, "Store./journal.img"))).code, 403
        )


@scenario(on_node=True, pods=1, only_if=_STORAGE)
async def stored_module(s: Session) -> None:
    """An image wasm://sd/NAME:TAG runs from the node's storage, without a Module."""
    wasm = pods.module_bytes("job") + b"\0\x07\x06stored"  # a custom section, so that no node has it yet
    await _put(s, {f"images/{s.namespace}-v1.wasm": wasm})
    container = {"image": f"{NAMES.image_stored}{s.namespace}:v1"}
    node = _with_storage(s.side)[0].name
    await pods.create_pod(s, "job", container=container, nodeName=node, restartPolicy="Never")
    status = await containers.terminated(s, "job", 0, "Completed")
    s.expect("imageID", status["imageID"], f"wasm-sha256:{hashlib.sha256(wasm).hexdigest()}")
    await pods.create_pod(s, "again", container=container, nodeName=node, restartPolicy="Never")
    await containers.terminated(s, "again", 0, "Completed")
    await pods.create_pod(
        s, "absent", container={"image": f"{NAMES.image_stored}{s.namespace}"}, nodeName=node
    )
    await containers.waiting(s, "absent", "ImagePullBackOff", "push it")


@scenario(on_node=True, pods=1)
async def stored_program(s: Session) -> None:
    """An uploaded Python program leaves the object, reaches the pod as a file, and stays while something names it."""
    first, second, key = "AAAA" * 8000, "BBBB", NAMES.ann_python_code
    spec: Obj = {}
    container: Obj = {}
    python_pods.mount_program(spec, container)
    pod = await agent.start(s, "agent", container, {key: programs.as_upload(first)}, **spec)
    reference = programs.as_reference(first)
    s.expect("the annotation", annotation(await s.get("Pod", "agent"), key), reference)

    async def read() -> tuple[int, bytes]:
        calls = (_OPEN, "/python/code", _READ), ("k32_fs_size", 0), ("k32_fs_read", 0, Out(4)), (_CLOSE, 0)
        _, (size, _), (_, (start,)), _ = await pod.run(*calls)
        return size, start

    s.expect("the file", await read(), (len(first), b"AAAA"))
    await s.create("Checkpoint", "saved", spec={"podName": "agent"})
    saved = await pods.in_phase(s, "Checkpoint", "saved", "Saved", "Failed")
    s.expect("the Checkpoint's program", saved["status"].get("program"), reference)
    for code, sent in ((second, programs.as_upload(second)), ("plain", "plain"), (first, reference)):
        await s.patch("Pod", "agent", metadata={"annotations": {key: sent}})
        await s.until("the next program", read, (len(code), code[:4].encode()).__eq__)
    path = s.path("Module", NAMES.program_module, "data") + f"?digest={programs.as_reference(second)[-64:]}"
    await s.until(
        "the unused program to be deleted", lambda: s.send("GET", path), lambda got: got.code == 404
    )
    patch = {"metadata": {"annotations": {key: programs.as_reference(second)}}}
    await s.compare("a reference to it", 422, "PATCH", s.path("Pod", "agent"), patch)
