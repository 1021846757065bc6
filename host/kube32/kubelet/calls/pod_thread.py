"""One thread for each running container: it makes the container's calls, one at a time.

**Who calls what.** The kubelet's event loop owns a PodThread: endpoints `submit` requests and `deliver` events, the
freezer calls `freeze`, `capture` and `thaw`, the container `stop`. None of them waits for the pod: they change what is
waiting (`queues.Backlog`) and wake the thread. The thread (`_main`) takes one thing after the other and calls the
instance. Answers go back to the loop by `_post`; the thread touches no future and no task itself. A third thread, the
Lease's, calls `fence` and `interrupt`.

**What is shared** is guarded by one lock, `_lock`, which nobody holds while the pod runs: a pod in an endless loop
keeps nobody waiting but its own callers.

**A life.** `begin`, then `on_begun` on the loop, then either the entry point, which is one long call, or request, event
and tick in the order of `Backlog.pick`, until `stop`, a trap or the pod's own exit. `on_exit` gets the Exit.

**A restored pod** is frozen from the end of `begin` until `serve`: the node first has to know that the pod is its own.

**A freeze** has holders, by name: a move, each save, the fence, a start. It takes effect between two calls, when no
WebAssembly frame is live: at once if no call runs, else when the call returns, on the pod's thread. From then on the
pod's clock stands still, ticks rest, events are held (8 at most), and requests are refused as not delivered, also
those that wait. So the loop may read the instance's memory meanwhile. When the last holder thaws it, held events go
first and the clock goes on. An entry point is never between two calls, so its pod does not freeze.

**A web server on a socket** answers a request over several ticks. A freeze or a stop therefore refuses new requests
at once, but lets the calls go on until the accepted ones are answered, or until the freezer stops waiting for them
(`await_requests`). The fence does not wait. A response that is being streamed keeps its call running, so the freezer
ends it after the same wait (`close_stream`).

**Outbound calls** are HTTP calls that are not streams, and sockets whose peer the pod waits for. A freeze waits for
them too, and while one is slow, the pod serves as usual. Only a forced freeze outlasts them (`ignore_calls`).

**The last call** of a graceful stop is the stop call, if the module takes it and the pod is not frozen.

**The fence.** `may_call`, if there is one, is asked before each call. Where it says no, the node may have been declared
lost and the pod may run elsewhere: the thread freezes the pod instead, until the kubelet has looked and thaws it.
"""

import asyncio
import contextlib
import math
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from http import HTTPStatus
from typing import Any, Literal

from kube32.contract import Limits, text
from kube32.formats.k32s import HeldEvent, Snapshot
from kube32.kubelet.calls._idling import Idling, now_ms
from kube32.kubelet.calls._socket_requests import SocketRequests
from kube32.kubelet.calls.calls import Exit, Exits, NotDelivered, RunSettings
from kube32.kubelet.calls.doorbell import new_doorbell
from kube32.kubelet.calls.kept_report import KeptReport, News
from kube32.kubelet.calls.queues import Backlog, Waiting
from kube32.kubelet.calls.threads import NodeThreads, ThreadTime
from kube32.system import virtual_time
from kube32.wasm import Call, HttpCall, Instance, NotStarted, PodExit, Trap

FENCE = "fence"
"""Holder of the freeze of a node that may have been declared lost."""

_START = "start"


class NotRunning(Exception):
    """The container ended, or has not begun, when a freeze was asked for."""


