"""Reading and writing the backup file."""

import random
import stat
import tracemalloc
from pathlib import Path
from types import SimpleNamespace

import orjson
import pytest
from click.testing import CliRunner
from tests.unit.backup.samples import OF_FIRMWARE, OF_SIMULATOR, edited, with_fields

from kube32.backup import archive
from kube32.backup.model import BackupError
from kube32.cli.command import app
from kube32.client import cluster as cli_cluster


def content(path):
    with archive.opened(str(path)) as backup:
        modules = {digest: backup.read_module(digest) for digest in backup.module_sizes}
        return backup.source, backup.credentials, backup.objects, modules


@pytest.mark.parametrize(("file", "kind"), [(OF_FIRMWARE, "firmware"), (OF_SIMULATOR, "simulator")])
def test_version_1_is_read_and_inspect_shows_no_secret(file, kind):
    source, credentials, objects, modules = content(file)
    assert (source.control_plane, source.name) == (kind, "control") and source.plain_port
    assert objects["/registry/modules/counter"]["status"]["sha256"] in modules
    assert objects["/registry/pods/default/counter"]["spec"]["nodeName"] == "worker"
    assert not any(key.startswith(("/registry/events/", "/registry/leases/")) for key in objects)
    for options in ((), ("-o", "json")):
        shown = CliRunner().invoke(app, ["backup", "inspect", file, *options])
        assert shown.exit_code == 0 and all(name in shown.output for name in ("tiny", "viewer", "Pod"))
        assert credentials["tokens"]["admin"] not in shown.output and "PRIVATE" not in shown.output


def test_damage_is_refused_or_changes_nothing(tmp_path):
    whole, expected, file = Path(OF_FIRMWARE).read_bytes(), content(OF_FIRMWARE), tmp_path / "damaged"
    for size in range(0, len(whole), 97):
        file.write_bytes(whole[:size])
        with pytest.raises(BackupError, match=r"empty|truncated"):
            content(file)
    chance, refused = random.Random(1), 0
    # Everywhere, and densely in the table of contents.
    for at in [*chance.sample(range(len(whole)), 200), *range(len(whole) - 300, len(whole))]:
        file.write_bytes(whole[:at] + bytes([whole[at] ^ 1 << chance.randrange(8)]) + whole[at + 1 :])
        try:
            assert content(file) == expected
        except BackupError:
            refused += 1
    assert refused > 250


@pytest.mark.parametrize(
    ("member", "change", "cause"),
    [
        ("backup.json", with_fields(version=2), "format version 2; this Kube32 reads version 1"),
        ("backup.json", with_fields(format="other"), "not a Kube32 backup"),
        ("backup.json", with_fields(ownNodes=["../x"]), "ownNodes is missing or invalid"),
        ("backup.json", with_fields(modules=["../x"]), "invalid digest"),
        ("backup.json", with_fields(revision=1 << 63), "revision is missing or invalid"),
        ("backup.json", lambda _: b" " * (5 << 20), "backup.json has more than"),
        ("modules/", lambda _: None, "it has no modules/"),
        ("modules/", lambda data: data + b"x", "does not match its SHA-256"),
        ("objects.jsonl", lambda data: data.partition(b"\n")[2], "objects, but backup.json states"),
        ("objects.jsonl", lambda data: data.replace(b"/registry/", b"/files/"), "not a valid object key"),
        ("objects.jsonl", lambda data: data.replace(b'"spec":{', b'"spec":1,"x":{'), "spec of /registry/"),
        ("objects.jsonl", lambda data: b"\r\n \n\r{" + data, "line 4 of objects.jsonl is not JSON"),
        ("objects.jsonl", lambda _: b"[" + b"0," * (3 << 20), "line 1 of objects.jsonl has more than"),
        ("credentials.json", with_fields(ca="x"), "the CA key is invalid"),
        ("credentials.json", with_fields(nodes={"../ca.pem": {}}), "a name in nodes is invalid"),
        ("credentials.json", with_fields(tokens={"admin": ""}), "the admin token is invalid"),
    ],
)
def test_invalid_content_is_refused_before_anything_is_written(tmp_path, member, change, cause):
    file, folder = edited(tmp_path / "edited", member, change), tmp_path / "data"
    ended = CliRunner().invoke(app, ["backup", "restore", file, "--data-dir", str(folder), "--offline"])
    assert (ended.exit_code, cause in ended.output, folder.exists()) == (1, True, False), ended.output


def test_blank_lines_take_little_memory(tmp_path):
    size = 2 << 20
    file = edited(tmp_path / "blank", "objects.jsonl", lambda data: b"\n" * size + data)
    expected = content(OF_FIRMWARE)
    tracemalloc.start()
    try:
        assert content(file) == expected
        assert tracemalloc.get_traced_memory()[1] < 5 * size
    finally:
        tracemalloc.stop()


def stream():
    """What a control plane sends."""
    _, credentials, objects, modules = content(OF_FIRMWARE)
    facts = {"controlPlane": "firmware", "ownNodes": ["control"], "revision": 1, "plain": "", "mdns": ""}
    records = {"cluster": orjson.dumps({**facts, "credentials": credentials})}
    records |= {key: orjson.dumps(obj) for key, obj in objects.items()} | modules | {"end": b""}
    return b"".join(
        b"%d %d\n%s%s" % (len(name), len(data), name.encode(), data) for name, data in records.items()
    )


def create(monkeypatch, file, sent, error=None):
    """Runs backup create against a server that sends these bytes, and then fails or ends."""

    async def chunks():
        for at in range(0, len(sent), 1000):
            yield sent[at : at + 1000]
        if error:
            raise error

    class Response:
        status = 200

        async def __aenter__(self):
            self.chunks = chunks
            return self

        async def read(self):
            return b""  # the node has no saved state

        async def __aexit__(self, *_):
            pass

    async def raw(*_, **__):
        return Response()

    async def check(_):
        pass

    cluster = SimpleNamespace(client=SimpleNamespace(raw=raw, check=check), server="https://127.0.0.1:1")
    monkeypatch.setattr(cli_cluster, "connected", lambda _, verb: verb(cluster))
    return CliRunner().invoke(app, ["backup", "create", str(file)])


@pytest.mark.parametrize("error", [None, ConnectionResetError()])
def test_a_cut_connection_keeps_the_earlier_backup(tmp_path, monkeypatch, error):
    sent, file = stream(), tmp_path / "cluster.backup"
    file.write_bytes(b"earlier")
    file.chmod(0o644)
    for size in (0, 3, *range(50, len(sent), len(sent) // 20), len(sent) - 7, len(sent) - 1):
        ended = create(monkeypatch, file, sent[:size], error)
        assert ended.exit_code == 1 and "ended before the backup was complete" in ended.output
        assert [path.read_bytes() for path in tmp_path.iterdir()] == [b"earlier"]
    assert create(monkeypatch, file, sent).exit_code == 0
    assert content(file)[1:] == content(OF_FIRMWARE)[1:] and stat.S_IMODE(file.stat().st_mode) == 0o600


@pytest.mark.parametrize(("cut", "cause"), [(None, "another cluster"), (-1, "move it away first")])
def test_the_backup_of_another_cluster_or_a_damaged_one_is_not_replaced(tmp_path, monkeypatch, cut, cause):
    before = Path(OF_SIMULATOR).read_bytes()[:cut]
    (tmp_path / "file").write_bytes(before)
    ended = create(monkeypatch, tmp_path / "file", stream())
    assert ended.exit_code == 1 and cause in ended.output
    assert [path.read_bytes() for path in tmp_path.iterdir()] == [before]
