"""GET /containerLogs/<namespace>/<pod>/<container>: the log of the current or previous run, for `kubectl logs`."""

import asyncio
import time
from collections.abc import Iterator
from contextlib import aclosing, contextmanager

from aiohttp import web

from kube32.contract import Limits, text
from kube32.formats.times import unix_ns
from kube32.kubelet.calls.logs import ContainerLog, LogQuery
from kube32.kubelet.endpoints.answers import Refusal, bad_request
from kube32.kubelet.pods.container import Container
from kube32.kubelet.pods.worker import PodWorker

_TRUE = ("true", "1", "True")
_MAX_DIGITS = 15


class Followers:
    """Counts a node's followed logs. Each holds a connection, of which a small board has few."""

    def __init__(self, most: int) -> None:
        self._most = most
        self._count = 0

    @contextmanager
    def admit(self, request: web.BaseRequest) -> Iterator[None]:
        """Counts the request meanwhile, if it follows a log. Raises Refusal 503 beyond the limit."""
        follows = request.query.get("follow", "") in _TRUE
        if follows and self._count >= self._most:
            raise Refusal("ServiceUnavailable", text.statuses.too_many_followers(most=self._most))
        self._count += follows
        try:
            yield
        finally:
            self._count -= follows


async def answer_logs(
    request: web.BaseRequest, worker: PodWorker, container: Container, limits: Limits
) -> web.StreamResponse:
    """Streams the log. Raises Refusal 400 for a bad parameter, or if there is no such run."""
    query = _query(request)
    run = request.query.get("containerID", "")
    log = (
        _log_of(container, run)
        if run
        else _log(worker, container, request.query.get("previous", "") in _TRUE)
    )
    response = web.StreamResponse(headers={"Content-Type": "text/plain; charset=utf-8"})
    response.enable_chunked_encoding()
    await response.prepare(request)
    stall_s = limits.stream_write_stall_ms / 1000
    try:
        async with aclosing(log.read(query)) as pieces:  # type: ignore[type-var]
            async for piece in pieces:
                async with asyncio.timeout(stall_s):
                    await response.write(piece)
        async with asyncio.timeout(stall_s):
            await response.write_eof()
    except TimeoutError:
        if request.transport is not None:
            request.transport.abort()
    except ConnectionError:
        pass  # the reader has left
    return response


def _log_of(container: Container, run: str) -> ContainerLog:
    for log in (container.log, container.previous_log):
        if log is not None and log.container_id == run:
            return log
    raise bad_request(text.answers.log_gone(id=run))


def _log(worker: PodWorker, container: Container, previous: bool) -> ContainerLog:
    name = worker.key[1]
    if previous:
        if container.ended_log is None:
            raise bad_request(text.answers.previous_not_found(container=container.name, pod=name))
        return container.ended_log
    record = container.record
    if container.log is None and record.terminated is not None:
        if record.ready and not record.container_id:
            raise bad_request(text.answers.log_init_gone(container=container.name))
        raise bad_request(text.answers.log_gone(id=record.container_id or container.name))
    if container.log is None:
        reason = (container.record.waiting or (text.reasons.container_creating(), ""))[0]
        raise bad_request(text.answers.waiting_to_start(container=container.name, pod=name, reason=reason))
    return container.log


def _query(request: web.BaseRequest) -> LogQuery:
    seconds = _number(request, "sinceSeconds", least=1)
    since = None if seconds is None else time.time_ns() - seconds * 1_000_000_000
    stamp = request.query.get("sinceTime", "")
    if stamp:
        since = unix_ns(stamp)
        if since is None:
            raise _invalid("sinceTime", "an RFC 3339 time", stamp)
    return LogQuery(
        follow=request.query.get("follow", "") in _TRUE,
        timestamps=request.query.get("timestamps", "") in _TRUE,
        tail_lines=_number(request, "tailLines", least=0),
        since_unix_ns=since,
        limit_bytes=_number(request, "limitBytes", least=1),
        since_restore=request.query.get("sinceRestore", "") in _TRUE,
    )


def _number(request: web.BaseRequest, name: str, least: int) -> int | None:
    value = request.query.get(name, "")
    if not value:
        return None
    if not value.isascii() or not value.isdigit() or len(value) > _MAX_DIGITS or int(value) < least:
        raise _invalid(name, f"a whole number of at least {least}", value)
    return int(value)


def _invalid(name: str, rule: str, value: str) -> Exception:
    return bad_request(text.answers.query_invalid(name=name, rule=rule, value=repr(value[:200])))
