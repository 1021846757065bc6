"""Decides when a Python driver has started.

Its pod is Ready as soon as the program first waits, which is before its outputs start, and may be before it has
set up its part. A main loop never ends, so the end of the program is no criterion either.
"""

from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.devices import RemoteDevice
from kube32.console.findings import Findings
from kube32.model.objects import Obj, name_of, spec_of, status_of, uid_of
from kube32.system.loop import loop_time

_STABLE_S = 1.0
_DECLARATION_S = 5.0  # a driver need not declare anything, and the user may lack the permission to ask


def _restart_count(pod: Obj) -> int:
    return sum(each.get("restartCount", 0) for each in status_of(pod).get("containerStatuses") or ())


class DriverStart:
    """A driver has started if it still responds a moment after it has declared a reading or an action."""

    def __init__(self, client: ApiClient, device: Obj, findings: Findings, *, was_running: bool) -> None:
        self._findings = findings
        self._device = device
        self._remote = RemoteDevice(client, device)
        self._was_running = was_running
        self._run: tuple[str, int] | None = None
        self._ready_at = 0.0
        self._declared_at: float | None = None

    async def is_complete(self, pod: Obj) -> bool:
        """Call it repeatedly while the pod is Ready. After a restart, the observation begins again."""
        is_established = self._was_running and not _restart_count(pod)
        if is_established or "python" not in spec_of(self._device):
            return True
        now, run = loop_time(), (uid_of(pod), _restart_count(pod))
        if run != self._run:
            self._run, self._ready_at, self._declared_at = run, now, None
        if self._declared_at is not None and now - self._declared_at < _STABLE_S:
            return False
        has_declared = await self._has_declared()
        if has_declared and self._declared_at is not None:
            return True
        if has_declared:
            self._declared_at = loop_time()
            return False
        is_overdue = now - (self._declared_at or self._ready_at) >= _DECLARATION_S
        if is_overdue and has_declared is None:
            self._findings.warn(
                f"device/{name_of(self._device)}: its driver is not responding; see kube32-cli devices"
            )
        return is_overdue

    async def _has_declared(self) -> bool | None:
        """None if the driver does not respond."""
        try:
            description = await self._remote.description()
        except ApiError as error:
            return False if error.code < HTTPStatus.INTERNAL_SERVER_ERROR else None
        except OSError:
            return None
        return bool(description["readings"] or description["actions"])
