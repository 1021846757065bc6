"""Finds the crashes of a user's pods at the end of a scenario, with their backtraces."""

import asyncio
import time
from contextlib import suppress

from kube32.conformance.errors import Unmet
from kube32.conformance.session import Session
from kube32.contract import text
from kube32.model.objects import Obj, name_of, status_of
from kube32.sdk import debug_info

_ENDED = text.statuses.ended(code="\0", cause="").partition("\0")[0]
_FRAME = text.statuses.trap_frame(place="")
# A node responds to the request that has crashed a pod before it logs the crash.
_LOG_DELAY_S = 2
_POLL_S = 0.05


async def of(session: Session) -> list[str]:
    """A text for each crash that a log still shows. A cluster that does not respond has none."""
    found: list[str] = []
    failures = list(session.failures)
    deadline_s = time.monotonic() + _LOG_DELAY_S * session._has_lost_request
    with suppress(Unmet):
        found = await _logged(session)
        while not found and time.monotonic() < deadline_s:
            await asyncio.sleep(_POLL_S)
            found = await _logged(session)
    session.failures[:] = failures
    return list(dict.fromkeys(found))


async def _logged(session: Session) -> list[str]:
    found = []
    for pod in await session.items("Pod"):
        for kind in ("initContainerStatuses", "containerStatuses"):
            for container in status_of(pod).get(kind) or ():
                found += await _of_container(session, pod, container)
    return found


async def _of_container(session: Session, pod: Obj, container: Obj) -> list[str]:
    """The current run is read first, so that a restart in between cannot hide a crash."""
    path = f"{session.path('Pod', name_of(pod), 'log')}?container={container['name']}"
    alone = {**pod, "status": {"containerStatuses": [container]}}
    found = []
    for query in ("", "&previous=true"):
        response = await session.send("GET", path + query)
        log = response.data.decode(errors="replace") if response.code == 200 else ""
        if lines := [line for line in log.splitlines() if line.startswith((_ENDED, _FRAME))]:
            details = "".join(f"\n    {debug_info.translate(line, alone)}" for line in lines)
            found.append(f"pod {name_of(pod)} crashed:{details}")
    return found[::-1]
