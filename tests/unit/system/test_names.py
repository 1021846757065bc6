"""File names from pods, manifests, snapshots and backups, under the rules of Linux and of Windows and macOS."""

import ntpath
import os
import tempfile
import unicodedata
from pathlib import Path, PureWindowsPath
from random import Random

import pytest
from tests.lane import examples

from kube32.contract import ABI, LIMITS
from kube32.formats.k32s.own_sections import pack, unpack
from kube32.kubelet.inputs.empty_dirs import EmptyDirs
from kube32.kubelet.inputs.volumes import Volumes
from kube32.system import confined, names
from kube32.wasm.files import FileTable
from kube32.wasm.mounts import Mount

# Seeded, and not Hypothesis, whose tests are left out of the fast tier.
PIECES = [
    *'aAkK.. ~1^%\\\\:*?"<>|\x01\x7f\u00e9\u00c9\u0301\u212a\u0131\u00b9\uf041\U0001f600',
    *("..", "con", "NUL", "aux", "com1", "lpt9", "conin$", "%41", "%2e", "%2f", "^a", "C:", "..namedfork"),
]
DEVICES = {
    "con",
    "prn",
    "aux",
    "nul",
    "conin$",
    "conout$",
    *(f"{kind}{n}" for kind in ("com", "lpt") for n in range(10)),
}
CREATE = ABI.file_flags["K32_FS_O_CREAT"] | ABI.file_flags["K32_FS_O_WRONLY"]
POD = {"metadata": {}, "spec": {"volumes": [{"name": "aux", "emptyDir": {}}]}}


def some_names(seed, count, pieces=PIECES):
    random = Random(seed)
    made = {"".join(random.choices(pieces, k=random.randint(1, 4))) for _ in range(count)}
    return sorted(made - {".", ".."})


def as_the_file_system_sees(stored):
    return unicodedata.normalize("NFD", stored).upper().casefold().rstrip(". ")


@pytest.fixture(params=[False, True], ids=["linux", "windows-and-macos"])
def escapes(request, monkeypatch):
    monkeypatch.setattr(names, "ESCAPES", request.param)
    return request.param


def test_escaped_names_are_valid_distinct_and_reversible():
    given = [*some_names(1, examples(3000)), "A" * 255, "\u00e9" * 127, "a" * 255, "nul." + "A" * 251]
    stored = [names.escape(name) for name in given]
    assert [names.unescape(each) for each in stored] == given
    assert len({as_the_file_system_sees(each) for each in stored}) == len(given)
    for each in stored:
        assert len(each) <= 255 and each[-1] not in ". " and not each.startswith("..")
        assert each.isprintable() or max(each) >= "\uf000"
        assert not set(each) & set('\\/:*?"<>|~')
        assert each.partition(".")[0].rstrip(" ") not in DEVICES


def test_ordinary_names_stay_readable():
    assert [names.escape(name) for name in ("log-1.txt", "Key", "12:30", "nul")] == [
        *("log-1.txt", "^key", "12%3a30", "%6eul")
    ]


def test_no_name_leaves_its_folder(escapes, tmp_path):
    for name in ["", ".", "..", *some_names(2, examples(500), [*PIECES, "/", "/", "\0"])]:
        path = names.child(tmp_path, name)
        assert os.path.dirname(os.path.normpath(path)) == str(tmp_path)  # noqa: PTH120
        if escapes:
            assert PureWindowsPath(ntpath.normpath(ntpath.join("C:\\root", path.name))).parts == (
                "C:\\",
                "root",
                path.name,
            )


def test_a_stored_name_never_stands_for_a_path():
    for name in ("", ".", "..", "a/b", "\0"):
        assert names.unescape(names.escape(name)) == names.escape(name)


def test_the_uid_in_a_backup_stays_in_the_pods_folder(escapes, tmp_path):
    volumes = Volumes(tmp_path, None, "node", LIMITS)
    for uid in ("..", "", "../..", "a\\..\\..", "C:"):
        folder = volumes.directory(uid)
        assert folder.resolve().parent == tmp_path and not (escapes and set(folder.name) & set("\\:"))


@pytest.mark.parametrize("seed", range(4))
def test_a_snapshot_is_the_same_on_every_system(seed, monkeypatch, tmp_path):
    """A pod writes files under one system's rules, and they migrate to the other's and back."""
    given = Random(seed).sample(some_names(seed, 40), 8)
    snapshots, listings = [], []
    for hop in range(3):
        monkeypatch.setattr(names, "ESCAPES", bool((seed + hop) % 2))
        volumes = EmptyDirs(POD, Path(tempfile.mkdtemp(dir=tmp_path)), LIMITS)
        volumes.unpack(snapshots[-1] if snapshots else pack("FILES", [(2, f"aux/{given[0]}", b"")]))
        quotas = volumes.quotas(movable=True)["aux"]
        table = FileTable(LIMITS, [Mount("/tmp", quotas.root, False, shared=quotas)])
        for name in () if snapshots else given[1:]:
            for path in (name, f"{given[0]}/{name}"):
                file = table.open(f"/tmp/{path}", CREATE)
                assert table.write(file, memoryview(path.encode())) > 0 and table.close(file) == 0
        if not names.ESCAPES:
            assert sorted(path.name for path in quotas.root.iterdir()) == sorted(given)
        listings.append((table.names("/tmp"), table.names(f"/tmp/{given[0]}")))
        snapshots.append(volumes.pack().content)
        assert quotas.snapshot.used == len(snapshots[-1])
    assert snapshots[0] == snapshots[1] == snapshots[2] and listings[0] == listings[1] == listings[2]
    files = {path: bytes(data) for _, path, data in unpack("FILES", snapshots[0]) if len(data)}
    assert len(files) == 14 and all(path == f"aux/{data.decode()}" for path, data in files.items())


def test_a_file_that_was_copied_into_a_volume_keeps_its_name(monkeypatch, tmp_path):
    monkeypatch.setattr(names, "ESCAPES", True)
    (tmp_path / "Docs").mkdir()
    (tmp_path / "Docs" / "100% Read.me").write_text("hello")
    (tmp_path / "^key").touch()
    assert confined.entries(tmp_path, ["Docs"]) == [("100% Read.me", False)]
    assert confined.status(tmp_path, ["Docs", "100% Read.me"]).st_size == 5
    with pytest.raises(FileNotFoundError):
        confined.status(tmp_path, ["^key"])  # that file is Key
