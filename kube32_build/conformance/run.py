"""One run of kube32-build conformance, from the build to the release of the board."""

from contextlib import AsyncExitStack
from dataclasses import replace

from kube32.conformance import suite
from kube32.conformance.errors import CannotRun, Skipped
from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32_build.conformance import cable, cluster, installing, workspace
from kube32_build.conformance.cluster import blocking
from kube32_build.conformance.installing import Request
from kube32_build.conformance.logbook import Logbook, explainer
from kube32_build.conformance.ownership import NODE_NAME
from kube32_build.device import identity
from kube32_build.device.firmware import check_has_flash
from kube32_build.device.ports import Port
from kube32_build.device.screen import Terminal


class BoardRun:
    def __init__(self, request: Request) -> None:
        self._request = request
        self._screen = Terminal()
        self._logbook = Logbook(request.junit)
        self._port: Port

    async def run(self, options: suite.Options, results: list[Result]) -> None:
        """As `suite.run`. Whatever prevents a verdict raises CannotRun, so that the report has it too."""
        try:
            self._check(options)
            self._logbook.clear()
            async with AsyncExitStack() as stack:
                cabled = await self._prepare(stack)
                await suite.run(replace(options, _cabled=cabled), results)
        except UserError as error:
            raise CannotRun(str(error)) from None
        except BrokenPipeError:
            raise
        except OSError as error:
            raise CannotRun(f"{error.filename}: {error.strerror}" if error.filename else str(error)) from None

    def _check(self, options: suite.Options) -> None:
        """Finds wrong options before the board is touched."""
        board = self._request.board
        check_has_flash(board)
        suite.selection(options)
        if options.node not in ("", NODE_NAME):
            raise CannotRun(f'--node "{options.node}": the board is the node {NODE_NAME}')
        if options.power_cycle and not cluster.is_control_plane(board):
            raise CannotRun(f"--power-cycle is for a control plane, and {board.id} is tested as a worker")

    async def _prepare(self, stack: AsyncExitStack) -> suite.Cluster:
        request, notes = self._request, workspace.parent()
        await blocking(workspace.remove_dead)
        port = await blocking(identity.select, request.path, request.mac)
        port, _ = await blocking(installing.check_owner, request, port)  # before a build of several minutes
        self._port = port
        image = await blocking(installing.image_for, request, self._screen)
        digest = installing.digest_of(image)
        await blocking(installing.install, request, port, image, notes, self._screen)
        can_reset = await blocking(cable.has_reset_line, port)

        folder = stack.enter_context(workspace.created())
        stack.enter_context(workspace.as_home(folder))
        stack.push_async_callback(blocking, cable.release_or_tell, port, request.wait_s, self._screen.say)
        role = "the control plane" if cluster.is_control_plane(request.board) else "a worker"
        self._screen.say(f"Starting a temporary cluster with the board as {role}...")
        try:
            config = await cluster.start(request.board, port, folder, request.wait_s, stack)
        finally:
            explain = explainer(image, request.sha256)
            stack.push_async_callback(blocking, self._logbook.close, port, explain, self._screen.say)
        await cluster.check_build(config, digest, request.wait_s, {NODE_NAME, cluster.PEER_NAME})
        self._logbook.read_link("start")
        return suite.Cluster(config, finished=self._note, _reset=self._reset if can_reset else None)

    def _note(self, result: Result) -> None:
        console = self._logbook.read_link(result.name)
        if result.problems:
            result.console = console
        self._logbook.note_crashes(result.restarts)

    async def _reset(self, _: str) -> None:
        await blocking(self._logbook.read_memory, self._port)
        try:
            has_restarted = await blocking(cable.reset, self._port, self._request.wait_s)
        except UserError as error:
            raise CannotRun(f"cannot reset node {NODE_NAME}: {error}") from None
        if not has_restarted:
            raise Skipped("needs a port that can reset the board, and this board has ignored its RTS line")
