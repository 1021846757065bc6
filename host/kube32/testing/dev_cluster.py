"""The temporary cluster of `kube32-cli dev`, which has a simulated board for each node that a project names."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from types import TracebackType

import orjson

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.contract import CONSTANTS, NAMES
from kube32.model.names import is_dns_subdomain
from kube32.model.objects import Obj, name_of
from kube32.project import folder as project_folder
from kube32.project import nodes
from kube32.project.files import files_of
from kube32.project.manifests import PodFlags
from kube32.project.source import Project
from kube32.project.wanted import Wanted
from kube32.testing import plan
from kube32.testing.boards import default_board
from kube32.testing.temporary import Temporary

_COMPUTER = "computer"


class DevCluster(Temporary):
    """The first board is the control plane, unless the project's test asks for a worker.

    The constructor reads the project, and raises UserError if it has nothing to run or cannot be simulated.
    """

    def __init__(self, folder: Path, name: str, flags: PodFlags, findings: Findings) -> None:
        self._project = Project(folder)
        if not (self._project.is_python or self._project.has_only_devices):
            _ = self._project.language
        default, is_worker = _test_settings(self._project, findings)
        self.boards = _first_boards(self._project, name, flags, default) or {_node_for(default): default}
        """The board of each node."""
        _check(self.boards)
        self._adding: asyncio.Task[None] | None = None
        self._has_shown_ingress = False
        control_plane = _COMPUTER if is_worker else next(iter(self.boards))
        super().__init__("dev", control_plane, _options(self.boards))

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._adding:
            self._adding.cancel()
        await super().__aexit__(kind, error, trace)
        if self._adding:
            await asyncio.gather(self._adding, return_exceptions=True)

    @property
    def is_removed(self) -> bool:
        """Whether the cleanup has finished."""
        return not self._folder.exists()

    async def prepare(self, cluster: Cluster, wanted: Wanted) -> None:
        """Adds the boards and the namespace that a version of the project needs. Raises UserError, ApiError.

        A board that it no longer names stays, because its Devices must still be moved away.
        """
        if self._adding:  # a save may have cancelled the call that started it
            await asyncio.wait([self._adding])
        default, _ = _test_settings(self._project, cluster.findings)
        needed = _boards(nodes.of_project(wanted), wanted.objects, default, self.boards)
        needed = needed or {next(iter(self.boards)): default}
        for node, board in needed.items():
            if self.boards.get(node, board) != board:
                cluster.findings.warn(
                    f"node {node} stays a {self.boards[node]}; restart kube32-cli dev to simulate a {board}"
                )
        if missing := {node: board for node, board in needed.items() if node not in self.boards}:
            _check(self.boards | missing)
            self._adding = asyncio.create_task(self._add(missing))
            await asyncio.shield(self._adding)
        await _add_namespace(cluster, wanted)
        self._show_ingress(wanted)

    async def _add(self, boards: Mapping[str, str]) -> None:
        await self._run("up", self._name, *_options(boards))
        self.boards.update(boards)
        print(f"Added {described(boards)}.", flush=True)

    def _show_ingress(self, wanted: Wanted) -> None:
        if self._has_shown_ingress or all(obj["kind"] != "Ingress" for obj in wanted.objects):
            return
        self._has_shown_ingress = True
        facts = orjson.loads((self._folder / self._name / "ready.json").read_bytes())
        print(f"Ingresses are at http://{facts['ingress']}.", flush=True)


def described(boards: Mapping[str, str]) -> str:
    """As in "the nodes bed (devkit), porch (devkit)"."""
    listed = ", ".join(f"{node} ({board})" for node, board in boards.items())
    return f"the node{'s' * (len(boards) != 1)} {listed}"


def _test_settings(project: Project, findings: Findings) -> tuple[str, bool]:
    """The board of the project's test, and whether that is a worker. A mistake in a step does not matter."""
    default, file = default_board(project.folder), project.folder / plan.FILE
    if not file.exists():
        return default, False
    try:
        test = plan.read(file, Findings())
    except UserError as error:
        findings.warn(f"{error}; the file's hardware and worker are not used")
        return default, False
    return test.hardware or default, test.is_worker


def _first_boards(project: Project, name: str, flags: PodFlags, default: str) -> dict[str, str]:
    """As far as the files can be read. The first deployment reports their mistakes."""
    wanted = project_folder.collect(project.folder, name, flags)
    named, objects = nodes.of_project(wanted), wanted.objects
    if wanted.program is None and not (
        project.has_only_devices or flags.node
    ):  # it is faulty, or not built yet
        with suppress(UserError):
            objects += project.manifests
        named += [files_of(project.folder).value("programNode"), *map(nodes.named_by, objects)]
    return _boards(named, objects, default, {})


def _boards(named: list[str], objects: list[Obj], default: str, running: Mapping[str, str]) -> dict[str, str]:
    """The board of each named node, and a node for each board that an object selects and that none of them is."""
    boards = dict.fromkeys(filter(None, named), default)
    selecting = [(nodes.named_by(obj), nodes.selected(obj, NAMES.label_board)) for obj in objects]
    boards |= {node: board for node, board in selecting if node in boards and board}
    nodes_by_board = {board: node for node, board in running.items()}
    for node, board in selecting:
        if board and not node and board not in boards.values():
            boards[nodes_by_board.get(board) or _node_for(board)] = board
    return boards


def _node_for(board: str) -> str:
    return board.lower().replace("_", "-")


def _check(boards: Mapping[str, str]) -> None:
    nodes.check_count(len(boards))
    for node in boards:
        if not is_dns_subdomain(node, CONSTANTS.node_name_chars):
            raise UserError(
                f"the project names the node {node!r}; use up to {CONSTANTS.node_name_chars} lowercase letters, "
                'digits, "-" and "."'
            )


def _options(boards: Mapping[str, str]) -> list[str]:
    return [f"--hardware={node}={board}" for node, board in boards.items()]


async def _add_namespace(cluster: Cluster, wanted: Wanted) -> None:
    name = wanted.namespace or cluster.namespace
    is_declared = any(obj["kind"] == "Namespace" and name_of(obj) == name for obj in wanted.objects)
    if not is_declared and await cluster.client.find("Namespace", name) is None:
        await cluster.client.create("Namespace", {"metadata": {"name": name}})
