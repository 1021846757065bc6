"""The options for a pod that `deploy` and `dev` share."""

from collections.abc import Callable, Sequence
from typing import Any

import click

from kube32.cli.options import pairs
from kube32.console.errors import UserError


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


def env_changes(values: Sequence[str]) -> tuple[dict[str, str], frozenset[str]]:
    """Returns the variables that --env sets, and those that it removes with KEY-. Raises UserError."""
    removals = {value for value in values if len(value) > 1 and value.endswith("-") and "=" not in value}
    variables = pairs([value for value in values if value not in removals], "--env")
    removed = frozenset(value[:-1] for value in removals)
    if both := removed.intersection(variables):
        raise UserError(f"--env both sets and removes {min(both)}: give only one of the two")
    return variables, removed


def pod_options(command: Callable[..., None]) -> Callable[..., None]:
    """Adds the options that deploy and dev share."""
    for option in reversed(_POD_OPTIONS):
        command = option(command)
    return command
