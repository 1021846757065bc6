"""Compares the files that seem to be another tool's with what the project has deployed."""

from kube32.cli import device_file
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import _objects, inventory
from kube32.cli.projects._wanted import Wanted
from kube32.formats._projects import owners_of
from kube32.formats.objects import name_of


async def check_foreign_files(cluster: Cluster, wanted: Wanted) -> None:
    """A file that seems to be another tool's is damaged or misnamed if the project has deployed one of its kind."""
    if not (wanted.foreign_files and wanted.program):
        return
    found = await inventory.read(cluster, needs_devices=False)
    projects = {wanted.project, device_file.name_for(wanted.foreign_files[0].parent)}
    projects.update(owners_of(await _objects.stored(cluster, wanted.program.main)))
    listed = set(map(name_of, wanted.devices))
    devices = [
        obj for name, obj in found.devices.items() if name not in listed and not inventory.rules_of(obj)
    ]
    deployed = {"devices": devices, "rules": [] if wanted.rules else list(found.summaries.values())}
    for file in wanted.foreign_files:
        if any(projects.intersection(owners_of(obj)) for obj in deployed[file.stem]):
            raise CliError(
                f"{file} is not Kube32's {file.stem}.yaml, but the project has deployed one; "
                "correct the file or its name, or move it out of the folder"
            )
