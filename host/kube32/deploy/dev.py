"""The verb dev: a project is built and runs, and does so again whenever one of its files is saved."""

import asyncio
import sys
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.console.messages import CLI
from kube32.deploy import dev_python as python_dev
from kube32.deploy import workflow
from kube32.deploy.plan import Options
from kube32.deploy.watching import Sources
from kube32.model.objects import Obj
from kube32.operations.pod_logs import PodLogs
from kube32.operations.source_lines import SourceLines
from kube32.project import folder as project_folder
from kube32.project.build import update
from kube32.project.manifests import PodFlags
from kube32.project.source import Project

# What a project's own build command may write anywhere in its folder.
_OUTPUTS = (".o", ".obj", ".d", ".a", ".wasm", ".map")


async def dev(
    cluster: Cluster,
    folder: Path,
    stop: asyncio.Event,
    name: str = "",
    flags: PodFlags | None = None,
    prepare: python_dev.Prepare | None = None,
) -> None:
    """Works until `stop` is set. `name` and `flags` are as for deploy.

    `prepare` is given for a temporary cluster, in which nothing remains to be stored or reported at the end.
    Raises UserError if there is nothing to build, if the node does not exist, or if the folder is deleted.
    """
    if flags and flags.node:
        await cluster.check_node(flags.node)
    loop: _Loop | python_dev.Loop
    if Project(folder).is_python or Project(folder).has_only_devices:
        loop = python_dev.Loop(cluster, folder, stop, name, flags or PodFlags(), prepare)
    else:
        loop = _Loop(cluster, folder, stop, name, flags or PodFlags(), prepare)
    working, stopping = asyncio.ensure_future(loop.run()), asyncio.ensure_future(stop.wait())
    try:
        await asyncio.wait((working, stopping), return_when=asyncio.FIRST_COMPLETED)
        if working.done():
            working.result()
    finally:
        for task in (working, stopping):
            task.cancel()
        await asyncio.gather(working, stopping, return_exceptions=True)
        if prepare is None:
            await loop.finish()


class _Loop:
    """Build, run, wait for the next save."""

    def __init__(
        self,
        cluster: Cluster,
        folder: Path,
        stop: asyncio.Event,
        name: str,
        flags: PodFlags,
        prepare: python_dev.Prepare | None,
    ) -> None:
        self._cluster = cluster
        self._folder = folder
        self._project = Project(folder)
        self._name, self._flags = name, flags
        self._prepare = prepare
        self._lines = SourceLines()
        self._logs = PodLogs(cluster, stop.set, self._lines.translate)
        # What has the pods, once something runs, and the project's name.
        self._running: Obj | None = None
        self._deployed = ""
        self._has_started = False

    async def run(self) -> None:
        """Never returns. Raises UserError if there is no source."""
        _ = self._project.language
        async with self._logs:
            sources = await asyncio.to_thread(Sources, self._folder)
            while True:
                built = await self._build(sources)
                changed = await asyncio.to_thread(sources.changed)
                if self._project.has_build_command:
                    changed = [name for name in changed if not name.endswith(_OUTPUTS)]
                if not changed:
                    changed = await (self._run_until_saved(sources) if built else sources.next_save())
                _say(f"{', '.join(changed)} changed")

    async def _build(self, sources: Sources) -> bool:
        """Whether there is a new module. The compiler says itself what it does not like."""
        try:
            built = await asyncio.to_thread(update, self._project)
        except UserError as error:
            goes_on = (
                f"; {self._running['metadata']['name']} is still running the previous build"
                if self._running and self._has_started
                else ""
            )
            self._complain(f"{error}{goes_on}")
            return False
        self._lines.add(built.module, built.debug)
        await asyncio.to_thread(sources.follow, built.inputs)
        return True

    async def _run_until_saved(self, sources: Sources) -> list[str]:
        """Runs the module, and returns what was saved next. It does not wait for pods that are outdated by then."""
        running = asyncio.ensure_future(self._run())
        saving = asyncio.ensure_future(sources.next_save())
        try:
            await asyncio.wait((running, saving), return_when=asyncio.FIRST_COMPLETED)
            if running.done():
                running.result()
            return await saving
        finally:
            for task in (running, saving):
                task.cancel()
            await asyncio.gather(running, saving, return_exceptions=True)

    async def _run(self) -> None:
        first = self._running is None
        self._cluster.findings.clear()
        try:
            wanted = project_folder.read(self._folder, self._name, self._flags)
            if wanted.program is None:
                raise UserError("the project no longer has a program")
            if self._prepare:
                await self._prepare(self._cluster, wanted)
            meta = wanted.program.main["metadata"]
            await self._logs.follow(meta["name"], wanted.namespace or self._cluster.namespace)
            report = workflow.reporter(quiet=not first)
            async with workflow.applied(self._cluster, wanted, Options(replace=True), report) as (_, sent):
                self._running = sent.obj
                self._has_started &= not (sent.afresh or sent.new)
                self._deployed = wanted.project
                await workflow.settle(
                    self._cluster, wanted.program, sent.obj, not first, self._lines.translate
                )
            self._has_started = True
            if sent.afresh:
                _say(f"{meta['name']} restarted with the new build (memory reset, PVC data kept)")
            elif sent.new and not first:
                _say(f"{meta['name']} was deleted and has been redeployed (memory reset)")
            elif not first:
                _say(f"{meta['name']} was not restarted: the module is unchanged")
        except (UserError, ApiError) as error:
            self._complain(str(error))
        except (TransportError, TimeoutError) as error:
            if self._running is None:
                raise
            self._complain(f"{self._cluster.server} is not responding: {str(error) or type(error).__name__}")
        else:
            if first:
                _say("Watching for changes. Press Ctrl-C to exit.")

    def _complain(self, what: str) -> None:
        CLI.say(f"{what} (save a source file to try again)")

    async def finish(self) -> None:
        """Says what keeps running, and how to delete it."""
        if self._running is None:
            return
        meta = self._running["metadata"]
        if sys.stdout.isatty():
            print()  # after the ^C that the terminal shows
        space = "" if meta["namespace"] == "default" else f"-n {meta['namespace']} "
        state = "is still running" if self._has_started else "is deployed, but not running the last build"
        _say(f"{meta['name']} {state}. To delete it: kube32-cli {space}remove {self._deployed}")


def _say(line: str) -> None:
    print(line, flush=True)
