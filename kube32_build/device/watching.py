"""Sees a board start after it was written: nothing else shows that a reset has worked."""

import time
from dataclasses import dataclass

from kube32.console.errors import UserError
from kube32_build.device.console import Console
from kube32_build.device.diagnosis import Diagnosis
from kube32_build.device.errors import Exit
from kube32_build.device.identity import Connection
from kube32_build.device.loader import waits
from kube32_build.device.port_names import PortGone
from kube32_build.device.ports import Port, whereabouts

_ASK_S = 1


@dataclass(frozen=True, slots=True)
class Start:
    """What was seen: facts of the node that runs, or why none does. `has_remedy` is true if `why_not` includes one."""

    facts: dict[str, str]
    why_not: str = ""
    has_remedy: bool = False


def await_start(port: Port, patience_s: float) -> Start:
    """Waits until the firmware answers. The port may vanish and come back meanwhile, also under another path."""
    ends, why_not = time.monotonic() + patience_s, "it printed nothing"
    diagnosis = Diagnosis()
    while time.monotonic() < ends and not diagnosis.is_looping:
        try:
            with Connection(port, diagnosis) as console:
                while time.monotonic() < ends and not diagnosis.is_looping:
                    found = _look(console)
                    if found.facts:
                        diagnosis.read_status(found.facts)
                        return found
                    why_not = found.why_not or why_not
                    time.sleep(0.1)
        except UserError as error:
            if error.code != Exit.PORT:
                return Start({}, str(error), has_remedy=True)
            why_not = "its port did not return" if isinstance(error, PortGone) else str(error)
            time.sleep(0.1)
    if diagnosis.cause:
        return Start({}, diagnosis.explained("it does not start"), has_remedy=True)
    if waits(whereabouts(port)):
        why_not = "it is still in download mode"
    return Start({}, why_not)


def _look(console: Console) -> Start:
    seen: list[str] = []
    if facts := console.status(_ASK_S, seen):
        return Start(facts)
    return Start({}, "it boots, but its console is not responding" if seen else "")
