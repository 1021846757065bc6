"""`dev` for a project with Python: a saved file restarts the program inside its running pod."""

import asyncio
import copy
import os
import re
import sys
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.console.messages import CLI
from kube32.contract import NAMES
from kube32.deploy import inventory, placement, python_runtime, workflow
from kube32.deploy.fit import sizing
from kube32.deploy.plan import Options
from kube32.deploy.watching import Sources
from kube32.model.objects import Obj, is_deleting, is_true, name_of
from kube32.operations import python_pods
from kube32.operations.pod_logs import PodLogs
from kube32.project import folder as project_folder
from kube32.project import manifests
from kube32.project import program as project_program
from kube32.project.python import programs as python_programs
from kube32.project.wanted import Wanted
from kube32.python.packing import archive

_FAILURES = (UserError, ApiError, TransportError, TimeoutError)
_RELOAD_S = 10.0
_CRASH = re.compile(r"\[python\] the program has exited with code (?!0)")  # as in port/pod.c

Prepare = Callable[[Cluster, Wanted], Awaitable[None]]
"""Gives a temporary cluster what a version of the project needs, before that is deployed."""


@dataclass(frozen=True, slots=True)
class _Version:
    """The project at one time. `rest` is everything but the programs, which are by the name of their object."""

    wanted: Wanted
    programs: dict[str, str]
    rest: list[Obj]


def _reloadable(objects: list[Obj]) -> dict[str, Obj]:
    """Those that run Python, by name. A driver that has the program's name is deployed instead."""
    return {name_of(obj): obj for obj in objects if python_programs.program_of(obj)}