class PodThread:
    """Runs the calls of one instance, which it closes at the end. `on_begun` and `on_exit` are called on `loop`.

    Methods are for the event loop's thread unless they say otherwise.
    """

    def __init__(
        self,
        instance: Instance,
        settings: RunSettings,
        limits: Limits,
        *,
        loop: asyncio.AbstractEventLoop,
        threads: NodeThreads,
        on_begun: Callable[[], None],
        on_exit: Callable[[Exit], None],
        may_call: Callable[[], bool] | None = None,
    ) -> None:
        self.instance = instance
        self.settings = settings
        self.may_call = may_call
        self._loop = loop
        self._threads = threads
        self._clock = instance.services.clock
        self._edges = instance.services.edges
        self._on_begun = on_begun
        self._on_exit = on_exit
        self._exits = Exits(limits, instance.rules.timeout_ms)
        self._lock = threading.RLock()
        self._bell = new_doorbell(self._lock)
        self._backlog = Backlog(settings.held, settings.tick_ms, limits)
        self._idling = Idling(self._backlog.ticks, instance.services, lambda: self._post(self.wake))
        self._report = settings.report
        self._holders: set[str] = set()
        # Wall clock in ms at the freeze, which its snapshots carry; None: not frozen.
        self._frozen: int | None = None
        # What snapshots of this freeze carry beside the state: sections by name, empty until the first is taken.
        self.luggage: dict[str, bytes] = {}
        self._freeze_waiters: list[asyncio.Future[bool]] = []
        # Answers on their way to the loop, and whether it has been told.
        self._answers: deque[tuple[Waiting, HttpCall | Exception]] = deque()
        self._told = False
        self._running: Call | None = None
        self._begun = False
        self._ended = False
        self._stopping = False
        self._is_grace_over = False
        self._stop_call: Literal["none", "due", "made"] = "none"
        # The request whose call is running.
        self._served: HttpCall | None = None
        self._has_socket_news = False
        # Set before `start` if the requests go to a socket.
        self._socket_requests: SocketRequests | None = None
        # A freeze or a stop waits for the socket's requests that were accepted since this monotonic time.
        self._awaited_since = -math.inf
        self._ignores_calls = False
        self._slow_call_s = limits.pod_slow_call_ms / 1000
        self._open_calls = instance.services.open_calls
        self._open_calls.on_news = self._tick_early
        # A pod that is responding to a request may need a new call for that.
        self._open_calls.is_freezing = lambda: self._is_closing() and not self._has_socket_request()
        self._time = ThreadTime()
        self._jobs = {
            "request": self._run_request,
            "event": self._run_event,
            "tick": self._run_tick,
            "stop": self._run_stop,
        }

    # --- what the kubelet sees ---

    @property
    def frozen(self) -> bool:
        """Whether the container gets no calls now."""
        return self._frozen is not None

    @property
    def begun(self) -> bool:
        """Whether the pod has begun: it takes calls now, or its entry point runs."""
        return self._begun

    @property
    def ended(self) -> bool:
        """Whether the last call has returned. No call follows."""
        return self._ended

    @property
    def running_call(self) -> str | None:
        """The name of the call that runs. Any thread."""
        running = self._running
        return None if running is None else self.instance.name_of(running)

    @property
    def cpu_ns(self) -> int:
        """CPU time that the thread has used, in ns. Any thread."""
        return self._time.ns

    @property
    def dropped_events(self) -> int:
        """Events that found no room."""
        return self._backlog.events.dropped

    @property
    def fenced(self) -> bool:
        """Whether the fence holds the container. Any thread."""
        return FENCE in self._holders

    @property
    def starting(self) -> bool:
        """Whether a restored pod has not been let serve yet."""
        return self.settings.restored and (not self._begun or _START in self._holders)

    @property
    def serial(self) -> int:
        """The number that changes whenever this pod may have changed. Any thread."""
        is_serving = self._begun and not (self._ended or self._stopping or self._holders)
        is_ready = is_serving and self._takes_requests and self._running is None and not self._backlog.full
        return self.instance.services.idleness.serial if is_ready else 0

    @property
    def watches_reports(self) -> bool:
        """Whether the pod has asked for the serial of a Device."""
        return self.instance.services.idleness.watches_reports

    @property
    def skips_repeats(self) -> bool:
        """Whether the pod needs no event that repeats a kept report."""
        with self._lock:
            return self.watches_reports and self._running is None and self._backlog.ticks.is_idle(now_ms())

    def hear_of_report(self, topic: str, news: News) -> None:
        """Gives a watcher a call for the change of a report, unless an event of that topic is waiting."""
        with self._lock:
            if self._backlog.events.has_topic(topic):
                return
            has_event = news == "event" and not self._holders and self.deliver(HeldEvent(topic, b""))
            if not has_event:
                self.wake()

    def wake(self) -> None:
        """Something has changed that an idle pod would notice in its next tick."""
        with self._lock:
            self._idling.wake()
            self._bell.ring()

    @property
    def _takes_requests(self) -> bool:
        return self.instance.takes.requests or self._socket_requests is not None

    def _tick_early(self) -> None:
        with self._lock:
            self._has_socket_news = True
            self._bell.ring()

    def start(self) -> None:
        """Lets the pod begin, on its own thread."""
        virtual_time.start_thread(self._main, self.settings.name, self.settings.name.rpartition("/")[2])

    def serve(self, events: Iterable[HeldEvent] = ()) -> None:
        """Lets a restored pod serve, once it has begun. `events` came in the meantime and go before other calls."""
        with self._lock:
            for event in events:
                if self.instance.accepts(event):
                    self._backlog.events.add(event, held=False)
            self._release(_START, tick_at_once=True)

    def check(self) -> None:
        """Raises NotDelivered if a request would be refused now."""
        with self._lock:
            self._refuse_request()

    def submit(self, call: HttpCall, on_over: Callable[[], None] | None = None) -> "asyncio.Future[HttpCall]":
        """Queues a request. The future returns the call with its response, or raises NotDelivered. When it is done,
        `on_over` is called.
        """
        done: asyncio.Future[HttpCall] = self._loop.create_future()
        with self._lock:
            self._refuse_request()
            add = self._socket_requests.add if self._socket_requests else self._backlog.add_request
            add(Waiting(call, done, on_over))
            self._bell.ring()
        return done

    def _refuse_request(self) -> None:
        is_freezing = self._socket_requests is not None and self._is_closing()
        if (self._frozen is not None or is_freezing) and not self._ended:
            raise NotDelivered("frozen")
        if not self._begun or self._ended or self._stopping:
            raise NotDelivered("not_running")
        if not self._takes_requests:
            raise NotDelivered("no_handler", HTTPStatus.NOT_FOUND)
        if self._socket_requests.is_full if self._socket_requests else self._backlog.full:
            raise NotDelivered("busy")

    def deliver(self, event: HeldEvent) -> bool:
        """Queues an event; False if the container does not take it. While it is frozen at most 8 are held."""
        with self._lock:
            if self._ended or self._stopping or not self.instance.accepts(event):
                return False
            if not self._backlog.events.add(event, held=self._frozen is not None or self._is_closing()):
                return False
            self._bell.ring()
            return True

    # --- freezing ---

    def freeze(self, holder: str) -> "asyncio.Future[bool]":
        """Asks for a freeze in the name of `holder`. The future is True once it holds, False if the container ended."""
        waiter: asyncio.Future[bool] = self._loop.create_future()
        with self._lock:
            if self._ended or self._stopping or not self._begun:
                raise NotRunning
            self.hold(holder)
            if self._frozen is not None:
                waiter.set_result(True)
            else:
                self._freeze_waiters.append(waiter)
        return waiter

    def hold(self, holder: str) -> None:
        """Adds `holder`, and freezes at once if the pod owes nothing. A pending freeze repeats it."""
        with self._lock:
            if self._ended or self._stopping:
                return
            self._holders.add(holder)
            if self._socket_requests and self._is_closing():
                self._socket_requests.refuse_waiting("frozen")
            if self._running is None and self._should_freeze():
                self._enter_freeze()

    def await_requests(self, younger_than_s: float) -> bool:
        """Limits which of the socket's accepted requests a pending freeze waits for. Returns whether any is left."""
        with self._lock:
            self._awaited_since = time.monotonic() - younger_than_s
            return self._has_socket_request()

    @property
    def is_calling(self) -> bool:
        """Whether an outbound call, or a request that the pod has accepted during one, keeps a freeze waiting."""
        with self._lock:
            return self._owes_response()

    @property
    def is_streaming(self) -> bool:
        """Whether the running call streams a response."""
        call = self._served
        return call is not None and call.is_streaming

    def end_calls(self) -> bool:
        """Makes the outbound calls fail as after a lost connection. Returns whether there is any."""
        has_any = self._calling_since_s() < math.inf
        self._open_calls.end_awaited()
        if sockets := self.instance.services.sockets:
            sockets.end_awaited()
        return has_any

    def ignore_calls(self) -> None:
        """Lets the pending freeze take effect despite outbound calls and accepted requests."""
        with self._lock:
            self._ignores_calls = True
            self._awaited_since = math.inf

    def end_responses(self) -> None:
        """Ends the socket's accepted requests. The pod finds their connections reset."""
        if self._socket_requests:
            self._socket_requests.end_accepted()

    def close_stream(self) -> bool:
        """Ends the pod's HTTP streams, and the response that the running call streams. Returns whether there is any."""
        has_any = self._open_calls.end_streams()
        call = self._served
        if call is None or not call.is_streaming:
            return has_any
        call.close()
        return True

    def fence(self) -> None:
        """Freezes without waiting: the node may be declared lost soon. Any thread."""
        with self._lock:
            if self._ended:
                return
            self._holders.add(FENCE)
            if self._running is None and self._frozen is None and self._begun:
                self._enter_freeze()

    def thaw(self, holder: str) -> bool:
        """Ends `holder`'s freeze; False if it had none. Calls go on unless somebody else holds the container."""
        with self._lock:
            return self._release(holder)

    def _release(self, holder: str, *, tick_at_once: bool = False) -> bool:
        if holder not in self._holders:
            return False
        self._holders.discard(holder)
        if not self._holders:
            self._awaited_since = -math.inf
            self._ignores_calls = False
            self._leave_freeze(tick_at_once)
            self._bell.ring()
        return True

    def holds(self, holder: str) -> bool:
        """Whether `holder` froze the container, or waits for it to be."""
        return holder in self._holders

    def memory_bytes(self) -> int:
        """The size of its linear memory, which is freed when it ends."""
        with self._lock:
            return 0 if self._ended else self.instance.memory_bytes

    def blockers(self) -> list[str]:
        """Why the frozen container cannot migrate. Raises NotRunning, because its instance may have been freed."""
        with self._lock:
            self._check_frozen()
            return self.instance.blockers()

    def capture(self) -> Snapshot:
        """The frozen container's state, with the list of held events sealed.

        Its memory is live: it must be read before the container goes on, and stays readable when it ends.
        """
        with self._lock:
            return self.instance.capture(self._check_frozen(), self._backlog.events.seal())

    def _check_frozen(self) -> int:
        """Returns the time of the freeze. Raises NotRunning."""
        if self._frozen is None or self._ended or self._stopping:
            raise NotRunning
        return self._frozen

    def late_events(self) -> list[HeldEvent]:
        """Events that the snapshot does not carry; after a move they are the replacement's."""
        with self._lock:
            return self._backlog.events.late() if self._frozen is not None or self._ended else []

    def _owes_response(self) -> bool:
        """Whether calls go on despite a freeze or a stop: for a request at the pod's socket, or an outbound call."""
        return self._may_go_on() and (self._calling_since_s() < math.inf or self._has_socket_request())

    def _calling_since_s(self) -> float:
        """The monotonic time at which the oldest outbound call began that a freeze waits for, or infinity."""
        if self._stopping or self._ignores_calls:
            return math.inf
        sockets = self.instance.services.sockets
        return min(self._open_calls.awaited_since_s(), sockets.awaited_since_s() if sockets else math.inf)

    def _is_closing(self) -> bool:
        """Whether the pod takes no new work, because it is frozen or about to be."""
        if not self._holders:
            return False
        has_slow_call = time.monotonic() - self._calling_since_s() >= self._slow_call_s
        return not (has_slow_call and self._may_go_on())

    def _has_socket_request(self) -> bool:
        requests = self._socket_requests
        return requests is not None and requests.has_open_request(self._awaited_since)

    def _owes_stop_call(self) -> bool:
        return self._stop_call == "due" and self._may_go_on()

    def _owes_calls(self) -> bool:
        return self._owes_response() or self._owes_stop_call()

    def _may_go_on(self) -> bool:
        return self._frozen is None and not self.fenced and not self._is_grace_over

    def _should_freeze(self) -> bool:
        return bool(self._holders) and self._frozen is None and not self._owes_calls()

    def _enter_freeze(self) -> None:
        self._idling.wake()
        self._drop_report()
        self._clock.freeze()
        self._frozen = self.instance.services.unix_ms()
        self.luggage = {}
        self._backlog.events.unseal()
        self._reject_waiting("frozen")
        waiters, self._freeze_waiters = self._freeze_waiters, []
        for waiter in waiters:
            self._post(_settle, waiter, True)

    def _leave_freeze(self, tick_at_once: bool) -> None:
        if self._frozen is None:
            return
        self._frozen = None
        self.luggage = {}
        self._clock.thaw()
        self._backlog.events.thaw()
        self._backlog.ticks.start(now_ms(), at_once=tick_at_once)
        self.instance.services.idleness.advance_serial()

    # --- stopping ---

    def announce_stop(self) -> None:
        """Makes the stop call the next one, ahead of a freeze, if the module takes it."""
        with self._lock:
            if self._stop_call == "none" and self.instance.takes.stop:
                self._stop_call = "due"
                self._bell.ring()

    def stop(self) -> None:
        """Refuses waiting requests. The thread ends after the current call, and those that it still owes."""
        with self._lock:
            self.announce_stop()
            self._stopping = True
            self._drop_report()
            self._reject_waiting("not_delivered")
            self._bell.ring()

    def interrupt(self) -> None:
        """Ends the call that runs now. After `stop`, no other follows. Any thread."""
        with self._lock:
            self._is_grace_over = self._stopping
            self._bell.ring()
        if self._running is not None:
            self.instance.interrupt()

    # --- the thread ---

    def _main(self) -> None:
        with self._threads.count(self._time):
            exit_ = self._work()
        with self._lock:
            self._ended = True
            self._drop_report()
            self._running = None
            self._reject_waiting("not_delivered")
            waiters, self._freeze_waiters = self._freeze_waiters, []
        for waiter in waiters:
            self._post(_settle, waiter, False)
        self._edges.close()
        self._idling.close()
        self.instance.close()
        self._post(self._on_exit, exit_)

    def _work(self) -> Exit:
        try:
            if virtual_time.current:
                virtual_time.current.wait_for_start(lambda: self._stopping)
            if not self._wait_for_turn():
                return self._exits.stopped()
            self._clock_starts()
            self.instance.begin()
            return self._serve() if self.instance.entry_point is None else self._run()
        except PodExit as end:
            return self._exits.exited(end.code)
        except NotStarted as refused:
            return self._exits.not_started(str(refused))
        except Trap as trap:
            if trap.kind == "interrupted":
                return self._exits.interrupted(trap.export)
            if self.instance.restored and not self._begun:
                name = text.causes.node_limit() if trap.is_stack_overflow else text.causes.restore_trapped()
                return self._exits.restore(text.refusals.restored_trap(cause=trap.message), name)
            return self._exits.trapped(trap)
        except Exception as fault:
            # The node's own fault must end the container visibly, not its thread silently.
            return self._exits.fault(self.running_call or self.settings.name, fault)

    def _serve(self) -> Exit:
        """A pod that takes calls: makes them until it is to stop."""
        with self._lock:
            self._running = None
            self._backlog.ticks.start(now_ms(), at_once=True)
            self.instance.services.idleness.advance_serial()
            self._begun = True
            if self.settings.restored:
                self._holders.add(_START)
            if self._holders:
                self._enter_freeze()
        self._post(self._on_begun)
        while (job := self._next()) is not None:
            job()
        return self._exits.stopped()

    def _run(self) -> Exit:
        """A pod with an entry point: one call, to its end."""
        with self._lock:
            if self._stopping:
                return self._exits.stopped()
            self._running = "run"
            self._begun = True
        self._post(self._on_begun)
        return self._exits.returned(self.instance.run())

    def _clock_starts(self) -> None:
        # After a restore the clock goes on from the snapshot's time. Pods may take 0 for "not set".
        if not self.instance.restored:
            self._clock.set(1)
        self._clock.thaw()

    def _wait_for_turn(self) -> bool:
        """Waits while a fence holds the container that has not begun; False when it is to stop."""
        with self._lock:
            while True:
                if self._stopping:
                    return False
                if self._allowed():
                    self._running = "begin"
                    return True
                self._bell.wait()

    def _allowed(self) -> bool:
        if self.may_call is not None and not self.may_call():
            self._holders.add(FENCE)
        return not self._holders or self._owes_calls()

    def _next(self) -> Callable[[], None] | None:
        """The next call to make, with `_running` set for it; None if the thread is to end."""
        with self._lock:
            while True:
                self._tell()
                if self._stopping and not self._owes_calls():
                    return None
                if self._should_freeze():
                    self._enter_freeze()
                if self._frozen is not None:
                    self._bell.wait()
                    continue
                self._idling.follow_inputs()
                now = now_ms()
                if self._edges.take_news() or self._has_socket_news:
                    self._backlog.ticks.start(now, at_once=True)
                is_last = self._owes_stop_call() and not self._owes_response()
                call: Call | None = "stop" if is_last else self._backlog.pick(now)
                if call is None:
                    self._bell.wait(self._idling.wait_s())
                elif self._allowed():
                    self._idling.begin_call(is_tick=call == "tick")
                    if call == "tick":
                        self._backlog.pop_tick(now)
                    self._running = call
                    return self._jobs[call]

    def _run_event(self) -> None:
        with self._lock:
            event = self._backlog.pop_event()
        self.instance.event(event)
        self._call_ends()

    def _run_tick(self) -> None:
        self._has_socket_news = False
        if self._report:
            self._report.is_in_tick = True
        again_ms = self.instance.tick()
        if again_ms is not None:
            with self._lock:
                self._backlog.ticks.again(now_ms(), again_ms)
        if self._report and self._report.needs_response and self._idling.has_hint:
            self._request_report(self._report)
        self._call_ends()

    def _request_report(self, report: KeptReport) -> None:
        report.is_in_tick = False
        call = HttpCall("GET", "/")
        self.instance.handle(call)
        report.note_response(bytes(call.response_body))

    def _settle_report(self, report: KeptReport) -> None:
        is_tick = self._running == "tick"
        may_change_silently = is_tick and not self._idling.has_hint
        if may_change_silently:
            report.note_change()
        report.end_call()
        if may_change_silently:
            report.drop(announces=False)
        elif is_tick and not self._stopping:
            report.keep(self.instance.services.idleness.serial)

    def _drop_report(self) -> None:
        if self._report:
            self._report.drop()

    def _run_stop(self) -> None:
        self._stop_call = "made"
        self.instance.before_stop()
        self._call_ends()

    def _run_request(self) -> None:
        with self._lock:
            waiting = self._backlog.pop_request()
        if waiting is None:
            self._call_ends()
            return
        self._served = waiting.call
        if self._report and waiting.call.method != "GET":
            self._report.note_change()
        try:
            self.instance.handle(waiting.call)
        except Trap as trap:
            if waiting.call.answered:
                self._answer(waiting, waiting.call)
            else:
                status, why = self._exits.answer(trap)
                self._answer(waiting, NotDelivered("call_failed", status, why))
            raise
        except PodExit:
            # The pod has seen the request, so no other may get it.
            self._answer(waiting, waiting.call)
            raise
        self._call_ends()
        self._answers.append((waiting, waiting.call))  # `_next` tells the loop

    def _call_ends(self) -> None:
        self._time.note()
        with self._lock:
            self._idling.end_call(is_get=self._served is not None and self._served.method == "GET")
            if self._report:
                self._settle_report(self._report)
            self._running = self._served = None
            if self._should_freeze() and not self._stopping:
                self._enter_freeze()

    def _reject_waiting(self, why: str) -> None:
        if self._socket_requests:
            self._post(self._socket_requests.refuse_waiting, why)
        for request in self._backlog.pop_requests():
            self._answer(request, NotDelivered(why))

    def _answer(self, waiting: Waiting, outcome: HttpCall | Exception) -> None:
        self._answers.append((waiting, outcome))
        self._tell()

    def _tell(self) -> None:
        """Has the loop take the answers. Those that are ready before it looks go there together."""
        if self._answers and not self._told:
            self._told = True
            self._post(self._settle_answers)

    def _settle_answers(self) -> None:
        self._told = False  # first: whoever adds one afterwards tells again
        while self._answers:
            waiting, outcome = self._answers.popleft()
            waiting.settle(outcome)

    def _post(self, function: Callable[..., None], *arguments: Any) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed: nobody waits any more
            self._loop.call_soon_threadsafe(function, *arguments)


def _settle(waiter: "asyncio.Future[bool]", frozen: bool) -> None:
    if not waiter.done():
        waiter.set_result(frozen)
