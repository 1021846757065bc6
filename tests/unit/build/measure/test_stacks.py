"""Worst stack paths: frames are added along calls; a circle of functions counts once; names are short."""

from pathlib import Path

import pytest
from kube32_build.measure import stacks

FRAMES = {"main": 32, "write": 64, "commit": 400, "tell": 16, "parse": 48, "list": 80}
CALLS = [
    ("main", "write"),
    ("write", "commit"),
    ("write", "tell"),
    ("main", "parse"),
    ("parse", "list"),
    ("list", "parse"),
]


@pytest.fixture
def objects(tmp_path: Path) -> Path:
    """What the compiler says of two files, as -fcallgraph-info=su writes it."""
    lines = ['graph: { title: "store.cpp"']
    for name, frame in FRAMES.items():
        label = f"void core::{name}(int, std::vector<int>)\\nstore.cpp:1:2\\n{frame} bytes (static)\\n0 dynamic objects"
        lines.append(f'node: {{ title: "{name}" label: "{label}" }}')
    lines.append('node: { title: "__indirect_call" label: "Indirect Call Placeholder" shape : ellipse }')
    (tmp_path / "room").mkdir()
    (tmp_path / "room" / "store.ci").write_text("\n".join([*lines, "}"]))
    edges = [f'edge: {{ sourcename: "{a}" targetname: "{b}" label: "store.cpp:3:4" }}' for a, b in CALLS]
    (tmp_path / "calls.ci").write_text(
        "\n".join([*edges, 'edge: { sourcename: "tell" targetname: "__indirect_call" }'])
    )
    return tmp_path


def test_the_worst_path_is_the_one_with_the_largest_frames(objects: Path) -> None:
    way = stacks.worst(stacks.functions(objects), "core::main")
    assert way == stacks.Worst(496, ("core::main 32", "core::write 64", "core::commit 400"))


def test_functions_that_call_each_other_count_once_each(objects: Path) -> None:
    way = stacks.worst(stacks.functions(objects), "core::parse")
    assert way is not None
    assert (way.bytes, sorted(way.path)) == (128, ["core::list 80", "core::parse 48"])


def test_a_function_that_is_not_there_has_no_path(objects: Path) -> None:
    assert stacks.worst(stacks.functions(objects), "core::nothing") is None


@pytest.mark.parametrize(
    ("name", "short"),
    [
        (
            "kube32::Error kube32::FlashLog::commit(std::span<const kube32::LogWrite>, uint64_t)",
            "kube32::FlashLog::commit",
        ),
        ("kube32::{anonymous}::Loader::code()", "kube32::{anonymous}::Loader::code"),
        ("std::vector<_Tp, _Alloc>::~vector() [with _Tp = int]", "std::vector::~vector"),
        ("malloc", "malloc"),
    ],
)
def test_a_name_is_said_without_parameters(name: str, short: str) -> None:
    assert stacks.plain(name) == short
