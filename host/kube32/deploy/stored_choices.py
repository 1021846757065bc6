"""Refuses to change the broker or the callbacks of a deployed program, unless the project's files choose."""

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, containers
from kube32.model.programs import is_constants_runtime
from kube32.model.sockets import has_sockets
from kube32.operations.objects import short_title
from kube32.operations.programs import plain_program
from kube32.project import manifests
from kube32.project.files import DEVICES
from kube32.project.python import callbacks, programs
from kube32.project.wanted import Wanted
from kube32.python.packing import archive
from kube32.python.program import Program

_UMQTT = "umqtt/simple"


async def check(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """Call it when the plan has its steps and changes. Raises UserError."""
    planned = [(each.manifest, each.before, each.after) for each in plan.steps]
    planned += [(each.manifest, each.before, each.after) for each in plan.changes]
    problems = []
    for obj, program in wanted.python_programs:
        for manifest, before, after in planned:
            if manifest is obj and before:
                problems += await _problems(cluster, program, before | {"kind": obj["kind"]}, after)
    if problems:
        raise UserError("nothing was changed: " + "\n".join(problems), 1)


async def _problems(cluster: Cluster, program: Program, stored: Obj, after: Obj) -> list[str]:
    if not programs.program_of(stored):
        return []
    found, title = [], short_title(stored)
    has_umqtt = "umqtt" in program.needs.names and f"{_UMQTT}.py" in program.library
    has_open_broker = has_umqtt and not program.settings.broker
    if has_open_broker and await _uses_cluster_broker(cluster, stored):
        found.append(
            f"{title} uses the cluster's broker for umqtt. "
            f'To keep that, add the line "broker: cluster" to {DEVICES}; '
            'to connect to the server that the code names, add "broker: program"'
        )
    has_open_callbacks = program.has_callbacks and not program.settings.callbacks
    if has_open_callbacks and not callbacks.has_setting(after) and await _callbacks_wait(cluster, stored):
        found.append(
            f'the callbacks of {title} wait for its handlers. To keep that, add the line "callbacks: wait" to '
            f'{DEVICES}; to let them run while a handler sleeps, add "callbacks: interrupt"'
        )
    return found


async def _uses_cluster_broker(cluster: Cluster, stored: Obj) -> bool:
    code = await plain_program(cluster, programs.program_of(stored))
    if code is None:  # this user may not read it, but a client for another broker would need a socket
        return not any(map(has_sockets, containers(manifests.pod_of(stored) or {})))
    return b"using the cluster's broker" in archive.module_in(code, f"{_UMQTT}.mpy")


async def _callbacks_wait(cluster: Cluster, stored: Obj) -> bool:
    """Without the setting, they wait only in a library that runs each callback as a handler."""
    if callbacks.has_setting(stored):
        return True
    if is_constants_runtime(programs.image_holder(stored).get("image")):  # it has no such library
        return False
    code = await plain_program(cluster, programs.program_of(stored)) or ""
    names = archive.names_in(code)
    if names and "_repl.mpy" not in names:  # the library is part of its runtime
        return True
    modules = [archive.module_in(code, f"machine/{name}.mpy") for name in ("_timer", "_edges")]
    return any(b"machine._interrupts" in module for module in modules)
