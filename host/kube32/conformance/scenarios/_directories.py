"""Directories, renames, listings and free space, in an emptyDir, a PVC and a board's flash."""

import struct
from urllib.parse import quote

from kube32.conformance import agent, containers, workers
from kube32.conformance.agent import MEMORY, Agent, Errors, Out, Row
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios import _flash, files
from kube32.conformance.scenarios.firmware import _tested_only
from kube32.conformance.scenarios.placement import _CLAIM
from kube32.conformance.session import OCTETS, Session
from kube32.contract import ABI, CONSTANTS, NAMES

_FILE, _DIRECTORY = 0x8000, 0x4000
_READ, _CREATE, _REWRITE = 0, 0x42, 0x242
_STAT, _RENAME, _MKDIR, _UNLINK = "k32_fs_stat", "k32_fs_rename", "k32_fs_mkdir", "k32_fs_unlink"
_LIST, _SPACE, _OPEN, _WRITE = "k32_fs_list_after", "k32_fs_space", "k32_fs_open", "k32_fs_write"
_SIZE, _BYTES = Out(4, sized=False), Out(16, sized=False)
_OTHER = {"name": "other", "mountPath": "/other"}
_OTHER_VOLUME = {"name": "other", "emptyDir": {"sizeLimit": "100"}}


def _closed(*descriptors: int) -> list[Row]:
    return [(("k32_fs_close", descriptor), 0) for descriptor in descriptors]


def _valid_rows(at: str) -> list[Row]:
    """Calls in the directory `at`, which is mounted at /data and has only the empty directory shelf."""
    logs, old = f"{at}logs", f"{at}old"
    return [
        ((_MKDIR, logs), 0),
        ((_MKDIR, f"{logs}/März 1"), 0),
        ((_OPEN, "/data/logs/a", _CREATE), 0),
        ((_WRITE, 0, "first"), 5),
        ((_OPEN, "/data/b", _CREATE), 1),
        ((_STAT, f"{logs}/a", _SIZE), _FILE, struct.pack("<I", 5)),
        ((_STAT, logs, _SIZE), _DIRECTORY, bytes(4)),
        ((_STAT, at, _SIZE), _DIRECTORY),
        ((_LIST, logs, "", Out(64)), 11, "März 1/\0a\0".encode()),
        ((_LIST, logs, "", Out(10)), 9, "März 1/\0".encode()),
        ((_LIST, logs, "", Out(8)), Errors.TOOBIG),
        ((_LIST, logs, "März 1/", Out(64)), 2, b"a\0"),
        ((_LIST, logs, "a", Out(64)), 0),
        ((_RENAME, logs, logs), 0),
        ((_MKDIR, old), 0),
        ((_RENAME, logs, old), 0),
        ((_WRITE, 0, "!"), 1),
        ((_STAT, logs, _SIZE), Errors.NOENT),
        ((_RENAME, f"{old}/a", f"{at}b"), 0),
        (("k32_fs_size", 0), 6),
        (("k32_fs_size", 1), Errors.NOENT),
        ((_WRITE, 1, "lost"), Errors.NOENT),
        *_closed(0, 1),
        ((_OPEN, "/data/b", _READ), 0),
        (("k32_fs_read", 0, Out(8)), 6, b"first!"),
        ((_UNLINK, f"{at}b"), 0),
        (("k32_fs_read", 0, Out(8)), Errors.NOENT),
        (("k32_fs_seek", 0, 0, 0), Errors.NOENT),
        ((_OPEN, "/data/file", _CREATE), 1),
        *_closed(0, 1),
        ((_LIST, at, "", Out(64)), 17, b"file\0old/\0shelf/\0"),
    ]


