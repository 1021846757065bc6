"""The fixture `project`: the steps of a test file as methods, and the record of the test as values."""

import sys
from collections.abc import Callable, Sequence
from datetime import timedelta
from pathlib import Path
from typing import Any, NamedTuple

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.mqtt_filters import is_filter
from kube32.model.devices import readings_of
from kube32.operations.board.pin_conditions import FULL_DUTY, PinCondition, driven_duty
from kube32.pytest.case import Case
from kube32.pytest.until import Until
from kube32.testing import step as test_step
from kube32.testing import written
from kube32.testing.conditions import length_ms
from kube32.testing.history.log import STEP
from kube32.testing.history.pins import TESTED, Pin
from kube32.testing.not_yet import NotYet
from kube32.testing.parts import Part, attached
from kube32.testing.rig.workload import Response
from kube32.testing.session import Session
from kube32.testing.step import Step
from kube32.testing.steps.attach import Attach, Detach
from kube32.testing.steps.mqtt import NO_BROKER

type Duration = str | float | timedelta
"""A text such as "1h30m", or a number of seconds."""

_PACKAGE = str(Path(__file__).parent)


class PinChange(NamedTuple):
    """`time` is as Project.now, and `level` as Project.pin."""

    time: float
    level: float


class LogLine(NamedTuple):
    """`time` is as Project.now."""

    time: float
    pod: str
    text: str


class MqttMessage(NamedTuple):
    """`time` is as Project.now."""

    time: float
    topic: str
    payload: bytes

    @property
    def text(self) -> str:
        """The payload as UTF-8."""
        return self.payload.decode()


