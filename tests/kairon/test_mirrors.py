"""A live migration succeeds only if the last writes of a copied disk reached the target."""

import asyncio
import signal
import subprocess

import pytest

from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu.host import PROGRAM
from kairon.runtime.qemu.mirror import Mirrors
from kairon.runtime.qemu.monitor import Monitor
from tests.conftest import own_port
from tests.patience import PATIENCE_S
from tests.support.waiting import poll


class PlaintextMonitor(Monitor):
    """Connects to qemu-nbd without TLS, and tells when the final flush has begun."""

    def __init__(self):
        super().__init__("source", lambda *_: None)
        self.finishing = asyncio.Event()

    async def connect_when_listening(self, socket):
        """QEMU creates its socket a moment before it accepts connections."""
        async with asyncio.timeout(PATIENCE_S):
            while True:
                try:
                    return await self.connect(socket, PATIENCE_S)
                except FileNotFoundError, ConnectionRefusedError:
                    await asyncio.sleep(0.05)

    async def give(self, command, arguments, limit_s=PATIENCE_S):
        plain = {key: value for key, value in arguments.items() if not key.startswith("tls-")}
        result = await super().give(command, plain, PATIENCE_S)
        if command == "block-job-cancel":
            self.finishing.set()
        return result

    async def write(self):
        await self.ask("human-monitor-command", command_line='qemu-io -d drive "write -P 7 0 64k"')


@pytest.fixture
async def copying(kernel, tmp_path):
    """A QEMU without a guest, the NBD server that receives its disk, and that server's port."""
    for name in ("source", "target"):
        (tmp_path / name).write_bytes(b"\1" * (1 << 20))
    port, monitor = own_port(), PlaintextMonitor()
    serve = f"qemu-nbd -t -f raw -x own -b 127.0.0.1 -p {port} --pid-file {tmp_path}/pid target"
    run = f"{PROGRAM} -S -nodefaults -display none -qmp unix:qmp,server=on,wait=off"
    run += " -blockdev raw,node-name=disk-own,file.driver=file,file.filename=source"
    run += " -device ide-hd,id=drive,drive=disk-own"
    target, source = (subprocess.Popen(line.split(), cwd=tmp_path) for line in (serve, run))  # noqa: ASYNC220
    try:
        poll("qemu-nbd listens", (tmp_path / "pid").exists)
        await monitor.connect_when_listening(tmp_path / "qmp")
        yield monitor, target, port
    finally:
        await monitor.close()
        for process in (target, source):
            process.kill()
            process.wait()


async def test_last_writes_that_fail_are_reported(copying):
    monitor, target, port = copying
    mirrors = Mirrors(monitor, "127.0.0.1", port, "", {"own": "full"})
    await mirrors.begin()
    target.send_signal(signal.SIGSTOP)
    await monitor.write()
    finish = asyncio.create_task(mirrors.finish())
    await monitor.finishing.wait()
    target.kill()
    with pytest.raises(VmmFault, match="disk own could not be copied: Input/output error"):
        await finish
    await mirrors.drop()
    assert await monitor.ask("query-jobs") == []


async def test_a_cancelled_copy_can_be_repeated_and_finishing_twice_is_harmless(copying, tmp_path):
    monitor, _, port = copying
    first, second = (Mirrors(monitor, "127.0.0.1", port, "", {"own": "full"}) for _ in range(2))
    await first.begin()
    await first.drop()
    await second.begin()
    await monitor.write()
    await second.finish()
    await second.finish()
    assert (tmp_path / "target").read_bytes() == b"\7" * (64 << 10) + b"\1" * (960 << 10)


async def test_a_throttled_copy_is_complete_and_then_unthrottled(copying, tmp_path):
    monitor, _, port = copying
    mirrors = Mirrors(monitor, "127.0.0.1", port, "", {"own": "full"})
    await mirrors.begin(500_000)
    assert [job["speed"] for job in await monitor.ask("query-block-jobs")] == [0]
    await mirrors.finish()
    assert (tmp_path / "target").read_bytes() == (tmp_path / "source").read_bytes()


async def test_a_copy_starts_although_qemu_needs_half_a_minute_for_it(copying, monkeypatch):
    monitor, _, port = copying
    give = monitor.give

    async def give_slowly(command, arguments, limit_s=10):
        if command == "blockdev-mirror" and limit_s < 30:
            raise VmmFault(f"no response within {limit_s} s")
        return await give(command, arguments)

    monkeypatch.setattr(monitor, "give", give_slowly)
    await Mirrors(monitor, "127.0.0.1", port, "target", {"own": "full"}).begin()
    assert [job["ready"] for job in await monitor.ask("query-block-jobs")] == [True]
