"""The simulator's side of the ladder: pods on wasmtime, on a node where time stands and Services answer as told."""

from concurrent.futures import Future
from dataclasses import dataclass, field
from pathlib import Path

from kube32.contract import LIMITS
from kube32.formats.k32s import HeldEvent, encode
from kube32.net.service_call import ServiceCall
from kube32.wasm import (
    ChannelHub,
    Engine,
    FileTable,
    HostServices,
    HttpCall,
    Instance,
    Mount,
    NotStarted,
    PodClock,
    Trap,
)
from tests.contract.ladder.steps import MOVE, Ask, Outcome, Rung, Step


@dataclass
class EngineSide:
    """Plays steps on an engine."""

    engine: Engine
    name: str = "wasmtime"

    def play(
        self, rung: Rung, module: Path, steps: list[Step], claim: Path, state: bytes | None
    ) -> list[Outcome]:
        """What comes of the steps, which begin with a start or, with `state`, with a move."""
        pod = _Pod(rung, claim)
        pod.instance = Instance.start(
            self.engine.load(module.read_bytes()),
            limits=LIMITS,
            memory_limit=rung.memory,
            services=pod.services(),
            restore=state is not None,
        )
        try:
            if state is not None:
                reader = pod.instance.restorer()
                reader.feed(state)
                pod.instance.apply(reader.finish())
            return [pod.take(step) for step in steps]
        finally:
            pod.instance.close()


@dataclass
class _Pod:
    rung: Rung
    claim: Path
    clock: PodClock = field(default_factory=PodClock)
    tells: list[str] = field(default_factory=list)
    asks: list[Ask] = field(default_factory=list)
    instance: Instance = field(init=False)

    def services(self) -> HostServices:
        """The node of this pod."""
        self.clock.freeze()
        self.clock.set(0)
        claim = Mount("/data", self.claim, read_only=False, claim=True)
        mounts = [] if self.rung.files is None else [claim]
        return HostServices(
            log=lambda line: self.tells.append(f"log {line}"),
            clock=self.clock,
            unix_ms=lambda: 0,
            env=self.rung.env,
            channels=ChannelHub(LIMITS).attach("default"),
            files=FileTable(LIMITS, mounts),
            publish=self._publish,
            grants=self.rung.grants,
            call_service=self._answer,
        )

    def take(self, step: Step) -> Outcome:
        """Does what the step says."""
        self.tells.clear()
        self.asks = list(step.asks)
        word, _, rest = step.call.partition(" ")
        gives, shows = "", ()
        if word in ("start", MOVE):
            gives = self._begin()
        elif word == "clock":
            self.clock.set(int(rest))
        elif word == "event":
            self.instance.event(HeldEvent(rest, step.body))
        elif word == "tick":
            gives = "" if self.instance.tick() is None else "again"
        else:
            gives, shows = self._request(word, rest, step)
        assert not self.asks, f"{step.call}: not asked: {self.asks}"
        return Outcome(gives, shows, tuple(self.tells), self._state())

    def _begin(self) -> str:
        try:
            self.instance.begin()
        except NotStarted as reason:
            return str(reason)
        return ""

    def _request(self, method: str, target: str, step: Step) -> tuple[str, tuple[str, ...]]:
        headers = [tuple(line.split(": ")) for line in step.headers]
        request = HttpCall(method, target, headers=headers, body=step.body)
        trapped = ""
        try:
            self.instance.handle(request)
        except Trap:
            trapped = "trap "
        body = bytes(request.response_body).decode("latin-1")
        shows = tuple(f"{name}: {value}" for name, value in request.response_headers)
        return f"{trapped}{int(request.response_status)} {body}", shows

    def _publish(self, topic: str, payload: bytes) -> int:
        self.tells.append(f"publish {topic} {payload.decode('latin-1')}")
        return 0

    def _answer(self, call: ServiceCall) -> Future[tuple[int, bytes]]:
        expected = self.asks.pop(0)
        assert (f"{call.method} {call.url}", call.body) == (expected.request, expected.body)
        answer: Future[tuple[int, bytes]] = Future()
        answer.set_result((expected.status, expected.answer))
        return answer

    def _state(self) -> bytes | str:
        blockers = self.instance.blockers()
        return "; ".join(blockers) if blockers else bytes(encode(self.instance.capture(0, [])))
