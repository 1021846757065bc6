"""The released functions for deploying a program. They wrap the package `projects`."""

from dataclasses import replace as replaced
from pathlib import Path
from typing import TypeAlias

from kube32.cli import _release_defaults, manifests
from kube32.cli.cluster import Cluster
from kube32.cli.projects import _deploy, _folder, _objects, _placement, _program
from kube32.cli.projects._deploy import Deployed as Deployed
from kube32.cli.projects._deploy import settle as settle
from kube32.cli.projects._objects import print_objects as print_objects
from kube32.cli.projects._wanted import Wanted
from kube32.cli.projects.plan import Options
from kube32.cli.python import installing, pods
from kube32.formats.objects import Obj
from kube32.sdk.projects import Project

Plan: TypeAlias = _program.Program


def planned(source: Path, name: str, flags: manifests.PodFlags) -> Plan:
    """The objects for a module, or for a folder with one. Raises CliError."""
    return (pods.planned if Project(source).is_python else _program.read_compiled)(source, name, flags)


def _wanted(plan: Plan) -> Wanted:
    wanted = Wanted("" if plan.from_file else _placement.project_for(plan.main), program=plan)
    if isinstance(script := plan.script, pods.Script):
        if devices := script.devices:
            wanted = Wanted(devices.name, devices.entries, devices.rules, devices.node, plan)
        wanted.defaults = script.defaults
        wanted.reread = lambda _: _with_earlier_defaults(plan, script)
    return wanted


def _with_earlier_defaults(plan: Plan, script: pods.Script) -> Wanted:
    """Changes the plan in place, because its caller may have edited the objects."""
    script.defaults = _release_defaults.EARLIER
    script.program = installing.read(script.program.file, script.defaults)
    script.fill(plan)
    wanted = _wanted(plan)
    for obj, program in wanted.python_programs:
        _release_defaults.keep_earlier(obj, program.library)
    return wanted


def _options(plan: Plan, replace: bool) -> Options:
    return replaced(
        plan.script.options if isinstance(plan.script, pods.Script) else Options(), replace=replace
    )


def show(plan: Plan, as_json: bool) -> None:
    """Prints the objects, as kubectl apply takes them. Raises CliError if their memory limit is too small."""
    print_objects(_folder.manifests_of(_wanted(plan)), as_json)


async def deploy(cluster: Cluster, plan: Plan, replace: bool, quiet: bool) -> Obj:
    """Sends everything, and waits until a Deployment runs it. Returns the object that has the pods."""
    return (await _deploy.run(cluster, _wanted(plan), _options(plan, replace), quiet=quiet))[0]


async def send(cluster: Cluster, plan: Plan, replace: bool, quiet: bool) -> Deployed:
    """Sends everything. With `replace`, a pod that has the name ends first."""
    report = _deploy.reporter(quiet=quiet)
    async with _deploy.applied(cluster, _wanted(plan), _options(plan, replace), report) as (_, sent):
        return sent


async def validate(cluster: Cluster, obj: Obj) -> None:
    """Raises ApiError if the API server would refuse the object. Changes nothing."""
    await _objects.preview(cluster, obj)


async def apply(cluster: Cluster, obj: Obj, *, quiet: bool) -> Obj:
    """Applies an object, reports it as kubectl does, and returns the stored one."""
    before = await _objects.stored(cluster, obj)
    sent = await _objects.apply(cluster, obj, before)
    _deploy.reporter(quiet=quiet)(f"{_objects.title(sent)} {_objects.outcome(before, sent)}")
    return sent