def _invalid_rows(at: str) -> list[Row]:
    """They follow the valid calls, and change nothing."""
    file, old = f"{at}file", f"{at}old"
    return [
        *(((_MKDIR, path), Errors.EXIST) for path in (old, file, at)),
        *(((_MKDIR, f"{at}{parent}/new"), Errors.NOENT) for parent in ("none", "file")),
        ((_STAT, f"{file}/below", _SIZE), Errors.NOENT),
        *(((_LIST, path, "", Out(64)), Errors.NOENT) for path in (file, f"{at}none")),
        ((_RENAME, f"{at}none", file), Errors.NOENT),
        ((_RENAME, file, f"{at}none/file"), Errors.NOENT),
        ((_RENAME, file, old), Errors.ISDIR),
        ((_RENAME, old, file), Errors.NOTDIR),
        ((_RENAME, old, f"{old}/inner"), Errors.INVAL),
        ((_RENAME, f"{old}/März 1", old), Errors.NOTEMPTY),
        ((_RENAME, at, f"{at}all"), Errors.INVAL),
        ((_RENAME, file, "/other/file"), Errors.XDEV),
        ((_RENAME, file, "/shelf/file"), Errors.PERM),
        ((_MKDIR, "/shelf/new"), Errors.PERM),
        ((_UNLINK, "/shelf/new"), Errors.PERM),
        ((_UNLINK, old), Errors.NOTEMPTY),
        ((_UNLINK, f"{at}none"), Errors.NOENT),
        ((_UNLINK, at), Errors.INVAL),
        ((_STAT, file, MEMORY - 3), Errors.FAULT),
        ((_SPACE, file, MEMORY - 15), Errors.FAULT),
        ((_LIST, at, "", MEMORY - 1, 2), Errors.FAULT),
        ((_LIST, at, MEMORY - 1, 2, Out(8)), Errors.FAULT),
        ((_LIST, at, 0, 4097, Out(8)), Errors.NAMETOOLONG),
        ((_LIST, at, "", Out(64)), 17, b"file\0old/\0shelf/\0"),
    ]


def _long_name_rows(at: str) -> list[Row]:
    """A directory's new name must leave the paths below it short enough to be opened."""
    below = "b/" + "f" * 40
    longest = at.ljust(ABI.limits["file_path_bytes"] - len(f"/{below}"), "n")
    return [
        *(((_MKDIR, f"{at}deep{path}"), 0) for path in ("", "/a", "/b")),
        ((_OPEN, f"{at}deep/{below}", _CREATE), 0),
        *_closed(0),
        ((_RENAME, f"{at}deep", f"{longest}n"), Errors.NAMETOOLONG),
        ((_RENAME, f"{at}deep", longest), 0),
        *(((_UNLINK, f"{longest}{path}"), 0) for path in (f"/{below}", "/b", "/a", "")),
    ]


def _failed_save_rows(path: str, fitting: int) -> list[Row]:
    """The volume has space for `fitting` more bytes. A new file stays partial, and an empty one stays empty."""
    save = [
        ((_OPEN, path, _REWRITE), 0),
        ((_WRITE, 0, "n" * fitting), fitting),
        ((_WRITE, 0, "n" * fitting), Errors.NOSPC),
        *_closed(0),
    ]
    return [
        *save,
        ((_STAT, path, _SIZE), _FILE, struct.pack("<I", fitting)),
        ((_OPEN, path, _REWRITE), 0),
        *_closed(0),
        *save,
        ((_STAT, path, _SIZE), _FILE, bytes(4)),
    ]


def _path_rows(error: int, *path: object) -> list[Row]:
    """Every function, with a path that none may accept."""
    calls = [(_STAT, *path, _SIZE), (_MKDIR, *path), (_UNLINK, *path), (_SPACE, *path, _BYTES)]
    calls += [(_LIST, *path, "", Out(8)), (_RENAME, *path, "/data/new"), (_RENAME, "/data/file", *path)]
    return [(call, error) for call in calls]


async def _expect_directories(pod: Agent, at: str) -> None:
    ((answer, _),) = await pod.run(("k32_need", NAMES.need_directories))
    pod.s.expect("k32_need of directories", answer, 0)
    await pod.expect("valid calls", *_valid_rows(at))
    await pod.expect("invalid calls", *_invalid_rows(at))
    await pod.expect("a longer name", *_long_name_rows(at))
    for path in (f"{at}..", f"{at}../escape", f"{at}old/../../../escape", "/escape"):
        await pod.expect(f"the path {path}", *_path_rows(Errors.NOENT, path))
    for name in (b"a\0", b"\xff"):
        await pod.expect(f"the name {name!r}", *_path_rows(Errors.INVAL, b"/data/" + name))
    await pod.expect("a long path", *_path_rows(Errors.NAMETOOLONG, "/data/" + "x" * 91))
    await pod.expect("a path outside the memory", *_path_rows(Errors.FAULT, MEMORY - 1, 2))


