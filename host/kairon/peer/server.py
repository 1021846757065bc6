"""The target's side: other nodes ask it to expect a guest, to let it run, or to forget it. Who asks has to be the node
from which the guest comes.
"""

import asyncio
import logging
from collections import defaultdict
from collections.abc import Awaitable, Callable
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import Any

from aiohttp import web
from pydantic import ValidationError

from kairon.kinds import files
from kairon.peer.adapter import Adapter, AdapterFault
from kairon.peer.journal import OVER, Journal, Phase, Session, now
from kairon.peer.tls import Identity, name_in
from kairon.peer.upgrade import upgrade

_LOG = logging.getLogger(__name__)
_LARGEST_BODY = 8 << 20
_LOOK_S = 10.0
_SILENT_S = 300.0
_RENEW_S = 30.0
# A commit does not ask the adapter again whether the guest is loaded if it said so this recently.
_FRESH_S = 0.01
_UNKNOWN = "unknown"
_ROOT = "/internal/v1/migrations"
Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class Refused(Exception):
    """A request is answered with an error."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class PeerServer:
    """Serves one node. What it has written in its journal it keeps, whoever dies meanwhile."""

    def __init__(self, node: str, folder: Path, adapter: Adapter, silent_s: float = _SILENT_S) -> None:
        self._node, self._adapter, self._silent_s = node, adapter, silent_s
        self.journal = Journal(folder, Session)
        upgrade(self.journal)
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._heard: dict[str, float] = {}
        # The session whose guest was last seen loaded, and when.
        self._loaded = "", 0.0

    async def run(self, address: str, port: int, identity: Identity) -> None:
        """Serves until cancelled."""
        context = identity.server()
        runner = web.AppRunner(self.application(), access_log=None, shutdown_timeout=1)
        await runner.setup()
        try:
            await web.TCPSite(runner, address, port, ssl_context=context).start()
            async with asyncio.TaskGroup() as group:
                group.create_task(self._look_after())
                while True:
                    await asyncio.sleep(_RENEW_S)
                    try:
                        identity.renew(context)
                    except OSError as error:  # somebody is just copying them
                        _LOG.warning("cannot reload the node's certificate; will retry: %s", files.why(error))
        finally:
            await runner.cleanup()

    def application(self) -> web.Application:
        """The routes."""
        app = web.Application(middlewares=[_errors], client_max_size=_LARGEST_BODY)
        one = _ROOT + "/{id}"
        app.add_routes(
            [
                web.post(f"{_ROOT}/prepare", self._prepare),
                web.get(one, self._get),
                web.post(f"{one}/commit", self._on(self.commit)),
                web.post(f"{one}/abort", self._on_abort),
                web.post(f"{one}/heartbeat", self._heartbeat),
                web.get(f"{one}/diagnosis", self._diagnosis),
            ]
        )
        return app

    # What is asked.

    async def _prepare(self, request: web.Request) -> web.Response:
        body = await _json(request)
        if not isinstance(body, dict) or set(body) != {"session"}:
            raise Refused(400, "the request body must be a JSON object whose only field is session")
        try:
            session = Session.model_validate(body["session"])
        except ValidationError as error:
            first = error.errors()[0]
            raise Refused(400, f"session.{'.'.join(map(str, first['loc']))}: {first['msg']}") from None
        if session.targetNode != self._node:
            raise Refused(
                403,
                f"the request for node {session.targetNode} reached node {self._node}: "
                f"check the address of node {session.targetNode}",
            )
        if session.sourceNode == self._node:
            raise Refused(400, "the migration's source and target are the same node")
        _check(request, session)
        new, session = await _whole(self.prepare(session))
        return web.json_response(session.answer(), status=201 if new else 200)

    async def prepare(self, session: Session) -> tuple[bool, Session]:
        """Expects a guest; whether that is new. Raises Refused."""
        async with self._locks[session.id]:
            self._hear(session.id)
            known = self.journal.get(session.id)
            if known is not None and known.phase != Phase.PREPARING:
                if known.identity != session.identity:
                    raise Refused(409, f"migration ID {session.id} is already used by another migration")
                if known.phase not in (Phase.PREPARED, Phase.UNSUPPORTED):
                    raise Refused(
                        409, f"cannot prepare migration {session.id}: it is {known.phase} on the target"
                    )
                return False, known
            # The hardware is never journaled, because it has passwords. The runtime keeps it with the machine.
            offered = session.model_dump(exclude_none=True)
            session = session.model_copy(update={"hardware": None})
            self.journal.put(session.model_copy(update={"phase": Phase.PREPARING, "createdAt": now()}))
            try:
                answer = await self._adapter.prepare(offered)
            except AdapterFault as fault:
                if not fault.unsupported:
                    raise
                answer = {"transferSupported": False, "reason": str(fault)}
            if answer.get("transferSupported") and not answer.get("endpoint"):
                raise Refused(
                    502,
                    "the migration adapter returned no endpoint for the transfer: see the log of kairon-runtime",
                )
            words = ("transferSupported", "endpoint", "backend", "reason", "dataPlaneEncrypted")
            phase = Phase.PREPARED if answer.get("transferSupported") else Phase.UNSUPPORTED
            found = {name: answer[name] for name in words if name in answer}
            session = session.model_copy(update={**found, "phase": phase})
            try:
                self.journal.put(session)
            except OSError:
                await self._adapter.abort(session.id)
                raise
            return True, session

    async def _get(self, request: web.Request) -> web.Response:
        return web.json_response((await self._session(request)).answer())

    def _on(self, act: Callable[[Session], Awaitable[Session]]) -> Handler:
        async def handle(request: web.Request) -> web.Response:
            session = await self._session(request)
            return web.json_response((await _whole(act(session))).answer())

        return handle

    async def commit(self, session: Session) -> Session:
        """Lets the guest run here. `Committing` in the journal is the moment of no return. Raises Refused."""
        async with self._locks[session.id]:
            session = self.journal.get(session.id) or session
            if session.phase == Phase.COMMITTED:
                return session
            if session.phase == Phase.PREPARED:
                await self._check_loaded(session.id)
                session = self._write(session, Phase.COMMITTING, mayHaveRun=True)
            if session.phase != Phase.COMMITTING:
                raise Refused(
                    409, f"cannot commit migration {session.id}: it is {session.phase} on the target"
                )
            await self._resume(session.id)
            return self._write(session, Phase.COMMITTED)

    async def _resume(self, identity: str) -> None:
        """The runtime records the commit too, so on a full disk it gets the journal's reserve."""
        while True:
            try:
                return await self._adapter.commit(identity)
            except AdapterFault as fault:
                if fault.status != HTTPStatus.INSUFFICIENT_STORAGE or not self.journal.free_reserve():
                    raise

    async def _check_loaded(self, identity: str) -> None:
        seen, at = self._loaded
        if seen == identity and asyncio.get_running_loop().time() - at < _FRESH_S:
            return
        status = (await self._adapter.arrival(identity))["status"]
        if status != "paused":
            raise Refused(
                409, f"the target has not loaded the guest: its runtime status is {status}, not paused"
            )

    def _write(self, session: Session, phase: Phase, **more: Any) -> Session:
        session = session.model_copy(update={"phase": phase, **more})
        self.journal.put(session)
        if phase != Phase.COMMITTING:  # the guest is paused
            _LOG.info("migration %s of machine %s entered phase %s", session.id, session.machine, phase)
        return session

    async def _on_abort(self, request: web.Request) -> web.Response:
        body = await _json(request)
        force = isinstance(body, dict) and body.get("force") is True
        known = await self._find(request.match_info["id"])
        if known is None:
            # A request to expect the guest may still be on its way: it has to find this.
            known = self._unknown(request)
        _check(request, known)
        return web.json_response((await _whole(self.abort(known, force))).answer())

    def _unknown(self, request: web.Request) -> Session:
        try:
            return Session(
                id=request.match_info["id"],
                namespace=_UNKNOWN,
                machine=_UNKNOWN,
                sourceNode=name_in(_certificate(request)) or _UNKNOWN,
                targetNode=self._node,
            )
        except ValidationError:
            raise Refused(400, "invalid migration ID in the request path") from None

    async def abort(self, session: Session, force: bool = False) -> Session:
        """Forgets the guest. Answers when its process is gone. Raises Refused if it runs here, unless `force`."""
        async with self._locks[session.id]:
            session = self.journal.get(session.id) or session
            if session.phase == Phase.ABORTED:
                return session
            if session.phase == Phase.COMMITTING and await self._has_committed(session.id):
                session = self._write(session, Phase.COMMITTED)
            if session.phase == Phase.COMMITTED and not force:
                raise Refused(
                    409,
                    f"cannot abort migration {session.id}: its guest is already running on node {self._node}",
                )
            await self._adapter.abort(session.id, force)
            return self._write(session, Phase.ABORTED)

    async def _has_committed(self, identity: str) -> bool:
        try:
            return bool((await self._adapter.arrival(identity))["committed"])
        except AdapterFault as fault:
            if fault.status != 404:
                raise
            return False

    async def _heartbeat(self, request: web.Request) -> web.Response:
        session = await self._session(request)
        return web.json_response(session.answer())

    async def _diagnosis(self, request: web.Request) -> web.Response:
        session = await self._session(request)
        wait = request.query.get("wait_ms", "0")
        try:
            found = await self._adapter.arrival(session.id, int(wait) if wait.isdigit() else 0)
        except AdapterFault as fault:
            if fault.status != 404:
                raise
            found = {}
        if found.get("status") == "paused":
            self._loaded = session.id, asyncio.get_running_loop().time()
        return web.json_response(
            {
                "sessionPhase": session.phase,
                "mayHaveRun": session.mayHaveRun,
                "destinationRuntimeFound": bool(found),
                "destinationRuntimeStatus": found.get("status", ""),
                "destinationRuntimeID": found.get("runtimeID", ""),
                "destinationGuestIP": found.get("guestIP") or "",
                "observedAt": now(),
            }
        )

    # What it knows.

    async def _session(self, request: web.Request) -> Session:
        session = await self._find(request.match_info["id"])
        if session is None:
            raise Refused(404, f"migration {request.match_info['id']} not found on node {self._node}")
        _check(request, session)
        self._hear(session.id)
        return session

    def _hear(self, identity: str) -> None:
        self._heard[identity] = asyncio.get_running_loop().time()

    async def _find(self, identity: str) -> Session | None:
        """From the journal; if that was lost, from what the runtime has."""
        if (session := self.journal.get(identity)) is not None:
            return session
        try:
            found = await self._adapter.arrival(identity)
        except AdapterFault:
            return None
        phase = Phase.COMMITTED if found["committed"] else Phase.PREPARED
        session = Session(
            id=identity,
            namespace=_UNKNOWN,
            machine=_UNKNOWN,
            sourceNode=found["sourceNode"],
            targetNode=self._node,
            phase=phase,
            mayHaveRun=bool(found["committed"]),
            transferSupported=True,
        )
        self.journal.put(session)
        return session

    async def _look_after(self) -> None:
        """Ends what was begun and then interrupted, and forgets guests of which nobody speaks any more."""
        while True:
            for session in self.journal.all():
                try:
                    await self._tend(session)
                except (AdapterFault, Refused, OSError) as error:
                    _LOG.warning(
                        "cannot commit or abort migration %s (phase %s); will retry: %s",
                        session.id,
                        session.phase,
                        error,
                    )
            over = {session.id for session in self.journal.all() if session.phase in OVER}
            try:
                self.journal.drop_old(over)
            except OSError as error:
                _LOG.warning("cannot delete old migration journal entries: %s", files.why(error))
            for identity in set(self._locks) - {session.id for session in self.journal.all()}:
                if not self._locks[identity].locked():
                    del self._locks[identity]
            await asyncio.sleep(_LOOK_S)

    async def _tend(self, session: Session) -> None:
        silent_s = asyncio.get_running_loop().time() - self._heard.setdefault(
            session.id, asyncio.get_running_loop().time()
        )
        if session.phase == Phase.COMMITTING:
            await self.commit(session)
        elif session.phase in (Phase.PREPARING, Phase.PREPARED) and silent_s > self._silent_s:
            _LOG.info(
                "node %s sent no heartbeat for migration %s; aborting it", session.sourceNode, session.id
            )
            await self.abort(session)


