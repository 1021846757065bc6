"""Reads the Devices and rules of a project (docs/guide/projects.md)."""

import copy
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.cli import _release_defaults, device_file, device_settings
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import _adoption, planning
from kube32.cli.projects._wanted import Wanted
from kube32.cli.projects.plan import Options, Plan
from kube32.cli.projects.planning import bind as bind
from kube32.formats import _findings
from kube32.formats._user_files import read_once
from kube32.formats.objects import Obj, spec_of
from kube32.sdk.projects import DEVICES, MISNAMED, RULES, Project


@dataclass(frozen=True, slots=True)
class DeviceProject:
    """`rules` is None if the folder has no rules.yaml. `node` is "" or the user's choice for everything."""

    entries: list[device_file.Entry]
    rules: Path | None
    name: str = ""
    node: str = ""
    defaults: str = ""

    @property
    def devices(self) -> list[Obj]:
        """The manifests of devices.yaml."""
        return [entry.device for entry in self.entries]

    def rule_objects(self, others: list[Obj] | None = None) -> list[Obj]:
        """The objects that run the rules, which may also use the Devices `others`. Raises CliError."""
        return self._wanted().printed_rule_objects(others)

    def _wanted(self) -> Wanted:
        return Wanted(
            self.name, self.entries, self.rules, self.node, defaults=self.defaults, reread=self._with_defaults
        )

    def _with_defaults(self, release: str) -> Wanted:
        wanted = copy.deepcopy(replace(self, defaults=release))._wanted()
        for device, program in wanted.python_programs:
            _release_defaults.keep_earlier(device, program.library)
        return wanted


@read_once()
def read(folder: Path, node: str = "", defaults: str = "") -> DeviceProject:
    """With `node`, all Devices are on that node. `defaults` overrides the files' choice. Raises CliError."""
    files, defaults = Project(folder), defaults or _release_defaults.chosen_in(folder)
    for wrong, right in MISNAMED.items():
        if files.uses(wrong):
            _findings.report(
                CliError(f"{folder / wrong}: rename it to {right}, which is the file that a project uses")
            )
    entries: list[device_file.Entry] = []
    if files.uses(DEVICES):
        with _findings.within(folder / DEVICES), _findings.tolerated():
            entries = device_file.read(folder / DEVICES, defaults=defaults)
    rules = folder / RULES if files.uses(RULES) else None
    project = DeviceProject(entries, rules, device_file.project_name(folder), node, defaults)
    for device in project.devices:
        planning.label(device, project.name)
        if node:
            bind(device, node)
    return project


def check_drivers(project: DeviceProject) -> None:
    """Checks the names of drivers and pins, for a command that has no API server to ask. Raises CliError."""
    for entry in project.entries:
        if device_settings._driver_problems(spec_of(entry.device)):
            raise CliError(planning._mistake_in(entry))


async def plan(cluster: Cluster, project: DeviceProject, options: Options) -> Plan:
    """Changes nothing. Raises CliError if the project cannot be deployed."""
    return await planning._make(cluster, await _adoption.resolved(cluster, project._wanted()), options)


async def deploy(
    cluster: Cluster, project: DeviceProject, *, quiet: bool, options: Options | None = None
) -> None:
    """Checks everything, then applies it and waits until it runs. Raises CliError."""
    from kube32.cli.projects import _deploy  # slow to import, and `check` needs only the reader

    await _deploy.run(cluster, project._wanted(), options or Options(), quiet=quiet)
