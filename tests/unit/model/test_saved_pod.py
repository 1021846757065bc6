"""A snapshot says which pod it is of, and other readers do not mind."""

from dataclasses import replace

import pytest

from kube32.contract import K32S, LIMITS
from kube32.formats.k32s import Reader, Snapshot, encode
from kube32.model import saved_pod

SNAPSHOT = Snapshot(bytes(32), 4, 1, 0, 0, b"abcd")
POD = {
    "metadata": {"name": "web", "uid": "1", "labels": {"app": "web"}},
    "spec": {"containers": [{"name": "main", "image": "wasm://web"}]},
    "status": {"phase": "Running"},
}


def read(section: bytes) -> saved_pod.SavedPod | None:
    data = encode(replace(SNAPSHOT, own={"POD": section}))
    reader = Reader(limits=LIMITS)
    reader.feed(data)
    assert reader.finish() == SNAPSHOT
    return saved_pod.read(data, reader.sections)


def test_what_a_user_would_write_of_the_pod_comes_back() -> None:
    found = read(saved_pod.write(POD, "main"))
    assert found == saved_pod.SavedPod("main", "web", {"app": "web"}, {}, POD["spec"])


@pytest.mark.parametrize(
    "section",
    [
        b"",
        b"{",
        b"[]",
        b'{"container":"a","name":"b","labels":{},"annotations":{},"spec":{"containers":[{}]}}',
    ],
)
def test_a_snapshot_that_does_not_say_it_has_no_pod(section: bytes) -> None:
    assert read(section) is None


def test_the_section_has_a_number_that_the_format_does_not_use() -> None:
    assert not set(K32S.own_sections.values()) & set(K32S.section_types.values())