@scenario(on_node=True, pods=1, may_skip=True)
async def empty_dir(s: Session) -> None:
    """A failed rewrite leaves the old file, and a volume that is nearly full gives one Event."""
    volumes = [{"name": "data", "emptyDir": {}}, _OTHER_VOLUME]
    pod = await agent.start(s, "agent", files._mounts(_OTHER), volumes=volumes)
    await _expect_directories(pod, "/data/")
    await pod.expect("without a claim", *_path_rows(Errors.PERM, "file"))
    await pod.expect(
        "a full volume",
        ((_OPEN, "/other/a", _CREATE), 0),
        ((_WRITE, 0, "o" * 89), 89),
        *_closed(0),
        ((_SPACE, "/other", _BYTES), 0, struct.pack("<QQ", 100, 11)),
        ((_OPEN, "/other/a", _REWRITE), 0),
        ((_WRITE, 0, "n" * 95), 95),
        ((_WRITE, 0, "n" * 5), 5),
        ((_RENAME, "/other/a", "/other/renamed"), 0),
        ((_WRITE, 0, "n"), Errors.NOSPC),
        *_closed(0),
        ((_SPACE, "/other/none", _BYTES), 0, struct.pack("<QQ", 100, 11)),
    )
    s.expect("the old file", await pod.file("/other/renamed"), b"o" * 89)
    await pod.expect(
        "a rewrite beyond the largest file",
        ((_OPEN, "/other/renamed", _REWRITE), 0),
        (("k32_fs_seek", 0, 2**31 - 1, 0), 2**31 - 1),
        ((_WRITE, 0, "new"), Errors.NOSPC),
        *_closed(0),
    )
    s.expect("the file after it", await pod.file("/other/renamed"), b"o" * 89)
    await pod.expect("failed saves", *_failed_save_rows("/other/new", 11))
    event = await containers.event(s, "agent", "VolumeNearlyFull", "/other")
    s.expect("the Event's count", event.get("count", 1), 1)


@scenario("PersistentVolumeClaim", on_node=True, pods=1, only_if=files._STORAGE, may_skip=True)
async def claim(s: Session) -> None:
    """The storage API reaches every name that the pod has created."""
    await s.create("PersistentVolumeClaim", "data", spec=_CLAIM)
    volumes = [*_flash._VOLUMES, _OTHER_VOLUME]
    pod = await files._start_with_storage(s, "agent", files._mounts(_OTHER), volumes=volumes)
    await _expect_directories(pod, "")
    name = "old/März 1/100% #1 & more".ljust(89, "x")
    await pod.expect(
        "a long name", ((_OPEN, f"/data/{name}", _CREATE), 0), ((_WRITE, 0, "1"), 1), *_closed(0)
    )
    volume = "volumes/" + (await s.get("PersistentVolumeClaim", "data"))["spec"]["volumeName"]
    folder, _, last = name.rpartition("/")
    listing = await s.call("GET", files._stored(s, quote(f"{volume}/{folder}")))
    s.expect("its listing", listing["entries"], [{"name": last, "size": 1}])
    await s.call("PUT", files._stored(s, quote(f"{volume}/{name}")), b"2", OCTETS)
    s.expect("its content", await pod.file(f"/data/{name}"), b"2")
    for path in ("..%2f..%2f..%2fpki", "a%00", "%ff", "n" * 248):
        response = await s.send("GET", files._stored(s, f"{volume}/{path}"))
        s.expect(f"HTTP status for {path[:20]}", response.code, 400)


