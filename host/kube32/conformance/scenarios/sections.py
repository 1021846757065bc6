"""The sections of a snapshot that carry a pod's files, configuration, log and saved state."""

import struct
from dataclasses import replace

from kube32.conformance import agent, containers, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.agent import Errors, Out
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.contract import NAMES
from kube32.formats import k32s
from kube32.model.objects import Obj

_CREATE = 0x41
_FILE, _FOLDER, _CONFIG_FILE = 1, 2, 3
_DATA = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
_VOLUMES = [{"name": "data", "emptyDir": {}}]


@scenario(on_node=True, nodes=2, pods=2)
async def migrate_with_the_pod(s: Session) -> None:
    """The pod keeps what it had, even if the sources are gone. Its init container does not run again."""
    await s.create("Secret", "keys", stringData={"key": "s3cret"})
    mounts = [
        {"name": "data", "mountPath": "/data"},
        {"name": "data", "mountPath": "/empty", "subPath": "empty"},
        {"name": "keys", "mountPath": "/keys"},
    ]
    key, absent = ({"secretKeyRef": {"name": "keys", "key": name, "optional": True}} for name in ("key", "a"))
    container = {
        "volumeMounts": mounts,
        "env": [{"name": "KEY", "valueFrom": key}, {"name": "A", "valueFrom": absent}],
    }
    first = {"name": "first", "image": await pods.image(s, "job"), "resources": {"limits": {"memory": "4Ki"}}}
    volumes = [*_VOLUMES, {"name": "keys", "secret": {"secretName": "keys"}}]
    pod = await agent.start(
        s, "agent", container, volumes=volumes, initContainers=[first], nodeName=s.nodes[1]
    )
    await pod.send(("k32_log", "first run"), ("k32_exit", 3))
    await containers.restarted(s, "agent")
    content = bytes(range(100)) * 15
    await pod.run(("k32_fs_open", "/data/file", _CREATE), ("k32_fs_write", 0, content), ("k32_fs_close", 0))
    await s.delete("Secret", "keys")
    for node in s.nodes[:2]:
        await pods.move(s, f"to-{s.nodes.index(node)}", "agent", node)
        status = (await pods.ready(s, "agent"))["status"]
        s.expect(
            "files", [await pod.file(path) for path in ("/data/file", "/keys/key")], [content, b"s3cret"]
        )
        s.expect("variables", [await pod.variable(name) for name in ("KEY", "A")], ["s3cret", None])
        await pod.expect("directories", (("k32_fs_list", "/data", Out(32)), 12, b"empty/\nfile\n"))
        s.expect("previous log", await containers.log(s, "agent", "previous=true"), ["started", "first run"])
        s.expect("restarts", status["containerStatuses"][0]["restartCount"], 1)
        # The reference's nodes share one address.
        s.observe("status", without(status, "hostIP", "hostIPs", "podIP", "podIPs"))
        path = s.path("Node", node, f"proxy/containerLogs/{s.namespace}/agent/first")
        await s.compare("log of the init container", 400, "GET", path)


def _entry(kind: int, path: str, content: bytes = b"") -> bytes:
    return struct.pack(f"<BH{len(path)}sI", kind, len(path), path.encode(), len(content)) + content


@scenario(on_node=True, pods=2)
async def forged(s: Session) -> None:
    """No path in a snapshot leads out of the pod's volumes, and a damaged section fails the restore."""
    await pods.run_pod(s, "probe", container=_DATA, volumes=_VOLUMES)
    snapshot = await pods.snapshot(s, "probe")
    await s.delete("Pod", "probe")
    file = _entry(_FILE, "data/a", b"x")
    for name, section, content in (
        ("parent", "FILES", _entry(_FILE, "data/../a")),
        ("absolute", "FILES", _entry(_FOLDER, "/data/a")),
        ("other-volume", "FILES", _entry(_FILE, "other/a")),
        ("twice", "FILES", file + file),
        ("below-a-file", "FILES", file + _entry(_FILE, "data/a/b")),
        ("truncated", "FILES", file[:-1]),
        ("config", "CONFIG", _entry(_CONFIG_FILE, "v/../a")),
        ("state", "STATE", struct.pack("<BIHI", 1, 1, 0, 1025) + bytes(1025)),
        ("cut-state", "STATE", struct.pack("<BIHI", 1, 1, 0, 2) + b"x"),
    ):
        data = k32s.encode(replace(snapshot, own={**snapshot.own, section: content}))
        upload = await s.send("PUT", await pods.import_snapshot(s, name), data, OCTETS)
        s.observe(f"upload of {name}", upload.code)
        if upload.code == 200:
            async with s.watch(f"{s.path('Pod')}?watch=1&fieldSelector=metadata.name={name}") as events:
                await pods.create_pod(
                    s, name, {NAMES.ann_restore_from: name}, container=_DATA, volumes=_VOLUMES
                )
                while (status := (await anext(events))["object"]["status"])["phase"] == "Pending":
                    pass
            ended = status["containerStatuses"][0]["state"].get(
                "terminated", {"exitCode": 0, "reason": "Running"}
            )
            containers.expect_end(s, name, ended, 128, "RestoreError")
            await pods.ready(s, name)
            await s.delete("Pod", name)
        await s.delete("Checkpoint", name)


@scenario(
    on_node=True,
    pods=1,
    only_if=Needs(
        "a node with the profile board-psram",
        lambda side: side.schedulable[0].limits.profile == "board-psram",
    ),
)
async def left_behind(s: Session) -> None:
    """What exceeds a snapshot's limits is omitted with a warning: files only if the pod allows that."""
    limits = s.side.schedulable[0].limits
    await s.create("ConfigMap", "large", data={"a": "x" * limits.k32s_config_bytes})
    names: Obj = {"one": {"emptyDir": {}}, "two": {"emptyDir": {}}, "map": {"configMap": {"name": "large"}}}
    container = {"volumeMounts": [{"name": name, "mountPath": f"/{name}"} for name in names]}
    volumes = [{"name": name, **source} for name, source in names.items()]
    for name, annotations, second in (
        ("strict", {}, Errors.NOSPC),
        ("lenient", {NAMES.ann_empty_dir: "Discard"}, 1),
    ):
        pod = await agent.start(s, name, container, annotations, volumes=volumes)
        for path, more, result in (("/one/a", 0, 1), ("/two/a", 1, second)):
            size = limits.k32s_files_bytes // 2 + more
            await pod.expect(
                f"{name}: {path}",
                (("k32_fs_open", path, _CREATE), 0),
                (("k32_fs_seek", 0, size, 0), size),
                (("k32_fs_write", 0, "x"), result),
                (("k32_fs_close", 0), 0),
            )
        own = (await pods.snapshot(s, name)).own
        s.expect(
            f"sections of {name}",
            ("CONFIG" in own, b"one/a" in own["FILES"], b"two/a" in own["FILES"]),
            (False, True, name == "strict"),
        )
        await containers.event(s, name, "ConfigLeftBehind", f"limit {limits.k32s_config_bytes}")
        if annotations:
            await containers.event(s, name, "FilesLeftBehind", "emptyDir volume two")
        await s.delete("Pod", name)