class Project:
    """A project in a cluster of its own. Time passes only during a call, so the clock stands at a breakpoint.

    The calls that a test file's `setup` accepts, such as `set` and `clock`, take effect before the deployment as long
    as no other call has come before them. A step that fails raises StepFailed, and a wrong argument ValueError.
    """

    def __init__(self, case: Case) -> None:
        self._case = case

    def deploy(self) -> None:
        """Deploys the project now. Otherwise the first call that needs it does."""
        __tracebackhide__ = True
        _ = self._case.session

    def step(self, word: str | None = None, /, **value: Any) -> None:
        """Runs any step of a test file, as in `step("migrate")` or `step(pulse={"pin": 4, "count": 10})`."""
        __tracebackhide__ = True
        given = {name.replace("_", "-"): each for name, each in value.items()}
        self._take(given if word is None else {word: None} | given)

    def set(self, target: str, /, **values: float | bool | str) -> None:
        """Sets what a Device or a part measures, as in `set("air", temperature_c=21.5)`."""
        __tracebackhide__ = True
        self._take({"set": {target: values}})

    def plug(self, part: str) -> None:
        """Connects the part of a Device, or a simulated part."""
        __tracebackhide__ = True
        self._take({"plug": part})

    def unplug(self, part: str) -> None:
        """Disconnects the part of a Device, or a simulated part."""
        __tracebackhide__ = True
        self._take({"unplug": part})

    def attach[P: Part](self, part: P) -> P:
        """Connects a part that is written in Python, and returns it. It stays attached through restarts."""
        __tracebackhide__ = True
        self._case.take(Step(f"attach {_title_of(part)}", Attach(part), _caller()))
        return part

    def detach(self, part: Part) -> None:
        """Disconnects a part that `attach` has connected."""
        __tracebackhide__ = True
        self._case.take(Step(f"detach {_title_of(part)}", Detach(part), _caller()))

    def drive(self, pin: int, level: str) -> None:
        """Drives an input "low" or "high", or leaves it "open"."""
        __tracebackhide__ = True
        self._take({"pin": {pin: level}})

    def click(self, button: str | int) -> None:
        """Presses and releases a button Device, or pulls a GPIO low for 0.3 s."""
        __tracebackhide__ = True
        self._take({"click": button})

    def device(self, command: str) -> None:
        """Operates a Device, as in `device("valve on for 5s")`."""
        __tracebackhide__ = True
        self._take({"device": command})

    def clock(self, time: str) -> None:
        """Sets the wall clock, as in `clock("2027-06-02 05:59")`."""
        __tracebackhide__ = True
        self._take({"clock": time})

    def request(self, path: str = "/", **fields: Any) -> Response:
        """Sends the program a request with the fields of that step. It expects the `status` 200 by default."""
        __tracebackhide__ = True
        response = self._take({"request": {"path": path, **fields}})
        assert isinstance(response, Response)
        return response

    def publish(self, topic: str, payload: str | bytes = "", *, retain: bool = False) -> None:
        """Sends an MQTT message through the test's broker. It fails if nothing subscribes to the topic."""
        __tracebackhide__ = True
        if not isinstance(payload, str | bytes | bytearray):
            raise ValueError(f"a payload is text or bytes, and no {type(payload).__name__}; see json.dumps")
        written_as = "hex" if isinstance(payload, bytes | bytearray) else "text"
        self._take({"mqtt": {"topic": topic, "payload": payload, "format": written_as, "retain": retain}})

    def restart(self) -> None:
        """Stops the nodes gracefully, and starts them again."""
        __tracebackhide__ = True
        self._take("restart")

    def power_cut(self, length: Duration | None = None) -> None:
        """Cuts the power, and returns when the project runs again."""
        __tracebackhide__ = True
        self._take({"power-cut": None if length is None else written.duration(length)})

    def advance(self, length: Duration) -> None:
        """Lets time pass."""
        __tracebackhide__ = True
        self._take({"advance": written.duration(length)})

    def stays(self, length: Duration, /, **condition: str) -> None:
        """Lets time pass, and checks a `pin` or a `reading` throughout, as in `stays("6h", pin="15=low")`."""
        __tracebackhide__ = True
        self._take({"stays": {**condition, "for": written.duration(length)}})

    def wait(
        self,
        until: Callable[[], object] | None = None,
        /,
        *,
        within: Duration | None = None,
        **condition: Any,
    ) -> None:
        """Waits until a function returns true, or for a condition of that step, as in `wait(pin="15=high")`."""
        __tracebackhide__ = True
        deadline = {} if within is None else {"within": written.duration(within)}
        if until is None:
            self._take({"wait": condition | deadline})
            return
        if condition or not callable(until):
            raise ValueError(
                'wait takes either a function, such as a lambda, or a condition, such as pin="15=high"'
            )
        text = deadline.get("within", "")
        action = Until(until, self._case.bridge, within_ms=_length_ms(text, "within") if text else 0)
        self._case.take(Step(f"wait for a function{text and f' within {text}'}", action, _caller()))

    def every(self, period: Duration, model: Callable[[float], object]) -> None:
        """Calls `model` after each period from now on, with the period's seconds. It can read pins and give inputs."""
        __tracebackhide__ = True
        period_ms, bridge = _length_ms(written.duration(period), "the period"), self._case.bridge
        if bridge.depth or not callable(model):
            raise ValueError(
                "every takes a function, and cannot be called by one that `every` or `wait` calls"
            )

        async def add(session: Session) -> None:
            async with session.rig.models.lock:
                session.rig.models.add(period_ms, lambda: bridge.call_back(lambda: model(period_ms / 1000)))

        self._case.call(add)

    @property
    def now(self) -> float:
        """The seconds of the test's time, which begins just before the deployment."""
        return self._case.session.rig.time.test_ms / 1000

    def pin(self, number: int) -> float:
        """Returns what the project drives: 1 for high, a duty in between, and 0 for low or open."""
        __tracebackhide__ = True
        rig = self._case.session.rig
        self._note_pin(number)
        if rig.time.is_virtual:
            rig.record.update()
            return _level_of(rig.record.pins.duty_of(Pin(TESTED, number)))

        async def read(_: Session) -> int | None:
            return driven_duty(PinCondition(number, "open").state_in(await rig.board.state()))

        return _level_of(self._case.call(read))

    def changes(self, number: int) -> list[PinChange]:
        """Returns each change of `pin(number)` so far."""
        __tracebackhide__ = True
        record = self._case.session.rig.record
        self._note_pin(number)
        self._case.not_on_cable[:1] = [
            "`changes` needs a record of the whole test, which a board does not keep"
        ]
        record.update()
        found: list[PinChange] = []
        for change in record.pins.changes.get(Pin(TESTED, number), ()):
            if _level_of(change.duty) != (found[-1].level if found else 0):
                found.append(PinChange(change.at_ms / 1000, _level_of(change.duty)))
        return found

    def readings(self, device: str) -> dict[str, Any]:
        """Returns the present readings of a Device, or {} while it has none."""
        __tracebackhide__ = True
        rig = self._case.session.rig
        if device not in rig.specs:
            raise ValueError(f"{device!r} is no Device; the project has {', '.join(rig.specs) or 'none'}")

        async def read(_: Session) -> dict[str, Any]:
            try:
                return readings_of(await rig.devices.report(device))
            except NotYet:
                return {}

        return self._case.call(read)

    @property
    def log(self) -> Sequence[LogLine]:
        """All lines that the program, the rules and the Python drivers have logged."""
        rig = self._case.session.rig
        if not rig.time.is_virtual:
            self._case.call(lambda _: rig.monitor.poll())
        lines = (
            row for row in rig.record.log.lines if row[0] != STEP and rig.logs.includes_or_is_rules(row[0])
        )
        return [
            LogLine(rig.time.test_ms_of(line.unix_us / 1e6) / 1000, pod, line.text) for pod, line in lines
        ]

    def messages(self, topic_filter: str = "#") -> list[MqttMessage]:
        """Returns all MQTT messages that the project has published on the matching topics. It consumes none."""
        __tracebackhide__ = True
        if not (isinstance(topic_filter, str) and is_filter(topic_filter)):
            raise ValueError(f'{topic_filter!r} is no topic filter, such as "brew/status" or "brew/#"')
        rig = self._case.session.rig
        if not self._case.is_worker and NO_BROKER not in self._case.not_on_cable:
            self._case.not_on_cable.append(NO_BROKER)
        if not rig.mqtt.follows(topic_filter):
            self._case.call(lambda _: rig.mqtt.start([topic_filter]))
        found = rig.record.messages.on(topic_filter)
        return [MqttMessage(message.at_ms / 1000, message.topic, message.payload) for message in found]

    def _take(self, data: written.Data) -> object:
        __tracebackhide__ = True
        try:
            step = test_step.from_data(data, _caller(), self._case.file.project)
        except UserError as error:
            raise ValueError(error.message) from None
        return self._case.take(step)

    def _note_pin(self, number: int) -> None:
        __tracebackhide__ = True
        if type(number) is not int:
            raise ValueError(f"a pin is a GPIO number, such as 15, and not {number!r}")
        if number not in self._case.asked_pins:
            self._case.asked_pins[number] = Path(str(_caller())).name


def _caller() -> Place:
    """Returns the line of the test that has called."""
    frame = sys._getframe(1)
    while frame.f_back and frame.f_code.co_filename.startswith(_PACKAGE):
        frame = frame.f_back
    return Place(Path(frame.f_code.co_filename), frame.f_lineno)


def _title_of(part: Part) -> str:
    __tracebackhide__ = True
    try:
        attached.check(part)
    except UserError as error:
        raise ValueError(error.message) from None
    return part._title


def _length_ms(text: str, what: str) -> int:
    __tracebackhide__ = True
    try:
        return length_ms(written.node_of(text, Place()), what)
    except UserError as error:
        raise ValueError(error.message) from None


def _level_of(duty: int | None) -> float:
    return (duty or 0) / FULL_DUTY
