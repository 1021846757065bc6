"""The verbs from nothing to a pod that runs: new, build, check, deploy, and dev. Each says which comes next."""

import asyncio
import re
import signal
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from kube32.cli.output import PATH, output_option, pairs, print_json, wants_json
from kube32.cli.words import plain_name
from kube32.client.cluster import Cluster, run_in_cluster, run_verb
from kube32.console.errors import CliError
from kube32.console.option_sections import OptionSections
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.project.files import PYTHON_MAIN
from kube32.project.source import DEVICE_TEMPLATES, EMPTY_TEMPLATE, LANGUAGE_NAMES, PYTHON, TEMPLATES, Project
from kube32.sdk.errors import SdkError
from kube32.sdk.languages import LANGUAGES
from kube32.system import loop, shell

_HERE = Path()
_NAMES_A_FILE = re.compile(r"\.(py|ya?ml)\b")
_PROJECT_OPTIONS = {
    "source",
    "node",
    "output",
    "dry_run",
    "plan",
    "prune",
    "force",
    "strict",
}  # they need no program


class _Port(click.types.IntParamType):
    """A number; nothing, as 0, takes back an earlier one."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """As ParamType.convert."""
        return 0 if value == "" else super().convert(value, param, ctx)


_POD_OPTIONS = (
    click.option("--name", default="", help="Pod and Module name (default: the file name)."),
    click.option(
        "--env",
        multiple=True,
        metavar="KEY=VALUE",
        help="Set an environment variable, or remove one with KEY-; repeatable.",
    ),
    click.option(
        "--port",
        type=_Port(),
        metavar="PORT",
        help="Create a NodePort Service. A PORT from 30000 to 32767 sets its node port; any other sets its "
        "Service port.",
    ),
    click.option(
        "--hardware",
        metavar="led,gpio-5",
        help="Hardware to request in addition to what the module's imports require.",
    ),
    click.option("--topics", metavar="A,B", help="Event topics to subscribe to (delivered to k32_event)."),
    click.option("--tick", metavar="500ms", help="Call k32_tick at this interval."),
    click.option("--memory", metavar="32Ki", help="The memory limit of the pod."),
    click.option(
        "--node", default="", help="Node to run on (default: that of the project's Devices, or any)."
    ),
    click.option("--embed", is_flag=True, help="Embed the module in the Pod instead of creating a Module."),
)


def _env_changes(values: Sequence[str]) -> tuple[dict[str, str], frozenset[str]]:
    """Returns the variables that --env sets, and those that it removes with KEY-. Raises CliError."""
    removals = {value for value in values if len(value) > 1 and value.endswith("-") and "=" not in value}
    variables = pairs([value for value in values if value not in removals], "--env")
    removed = frozenset(value[:-1] for value in removals)
    if both := removed.intersection(variables):
        raise CliError(f"--env both sets and removes {min(both)}: give only one of the two")
    return variables, removed


def _pod_options(command: Callable[..., None]) -> Callable[..., None]:
    """Adds the options that deploy and dev share."""
    for option in reversed(_POD_OPTIONS):
        command = option(command)
    return command


def _typed(verb: str, folder: Path) -> str:
    """The command that does `verb` in a folder, as short as it can be."""
    return f"kube32-cli {verb}" + ("" if folder == _HERE else f" {shell.quote(folder)}")


@click.command()
@click.argument("folder", type=PATH, metavar="DIR")
@click.option("--lang", default="", metavar="|".join(LANGUAGE_NAMES), help="Source language of a pod.")
@click.option(
    "--template",
    default="http",
    show_default=True,
    metavar="NAME",
    help=f"Project template. With --lang: {', '.join(TEMPLATES)}. "
    f"Without code: {', '.join(DEVICE_TEMPLATES)}, {EMPTY_TEMPLATE}.",
)
def new(folder: Path, lang: str, template: str = "http") -> None:
    """Create a project in DIR.

    The templates for a pod are an HTTP service, a Cardputer app with screen and keys, a pod that reads a sensor,
    and a Device driver. The others have only Devices and rules, and need no compiler.
    """
    from kube32.project.new import new_project

    def verb() -> int:
        try:
            new_project(folder, lang, template)
        except SdkError as error:
            raise CliError(str(error), error.code) from None
        if template == EMPTY_TEMPLATE:
            print(f"{folder}: created a project without code. List its Devices in {folder / 'devices.yaml'}")
            return 0
        if template in DEVICE_TEMPLATES:
            print(f"{folder}: created a project without code. Its wiring is in {folder / 'README.md'}")
            print(f"next: {shell.in_folder(folder, 'kube32-cli test')}")
            return 0
        if lang == PYTHON:
            print(f"{folder}: created a project in Python. Its source is {folder / PYTHON_MAIN}")
            print(f"next: {_typed('deploy', folder)}")
            return 0
        kind = LANGUAGES[lang]
        print(f"{folder}: created a project in {kind.title}. Its source is {folder / kind.main}")
        print(f"next: {shell.in_folder(folder, 'kube32-cli build')}")
        return 0

    run_verb(verb)


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=_HERE)
@click.option(
    "--debug",
    is_flag=True,
    help="Keep debug information, so that a simulator node reports traps with source lines.",
)
def build(folder: Path, debug: bool) -> None:
    """Compile a project and validate the module.

    DIR defaults to the current directory. A Python project needs no build; this only checks it.
    """
    from kube32.check import module as checks
    from kube32.project.build import build as build_module

    @read_once()
    def verb() -> int:
        project = Project(folder)
        if project.is_python:
            from kube32.check import python_build

            if debug:
                raise CliError("--debug does not apply to Python, whose tracebacks always have line numbers")
            python_build.show(folder)
            print(f"next: {_typed('deploy', folder)}")
            return 0
        try:
            module = build_module(project, debug=debug)
        except SdkError as error:
            raise CliError(str(error), error.code) from None
        print(module, flush=True)
        checks.show(checks.facts_of(module))
        print(f"next: {_typed('deploy', folder)}")
        return 0

    run_verb(verb)


@click.command()
@click.argument("file", type=PATH, metavar="[DIR|FILE.wasm]", default=_HERE)
@click.option(
    "--board",
    default="",
    metavar="BOARD",
    help="Check against this board's pins and limits (default: the board of test.yaml).",
)
@click.option(
    "--devices",
    type=PATH,
    multiple=True,
    metavar="FILE",
    help="The folder or the devices.yaml of another project whose Devices this one uses; repeatable.",
)
@click.option("--strict", is_flag=True, help="Also exit with 1 after a warning.")
@output_option
def check(
    file: Path, output: str, board: str = "", devices: Sequence[Path] = (), strict: bool = False
) -> None:
    """List all mistakes in a project, or validate a module.

    It needs no cluster. For a project, it prints each error and warning with its file and line, and exits with 1
    after an error. A compiled program is built first. For a module, it lists the resources that it needs.
    """

    def verb() -> int:
        as_json = wants_json(output)
        if file.is_dir():
            from kube32.cli import checking

            return checking.run(file, board, devices, strict=strict, as_json=as_json)
        if file.exists() and file.suffix in (".py", ".yaml"):
            raise CliError(
                f"{file} is not a module; to check its project, run: {_typed('check', file.parent)}"
            )
        if file.exists() and (board or devices or strict):
            raise CliError("--board, --devices and --strict apply only to a project's folder")
        from kube32.check import module as checks

        facts = checks.facts_of(file)
        if as_json:
            print_json(facts)
        else:
            checks.show(facts)
            print(f"next: {_typed('deploy', file)}")
        return 0

    run_verb(verb)


@click.command(
    cls=OptionSections,
    sections={
        "Options for the program's pod": ("--env", "--port", "--hardware", "--topics", "--tick", "--memory"),
        "Options for a single module": ("--name", "--embed", "--replace"),
    },
)
@click.argument("source", type=PATH, metavar="[DIR|FILE.wasm]", default=_HERE)
@_pod_options
@click.option("--replace", is_flag=True, help="Delete an existing pod of this name first. Its state is lost.")
@click.option("--dry-run", is_flag=True, help="Print the manifests without applying them.")
@click.option("--plan", is_flag=True, help="Print what would change in the cluster, and change nothing.")
@click.option(
    "--prune",
    is_flag=True,
    help="Delete the project's objects that its files no longer list.",
)
@click.option(
    "--force",
    is_flag=True,
    help="Also change or delete what another project owns or uses, or move without saved values.",
)
@click.option(
    "--strict",
    is_flag=True,
    help="Also refuse a project that only may exceed a board's limits, such as its flash.",
)
@output_option
@click.pass_context
def deploy(
    context: click.Context,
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
    force: bool = False,
    strict: bool = False,
) -> None:
    """Deploy a project or a module.

    A project is a folder with any of devices.yaml, rules.yaml, secrets.yaml and one program: main.py, or compiled
    code. A pod.yaml may describe the program's objects. --node moves a project with its values and saved state.
    FILE.wasm updates the Deployment of the same name if there is
    one, and otherwise becomes a bare pod.

    --env, --port, --hardware, --topics, --tick and --memory persist across deployments. An empty value clears
    one, and --env KEY- removes a variable.
    """
    from kube32.client.api import ApiError
    from kube32.deploy import deploying, workflow
    from kube32.deploy.plan import Options
    from kube32.operations import objects
    from kube32.project import destinations, device_project
    from kube32.project import folder as project_folder
    from kube32.project.manifests import PodFlags
    from kube32.project.wanted import Wanted

    def flags() -> PodFlags:
        where = plain_name("Node", node)
        variables, removed = _env_changes(env)
        return PodFlags(variables, port, hardware, topics, tick, memory, where, embed, removed)

    def read() -> Wanted:
        for option in sorted(context.params.keys() - _PROJECT_OPTIONS):
            is_given = context.get_parameter_source(option) is not click.core.ParameterSource.DEFAULT
            if is_given and Project(source).has_only_devices:
                raise CliError(f"--{option} does not apply to a project with only Devices and rules")
        wanted = project_folder.read(source, plain_name("Pod", name), flags(), is_dry_run=dry_run)
        wanted.notes[:0] = destinations.unresolved(wanted)
        return wanted

    def show() -> int:
        wanted = read()
        device_project.check_drivers(device_project.DeviceProject(wanted.entries, None))
        objects.print_objects(project_folder.manifests_of(wanted), wants_json(output))
        for note in wanted.notes:
            objects.warn(note)
        return 0

    async def verb(cluster: Cluster) -> int:
        as_json, wanted = wants_json(output), read()
        options = Options(prune, force, replace=replace, strict=strict)
        if plan:
            planned = await workflow.plan(cluster, wanted, options)
            await deploying.show(workflow.home(cluster, wanted), planned, as_json=as_json)
            return 0
        done = await workflow.run(cluster, wanted, options, quiet=as_json)
        if as_json and wanted.program:
            print_json(done[0])
        elif as_json:
            objects.print_objects(done, as_json)
        elif not wanted.program:
            print(f"next: kube32-cli{cluster.namespace_option} devices")
        return 0

    def with_other_errors(error: CliError, devices: list[Obj]) -> CliError:
        from kube32.cli import checking

        return checking.with_other_errors(error, source, flags(), devices) if source.is_dir() else error

    def show_or_list_errors() -> int:
        try:
            return show()
        except CliError as error:
            raise with_other_errors(error, []) from None

    async def deploy_or_list_errors(cluster: Cluster) -> int:
        try:
            return await verb(cluster)
        except CliError as error:
            if _NAMES_A_FILE.search(str(error)):
                with suppress(ApiError, OSError):
                    devices = await cluster.client.list("Device", cluster.namespace)
                    raise with_other_errors(error, devices.items) from None
            raise

    context.with_resource(read_once())
    if (prune or force) and source.is_file():
        raise click.UsageError("--prune and --force apply only to a project's folder")
    if dry_run and (plan or strict or ((prune or force) and not Project(source).is_python)):
        raise click.UsageError("--dry-run does not contact the cluster; use --plan instead")
    if dry_run:
        run_verb(show_or_list_errors)
    run_in_cluster(context.obj, deploy_or_list_errors)


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=_HERE)
@_pod_options
@click.pass_context
def dev(
    context: click.Context,
    folder: Path,
    name: str = "",
    env: Sequence[str] = (),
    port: int | None = None,
    hardware: str | None = None,
    topics: str | None = None,
    tick: str | None = None,
    memory: str | None = None,
    node: str = "",
    embed: bool = False,
) -> None:
    """Rebuild and redeploy a project on every change.

    Follows the pod's log, and shows traps with their source lines. DIR defaults to the current directory. Each
    new build restarts the pod and discards its in-memory state; PVC data is kept. Ctrl-C exits and leaves the
    pod running. The options are those of deploy. A Python program or driver restarts inside its running pod.
    """
    from kube32.deploy import dev as developing
    from kube32.project.manifests import PodFlags

    async def verb(cluster: Cluster) -> int:
        variables, removed = _env_changes(env)
        flags = PodFlags(
            variables, port, hardware, topics, tick, memory, plain_name("Node", node), embed, removed
        )
        stop = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.on_signal(number, stop.set)
        await developing.dev(cluster, folder, stop, plain_name("Pod", name), flags)
        return 0

    run_in_cluster(context.obj, verb)