@scenario("PersistentVolumeClaim", disruptive=True, may_skip=True)
@_tested_only
async def flash(s: Session) -> None:
    """A full volume still renames, and keeps the old file if the new one does not fit."""
    worker = await _flash._join(s)
    pod, folder = await _flash._start(s, _OTHER, _OTHER_VOLUME)
    await _expect_directories(pod, "")
    ((_, (space,)),) = await pod.run((_SPACE, "", _BYTES))
    total, free = struct.unpack("<QQ", space)
    s.expect("the capacity", total, CONSTANTS.flash_storage_bytes)
    large = _flash._content(free - 1)
    await _flash._request(s, 201, "PUT", f"{folder}/old/large", large)
    await pod.expect(
        "a full volume",
        ((_SPACE, "", _BYTES), 0, struct.pack("<QQ", total, 0)),
        ((_UNLINK, "file"), 0),
        *_failed_save_rows("file", 500),
        *(((_OPEN, "file", _REWRITE), 0), ((_WRITE, 0, "old"), 3), *_closed(0)),
        *(
            ((_OPEN, "file", _REWRITE), 0),
            ((_WRITE, 0, "n" * 500), 500),
            ((_WRITE, 0, "n" * 500), Errors.NOSPC),
        ),
        *_closed(0),
        ((_MKDIR, "new"), Errors.NOSPC),
        ((_RENAME, "old/large", "old/rotated"), 0),
        ((_RENAME, "old", "older"), 0),
    )
    await containers.event(s, "agent", "VolumeNearlyFull", "/data")
    await worker.cut_power()
    await worker.start()
    path = s.path("Node", worker.name, f"proxy/storage{folder}")
    await s.until("the node to respond", lambda: s.send("GET", path), lambda got: got.code == 200)
    await _flash._expect_files(s, folder, file=b"old", **{"older/rotated": large})


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def card(s: Session) -> None:
    """A file that an interrupted rename has set aside comes back. A name that FAT refuses changes nothing."""
    worker = await workers.join(s, "--hardware", "cardputer", profile="board")
    volumes = [{"name": "sd", "csi": {"driver": NAMES.volume_driver_sd}}]
    mounts = {"volumeMounts": [{"name": "sd", "mountPath": "/sd"}]}
    pod = await agent.start(s, "agent", mounts, grants=["SD"], volumes=volumes, nodeName=worker.name)
    await pod.expect("a directory", ((_MKDIR, "/sd/logs"), 0))
    folder = worker.process.folder / "card/sd/logs"
    (folder / "a~new").write_bytes(b"old")
    (folder / "b").write_bytes(b"b")
    (folder / "b~new").write_bytes(b"leftover")
    (folder / "c").write_bytes(b"c")
    await pod.expect(
        "after interrupted renames",
        ((_LIST, "/sd/logs", "", Out(64)), 6, b"a\0b\0c\0"),
        ((_STAT, "/sd/logs/a", _SIZE), _FILE, struct.pack("<I", 3)),
        ((_RENAME, "/sd/logs/b", "/sd/logs/d"), 0),
        ((_STAT, "/sd/logs/b", _SIZE), Errors.NOENT),
        *(((_RENAME, "/sd/logs/c", f"/sd/logs/{name}"), Errors.INVAL) for name in ("a\\b", "a?")),
        ((_RENAME, "/sd/logs/c", "/sd/logs/C"), 0),
    )
    stored = {file.name.lower(): file.read_bytes() for file in folder.iterdir()}
    s.expect("the files on the card", stored, {"a": b"old", "c": b"c", "d": b"b"})


@scenario(on_node=True, pods=1)
async def sub_path(s: Session) -> None:
    """Changes below a subPath mount show in the whole volume."""
    part = {"name": "data", "mountPath": "/part", "subPath": "inner"}
    pod = await agent.start(s, "agent", files._mounts(part), volumes=[{"name": "data", "emptyDir": {}}])
    await pod.expect(
        "calls",
        ((_MKDIR, "/part/old"), 0),
        ((_RENAME, "/part/old", "/part/new"), 0),
        ((_LIST, "/data/inner", "", Out(64)), 5, b"new/\0"),
    )
