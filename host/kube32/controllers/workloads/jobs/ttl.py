"""ttlSecondsAfterFinished: deletes finished Jobs after a time, on our own clock."""

import asyncio
from collections.abc import Callable

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.workloads.jobs.status import is_finished
from kube32.formats.times import seconds_since
from kube32.model.objects import Key, Obj, condition, is_deleting, key_of, spec_of, status_of, uid_of

_KIND = "Job"
_Ticket = tuple[str, str, str]


class JobTtl:
    """Follows Jobs. A Job ended when we saw it end; if it had ended before, its own time stamp counts."""

    def __init__(self, client: ApiClient, jobs: Informer) -> None:
        self._client = client
        self._jobs = jobs
        self._ended: dict[str, float] = {}
        self._due: Deadlines[_Ticket] = Deadlines()

    def follow(self) -> Callable[[], None]:
        """Follows the watch. Returns the function that ends this."""
        return self._jobs.subscribe(self._on_job)

    async def run(self) -> None:
        """Deletes Jobs until cancelled."""
        await self._due.run(self._delete)

    def _on_job(self, kind: str, job: Obj, old: Obj | None) -> None:
        if old is not None and uid_of(old) != uid_of(job):
            self._forget(old)
        seconds = spec_of(job).get("ttlSecondsAfterFinished")
        if kind == "DELETED" or is_deleting(job) or not is_finished(job):
            self._forget(job)
            return
        now, uid = asyncio.get_running_loop().time(), uid_of(job)
        if uid not in self._ended:
            watched = old is not None and uid_of(old) == uid and not is_finished(old)
            past = 0.0 if watched else _seconds_over(job)
            self._ended[uid] = now - past
        if seconds is None:
            self._due.drop(_ticket(job))
        elif old is None or spec_of(old).get("ttlSecondsAfterFinished") != seconds or not is_finished(old):
            self._due.set(_ticket(job), max(self._ended[uid] + int(seconds) - now, 0.0))

    def _forget(self, job: Obj) -> None:
        self._ended.pop(uid_of(job), None)
        self._due.drop(_ticket(job))

    async def _delete(self, ticket: _Ticket) -> None:
        namespace, name, uid = ticket
        job = self._jobs.get(namespace, name)
        if job is None or uid_of(job) != uid or not is_finished(job):
            return
        try:
            await self._client.delete(_KIND, name, namespace, uid=uid, propagation="Foreground")
        except ApiError as error:
            if not error.is_outdated:
                raise


def _seconds_over(job: Obj) -> float:
    """Returns for how long the Job has been over by its own time stamps; 0 if a clock was not set."""
    done = condition(job, "Complete") or condition(job, "Failed") or {}
    stamp = status_of(job).get("completionTime") or done.get("lastTransitionTime")
    return max(seconds_since(str(stamp or "")) or 0.0, 0.0)


def _ticket(job: Obj) -> _Ticket:
    key: Key = key_of(job)
    return (*key, uid_of(job))
