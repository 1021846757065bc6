"""The command `kube32-cli deploy`."""

import copy
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import click

from kube32.cli.consents import consent_options, given
from kube32.cli.options import HERE, PATH, output_option, wants_json
from kube32.cli.pod_options import env_changes, pod_options
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.option_sections import OptionSections
from kube32.console.output import print_json
from kube32.deploy.consents import Consent
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.operations.names import plain_name
from kube32.project.source import Project

_PROJECT_OPTIONS = {
    "source",
    "node",
    "output",
    "dry_run",
    "plan",
    "prune",
    *(consent.name.lower() for consent in Consent),
    "strict",
}  # they need no program


@click.command(
    cls=OptionSections,
    sections={
        "Options for the program's pod": ("--env", "--port", "--hardware", "--topics", "--tick", "--memory"),
        "Options for a single module": ("--name", "--embed", "--replace"),
        "Options that lift a refusal": tuple(consent.value for consent in Consent),
    },
)
@click.argument("source", type=PATH, metavar="[DIR|FILE.wasm]", default=HERE)
@pod_options
@click.option("--replace", is_flag=True, help="Delete an existing pod of this name first. Its state is lost.")
@click.option("--dry-run", is_flag=True, help="Print the manifests without applying them.")
@click.option("--plan", is_flag=True, help="Print what would change in the cluster, and change nothing.")
@click.option(
    "--prune",
    is_flag=True,
    help="Delete the project's objects that its files no longer list.",
)
@consent_options(*Consent)
@click.option(
    "--strict",
    is_flag=True,
    help="Also refuse a project that only may exceed a board's limits, such as its flash.",
)
@output_option
@click.pass_context
def deploy(
    context: click.Context,
    /,
    source: Path,
    name: str,
    env: Sequence[str],
    port: int | None,
    hardware: str | None,
    topics: str | None,
    tick: str | None,
    memory: str | None,
    node: str,
    embed: bool,
    replace: bool,
    dry_run: bool,
    output: str,
    plan: bool = False,
    prune: bool = False,
    strict: bool = False,
    **consent_flags: bool,
) -> None:
    """Deploy a project or a module.

    A project is a folder with any of devices.yaml, rules.yaml, secrets.yaml and one program: main.py, or compiled
    code, which is built first. A pod.yaml may describe the program's objects. --node moves a project with its values
    and saved state. FILE.wasm is never rebuilt. It updates the Deployment of the same name if there is one, and
    otherwise becomes a bare pod.

    --env, --port, --hardware, --topics, --tick and --memory persist across deployments. An empty value clears
    one, and --env KEY- removes a variable.
    """
    from kube32.client.api import ApiError
    from kube32.deploy import deploying, workflow
    from kube32.deploy import dry_run as deploy_dry_run
    from kube32.deploy.plan import Options
    from kube32.operations import objects
    from kube32.project import destinations, device_project
    from kube32.project import folder as project_folder
    from kube32.project.manifests import PodFlags
    from kube32.project.wanted import Wanted
    from kube32.sdk import debug_info

    def flags() -> PodFlags:
        where = plain_name("Node", node)
        variables, removed = env_changes(env)
        return PodFlags(variables, port, hardware, topics, tick, memory, where, embed, removed)

    def read() -> Wanted:
        for option in sorted(context.params.keys() - _PROJECT_OPTIONS):
            is_given = context.get_parameter_source(option) is not click.core.ParameterSource.DEFAULT
            if is_given and Project(source).has_only_devices:
                raise UserError(f"--{option} does not apply to a project with only Devices and rules")
        wanted = project_folder.collect(source, plain_name("Pod", name), flags(), is_dry_run=dry_run)
        if wanted.program and source.is_file():
            debug_info.remember(wanted.program.data, wanted.program.data)
        wanted.findings.extend(destinations.unresolved(wanted))
        return wanted

    def show(wanted: Wanted) -> int:
        wanted.findings.raise_first_error()
        deploy_dry_run.check_drivers(device_project.DeviceProject(wanted.entries, None))
        objects.print_objects(deploy_dry_run.manifests_of(wanted), wants_json(output))
        context.obj.findings.extend(wanted.findings)
        return 0

    async def verb(cluster: Cluster, wanted: Wanted, *, as_json: bool) -> int:
        wanted.findings.raise_first_error()
        options = Options(prune, consents, replace=replace, strict=strict)
        if plan:
            planned = await workflow.plan(cluster, wanted, options)
            await deploying.show(workflow.home(cluster, wanted), planned, as_json=as_json)
            return 0
        done = await workflow.run(cluster, wanted, options, quiet=as_json, translate=debug_info.translate)
        if as_json and wanted.program:
            print_json(done[0])
        elif as_json:
            objects.print_objects(done, as_json)
        elif not wanted.program:
            print(f"next: kube32-cli{cluster.namespace_option} devices")
        return 0

    def with_other_errors(error: UserError, wanted: Wanted, devices: list[Obj]) -> UserError:
        from kube32.cli import checking

        return checking.with_other_errors(error, wanted, source, devices) if source.is_dir() else error

    def show_or_list_errors() -> int:
        wanted = read()
        try:
            return show(copy.deepcopy(wanted))
        except UserError as error:
            raise with_other_errors(error, wanted, []) from None

    async def deploy_or_list_errors(cluster: Cluster) -> int:
        as_json, wanted = wants_json(output), read()
        try:
            return await verb(cluster, wanted, as_json=as_json)
        except UserError as error:
            if error.file or wanted.findings.error_count:
                with suppress(ApiError, OSError):
                    devices = await cluster.client.list("Device", cluster.namespace)
                    raise with_other_errors(error, wanted, devices.items) from None
            raise

    context.with_resource(read_once())
    consents = given(consent_flags)
    if (prune or consents) and source.is_file():
        raise click.UsageError(f"{'--prune' if prune else min(consents)} applies only to a project's folder")
    if dry_run and (plan or strict or consents or (prune and not Project(source).is_python)):
        raise click.UsageError("--dry-run does not contact the cluster; use --plan instead")
    if source.is_dir() and Project(source).is_compiled:
        from kube32.project.build import build

        build(Project(source))
    if dry_run:
        raise SystemExit(show_or_list_errors())
    run_in_cluster(context.obj, deploy_or_list_errors)
