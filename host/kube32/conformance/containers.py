"""Steps that read the status, the log and the Events of a pod's container."""

import re
from collections.abc import Callable
from typing import Any

from kube32.conformance.session import Session
from kube32.model.objects import Obj

_EXIT_DEADLINE = 152


def first(pod: Obj) -> Any:
    """The status of the pod's first container."""
    return pod["status"]["containerStatuses"][0]


async def until(s: Session, pod: str, what: str, holds: Callable[[Any], Any]) -> Any:
    """Waits until `holds` is true of the first container's status, and returns that."""
    return first(await s.wait("Pod", pod, what, lambda found: holds(first(found))))


async def waiting(s: Session, pod: str, reason: str, message: str = "") -> Any:
    """Waits until the container waits for this reason, with a message that contains `message`. Observes it."""

    def holds(status: Obj) -> bool:
        state = status["state"]["waiting"]
        return bool(state["reason"] == reason and message in state.get("message", ""))

    status = await until(s, pod, f"to wait with {reason} {message}", holds)
    s.observe(f"waiting pod {pod}", status["state"])
    return status


async def terminated(s: Session, pod: str, code: int, reason: str, message: str = "") -> Any:
    """Waits until the container has ended, expects how, and observes it. `message` is a part of its message."""
    status = await until(s, pod, "to terminate", lambda found: found["state"]["terminated"])
    expect_end(s, f"end of pod {pod}", status["state"]["terminated"], code, reason, message)
    return status


def expect_end(s: Session, step: str, ended: Obj, code: int, reason: str, message: str = "") -> None:
    s.expect(step, (ended["exitCode"], ended["reason"]), (code, reason))
    s.expect(f"{step}: {ended.get('message')!r} contains {message!r}", message in ended.get("message", ""))
    s.observe(step, ended | {"message": comparable(ended.get("message", ""), code)})


def comparable(text: str, exit_code: int) -> str:
    """Omits the offsets if a time limit ended the run, because that can interrupt it anywhere."""
    return re.sub(r"module byte 0x\w+", "module byte", text) if exit_code == _EXIT_DEADLINE else text


async def restarted(s: Session, pod: str, count: int = 1) -> Any:
    """Waits until the container runs after this many restarts."""
    return await until(
        s,
        pod,
        f"to run after {count} restarts",
        lambda status: status["restartCount"] == count and status["state"]["running"],
    )


async def log(s: Session, pod: str, query: str = "") -> list[str]:
    """The lines of a log; none if it cannot be read."""
    response = await s.send("GET", f"{s.path('Pod', pod, 'log')}?{query}")
    return response.data.decode(errors="replace").split("\n")[:-1] if response.code == 200 else []


async def logged(s: Session, pod: str, line: str, query: str = "") -> list[str]:
    """Waits until the log has a line, and returns all lines."""
    return await s.until(
        f"pod {pod} to log {line!r}", lambda: log(s, pod, query), lambda lines: line in lines
    )


async def event(s: Session, pod: str, reason: str, message: str) -> Any:
    """Waits for an Event of the pod whose message contains `message`. Observes it."""
    query = f"?fieldSelector=involvedObject.name={pod},reason={reason}"

    async def matching() -> list[Any]:
        return [one for one in await s.items("Event", query) if message in one["message"]]

    found = (await s.until(f"the Event {reason} of {pod} with {message!r}", matching))[0]
    s.observe(f"Event {reason} of {pod}", [found["type"], found["involvedObject"].get("fieldPath")])
    return found
