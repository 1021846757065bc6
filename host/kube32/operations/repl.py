"""Evaluates Python in a running pod. Input reaches it as an annotation, and output returns through its log."""

import ast
import asyncio
import secrets
import warnings
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj, is_deleting, labels_of, name_of, spec_of, status_of
from kube32.system.loop import loop_time

_POLL_S = 0.05
_TIMEOUT_S = 30


async def running_pod(cluster: Cluster, name: str) -> Obj:
    from kube32.operations.python_pods import pods_of

    pods = [pod for pod in await pods_of(cluster, name) if not is_deleting(pod)]
    running = [pod for pod in pods if status_of(pod).get("phase") == "Running"]
    if not running:
        cause = "its pod is not running" if pods else "there is no such Python pod, Deployment or Device"
        raise UserError(f"{name}: {cause}; see kubectl get pods{cluster.namespace_option}", 1)
    if len(running) > 1:
        raise UserError(f"{name} has several pods; name one of {', '.join(map(name_of, running))}")
    return running[0]


async def _evaluate(cluster: Cluster, pod: Obj, source: str) -> list[str]:
    """Returns the output. The caller removes the annotation."""
    from kube32.operations.python_pods import annotate

    number = secrets.token_hex(4)
    await annotate(cluster, pod, NAMES.ann_python_repl, f"{number}\n{source}\n")
    return await output_of(cluster, pod, number)


async def evaluate_last(cluster: Cluster, pod: Obj, statements: list[str]) -> list[str]:
    from kube32.python import runtime

    source, evaluate = statements[-1], partial(_evaluate, cluster, pod)
    if _library_paths(statements) or NAMES.label_device in labels_of(pod):
        with suppress(
            UserError
        ):  # this installation has no runtime, but the program's own modules still work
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
    except UserError:  # this installation has no runtime, but the program's own modules still work
        return []


async def output_of(cluster: Cluster, pod: Obj, number: str) -> list[str]:
    """What the pod logs between the two lines that name this input."""
    path = resource_of("Pod").object_path(cluster.namespace, name_of(pod), "log")
    first, last = f"[python] input {number}", f"[python] end of input {number}"
    deadline = loop_time() + _TIMEOUT_S
    while loop_time() < deadline:
        await asyncio.sleep(_POLL_S)
        async with await cluster.client.raw("GET", path, query={"tailLines": "500"}) as response:
            await cluster.client.check(response)
            lines = (await response.read()).decode(errors="replace").splitlines()
        if last in lines:
            return lines[lines.index(first) + 1 if first in lines else 0 : lines.index(last)]
    raise UserError(
        f"pod {name_of(pod)} has not responded in {_TIMEOUT_S} s: it is blocked, has restarted, or has exceeded "
        "its log's rate limit; see kubectl logs",
        1,
    )
