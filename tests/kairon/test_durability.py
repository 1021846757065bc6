"""A guest that writes continuously keeps every acknowledged write. `make kairon-durability` runs all cases."""

import os
import re
from contextlib import ExitStack, contextmanager

import pytest

from tests.kairon.daemons import answers
from tests.kairon.system import System
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

MIGRATIONS = int(os.environ.get("KAIRON_MIGRATIONS", "2"))


def booted(folder, kernel, copied):
    system = System(folder, kernel, copied=copied)
    try:
        system.start().boot("--guest-agent")
        yield system
    finally:
        system.close()


@pytest.fixture
def local_disk(kernel, tmp_path_factory):
    yield from booted(tmp_path_factory.mktemp("w"), kernel, copied=True)


@pytest.fixture
def pvc(kernel, tmp_path_factory):
    yield from booted(tmp_path_factory.mktemp("w"), kernel, copied=False)


def shell(system, script):
    return system.ctl("exec", "web", "--timeout", str(PATIENCE_S), "--", "/bin/sh", "-ec", script)


@contextmanager
def writing(system):
    """Runs a writer during the block, then reads back every sector that it acknowledged on the serial console.

    Yields a function that waits until the writer has acknowledged a write on the machine's current node.
    """
    ledger = f"/data/{os.urandom(4).hex()}"

    def acknowledged(console):
        console.seek(0)
        return max(map(int, re.findall(rf"{ledger} (\d+)\s".encode(), console.read())), default=0)

    with ExitStack() as stack:
        consoles = []

        def writes_here():
            (log,) = system.here.root.glob("vms/*/console.log")
            consoles.append(
                stack.enter_context(log.open("rb"))
            )  # stays readable after the machine is deleted
            poll("a write", lambda: acknowledged(consoles[-1]))

        shell(system, f"setsid count --ledger {ledger} >/dev/ttyS0 2>&1 & echo $! >/tmp/writer")
        writes_here()
        transactions = answers(system.here.address, system.port)[2]
        yield writes_here
        last = max(map(acknowledged, consoles))
    assert answers(system.here.address, system.port)[2] >= transactions
    output = shell(
        system,
        "[ ! -e /tmp/writer ] || kill $(cat /tmp/writer); sync; echo 3 >/proc/sys/vm/drop_caches;"
        f"count --check /data/count.db; tr -s ' ' <{ledger}; rm {ledger}",
    )
    assert "consistent after" in output
    stored = [int(number) for number in re.findall(rf"{ledger} (\d+)\n", output)]
    assert stored == list(range(1, len(stored) + 1)) and len(stored) >= last


@pytest.mark.tier("nightly")
def test_live_migrations_with_a_copied_disk(local_disk):
    """A lost sector stays lost in later copies, so one check covers ten migrations."""
    for first in range(0, MIGRATIONS, 10):
        with writing(local_disk) as writes_here:
            for number in range(first, min(first + 10, MIGRATIONS)):
                target = local_disk.there
                migration = local_disk.migrate(**({"multifdChannels": 2} if number % 3 == 1 else {}))
                local_disk.reaches(migration, "Succeeded")
                local_disk.settles(migration, target)
                writes_here()  # a reboot would have ended the writer
        print(f"{number + 1} of {MIGRATIONS} migrations verified", flush=True)


@pytest.mark.tier("nightly")
@pytest.mark.parametrize(
    ("disk", "changes"),
    [
        ("pvc", ["stop", "halt", "migrate --strategy=cold", "migrate --strategy=live"]),
        # Stop and cold migration discard a local disk by design.
        ("local_disk", ["halt"]),
    ],
)
def test_power_changes_and_cold_migration(request, disk, changes):
    system = request.getfixturevalue(disk)
    for change in changes:
        with writing(system):
            system.ctl(*change.split(), "web")
            system.ctl("start", "web")
