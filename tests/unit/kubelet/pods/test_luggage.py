"""What a pod takes along beside its memory: files, log, configuration. Nothing of it is lost without a word."""

import os
from pathlib import Path
from typing import Any

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench, Node
from tests.unit.kubelet.held.holding import RESTORE_FROM, checkpoint, freeze, worker_of
from tests.unit.kubelet.samples import READS_ENV, READS_FILE, config_map, env_of, moved

from kube32.contract import LIMITS, Limits
from kube32.formats.k32s import decode, encode
from kube32.formats.k32s.own_sections import pack

WORK: dict[str, Any] = {
    "spec": {"volumes": [{"name": "work", "emptyDir": {"medium": "Memory"}}]},
    "container": {"volumeMounts": [{"name": "work", "mountPath": "/room"}]},
}
ROOM = 3000


@pytest.fixture
def limits() -> Limits:
    return LIMITS.replace(
        k32s_files_bytes=ROOM, pod_empty_dir_files=20, k32s_config_bytes=2000, volume_refresh_ms=50
    )


def volume(bench: Bench, place: Path, node: str = "one", pod: str = "files", name: str = "work") -> Path:
    """Where the files of an emptyDir lie."""
    return place / node / "pods" / bench.cluster.pod(pod)["metadata"]["uid"] / "volumes" / name


async def file_of(node: Node, path: str, pod: str = "files") -> bytes:
    """A file as the pod reads it."""
    return (await node.get(f"/proxy/default/{pod}/?{path}")).body


async def refusal(node: Node, pod: str = "files") -> list[str]:
    """The blockers of a pod that cannot move."""
    reply = await node.checkpoint(pod, "?leave=frozen")
    assert reply.status == 409, reply.body[:200]
    blockers: list[str] = reply.json["blockers"]
    is_too_large = all("a snapshot holds at most" in blocker for blocker in blockers)
    assert reply.json.get("cause") == ("StateTooLarge" if is_too_large else None)
    return blockers


# --- files ---


async def test_files_of_an_empty_dir_move_with_the_pod(bench: Bench, tmp_path: Path) -> None:
    await bench.node()
    two = await bench.node("two")
    await bench.running("files", READS_FILE, **WORK)
    work = volume(bench, tmp_path)
    (work / "deep" / "er").mkdir(parents=True)
    (work / "deep" / "er" / "größe").write_bytes(b"3")
    (work / "note").write_bytes(b"kept")
    (work / "empty").touch()
    await moved(bench, "files")
    await bench.until_ready("files")
    assert await file_of(two, "/room/note") == b"kept"
    there = volume(bench, tmp_path, "two")
    found = {str(p.relative_to(there)): p.is_dir() or p.read_bytes() for p in there.rglob("*")}
    assert found == {"deep": True, "deep/er": True, "deep/er/größe": b"3", "note": b"kept", "empty": b""}


def has_file(folder: Path, below: str, name: str) -> bool:
    """Whether there is such a file. Others may remove folders while this looks."""
    return any(here.endswith(below) and name in files for here, _, files in os.walk(folder))


async def test_the_same_frozen_pod_gives_the_same_snapshot_whatever_happens_around_it(
    bench: Bench, tmp_path: Path
) -> None:
    node = await bench.node()
    config_map(bench, note="old")
    await bench.running(
        "files",
        READS_FILE,
        spec={"volumes": [*WORK["spec"]["volumes"], {"name": "conf", "configMap": {"name": "conf"}}]},
        container={
            "volumeMounts": [*WORK["container"]["volumeMounts"], {"name": "conf", "mountPath": "/conf"}]
        },
    )
    (volume(bench, tmp_path) / "note").write_bytes(b"1")
    first = await node.checkpoint("files", "?leave=frozen")
    (volume(bench, tmp_path) / "note").write_bytes(b"2")
    config_map(bench, note="new")
    await tools.until(lambda: has_file(tmp_path, "conf@main.1", "note"))
    labelled = bench.cluster.pod("files")
    labelled["metadata"]["labels"] = {"a": "b"}
    bench.cluster.put("Pod", labelled, "default")
    assert (await node.checkpoint("files", "?leave=frozen")).body == first.body
    assert (await node.checkpoint("files")).body == first.body
    # After a thaw it is another freeze.
    await node.thaw("files")
    later = decode((await node.checkpoint("files")).body, limits=LIMITS)
    assert b"2" in later.own["FILES"] and b"new" in later.own["CONFIG"]