async def _whole(work: Awaitable[Any]) -> Any:
    """Does all of it, also for a caller who hangs up."""
    return await asyncio.shield(asyncio.ensure_future(work))


def _certificate(request: web.Request) -> dict[str, object] | None:
    return request.transport.get_extra_info("peercert") if request.transport else None


def _check(request: web.Request, session: Session) -> None:
    """A certificate of the cluster is not enough: only the source may decide about its guest."""
    name = name_in(_certificate(request))
    if name != session.sourceNode:
        raise Refused(403, f"node {name} is not the source of migration {session.id}")


async def _json(request: web.Request) -> Any:
    text = await request.read()
    if not text.strip():
        return {}
    with suppress(ValueError):
        return await request.json()
    raise Refused(400, "the request body is not JSON")


@web.middleware
async def _errors(request: web.Request, handler: Handler) -> web.StreamResponse:
    try:
        response = await handler(request)
    except Refused as refused:
        response = web.json_response({"error": str(refused)}, status=refused.status)
    except web.HTTPException as error:
        response = web.json_response({"error": error.reason}, status=error.status)
    except AdapterFault as fault:
        response = web.json_response({"error": f"migration adapter error: {fault}"}, status=502)
    except (OSError, TimeoutError) as error:
        # Its runtime may just be starting again: the source is to ask once more.
        status = 503 if isinstance(error, ConnectionError | TimeoutError) else 500
        why = (isinstance(error, OSError) and error.strerror) or str(error) or type(error).__name__
        response = web.json_response({"error": why}, status=status)
    response.headers["Cache-Control"] = "no-store"
    return response
