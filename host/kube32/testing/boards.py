"""Chooses the simulated board of a test that names none."""

from contextlib import suppress
from pathlib import Path

from kube32.console.errors import UserError
from kube32.model.grants import grants_of
from kube32.model.objects import Obj, containers
from kube32.project import folder as project_folder
from kube32.project import manifests
from kube32.project.source import Project
from kube32.project.wanted import Wanted

_ONLY_ON_A_CARDPUTER = {"display", "keyboard", "speaker"}


def default_board(folder: Path) -> str:
    """As `board_for`, for a project that has not been read. It does not report the project's mistakes."""
    if not folder.is_dir() or Project(folder).has_only_devices:
        return "devkit"
    return board_for(folder, project_folder.collect(folder, "", manifests.PodFlags(), secrets={}))


def board_for(folder: Path, wanted: Wanted) -> str:
    """Returns "cardputer" if the program uses its screen, keys or speaker, and otherwise "devkit"."""
    pods = filter(None, map(manifests.pod_of, _objects_of(folder, wanted)))
    grants = {grant for pod in pods for each in containers(pod) for grant in grants_of(each, pod)}
    return "cardputer" if grants & _ONLY_ON_A_CARDPUTER else "devkit"


def _objects_of(folder: Path, wanted: Wanted) -> list[Obj]:
    """A program that is faulty or not built yet has only its pod.yaml."""
    if wanted.program:
        return wanted.program.objects
    with suppress(UserError):
        return Project(folder).manifests
    return []