class Loop:
    """Deploys, then reloads or deploys again after each save."""

    def __init__(
        self,
        cluster: Cluster,
        folder: Path,
        stop: asyncio.Event,
        name: str,
        flags: manifests.PodFlags,
        prepare: Prepare | None = None,
    ) -> None:
        self._cluster, self._folder, self._stop, self._name, self._flags = cluster, folder, stop, name, flags
        self._prepare = prepare
        self._running: _Version | None = None
        self._working: _Version | None = None  # the last one that ran until the next save
        self._crashed: set[str] = set()  # the pods whose reloaded program has failed
        self._has_failed = False  # the last deployment
        self._names: dict[str, str] = {}  # of the program's Deployment, by the project
        self._is_reloaded = False  # the pods have newer programs than their objects
        self._followed: set[str] = set()
        self._started: set[str] = set()
        self._has_started = asyncio.Event()
        self._logs = AsyncExitStack()

    async def run(self) -> None:
        """Never returns. Raises UserError if the folder is deleted."""
        async with self._logs:
            sources = await asyncio.to_thread(Sources, self._folder)
            await self._attempt()
            _say("Watching for changes. Press Ctrl-C to exit.")
            while True:
                _say(f"{', '.join(await sources.next_save())} changed")
                await self._attempt()

    async def finish(self) -> None:
        """Stores the last working version in the objects, so that a replaced pod runs it too."""
        is_broken = self._has_failed or bool(self._crashed)
        if self._running is None and not is_broken:
            return
        print(end="\n" * sys.stdout.isatty())  # after the ^C that the terminal shows
        try:
            if self._running and not is_broken and await self._store(self._running):
                _say(
                    f"{', '.join(self._running.programs) or 'The project'} stays deployed with the last version."
                )
            elif self._working:
                await self._deploy(self._working, quiet=True)
                # A pod that has outlived a failed rollout may still have reloaded code.
                await python_runtime.prepare(self._cluster, self._working.wanted.objects)
                _say(
                    "The last version failed, so the last working one is deployed. Your files are unchanged."
                )
        except _FAILURES as error:
            CLI.say(f"{error}. Run kube32-cli deploy to store the last version.")

    async def _store(self, version: _Version) -> bool:
        """Returns False if it does not start."""
        try:
            if self._is_reloaded:
                await self._deploy(version, quiet=True)
        except UserError as error:
            CLI.say(error)
            return False
        return True

    async def _attempt(self) -> None:
        if self._running and not self._crashed:
            self._working = self._running
        self._cluster.findings.clear()
        try:
            version = await self._read()
            await self._follow(version)
            before = self._running
            if before and before.rest == version.rest and await self._reload(before, version):
                self._running, self._is_reloaded = version, True
                earlier = set(before.wanted.findings)
                self._cluster.findings.extend(each for each in version.wanted.findings if each not in earlier)
                return
            if self._is_reloaded:  # after a refusal, `finish` must still store the running version
                await workflow.plan(self._cluster, version.wanted, Options(replace=True))
            self._running, self._is_reloaded = None, False
            await self._deploy(version, quiet=before is not None)
            self._running = version
            if before:
                _say_new_grants(before.wanted, version.wanted)
                _say("deployed again")
        except _FAILURES as error:
            if isinstance(error, TransportError | TimeoutError) and not self._followed:
                raise
            cause = str(error) or type(error).__name__
            CLI.say(f"{cause} (save a file to try again)")

    async def _read(self) -> _Version:
        wanted = await asyncio.to_thread(project_folder.read, self._folder, self._name, self._flags)
        self._cluster = workflow.home(self._cluster, wanted)
        if self._prepare:
            await self._prepare(self._cluster, wanted)
        if (program := wanted.program) and program.folder_name:
            if wanted.project not in self._names:
                found = await inventory.read(self._cluster, needs_devices=False)
                await placement.name_program(self._cluster, wanted, found)
            project_program.use_default_objects(program, self._names.setdefault(wanted.project, program.name))
        objects = copy.deepcopy(wanted.objects)
        reloadable = _reloadable(objects)
        programs = {name: python_programs.program_of(obj) for name, obj in reloadable.items()}
        for obj in reloadable.values():
            if pod := manifests.pod_of(obj):
                del pod["metadata"]["annotations"][NAMES.ann_python_code]
            else:
                del obj["spec"]["python"]
        files = {"rules": wanted.rules_text, "secrets": wanted.secrets}
        variables = {
            name_of(obj): wanted.variables_of(obj)
            for obj in wanted.objects
            if python_programs.program_of(obj)
        }
        return _Version(wanted, programs, [*objects, files, variables, {"page": wanted.page}])

    async def _follow(self, version: _Version) -> None:
        def note(line: str, pod: Obj) -> str:
            if line.startswith(archive.START_LINE):
                self._started.add(f"{name_of(pod)} {line}")
                self._has_started.set()
                self._crashed.discard(name_of(pod))
            elif _CRASH.match(line):
                self._crashed.add(name_of(pod))
            return f"{name_of(pod)}: {line}" if len(version.programs) > 1 else line

        for name in version.programs.keys() - self._followed:
            logs = await self._logs.enter_async_context(PodLogs(self._cluster, self._stop.set, note))
            await logs.follow(name, self._cluster.namespace)
            self._followed.add(name)

    async def _deploy(self, version: _Version, *, quiet: bool) -> None:
        try:
            await workflow.run(self._cluster, version.wanted, Options(replace=True), quiet=quiet)
        except UserError:
            self._has_failed = True
            raise
        self._has_failed = False
        self._crashed.clear()

    async def _reload(self, before: _Version, version: _Version) -> bool:
        """Returns False if a pod cannot take its program: it does not run, is blocked, or is too small."""
        changed = {name: code for name, code in version.programs.items() if code != before.programs[name]}
        awaited = set()
        for name, code in changed.items():
            obj = _reloadable(version.wanted.objects)[name]
            pods = [pod for pod in await python_pods.pods_running(self._cluster, obj) if not is_deleting(pod)]
            if not pods or not all(is_true(pod, "Ready") for pod in pods):
                return False
            fitting = sizing.code_for_reload(version.wanted, name, code, pods[0])
            if fitting is None:
                return False
            code = archive.for_reload(fitting, os.urandom(8))
            for pod in pods:
                await python_pods.reload(self._cluster, pod, code)
                awaited.add(f"{name_of(pod)} {archive.START_LINE}{archive.id_of(code)}")
        with suppress(TimeoutError):
            async with asyncio.timeout(_RELOAD_S):
                while not awaited <= self._started:
                    self._has_started.clear()
                    await self._has_started.wait()
        if not changed:
            _say("nothing was restarted: the code is unchanged")
        return awaited <= self._started


def _say_new_grants(before: Wanted, now: Wanted) -> None:
    known = project_program.socket_summary(before.program)
    for line in project_program.socket_summary(now.program):
        if line not in known:
            _say(line)


def _say(line: str) -> None:
    print(line, flush=True)
