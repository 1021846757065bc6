"""A cluster with a node in a Cardputer's heap, and a module that fits it."""

from collections.abc import Iterator

import pytest
import wasmtime

from tests.conftest import Process, SimCluster
from tests.e2e.support.cardputer import boot, cardputer, provision
from tests.wat import serves

# What the node may keep more than at the beginning: names of Events, of modules, of requests.
KEPT_BYTES = 4096
# Counts its requests, and answers the number in four bytes. It does with 8 KiB of memory.
SMALL = f"""(module {serves(room=0x1000)}
  (func (export "k32_handle") (param i32 i32)
    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
    (call $status (i32.const 200))
    (drop (call $write (i32.const 0) (i32.const 4)))))"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """A control plane and a laptop."""
    found = SimCluster(tmp_path_factory.mktemp("tiny"))
    try:
        set_up(found)
        yield found
    finally:
        found.close()


def set_up(cluster: SimCluster) -> None:
    """Starts the control plane and the laptop, and pushes the module `small`."""
    cardputer()
    cluster.control_plane("control")
    cluster.worker("laptop")
    file = cluster.folder / "small.wasm"
    file.write_bytes(wasmtime.wat2wasm(SMALL))
    cluster.cli("push", str(file))


def start(cluster: SimCluster, name: str, failing: int = 0) -> Process:
    """Adds a node with TLS. One of `failing` to twice as many of its allocations fails."""
    provision(cluster, name)
    return boot(cluster, name, failing=failing)


@pytest.fixture(scope="module")
def tiny(cluster: SimCluster) -> Iterator[Process]:
    """The node."""
    process = start(cluster, "tiny")
    yield process
    assert process.stop() == 0, process.log
