"""What the agent inside a guest (qemu-guest-agent) is asked for: programs, and quiet file systems for a snapshot."""

import asyncio
import base64
import time
from dataclasses import dataclass
from typing import Any

from kairon.runtime.errors import RuntimeFault, Unheard, VmmFault
from kairon.runtime.vmm import Channel, Guest

PATIENCE_S = 30.0
# Freezing writes out all that is dirty first.
_FREEZE_S = 60.0
_CLOCK_S = 5.0
_CLOCK_PAUSES_S = (5.0, 10.0, 20.0, 40.0)


@dataclass(frozen=True, slots=True)
class Limits:
    """How long a program may take, and before it the agent to listen."""

    program_s: float
    agent_s: float


async def run(guest: Channel, path: str, args: list[str], limits: Limits) -> dict[str, Any]:
    """Runs a program without a shell; its exit code and what it printed. Raises VmmFault, also if it takes too long,
    and Unheard if it was not started, since the agent does not listen yet, or not until a snapshot is taken.
    """
    order = {"path": path, "arg": args, "capture-output": True}
    try:
        number = (await guest.ask_agent("guest-exec", order, PATIENCE_S, limits.agent_s))["pid"]
    except Unheard:
        raise
    except VmmFault:
        if await frozen(guest) == "frozen":
            raise Unheard("the guest's file systems are frozen until a snapshot finishes") from None
        raise
    pause_s = 0.02
    try:
        async with asyncio.timeout(limits.program_s):
            while True:
                state = await _exec_status(guest, number)
                if state["exited"]:
                    break
                await asyncio.sleep(pause_s)
                pause_s = min(pause_s * 2, 1)
    except TimeoutError:
        raise VmmFault(
            f"timed out after {limits.program_s:g} s: {path} is still running in the guest"
        ) from None
    # A program that a signal ended has no code: as shells say it.
    code = state.get("exitcode", 128 + state.get("signal", 0))
    return {"exit_code": code, **_output(state, "out"), **_output(state, "err")}


async def _exec_status(guest: Channel, pid: int) -> Any:
    """The agent is busy during a freeze, and disables this command until the thaw.

    Unheard must not escape: the caller would start the program again.
    """
    try:
        return await guest.ask_agent("guest-exec-status", {"pid": pid}, PATIENCE_S)
    except VmmFault as error:
        if isinstance(error, Unheard) or "has been disabled" in str(error):
            return {"exited": False}
        raise


def _output(state: dict[str, Any], stream: str) -> dict[str, Any]:
    """One stream as text, and also in base64 if it is not UTF-8."""
    data = base64.b64decode(state.get(f"{stream}-data", ""))
    text = data.decode(errors="replace")
    fields: dict[str, Any] = {f"std{stream}": text}
    if text.encode() != data:
        fields[f"std{stream}_base64"] = state[f"{stream}-data"]
    if state.get(f"{stream}-truncated"):
        fields[f"std{stream}_truncated"] = True
    return fields


async def set_clock(guest: Guest) -> None:
    """Sets the guest's clock to the host's, if it has an agent that allows that.

    A guest that was just resumed can be too busy to respond. Pauses between the attempts leave the agent to others.
    """
    for pause_s in _CLOCK_PAUSES_S:
        if await _offer_time(guest) or guest.status != "running":
            return
        await asyncio.sleep(pause_s)
    await _offer_time(guest)


async def _offer_time(guest: Guest) -> bool:
    """Whether the agent received the time. It may have refused it."""
    try:
        await guest.ask_agent("guest-ping", {}, _CLOCK_S)  # the time must not go stale waiting for the agent
    except RuntimeFault:
        return False
    try:
        await guest.ask_agent("guest-set-time", {"time": time.time_ns()}, _CLOCK_S)
    except RuntimeFault as fault:
        return not isinstance(fault, Unheard)
    return True


async def freeze(guest: Guest) -> int:
    """Holds back all writes to file systems; how many there are. Once more does no harm."""
    if await frozen(guest) == "frozen":
        return 0
    return int(await guest.ask_agent("guest-fsfreeze-freeze", {}, _FREEZE_S))


async def thaw(guest: Guest) -> int:
    """Lets them go on; how many were frozen."""
    return int(await guest.ask_agent("guest-fsfreeze-thaw", {}, PATIENCE_S))


async def frozen(guest: Channel) -> str:
    """frozen or thawed."""
    return str(await guest.ask_agent("guest-fsfreeze-status", {}, PATIENCE_S))
