"""Finds the deployed project that a command's argument DIR|NAME means."""

from dataclasses import replace
from pathlib import Path

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy.inventory import Inventory
from kube32.formats.spelling import unknown
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj, namespace_of
from kube32.model.projects import owners_of
from kube32.project import device_file, program
from kube32.project.files import MANIFEST, files_of
from kube32.project.source import Project


def project_for(cluster: Cluster, written: str) -> tuple[Cluster, str, Path | None]:
    """The cluster with the project's namespace, its name, and its folder if that has its files. Raises UserError."""
    folder, files = Path(written), files_of(Path(written))
    if not folder.is_dir():
        return cluster, written.removeprefix("project/"), None
    if not (files.has_devices or files.program or files.language or files.uses(MANIFEST)):
        return cluster, written if is_dns_label(written) else device_file.name_for(folder), None
    main: Obj = {"metadata": {"name": folder.resolve().name}}
    if objects := manifests_in(folder):
        main = program.main_of(objects, str(folder / MANIFEST))
    name = device_file.project_name(folder) if files.has_devices else program.project_for(main)
    return replace(cluster, namespace=namespace_of(main) or cluster.namespace), name, folder


def manifests_in(folder: Path) -> list[Obj]:
    """The objects of its pod.yaml. Raises UserError."""
    return Project(folder).manifests


def unknown_project(name: str, found: Inventory) -> UserError:
    """The error for a name that no deployed project has."""
    names = sorted({owner for obj in found.objects for owner in owners_of(obj)})
    return UserError(str(unknown("project", name, names, f"namespace {found.namespace}")), 1)
