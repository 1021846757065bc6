"""A simulated board refuses at run time what the real one cannot do, and logs the limit."""

import pytest

from kube32.boards import limits as boards_limits
from kube32.contract import ABI, limits_for
from kube32.kubelet.inputs.empty_dirs import EmptyDirs, place_of
from kube32.kubelet.pods.board_guard import BoardGuard, with_empty_dirs_of
from kube32.wasm import FileTable, Mount

NO_SPACE = ABI.errors["K32_ERR_NOSPC"]
CREATE = ABI.file_flags["K32_FS_O_WRONLY"] | ABI.file_flags["K32_FS_O_CREAT"]


def guarded(name, storage=None):
    board, log = boards_limits.named(name, is_worker=True), []
    return board, BoardGuard(board, log.append, has_memory_limit=False, storage=storage), log


def create(files, path, size=0):
    descriptor = files.open(path, CREATE)
    if descriptor < 0:
        return descriptor
    written = files.write(descriptor, memoryview(bytes(size)))
    files.close(descriptor)
    return written


def test_messages_beyond_the_size_or_the_rate_are_refused():
    _, guard, log = guarded("cardputer")
    assert [guard.may_receive("news", size) for size in (1024, 1025)] == [True, False]
    assert not guard.may_publish("news", 1025)
    taken = [guard.may_publish("news", 1024) for _ in range(100)]
    assert all(taken[:20]) and taken.count(False) > 40
    assert len(log) == 3 and "20 messages at once" in log[2]


@pytest.mark.parametrize(("name", "size", "count"), [("devkit", 262144, 64), ("cardputer", 65536, 32)])
def test_an_empty_dir_has_the_boards_quotas(tmp_path, name, size, count):
    board, guard, log = guarded(name)
    pod = {"metadata": {}, "spec": {"volumes": [{"name": "scratch", "emptyDir": {}}]}}
    place_of(tmp_path, "scratch").mkdir(parents=True)
    limits = with_empty_dirs_of(board, limits_for("laptop"))
    quotas = EmptyDirs(pod, tmp_path, limits).quotas(movable=True)["scratch"]
    mount = Mount("/tmp", quotas.root, read_only=False, shared=quotas)
    guard.restrict(mount)
    files = FileTable(limits, [mount])
    assert [create(files, "/tmp/a", each) for each in (size + 1, size)] == [NO_SPACE, size]
    assert [create(files, f"/tmp/{n}") for n in range(count)] == [0] * (count - 1) + [NO_SPACE]
    assert f"at most {size} bytes in /tmp" in log[0] and f"at most {count} files in /tmp" in log[-1]


def test_empty_files_also_fill_the_flash(tmp_path):
    _, guard, log = guarded("devkit", tmp_path)
    mount = Mount("/data", tmp_path, read_only=False, claim=True)
    guard.restrict(mount)
    files = FileTable(limits_for("laptop"), [mount])
    size = files.space("/data")[1] - 1
    assert (create(files, "/data/a", size), log) == (size, [])
    assert (create(files, "/data/b"), files.make_directory("/data/c")) == (NO_SPACE, NO_SPACE)
    assert len(log) == 1 and "bytes of files" in log[0]
