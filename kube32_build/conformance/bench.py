"""The board of `kube32-cli test --port`, which is flashed, linked and released as that of a conformance run."""

from collections.abc import AsyncIterator, Collection
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path

from kube32.boards import catalog
from kube32.conformance import suite
from kube32.console.errors import UserError, about_file
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32_build.conformance import cable, cluster, installing, workspace
from kube32_build.conformance.cluster import blocking
from kube32_build.conformance.installing import Request
from kube32_build.conformance.lease import Lease
from kube32_build.conformance.logbook import Logbook, explainer
from kube32_build.conformance.ownership import NODE_NAME
from kube32_build.device import identity, kubeconfig, provisioning
from kube32_build.device.firmware import Firmware, check_has_flash
from kube32_build.device.ports import Port
from kube32_build.device.screen import Terminal


def bench_for(
    board: catalog.Board,
    port: str,
    output: Path,
    *,
    source: str | None,
    sha256: str,
    take: bool,
    wait_s: float,
    power_cycle: str,
) -> Bench:
    """Its log files are written to `output`, with names that begin with "board". Raises UserError."""
    check_has_flash(board)
    known, _ = catalog.readable(catalog.user_folder())
    report = output / "board"
    request = Request(board, source, sha256, take, wait_s, False, port, "", report, known, clears_data=True)
    return Bench(request, power_cycle)


class Bench:
    """Implements kube32.testing.cabled.cable.Cable. `power_cycle` is a shell command, or "" for a reset instead."""

    node = NODE_NAME

    def __init__(self, request: Request, power_cycle: str) -> None:
        self._request = request
        self._power_cycle = power_cycle
        self._screen = Terminal()
        self._logbook = Logbook(request.junit)
        self._problems: list[str] = []
        self._reported_restarts = 0
        self._has_reported_expiry = False
        self._port: Port
        self._image: Firmware
        self._lease: Lease
        self._is_leased = False

    async def flash(self, pins: Collection[int], *, needs_reset: bool) -> None:
        request = self._request
        with about_file(request.junit.parent):
            request.junit.parent.mkdir(parents=True, exist_ok=True)
            self._logbook.clear()
        await blocking(workspace.remove_dead)
        port = await blocking(identity.select, request.path, request.mac)
        self._port, _ = await blocking(
            installing.check_owner, request, port
        )  # before a build of several minutes
        if needs_reset and not self._power_cycle and not await blocking(cable.has_reset_line, self._port):
            raise UserError(
                f"{self._port.path} has no reset line, which the step power-cut needs. "
                "Give --power-cycle, or mark that step as simulator-only"
            )
        self._image = await blocking(installing.image_for, request, self._screen)
        await blocking(installing.install, request, self._port, self._image, workspace.parent(), self._screen)
        await blocking(cable.store, self._port, f"TEST:{sum(1 << pin for pin in pins)}")
        self._lease = Lease(self._port, request.wait_s)

    @asynccontextmanager
    async def linked(self, home: Path, server: str, token: str) -> AsyncIterator[None]:
        wait_s, config = self._request.wait_s, home / "kubeconfig"
        settings = provisioning.Settings(
            name=NODE_NAME, url=server, token=token, control_plane=not server, usb=True
        )
        self._screen.say(f"Linking the board as {'a worker' if server else 'the control plane'}...")
        async with AsyncExitStack() as stack:
            stack.enter_context(workspace.as_home(home))
            stack.push_async_callback(blocking, workspace.stop_links)
            stack.push_async_callback(blocking, cable.release_or_tell, self._port, wait_s, self._screen.say)
            try:
                await cluster.provision(self._port, settings, wait_s, stack)
            finally:
                stack.push_async_callback(blocking, self._close_logbook)
            if not server:
                await blocking(kubeconfig.install, self._port, config)
            await cluster.check_build(config, installing.digest_of(self._image), wait_s, {NODE_NAME})
            stack.push_async_callback(blocking, self._turn_off)
            await blocking(self._lease.begin)
            self._is_leased = True
            self.console("start")
            yield

    def set_clock(self, unix_s: float) -> None:
        self._lease.set_clock(unix_s)

    async def restart(self, *, power_cut: bool) -> None:
        await blocking(self._logbook.read_memory, self._port)
        if not power_cut:
            await blocking(self._lease.reboot)
        elif not self._power_cycle:
            await blocking(self._lease.reset)
        else:
            await blocking(self._lease.expect_restart)
            await suite.run_power_cycle(self._power_cycle, self._request.wait_s, limit_option="--wait")
            await blocking(self._lease.await_restart)

    async def problems(self) -> list[str]:
        if self._is_leased:
            await blocking(self._note_problems)
        found, self._problems = self._problems, []
        return found

    def console(self, title: str) -> str:
        return self._logbook.read_link(title)

    def _note_problems(self) -> None:
        if self._lease.has_expired and not self._has_reported_expiry:
            self._has_reported_expiry = True
            lease_s = HARDWARE_LIMITS.test_lease_ms / 1000
            self._problems.append(
                f"the board has stopped its pods, because it was out of reach for {lease_s:g} s"
            )
        if self._lease.unexpected_restarts > self._reported_restarts:
            self._reported_restarts = self._lease.unexpected_restarts
            self._problems += self._describe_restart()

    def _describe_restart(self) -> list[str]:
        status: cable.Facts = {}
        with suppress(UserError):
            status = cable.ask(self._port, "STATUS")["STATUS"]
        cause = status.get("reset", "")
        lines = ["the board restarted unexpectedly" + (f" (reset: {cause})" if cause else "")]
        if (crash := status.get("lastCrash")) and cause in (
            "",
            "panic",
            "watchdog",
        ):  # else it is an older one
            lines.append(f"The firmware crashed: {crash}")
            self._logbook.note_crashes(lines)
            lines += [f"    {place}" for place in explainer(self._image, self._request.sha256)(crash)]
        return lines

    def _turn_off(self) -> None:
        self._is_leased = False
        try:
            failed = self._lease.end()
        except UserError as error:
            self._problems.append(str(error))
            return
        self._problems += [
            f"an output of the pod {name} may still be on: it was not turned off" for name in failed
        ]
        self._note_problems()

    def _close_logbook(self) -> None:
        with about_file(self._request.junit.parent):
            self._logbook.close(self._port, explainer(self._image, self._request.sha256), self._screen.say)
