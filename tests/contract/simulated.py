"""The simulator behind the commands of a k32core session: the same lines, the same answers.

Calls wait for real here, so that no command goes on with one: Services answer at once, with what `answer` was given.
"""

from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from pathlib import Path

from kube32.contract import ABI, LIMITS
from kube32.formats.k32s import HeldEvent, encode
from kube32.formats.wasm_module import ModuleRefused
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
    PodExit,
    Trap,
)
from tests.contract.firmware import plain, word

SPACE = "default"


@dataclass
class Simulated:
    """A session. `place` is an empty folder, the pod's claim."""

    engine: Engine
    place: Path
    hub: ChannelHub = field(default_factory=lambda: ChannelHub(LIMITS))
    clock: PodClock = field(default_factory=PodClock)
    env: dict[str, str] = field(default_factory=dict)
    told: list[str] = field(default_factory=list)
    answer: tuple[int, bytes] = (ABI.errors["K32_ERR_TIMEOUT"], b"")
    events: list[HeldEvent] = field(default_factory=list)
    unix_ms: int = 0
    started: Instance | None = None
    wall_ms: int = 0

    def play(self, lines: list[str]) -> list[str]:
        """The answers to some commands. The pod is closed at the end."""
        try:
            return [self.command(line) for line in lines]
        finally:
            if self.started is not None:
                self.started.close()

    def command(self, line: str) -> str:
        """The answer to one command."""
        name, *words = line.split(" ")
        commands: dict[str, Callable[..., str]] = {
            "module": self._module,
            "begin": lambda: self._called(self.pod.begin),
            "tick": lambda: self._called(self.pod.tick),
            "event": lambda topic, data: self._called(
                lambda: self.pod.event(HeldEvent(plain(topic).decode(), plain(data)))
            ),
            "run": lambda: f"exit {self.pod.run()}",
            "call": self._call,
            "request": self._request,
            "message": lambda name, data: (
                "ok" if self.hub.feed(SPACE, plain(name).decode(), plain(data)) else "full"
            ),
            "said": lambda: " ".join(["said", *self._said()]),
            "time": self._time,
            "unix": self._unix,
            "env": self._env,
            "arg": self._arg,
            "put": self._put,
            "file": self._file,
            "capture": self._capture,
            "restore": self._restore,
            "blockers": lambda: " ".join(["blockers", *(f"[{b}]" for b in self.pod.blockers())]),
        }
        try:
            return commands[name](*words)
        except PodExit as end:
            return f"exit {end.code}"
        except Trap as trap:
            return f"trap {trap.message}"

    @property
    def pod(self) -> Instance:
        """The instance of the last module."""
        assert self.started is not None
        return self.started

    def _module(self, path: str, *options: str) -> str:
        chosen = dict(option.partition("=")[::2] for option in options)
        grants = chosen.get("grants", "")
        self.clock.freeze()
        self.clock.set(0)
        services = HostServices(
            log=lambda line: self.told.append(f"log {word(line.encode(errors='surrogateescape'))}"),
            clock=self.clock,
            unix_ms=lambda: self.wall_ms,
            env=self.env,
            channels=self.hub.attach(SPACE),
            files=FileTable(LIMITS, [Mount("/data", self.place, read_only=False, claim=True)]),
            publish=self._publish,
            grants=frozenset(ABI.grants if grants == "all" else filter(None, grants.split(","))),
            call_service=self._service,
        )
        if self.started is not None:
            self.started.close()
        try:
            self.started = Instance.start(
                self.engine.load(Path(plain(path).decode()).read_bytes()),
                limits=LIMITS,
                memory_limit=int(chosen["memory"]) if "memory" in chosen else None,
                services=services,
                restore="restore" in chosen,
            )
        except ModuleRefused as refusal:
            return f"refused {refusal.cause}"
        except Trap as trap:
            return f"trap {trap.message}"
        return "ok"

    def _publish(self, topic: str, payload: bytes) -> int:
        self.told.append(f"publish {word(topic)} {word(payload)}")
        return 0

    def _service(self, _call: ServiceCall) -> "Future[tuple[int, bytes]]":
        done: Future[tuple[int, bytes]] = Future()
        done.set_result(self.answer)
        return done

    def _called(self, call: Callable[[], int | None]) -> str:
        """The answer to a call whose result, if there is one, is the time until the next."""
        try:
            result = call()
        except NotStarted as reason:
            return f"refused {reason}"
        except Trap as trap:
            return f"trap {trap.message}"
        return "ok" if result is None else f"ok {result}"

    def _call(self, export: str, *arguments: str) -> str:
        try:
            result = self.pod.call(export, *(int(a.split(":")[1], 16) for a in arguments), timeout_ms=3000)
        except Trap as trap:
            return f"trap {trap.message}"
        return "values" if result is None else f"values i32:{result & 0xFFFFFFFF:08x}"

    def _request(self, method: str, target: str, body: str, *headers: str) -> str:
        pairs = [header.partition("=")[::2] for header in headers]
        sent = [(plain(name).decode(), plain(value).decode()) for name, value in pairs]
        call = HttpCall(method, plain(target).decode(), sent, plain(body))
        trapped = []
        try:
            self.pod.handle(call)
        except Trap as trap:
            trapped = [f"trap {trap.message}"]
        shown = [f"{word(name)}={word(value)}" for name, value in call.response_headers]
        status = int(call.response_status)
        return " ".join(["response", str(status), word(bytes(call.response_body)), *shown, *trapped])

    def _said(self) -> list[str]:
        told, self.told = self.told, []
        return told

    def _time(self, ms: str) -> str:
        self.clock.set(int(ms))
        return "ok"

    def _unix(self, ms: str) -> str:
        self.wall_ms = int(ms)
        return "ok"

    def _env(self, name: str, value: str) -> str:
        self.env[plain(name).decode()] = plain(value).decode()
        return "ok"

    def _arg(self, argument: str) -> str:
        self.pod.services.args.append(plain(argument).decode())
        return "ok"

    def _put(self, path: str, data: str) -> str:
        place = self.place / plain(path).decode()
        if path.endswith("/"):
            place.mkdir(parents=True)
        else:
            place.parent.mkdir(parents=True, exist_ok=True)
            place.write_bytes(plain(data))
        return "ok"

    def _file(self, path: str) -> str:
        place = self.place / plain(path).decode()
        return f"file {word(place.read_bytes())}" if place.is_file() else "none"

    def _capture(self, path: str) -> str:
        blockers = self.pod.blockers()
        if blockers:
            return "refused " + "; ".join(blockers)
        data = bytes(encode(self.pod.capture(self.unix_ms, self.events)))
        Path(plain(path).decode()).write_bytes(data)
        return f"ok {data[-32:].hex()}"

    def _restore(self, path: str) -> str:
        reader = self.pod.restorer()
        reader.feed(Path(plain(path).decode()).read_bytes())
        snapshot = reader.finish()
        self.pod.apply(snapshot)
        self.events, self.unix_ms = snapshot.events, snapshot.unix_time_ms
        return "ok"
