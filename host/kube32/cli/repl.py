"""The subcommand `repl`. Input reaches the pod as an annotation, and output returns through its log."""

import ast
import asyncio
import codeop
import secrets
import signal
import sys
import time
import warnings
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial

import click

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import CliError
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj, is_deleting, labels_of, name_of, spec_of, status_of
from kube32.sdk.errors import SdkError
from kube32.system.shell import END_OF_INPUT

_OWN_FRAMES = ('  File "_repl"', '  File "_repl.py"')  # stored programs may have the second
_INPUT_BYTES = 2048
_POLL_S = 0.05
_TIMEOUT_S = 30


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


async def _pod(cluster: Cluster, name: str) -> Obj:
    from kube32.project.python.installing import pods_of

    pods = [pod for pod in await pods_of(cluster, name) if not is_deleting(pod)]
    running = [pod for pod in pods if status_of(pod).get("phase") == "Running"]
    if not running:
        cause = "its pod is not running" if pods else "there is no such Python pod, Deployment or Device"
        raise CliError(f"{name}: {cause}; see kubectl get pods{cluster.namespace_option}", 1)
    if len(running) > 1:
        raise CliError(f"{name} has several pods; name one of {', '.join(map(name_of, running))}")
    return running[0]


async def _session(cluster: Cluster, name: str) -> int:
    from kube32.project.python.installing import annotate

    pod, is_used = await _pod(cluster, name), False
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
                raise CliError(
                    f"a statement can have at most {_INPUT_BYTES} bytes; put longer code in a module"
                )
            pod, is_used = await _pod(cluster, name), True  # a migration may rename the pod
            statements.append(source)
            lines = await _interruptibly(_evaluate_last(cluster, pod, statements), is_interactive)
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


async def _evaluate(cluster: Cluster, pod: Obj, source: str) -> list[str]:
    """Returns the output. The caller removes the annotation."""
    from kube32.project.python.installing import annotate

    number = secrets.token_hex(4)
    await annotate(cluster, pod, NAMES.ann_python_repl, f"{number}\n{source}\n")
    return await _output(cluster, pod, number)


async def _evaluate_last(cluster: Cluster, pod: Obj, statements: list[str]) -> list[str]:
    from kube32.python import runtime

    source, evaluate = statements[-1], partial(_evaluate, cluster, pod)
    if _library_paths(statements) or NAMES.label_device in labels_of(pod):
        with suppress(SdkError):  # this installation has no runtime, but the program's own modules still work
            image = NAMES.image_prefix + runtime.runtime().name
            if any(container["image"] == image for container in spec_of(pod)["containers"]):
                source = await _with_library(evaluate, statements)
    return await evaluate(source)


async def _with_library(evaluate: Callable[[str], Awaitable[list[str]]], statements: list[str]) -> str:
    """A program has only the part of the library that it names. Returns the last input, with the modules that it lacks.

    The functions that a compact library omits are added at once.
    """
    from kube32.python.packing import archive, library, omitted, private_modules

    words = "".join(await evaluate(omitted.LISTING)).split()
    needed = _library_paths(statements)
    missing = [path for path in needed if private_modules.packed_name(library.module_name(path)) not in words]
    if new_names := omitted.new_names_in(words):
        users = [_parsed(statements[-1]), *(_parsed(library.sources()[path]) for path in missing)]
        loaded = [path for name, path in library.paths().items() if name in words]
        if additions := omitted.modules_for(users, loaded, new_names):
            imports = f"all(__import__('_%d' % n) for n in range({len(additions)}))"
            await evaluate(f"{imports}\n#library\n{archive.program(private_modules.packed(additions))}")
    if not missing:
        return statements[-1]
    modules = private_modules.packed({path: library.compiled(path) for path in missing})
    return f"{statements[-1]}\n#library\n{archive.program(modules)}"


def _parsed(source: str) -> ast.Module:
    """Empty after a syntax error, which the pod reports."""
    with suppress(SyntaxError, ValueError, RecursionError), warnings.catch_warnings(action="ignore"):
        return ast.parse(source)
    return ast.Module([], [])


def _library_paths(statements: list[str]) -> list[str]:
    from kube32.python.packing import library
    from kube32.python.source.references import References, references_of

    # The program may have imported these.
    files = {"": References(bindings={(name, name) for name in ("asyncio", "kube32", "machine", "time")})}
    for number, source in enumerate(statements):
        files[str(number)] = references_of(_parsed(source), "")
    try:
        return [path for path in library.reached(files) if path != "_repl.py"]
    except SdkError:  # this installation has no runtime, but the program's own modules still work
        return []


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
    except (SyntaxError, ValueError):  # the pod reports it
        return False


async def _output(cluster: Cluster, pod: Obj, number: str) -> list[str]:
    """What the pod logs between the two lines that name this input."""
    path = resource_of("Pod").object_path(cluster.namespace, name_of(pod), "log")
    first, last = f"[python] input {number}", f"[python] end of input {number}"
    deadline = time.monotonic() + _TIMEOUT_S
    while time.monotonic() < deadline:
        await asyncio.sleep(_POLL_S)
        async with await cluster.client.raw("GET", path, query={"tailLines": "500"}) as response:
            await cluster.client.check(response)
            lines = (await response.read()).decode(errors="replace").splitlines()
        if last in lines:
            return lines[lines.index(first) + 1 if first in lines else 0 : lines.index(last)]
    raise CliError(
        f"pod {name_of(pod)} has not responded in {_TIMEOUT_S} s: it is blocked, has restarted, or has exceeded "
        "its log's rate limit; see kubectl logs",
        1,
    )
