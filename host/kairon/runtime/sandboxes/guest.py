"""Commands in a sandbox's guest. Copies of a template would otherwise share their random numbers and a stale clock."""

import secrets
import time

from kairon.runtime import agent
from kairon.runtime.errors import VmmFault
from kairon.runtime.vmm import Channel

# Linux uses what is written to /dev/urandom only at its next reseed, up to a minute later. RNDRESEEDCRNG (0x5207)
# forces one, and microvm has no VM generation ID device that would. It fails until /dev/random is readable.
_RESEED = """echo {seed} >/dev/urandom
head -c1 /dev/random >/dev/null
has() {{ command -v "$1" >/dev/null; }}
if has kairon-reseed; then kairon-reseed
elif has perl; then perl -e 'ioctl(STDIN, 0x5207, 0) or die "$!\\n"' </dev/urandom
elif has python3; then python3 -c 'import fcntl; fcntl.ioctl(0, 0x5207)' </dev/urandom
else echo "the guest needs perl, python3 or kairon-reseed" >&2; exit 1
fi"""
_TIMEOUT_S = 120
_CLOCK_ERROR_NS = 10**9


async def shell(guest: Channel, script: str, what: str, timeout_s: float = _TIMEOUT_S) -> None:
    """Runs a script. Raises VmmFault, naming it as `what`, unless it succeeds."""
    result = await agent.run(guest, "/bin/sh", ["-ec", script], agent.Limits(timeout_s, timeout_s))
    if result["exit_code"]:
        raise VmmFault(
            f"{what} failed with exit code {result['exit_code']}: {result['stderr'][-500:].strip()}"
        )


async def reseed(guest: Channel) -> None:
    """Gives the kernel's random number generator a seed of its own."""
    await shell(guest, _RESEED.format(seed=secrets.token_hex(32)), "reseeding the random number generator")


async def set_clock(guest: Channel) -> None:
    """Sets the clock, and again if the agent was so slow that the time was stale. Raises VmmFault."""
    for _ in range(2):
        now = time.time_ns()
        await guest.ask_agent("guest-set-time", {"time": now}, _TIMEOUT_S)
        if time.time_ns() - now < _CLOCK_ERROR_NS:
            return
