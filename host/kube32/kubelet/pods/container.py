"""One container of a pod: how it runs, ends and is started again (restart policy, back-off).

Where its state comes from, and when a restored one may serve, is decided in starts.py.
"""

import asyncio
import contextlib
import logging

from kube32.client.tasks import Tasks
from kube32.contract import NAMES, text
from kube32.formats.k32s import HeldEvent
from kube32.kubelet._sockets.table import SocketTable
from kube32.kubelet.calls.calls import Exit, Exits
from kube32.kubelet.calls.logs import ContainerLog
from kube32.kubelet.calls.pod_thread import PodThread
from kube32.kubelet.pods import under_test
from kube32.kubelet.pods.early_events import EarlyEvents
from kube32.kubelet.pods.freezer import MOVE
from kube32.kubelet.pods.hardware import release_outputs
from kube32.kubelet.pods.health import Health
from kube32.kubelet.pods.kept import KeptState
from kube32.kubelet.pods.last_words import with_last_words
from kube32.kubelet.pods.restarts import RestartDelay, restarts
from kube32.kubelet.pods.restore import RestoreFailed
from kube32.kubelet.pods.run import Run
from kube32.kubelet.pods.starter import Prepared
from kube32.kubelet.pods.starts import NotOurs, Starts
from kube32.kubelet.pods.stored import store_spec
from kube32.kubelet.pods.troubles import StartTroubles
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.node_services import NodeServices
from kube32.kubelet.state.pod_status import POLICY_DEFAULT, ContainerRecord, id_of_run
from kube32.model.luggage import Config
from kube32.model.objects import Obj, annotation, spec_of
from kube32.model.policies import saved_every_s
from kube32.wasm import Trap

_LOG = logging.getLogger(__name__)
_INTERRUPT_AGAIN_S = 0.05