async def test_a_volume_that_is_too_large_keeps_the_pod_where_it_is_without_a_stop(
    bench: Bench, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = await bench.node()
    await bench.running("files", READS_FILE, **WORK)
    (volume(bench, tmp_path) / "big").write_bytes(bytes(ROOM))
    frozen: list[str] = []
    container = node.kubelet.registry.container("default", "files", "main")[1]
    assert container.thread is not None
    freeze = container.thread.freeze

    def noted(holder: str) -> Any:
        frozen.append(holder)
        return freeze(holder)

    monkeypatch.setattr(container.thread, "freeze", noted)
    (blocker,) = await refusal(node)
    assert blocker.startswith(
        f"emptyDir volume work has {ROOM + 15} bytes, and a snapshot holds at most {ROOM} "
    )
    assert not frozen
    assert await file_of(node, "/room/none") == b""


async def test_who_allows_it_moves_a_pod_without_its_large_volume(bench: Bench, tmp_path: Path) -> None:
    await bench.node()
    two = await bench.node("two")
    volumes = [{"name": "work", "emptyDir": {}}, {"name": "cache", "emptyDir": {}}]
    mounts = [{"name": "work", "mountPath": "/room"}, {"name": "cache", "mountPath": "/cache"}]
    allowed = {"kube32.io/empty-dir": "Discard"}
    await bench.running(
        "files",
        READS_FILE,
        annotations=allowed,
        spec={"volumes": volumes},
        container={"volumeMounts": mounts},
    )
    (volume(bench, tmp_path) / "note").write_bytes(b"small")
    (volume(bench, tmp_path, name="cache") / "big").write_bytes(bytes(ROOM))
    await moved(bench, "files")
    await bench.until_ready("files")
    assert await file_of(two, "/room/note") == b"small"
    assert list(volume(bench, tmp_path, "two", name="cache").iterdir()) == []
    await tools.until(lambda: bench.cluster.events("FilesLeftBehind"))
    assert "emptyDir volume cache" in bench.cluster.events("FilesLeftBehind")[0]["message"]


async def test_links_devices_and_masses_of_files_are_named_and_not_followed(
    bench: Bench, tmp_path: Path
) -> None:
    node = await bench.node()
    await bench.running("files", READS_FILE, **WORK)
    work = volume(bench, tmp_path)
    secret = tmp_path / "secret"
    secret.mkdir()
    (secret / "key").write_text("s3cret")
    (work / "link").symlink_to(secret)
    os.mkfifo(work / "pipe")
    assert [b.partition(" (")[0] for b in await refusal(node)] == [
        "emptyDir volume work: link is neither a file nor a directory",
        "emptyDir volume work: pipe is neither a file nor a directory",
    ]
    (work / "link").unlink()
    (work / "pipe").unlink()
    for number in range(21):
        (work / str(number)).touch()
    (blocker,) = await refusal(node)
    assert blocker.startswith("emptyDir volume work has 21 files, and a snapshot holds at most 20 ")


async def test_a_file_that_grows_while_it_is_read_is_not_cut(
    bench: Bench, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = await bench.node()
    await bench.running("files", READS_FILE, **WORK)
    path = volume(bench, tmp_path) / "log"
    path.write_bytes(b"x")
    real = os.open

    def grows(name: Any, flags: int, *rest: Any, **more: Any) -> int:
        if name == "log":
            path.write_bytes(bytes(10 * ROOM))
        return real(name, flags, *rest, **more)

    monkeypatch.setattr("kube32.kubelet.inputs.empty_dirs.os.open", grows)
    (blocker,) = await refusal(node)
    assert blocker.startswith("emptyDir volume work has ")
    assert await file_of(node, "/room/none") == b""


FILE, FOLDER = 1, 2


@pytest.mark.parametrize(
    ("entries", "cause"),
    [
        ([(FILE, "work/../../escape", b"x")], 'the path "work/../../escape"'),
        ([(FILE, "/etc/passwd", b"x")], 'the path "/etc/passwd"'),
        ([(FILE, "work//a", b"x")], 'the path "work//a"'),
        ([(FILE, "work", b"x")], 'the path "work"'),
        ([(FILE, "other/a", b"x")], 'the path "other/a"'),
        ([(FILE, "work/a\0b", b"x")], "which is not in one of the pod's volumes"),
        (
            [(FILE, "work/a", b"x"), (FILE, "work/a", b"y")],
            'section FILES has the path "work/a"',
        ),
        ([(FILE, "work/a", b"x"), (FILE, "work/a/b", b"y")], 'section FILES has the path "work/a/b"'),
        ([(FILE, f"work/{'n' * 300}", b"x")], "File name too long"),
        ([(FILE, f"work/{n}", b"") for n in range(21)], "21 files for volume work, which holds at most 20"),
        ([(FOLDER, f"work/{'a/' * 600}b", b"")], "folders for volume work, which holds at most 20"),
        ([(7, "work/a", b"x")], "an entry of the unknown kind 7"),
    ],
)
async def test_a_snapshot_cannot_put_files_elsewhere(
    bench: Bench, tmp_path: Path, entries: list[Any], cause: str
) -> None:
    one = await bench.node()
    await bench.node("two")
    await bench.running("files", READS_FILE, **WORK)
    snapshot = decode((await one.checkpoint("files", "?leave=frozen")).body, limits=LIMITS)
    snapshot.own["FILES"] = pack("FILES", entries)
    bench.cluster.data["Checkpoint", "move-1"] = encode(snapshot)
    bench.cluster.replace_pod("files", "two", **{"kube32.io/restore-from": "move-1"})
    message = tools.status(await bench.until_phase("files", "Failed"))["state"]["terminated"]["message"]
    assert message.startswith("cannot restore the snapshot: ") and cause in message
    assert not volume(bench, tmp_path, "two").exists()
    # Folders of the pod are deleted meanwhile, which os.walk does not mind.
    assert not any("escape" in (*folders, *files) for _, folders, files in os.walk(tmp_path))


async def test_a_full_disk_fails_the_restore_and_leaves_nothing(
    bench: Bench, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    await bench.node()
    await bench.node("two")
    await bench.running("files", READS_FILE, **WORK)
    (volume(bench, tmp_path) / "note").write_bytes(b"kept")
    real = os.open

    def full(name: Any, flags: int, *rest: Any, **more: Any) -> int:
        if flags & os.O_CREAT and "volumes" in Path(name).parts:
            raise OSError(28, "No space left on device")
        return real(name, flags, *rest, **more)

    monkeypatch.setattr("kube32.kubelet.inputs.empty_dirs.os.open", full)
    await moved(bench, "files")
    message = tools.status(await bench.until_phase("files", "Failed"))["state"]["terminated"]["message"]
    assert message.endswith('the file "work/note" cannot be put in place: No space left on device')
    assert not volume(bench, tmp_path, "two").exists()


async def test_files_outlive_a_stop_of_the_node_also_if_they_would_not_fit_into_a_snapshot(
    bench: Bench, tmp_path: Path
) -> None:
    node = await bench.node()
    await bench.running("files", READS_FILE, **WORK)
    (volume(bench, tmp_path) / "big").write_bytes(bytes(2 * ROOM))
    (volume(bench, tmp_path) / "note").write_bytes(b"kept")
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    await bench.stop("one")
    node = await bench.node()
    assert await file_of(node, "/room/note") == b"kept"
    assert tools.status(bench.cluster.pod("files"))["restartCount"] == 0


# --- configuration ---


def configured(bench: Bench) -> dict[str, Any]:
    """A pod that has a ConfigMap and a Secret in each way."""
    config_map(bench, mode="fast", size="3")
    bench.cluster.put(
        "Secret", {"metadata": {"name": "keys"}, "data": {"token": "czNjcmV0"}, "spec": {}}, "default"
    )
    env = [
        {"name": "MODE", "valueFrom": {"configMapKeyRef": {"name": "conf", "key": "mode"}}},
        {"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "keys", "key": "token"}}},
        {"name": "GONE", "valueFrom": {"secretKeyRef": {"name": "late", "key": "x", "optional": True}}},
        {"name": "JOINED", "value": "$(TOKEN)!"},
        {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
    ]
    sources = [
        {"configMap": {"name": "conf"}},
        {"secret": {"name": "keys"}},
        {"downwardAPI": {"items": [{"path": "uid", "fieldRef": {"fieldPath": "metadata.uid"}}]}},
        {"serviceAccountToken": {"path": "account"}},
    ]
    return {
        "spec": {"volumes": [{"name": "all", "projected": {"sources": sources}}]},
        "container": {
            "env": env,
            "envFrom": [{"prefix": "C_", "configMapRef": {"name": "conf"}}],
            "volumeMounts": [{"name": "all", "mountPath": "/all"}],
        },
    }


async def test_a_pod_moves_with_its_configuration_although_the_objects_are_gone(
    bench: Bench, tmp_path: Path
) -> None:
    await bench.node()
    two = await bench.node("two")
    await bench.running("env", READS_ENV, **configured(bench))
    bench.cluster.remove("ConfigMap", "conf", "default")
    bench.cluster.remove("Secret", "keys", "default")
    bench.cluster.put("Secret", {"metadata": {"name": "late"}, "data": {"x": "eA=="}, "spec": {}}, "default")
    await moved(bench, "env")
    await bench.until_ready("env")
    wanted = {
        "MODE": "fast",
        "TOKEN": "s3cret",
        "GONE": "",
        "JOINED": "s3cret!",
        "NODE": "two",
        "C_size": "3",
    }
    assert {name: await env_of(two, "env", name) for name in wanted} == wanted
    files = {p.name: p.read_bytes() for p in volume(bench, tmp_path, "two", "env", "all@main").iterdir()}
    uid = bench.cluster.pod("env")["metadata"]["uid"]
    assert files.pop("account").startswith(b"token-")
    assert files == {"mode": b"fast", "size": b"3", "token": b"s3cret", "uid": uid.encode()}
    # What it has here it has on the next node, too.
    bench.cluster.data["Checkpoint", "move-2"] = (await two.checkpoint("env", "?leave=frozen")).body
    bench.cluster.replace_pod("env", "one", **{"kube32.io/restore-from": "move-2"})
    await bench.until_ready("env")
    assert await env_of(bench.nodes["one"], "env", "C_mode") == "fast"


async def test_a_changed_config_map_reaches_the_files_of_a_moved_pod(bench: Bench) -> None:
    await bench.node()
    two = await bench.node("two")
    config_map(bench, note="old")
    spec = {"volumes": [{"name": "conf", "configMap": {"name": "conf"}}]}
    mounts = {"volumeMounts": [{"name": "conf", "mountPath": "/conf"}]}
    await bench.running("files", READS_FILE, spec=spec, container=mounts)
    await moved(bench, "files")
    await bench.until_ready("files")
    assert await file_of(two, "/conf/note") == b"old"
    config_map(bench, note="new")
    for _ in range(2000):
        if await file_of(two, "/conf/note") == b"new":
            return
        await tools.pause(0.01)
    raise AssertionError("the file has not changed")


async def test_configuration_beyond_the_snapshot_limit_is_read_again_after_the_move(bench: Bench) -> None:
    await bench.node()
    two = await bench.node("two")
    config_map(bench, big="x" * 3000, note="here")
    await bench.running("env", READS_ENV, container={"envFrom": [{"configMapRef": {"name": "conf"}}]})
    await moved(bench, "env")
    await bench.until_ready("env")
    assert await file_of(two, "note", "env") == b"here"
    await tools.until(lambda: bench.cluster.events("ConfigLeftBehind"))
    assert (
        "3025 bytes of ConfigMap and Secret data (limit 2000)"
        in bench.cluster.events("ConfigLeftBehind")[0]["message"]
    )


# --- the log ---


async def test_the_log_goes_on_where_it_was_with_its_times(bench: Bench) -> None:
    one, two = await bench.node(), await bench.node("two")
    await bench.running("echo")
    log = "/containerLogs/default/echo/main?timestamps=true"
    before = (await one.get(log)).body
    assert before.endswith(b" init\n")
    await moved(bench)
    await bench.until_ready("echo")
    after = (await two.get(log)).body
    assert after.startswith(before) and after.endswith(b" restored\n") and after.count(b"\n") == 2
    assert (await two.get("/containerLogs/default/echo/main?sinceRestore=true")).body == b"restored\n"


async def test_the_log_outlives_a_stop_of_the_node(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    await bench.stop("one")
    node = await bench.node()
    await bench.until_ready("echo")
    assert (await node.get("/containerLogs/default/echo/main")).body == b"init\nrestored\n"


CRASHES_ONCE = tools.COUNTER.replace(
    "(call $status (i32.const 200))",
    "(if (call $query (i32.const 0) (i32.const 256)) (then unreachable)) (call $status (i32.const 200))",
)


async def test_the_log_of_the_run_before_moves_too(bench: Bench) -> None:
    bench.limits = bench.limits.replace(pod_backoff_initial_ms=1)
    one, two = await bench.node(), await bench.node("two")
    await bench.running("echo", CRASHES_ONCE)
    await one.ask("echo", "/?crash")
    await tools.until(lambda: tools.status(bench.cluster.pod("echo"))["restartCount"] == 1)
    await bench.until_ready("echo")
    previous = "/containerLogs/default/echo/main?previous=true&timestamps=true"
    before, status = (await one.get(previous)).body, tools.status(bench.cluster.pod("echo"))
    assert b"unreachable" in before
    await moved(bench)
    await bench.until_ready("echo")
    assert (await two.get(previous)).body == before
    after = tools.status(bench.cluster.pod("echo"))
    assert (after["lastState"], after["restartCount"]) == (status["lastState"], 1)


async def test_a_pod_whose_move_failed_has_restarted_as_often_as_before(bench: Bench) -> None:
    bench.limits = bench.limits.replace(pod_backoff_initial_ms=1)
    node = await bench.node()
    await bench.running("echo", CRASHES_ONCE)
    await node.ask("echo", "/?crash")
    await tools.until(lambda: tools.status(bench.cluster.pod("echo"))["restartCount"] == 1)
    await bench.until_ready("echo")
    checkpoint(bench)
    assert (await freeze(node)).status == 200
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(node).away)
    bench.cluster.replace_pod("echo", "one")
    await bench.until_ready("echo")
    assert tools.status(bench.cluster.pod("echo"))["restartCount"] == 1
