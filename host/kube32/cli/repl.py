"""The command `kube32-cli repl`."""

import asyncio
import codeop
import signal
import sys
import warnings
from collections.abc import Awaitable
from contextlib import suppress

import click

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.model.objects import name_of
from kube32.system.shell import END_OF_INPUT

_OWN_FRAMES = ('  File "_repl"', '  File "_repl.py"')  # stored programs may have the second
_INPUT_BYTES = 2048


@click.command()
@click.argument("name", metavar="POD")
@click.pass_context
def repl(context: click.Context, name: str) -> None:
    """Evaluate Python inside a running program.

    POD is a Python pod, or the Deployment or Device that has one. Lines see the variables of the main program, which
    keeps running. Their output is also in the pod's log. This needs the permissions to patch the pod and to read
    its log. Ctrl-D exits, or Ctrl-Z and Enter on Windows. If the input is not a terminal, the first
    exception exits with 1.
    """
    run_in_cluster(context.obj, lambda cluster: _session(cluster, name))


async def _session(cluster: Cluster, name: str) -> int:
    from kube32.operations.python_pods import annotate
    from kube32.operations.repl import evaluate_last, running_pod

    pod, is_used = await running_pod(cluster, name), False
    statements: list[str] = []
    if is_interactive := sys.stdin.isatty():
        with suppress(ImportError):
            import readline  # noqa: F401 - gives input() editing and a history
        print(f"MicroPython in pod {name_of(pod)}. {END_OF_INPUT} exits, and the program keeps running.")
    try:
        while (source := _statement(is_interactive)) is not None:
            if not source.strip():
                continue
            if len(source.encode()) > _INPUT_BYTES:
                raise UserError(
                    f"a statement can have at most {_INPUT_BYTES} bytes; put longer code in a module"
                )
            pod, is_used = await running_pod(cluster, name), True  # a migration may rename the pod
            statements.append(source)
            lines = await _interruptibly(evaluate_last(cluster, pod, statements), is_interactive)
            print(
                *(line for line in lines if not line.startswith(_OWN_FRAMES)),
                sep="\n",
                end="\n" * bool(lines),
            )
            if not is_interactive and "Traceback (most recent call last):" in lines:
                return 1
    finally:
        if is_used:
            with suppress(ApiError):
                await annotate(cluster, pod, NAMES.ann_python_repl, None)
    return 0


async def _interruptibly(work: Awaitable[list[str]], is_interactive: bool) -> list[str]:
    """At a terminal, Ctrl-C ends only the wait for this statement."""
    if not is_interactive:
        return await work
    task = asyncio.ensure_future(work)
    handler = signal.signal(signal.SIGINT, lambda *_: task.get_loop().call_soon_threadsafe(task.cancel))
    try:
        await asyncio.wait([task])
    finally:
        signal.signal(signal.SIGINT, handler)
    return (
        ["", "KeyboardInterrupt: the statement continues in the pod"] if task.cancelled() else task.result()
    )


def _statement(is_interactive: bool) -> str | None:
    """Reads until a statement is complete. None at the end of the input."""
    lines: list[str] = []
    sys.stdout.flush()
    handler = signal.signal(
        signal.SIGINT, signal.default_int_handler
    )  # asyncio's would not interrupt input()
    try:
        while not lines or _is_incomplete("\n".join(lines)):
            lines.append(input(("... " if lines else ">>> ") * is_interactive))
    except EOFError:
        print(end="\n" * is_interactive)
        return "\n".join(lines) or None
    except KeyboardInterrupt:
        if not is_interactive:
            raise
        print()
        return ""
    finally:
        signal.signal(signal.SIGINT, handler)
    return "\n".join(lines).encode(errors="replace").decode()


def _is_incomplete(source: str) -> bool:
    try:
        with warnings.catch_warnings(action="ignore"):
            return codeop.compile_command(source) is None
    except SyntaxError, ValueError:  # the pod reports it
        return False