class Container:
    """Keeps one container running as its spec says. All methods are for the event loop."""

    def __init__(
        self, context: PodContext, node: NodeServices, container: Obj, *, init: bool = False
    ) -> None:
        self.name = str(container.get("name", ""))
        self.record = ContainerRecord(self.name, str(container.get("image", "")), init=init)
        self.current: Run | None = None
        self.log: ContainerLog | None = None
        self.previous_log: ContainerLog | None = None
        # Whether its module takes requests; None before its first run.
        self.takes_requests: bool | None = None
        # Not set while its start is being written: others may see it as Ready some ms before it is let serve.
        self.answered = asyncio.Event()
        self.answered.set()
        self._context = context
        self._node = node
        self._limits = node.limits
        self._starts = Starts(context, node, self.record, lambda: self.spec)
        self._health = Health(context, self.record, self._end_run)
        self._troubles = StartTroubles(context, self.record)
        self._early = EarlyEvents(node.limits.pod_held_events)
        # Late events of a run that has ended; how many of the present run's were passed on.
        self._late: list[HeldEvent] = []
        self._passed_on = 0
        self._nudged = asyncio.Event()
        self._backoff = RestartDelay(node.limits)
        self._stopping = False
        self._renewing = False
        self._started_with: tuple[str, str | None] = ("", None)
        self._tasks = Tasks()
        self._task: asyncio.Task[None] | None = None
        if self._starts.loss and not self._comes_back:
            self._tell_lost(self._starts.loss)

    # --- what the worker and the servers see ---

    @property
    def thread(self) -> PodThread | None:
        """The thread of the current run."""
        return None if self.current is None else self.current.thread

    @property
    def holds_for_good(self) -> bool:
        """Whether it is frozen until somebody thaws it, and not for a moment's snapshot."""
        return self.thread is not None and self.thread.holds(MOVE)

    @property
    def restoring(self) -> bool:
        """Whether its state is on its way here, or its pod not known to be this node's: it serves nobody yet."""
        return self._starts.restoring

    @property
    def served(self) -> bool:
        """Whether it has served under the pod's uid."""
        return self._starts.has_served

    @property
    def kept(self) -> KeptState | None:
        """The state from before the node stopped, until the container serves again."""
        return self._starts.kept

    @property
    def rests(self) -> bool:
        """Whether it waits to go on from its state on disk."""
        return self.kept is not None and self.current is None

    @property
    def config(self) -> Config | None:
        """What the current run got from ConfigMaps and Secrets."""
        return None if self.current is None else self.current.prepared.config

    @property
    def ended_log(self) -> ContainerLog | None:
        """The log for `--previous`: of the run before the current one, or of the last run if none goes on."""
        return self.log if self.current is None and self.record.waiting is not None else self.previous_log

    @property
    def spec(self) -> Obj:
        """The container's spec as the pod has it now."""
        part = "initContainers" if self.record.init else "containers"
        return next((c for c in spec_of(self._context.pod).get(part) or [] if c.get("name") == self.name), {})

    @property
    def memory_bytes(self) -> int:
        """Linear memory in use."""
        thread = self.thread
        return 0 if thread is None else thread.memory_bytes()

    @property
    def cpu_ns(self) -> int:
        """CPU time of the current run, in ns."""
        return 0 if self.thread is None else self.thread.cpu_ns

    def nudge(self) -> None:
        """The pod has changed: a start that waits is tried again."""
        self._nudged.set()
        if self.current is not None:
            self.current.thread.wake()  # its guards may have changed

    def renew(self) -> None:
        """Ends a run whose image the pod no longer names; the next one has the new image, whatever the restart
        policy says. A frozen container is left alone until its thaw: its state may be on the way elsewhere.
        """
        run = self.current
        if run is None or self._stopping or self._renewing or run.thread.frozen or self.record.init:
            return
        if self._definition == self._started_with:
            return
        self._renewing = True
        self._context.event("KillingChanged", container=self.name)
        grace = spec_of(self._context.pod).get("terminationGracePeriodSeconds")
        self._tasks.spawn(self._end_run, run.thread, float(grace or 0))

    @property
    def _definition(self) -> tuple[str, str | None]:
        """The image, and the module that came with the pod."""
        return str(self.spec.get("image", "")), annotation(self._context.pod, NAMES.ann_wasm_base64)

    def refresh(self) -> None:
        """Readiness may differ after a freeze or a thaw."""
        self.renew()
        thread = self.thread
        frozen = thread is not None and thread.frozen and not (thread.ended or thread.starting)
        if frozen != self.record.frozen:
            self.record.frozen = frozen
            self._context.changed()

    async def drain_published(self, within_s: float) -> None:
        """Waits until what the pod published so far is sent or lost, `within_s` at most."""
        await self._context.publisher.drain(within_s)

    def report_ended_call(self) -> None:
        """Records that a drain or a stop has ended an outbound call, as an Event and in the node's log."""
        self._context.event("CallEnded", container=self.name)
        _LOG.warning("%s", text.statuses.call_ended(pod="/".join(self._context.key)))

    def blockers(self) -> list[str]:
        """What keeps the container from moving, beside what its thread and its instance know."""
        named = (annotation(self._context.pod, NAMES.ann_wasm_sha256) or "").lower()
        if self.current is None or not named or named == self.current.digest or not self._only_container:
            return []
        return [text.blockers.digest_differs(running=self.current.digest, named=named)]

    def deliver(self, event: HeldEvent, *, passed_on: bool) -> bool:
        """Takes an event; `passed_on`: from the node where the pod was. While a restore runs, up to 8 wait for it."""
        if self.restoring:
            return self._early.add(event, passed_on=passed_on)
        return self.thread is not None and self.thread.deliver(event)

    def take_late_events(self) -> list[HeldEvent]:
        """Events that the pod has not had and that no snapshot carries, each once: for the node where it goes on."""
        self._gather_late(self.thread)
        late, self._late = self._late, []
        return late

    def _gather_late(self, thread: PodThread | None) -> None:
        if thread is not None and thread.holds(MOVE):
            found = thread.late_events()
            self._late += found[self._passed_on :]
            self._passed_on = len(found)

    @property
    def _only_container(self) -> bool:
        return len(spec_of(self._context.pod).get("containers") or []) == 1

    # --- its life ---

    def start(self) -> None:
        """Begins the container's life."""
        self._task = self._tasks.spawn(self._live, name=f"container {self.name}")

    async def rest(self) -> bool:
        """Gives up the start of a container that `rests`; `start` begins it anew. False if there is none."""
        task = self._task
        if not self.rests or self._stopping or task is None:
            return False
        task.cancel()
        await asyncio.wait([task])
        self.record.run()
        self.record.frozen = True
        self._context.changed()
        return True

    async def run_init(self) -> bool:
        """Runs an init container to its end; whether it ended well."""
        if not self.record.ready:
            self.start()
            assert self._task is not None
            await asyncio.wait([self._task])
        return self.record.ready

    async def stop(self, grace_s: float) -> None:
        """No call begins after this. One that runs may end within the grace period, then it is interrupted."""
        self._stopping = True
        task = self._task
        while task is not None and not task.done():
            run = self.current
            if run is None:
                task.cancel()
            else:
                await self._end_run(run.thread, grace_s)
            await asyncio.wait([task])
        self._late += self._early.take_arrived()

    async def _end_run(self, thread: PodThread, grace_s: float) -> None:
        """Ends a run: first its preStop hook, then the call that runs may return, within the grace period."""
        run = self.current
        if run is None or run.thread is not thread:
            return
        self._health.rest()
        left_s = grace_s
        if not run.pre_stop:
            run.pre_stop = True
            left_s -= await self._health.before_stop(self.spec, thread, grace_s)
        thread.stop()
        if thread.instance.entry_point is None:
            await asyncio.wait([run.ended], timeout=left_s)
        while not run.ended.done():
            thread.interrupt()
            await asyncio.wait([run.ended], timeout=_INTERRUPT_AGAIN_S)
        self._gather_late(thread)

    async def _live(self) -> None:
        if self._starts.loss and self._comes_back:
            await self._wait_for_rescue()
        while True:
            if self._starts.ran and not self._renewing and not await self._wait_before_restart():
                return
            self._renewing = False
            await under_test.wait_for_inputs(lambda: self._stopping)
            exit_ = await self._run_once()
            self._on_end(exit_)
            if self._stopping or exit_.restore_failed:
                return

    @property
    def _comes_back(self) -> bool:
        """Whether the control plane may have a periodic checkpoint of the container."""
        return self._only_container and not self.record.init and saved_every_s(self._context.pod) is not None

    async def _wait_for_rescue(self) -> None:
        """The run was lost with the node's last life. The control plane replaces the pod by one that goes on from its
        latest checkpoint, or by a fresh one. If it does not, the container starts afresh.
        """
        lost = self.record.terminated
        self.record.wait(text.reasons.run_lost(), text.statuses.run_lost())
        self._context.changed()
        await asyncio.sleep(self._limits.rescue_wait_ms / 1000)
        self.record.waiting, self.record.terminated = None, lost
        self._tell_lost(self._starts.loss)

    @property
    def _policy(self) -> str:
        return str(spec_of(self._context.pod).get("restartPolicy") or POLICY_DEFAULT)

    async def _wait_before_restart(self) -> bool:
        """Waits out the back-off; False if the restart policy wants no other run."""
        record = self.record
        ended = record.terminated or record.last_terminated or {}
        if not restarts(self._policy, ended.get("exitCode"), init=record.init):
            # The run may have ended with the node's last life: the API does not show that yet, and the record may
            # say that the container waits for its pod's hardware or init containers.
            if record.terminated is None and ended:
                record.waiting, record.terminated, record.last_terminated = None, ended, None
            self._context.changed()
            return False
        delay_ms = self._backoff.take_ms()
        if delay_ms:
            self._troubles.back_off(delay_ms // 1000)
            await asyncio.sleep(delay_ms / 1000)
        return True

    def _on_end(self, exit_: Exit) -> None:
        run = self._forget_run()
        if run is not None:
            self._backoff.ran(asyncio.get_running_loop().time() - run.started)
        self._starts.ended()
        self.record.end(exit_)
        under_test.note_exit(
            self._context,
            exit_,
            restarts=restarts(self._policy, exit_.code, init=self.record.init),
            is_stopping=self._stopping,
        )
        if exit_.restore_failed:
            self._context.fail()
            self._context.event("RestoreError", container=self.name, cause=exit_.message)
        if self._context.has_ended and not self._stopping:  # the API server may be unreachable
            store_spec(self._context)
        self._context.changed()
        self._context.topics_changed()

    def _forget_run(self) -> Run | None:
        run, self.current = self.current, None
        self._health.stop()
        if run is not None:
            run.prepared.refresher.stop()
            run.prepared.log.close()
            if run.restored and self.restoring:
                self._context.publisher.release(send=False)
        return run

    async def _run_once(self) -> Exit:
        """Starts the container, as often as it takes, and returns how the run ended."""
        retry_ms = self._limits.pod_image_retry_ms
        while not self._stopping:
            self._nudged.clear()
            refused = False
            try:
                run = await self._start()
                await self._serve(run)
                return await self._exit_of(run)
            except RestoreFailed as failed:
                if self.kept is None:
                    return Exits(self._limits).restore(str(failed), failed.cause_name)
                if await self._starts.forget_kept():
                    return self._lost(str(failed))
                continue
            except Trap as trap:
                if self.kept is not None and await self._starts.forget_kept():
                    return self._lost(trap.message)
                exits = Exits(self._limits, self._limits.pod_call_timeout_ms)
                name = text.causes.node_limit() if trap.is_stack_overflow else ""
                if self.restoring:
                    return exits.restore(trap.message, name)
                return await self._end_of_start(exits.trapped(trap))
            except NotOurs:
                _LOG.info("pod %s/%s is no longer bound to this node", *self._context.key)
            except Exception as error:
                refused = self._troubles.show(error)
            finally:
                release_outputs(self._context, self.name)
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(retry_ms / 1000):
                    await self._nudged.wait()
            # What is missing may appear at any time; what is refused stays so until the pod changes.
            if refused:
                retry_ms = min(retry_ms * 2, self._limits.pod_backoff_max_ms)
        return Exits(self._limits).stopped()

    async def _exit_of(self, run: Run) -> Exit:
        """Waits for the run's end. A pod that has moved away says its last words elsewhere."""
        exit_ = self._health.judged(await run.ended)
        if exit_.restore_failed and self.kept is not None and await self._starts.forget_kept():
            return self._lost(exit_.message)
        if run.thread.holds(MOVE):
            return exit_
        return await with_last_words(
            exit_, self.spec, run.prepared.log, run.prepared.last_words, self._limits
        )

    async def _end_of_start(self, exit_: Exit) -> Exit:
        """The module's start function has trapped. That counts as a run, so it has a log."""
        log = self._starts.log
        assert log is not None
        log.container_id = self.record.container_id
        self.previous_log, self.log = self.log or self.previous_log, log
        with contextlib.closing(log):
            return await with_last_words(exit_, self.spec, log, None, self._limits)

    def _lost(self, cause: str) -> Exit:
        """The kept state cannot be used: the restart policy decides what follows."""
        self._tell_lost(cause)
        return Exits(self._limits).lost()

    def _tell_lost(self, cause: str) -> None:
        """A built-in driver keeps what matters as saved state, so its memory is no loss."""
        if self.spec.get("image", "").startswith(NAMES.image_driver):
            return
        self._context.event(
            "StateLostForGood" if self._policy == "Never" else "StateLost", container=self.name, cause=cause
        )

    # --- a start ---

    async def _start(self) -> Run:
        """Starts a thread for a run that is ready to begin."""
        self._started_with = self._definition
        self.record.image = self._started_with[0]
        prepared, count = await self._starts.prepare()
        return self._begin(prepared, count)

    def _begin(self, prepared: Prepared, count: int) -> Run:
        loop = asyncio.get_running_loop()
        begun: asyncio.Future[None] = loop.create_future()
        ended: asyncio.Future[Exit] = loop.create_future()
        thread = PodThread(
            prepared.instance,
            prepared.settings,
            self._limits,
            loop=loop,
            threads=self._node.threads,
            on_begun=lambda: None if begun.done() else begun.set_result(None),
            on_exit=lambda exit_: None if ended.done() else ended.set_result(exit_),
            may_call=self._context.may_call,
        )
        if isinstance(sockets := prepared.services.sockets, SocketTable):
            sockets.on_ready = thread._tick_early
            thread._socket_requests = sockets.requests
        self.takes_requests = thread._takes_requests
        self.previous_log, self.log = self.log or self.previous_log, prepared.log
        self.log.container_id = id_of_run(self._context.uid, self.name, count)
        saved = prepared.saved_log
        if saved.previous_end is not None:
            self.previous_log = ContainerLog(self._limits)
            self.previous_log.take_over(saved.previous)
            self.previous_log.close()
        run = Run(thread, prepared, count, begun, ended)
        self.current, self._passed_on = run, 0
        if run.restored:  # it gets its name when it serves
            self._context.publisher.hold()
        else:
            self.record.name_run(self._context.uid, run.digest, count)
        thread.start()
        run.prepared.refresher.on_change = thread.wake
        run.prepared.refresher.start()
        if self._nudged.is_set():  # during the start
            run.prepared.refresher.refresh_now()
        return run

    async def _serve(self, run: Run) -> None:
        """Returns when the run takes calls, or has ended before that. Raises NotOurs if the pod is somebody else's."""
        if not await run.begins():
            return
        if run.restored and await self._came_too_late(run):
            return
        self._health.begin(self.spec, run.thread, restored=run.restored)
        self._record_run(run)
        self.answered.clear()
        try:
            if run.restored:
                await self._starts.admit(run)
            self._on_served(run)
        except Exception:
            if not run.ended.done():  # else it was stopped meanwhile
                await self._drop(run)
                raise
        finally:
            self.answered.set()

    async def _came_too_late(self, run: Run) -> bool:
        """Whether the node saves its pods to stop; returns when the run has ended then. Nobody would save a pod that
        starts now, and its state is safe where it comes from.
        """
        if not self._node.is_stopping():
            return False
        await asyncio.wait([run.ended])
        return True

    def _record_run(self, run: Run) -> None:
        self.record.name_run(self._context.uid, run.digest, run.count)
        self.record.last_terminated = run.prepared.saved_log.previous_end or self.record.last_terminated
        self.record.run()
        self.record.frozen = False

    async def _drop(self, run: Run) -> None:
        """Ends a run that has served nobody: another copy has the pod's state."""
        await self._end_run(run.thread, 0.0)
        self._forget_run()
        self.log = None
        self.record.renew()
        self.record.wait(text.reasons.container_creating())

    def _on_served(self, run: Run) -> None:
        if (kept := self.kept) is not None:
            node = self._node.node_name
            self._context.event("RestoredFromDisk", container=self.name, node=node, age=kept.age)
        self._starts.served()
        if run.restored:
            self._context.publisher.release(send=True)
            run.thread.serve(self._early.take())
        self._health.go_on()
        self.refresh()
        self._context.changed()
        self._context.topics_changed()
        self._context.started(self.name, self.record.image, run.prepared.module)

    # --- a kept copy whose pod came back ---

    def become(self) -> None:
        """The copy is another pod's from now on, which has not started yet."""
        self._starts.become()
        self._passed_on = 0
        if self.thread is not None:
            self.thread.may_call = self._context.may_call

    async def come_back(self) -> bool:
        """Writes that the pod goes on here; who holds the copy thaws it then. False: it is somebody else's again."""
        run = self.current
        if run is None or run.ended.done():
            return False
        if await self._came_too_late(run):
            return False
        self._record_run(run)
        self.answered.clear()
        try:
            await self._starts.admit(run)
        except NotOurs:
            self.record.renew()
            self.record.frozen = True
            return False
        finally:
            self.answered.set()
        return True
