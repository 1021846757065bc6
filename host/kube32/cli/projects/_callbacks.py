"""Whether the callbacks of `Timer` and `Pin.irq` wait for a handler: see docs/reference/compatibility.md."""

from dataclasses import replace

from kube32.cli import _release_defaults, manifests
from kube32.cli._programs import plain_program
from kube32.cli._release_defaults import CALLBACKS_WAIT
from kube32.cli.cluster import Cluster
from kube32.cli.projects._wanted import Wanted
from kube32.formats._findings import Note
from kube32.formats._programs import is_constants_runtime
from kube32.formats.devices import variable_name
from kube32.formats.objects import Obj, spec_of
from kube32.sdk.projects import DEVICES

_NOTE = (
    "this handler sleeps, and a callback of Timer or Pin.irq can run meanwhile; "
    f'add "callbacks: wait" to {DEVICES} to prevent that, or "callbacks: interrupt" to allow it'
)


def notes(wanted: Wanted) -> list[str]:
    """Names a handler that sleeps beside a callback, in each program that has no setting for it."""
    places = [
        program.sleeping_handler
        for obj, program in wanted.python_programs
        if not program.settings.callbacks and not has_setting(obj)
    ]
    return [Note(f"{place}: {_NOTE}") for place in dict.fromkeys(filter(None, places))]


def has_setting(obj: Obj) -> bool:
    """Whether a Device or a workload has the setting or the variable with which callbacks wait."""
    if pod := manifests.pod_of(obj):
        containers = spec_of(pod).get("containers") or ()
        names = {entry.get("name") for each in containers for entry in each.get("env") or ()}
        return variable_name("CONFIG_", CALLBACKS_WAIT) in names
    return _release_defaults.has_setting(obj, CALLBACKS_WAIT)


def is_undecided(wanted: Wanted) -> bool:
    """Whether the project may have callbacks, and its files do not choose their behavior."""
    return any(each.has_callbacks and not each.settings.callbacks for _, each in wanted.python_programs)


def may_wait(stored: Obj) -> bool:
    """False if the callbacks of a stored Device or workload certainly do not wait. It makes no request."""
    containers = spec_of(manifests.pod_of(stored) or {}).get("containers") or [spec_of(stored)]
    is_recent = any(is_constants_runtime(each.get("image")) for each in containers)
    return has_setting(stored) or not is_recent


async def are_handlers_in(cluster: Cluster, code: str) -> bool:
    """Whether a stored program is one of 0.5.0 or earlier that has callbacks."""
    from kube32.python import _callbacks  # slow to import

    return _callbacks.are_handlers_in(await plain_program(cluster, code) or "")


def make_wait(wanted: Wanted) -> None:
    """Changes the project in place, as if its files had `callbacks: wait`."""
    if wanted.program and (script := wanted.program.script):
        settings = replace(script.program.settings, callbacks="wait")
        script.program = replace(script.program, settings=settings)
    for obj, program in wanted.python_programs:
        if program.has_callbacks:
            _release_defaults.let_callbacks_wait(obj)
    wanted.notes = [note for note in wanted.notes if not note.endswith(_NOTE)]
