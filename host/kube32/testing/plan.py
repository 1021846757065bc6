"""Reads and validates test.yaml (docs/reference/testing.md)."""

import re
import reprlib
from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from pathlib import Path
from urllib.parse import quote

import yaml

from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError, about_file
from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.formats.duration import duration_us
from kube32.formats.spelling import quoted, suggestion
from kube32.formats.text_files import TextError
from kube32.formats.user_files import file_at
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.operations.board import actions
from kube32.operations.board.inputs import BOOLEANS
from kube32.project import secrets as project_secrets
from kube32.project.files import DEVICES, MANIFEST, RULES
from kube32.project.source import Project
from kube32.testing import (
    device_steps,
    mock_calls,
    never,
    peers,
    screenshots,
    signals,
    socket_steps,
    time_steps,
    world,
)
from kube32.testing import neighbors as testing_neighbors
from kube32.testing.device_steps import Click, Expect, Operate
from kube32.testing.mock_calls import ExpectedCall
from kube32.testing.never import Never
from kube32.testing.socket_steps import PeerScript, PeerUse, Send
from kube32.testing.time_steps import Advance
from kube32.testing.world import Clock, Mock

FILE = "test.yaml"
FOLDER = "tests"
"""The folder of a project's further test files."""
FILE_BYTES = 1 << 20
_URL_CHARACTERS = "/?&=%:@!$'()*+,;"
STOP, START = "stop-control-plane", "start-control-plane"
SIMULATOR_ONLY = "simulator-only"
FAIL, CALL = "fail", "call"
FIELDS = (
    "steps",
    "setup",
    "never",
    "hardware",
    "timeout",
    "strict",
    "worker",
    "secrets",
    "unmocked",
    "projects",
)
_POD_HEADERS = ("Content-Type", "X-Request-Id")  # the API server's proxy removes Cookie


@dataclass(frozen=True, slots=True)
class Request:
    """An HTTP request to the pod, and the expected response."""

    path: str
    method: str = "GET"
    headers: tuple[tuple[str, str], ...] = ()
    body: bytes | None = None
    status: int = 200
    contains: tuple[str, ...] = ()
    eventually: bool = False
    compare: bool = True

    @property
    def awaits_failure(self) -> bool:
        """Whether it also expects the exceptions of the step before it."""
        return self.eventually and self.status >= HTTPStatus.INTERNAL_SERVER_ERROR


@dataclass(frozen=True, slots=True)
class Input:
    """An action on the board. One that `is_wiring` is repeated after a restart, which resets the simulated parts."""

    apply: Callable[[RemoteBoard], Awaitable[None]]
    is_wiring: bool = True
    plugs: bool = False
    part: str = ""
    """What it plugs in or unplugs, which may be the name of a Device."""
    port: int = 0
    disconnects: bool = False
    every_s: float = 0
    """These three are as in peers.Exchange."""
    connects: bool = False
    """Whether it connects a part otherwise than by a `plug` step."""
    pins: tuple[int, ...] = ()
    """The GPIOs whose level it sets."""


@dataclass(frozen=True, slots=True)
class Measure:
    """The values that each part, input or Device is to measure."""

    targets: dict[str, dict[str, str]]


@dataclass(frozen=True, slots=True)
class Wait:
    """Waits for text, a pin level, an LED color, a log line, an exception or an exit."""

    kind: str
    value: str


@dataclass(frozen=True, slots=True)
class Screenshot:
    """Saves the screen as `name`. `expected` is the content of the reference image, if there is one."""

    name: str
    expected: bytes | None
    compare: bool


@dataclass(frozen=True, slots=True)
class Disruption:
    """One of _DISRUPTIONS. A power cut lasts for `outage_ms`, and then until the nodes have started."""

    kind: str
    outage_ms: int = 0


@dataclass(frozen=True, slots=True)
class Sleep:
    """Lets time pass, after the action on the board that `after` starts."""

    seconds: float
    after: Input | None = None


Action = (
    Request
    | Input
    | Measure
    | Wait
    | Screenshot
    | Disruption
    | Sleep
    | Advance
    | Click
    | Operate
    | Expect
    | Clock
    | Mock
    | ExpectedCall
    | PeerScript
    | PeerUse
    | Send
)


@dataclass(frozen=True, slots=True)
class Step:
    """`summary` is its kind and its main value."""

    summary: str
    action: Action
    place: Place
    is_simulator_only: bool = False
    """Whether a physical board leaves it out."""
    within_ms: int = 0
    """The deadline of a `wait`, or 0 for the test's timeout."""

    @property
    def virtual_ms(self) -> int:
        """The time that it may take, if it makes the test run in virtual time, and otherwise 0."""
        match self.action:
            case Advance(length_ms) | Disruption(_, length_ms):
                return length_ms
        return self.within_ms

    @property
    def title(self) -> str:
        """Its name in a report."""
        return f"{Path(str(self.place)).name} {self.summary}"

    def error(self, problem: str) -> UserError:
        """For a step that cannot apply."""
        return self.place.error(f"{self.summary}: {problem}")


@dataclass(frozen=True, slots=True)
class Plan:
    """`setup` runs before the pod is deployed. `timeout_s` applies to each step.

    `hardware` is "" if the file names none.
    """

    hardware: str
    timeout_s: float
    setup: list[Step]
    steps: list[Step]
    strict: bool = True
    is_worker: bool = False
    secrets: dict[str, str] | None = field(default_factory=dict, repr=False)
    """They replace the secrets.yaml of every project in the test. With None, the test reads those files."""
    unmocked: str = FAIL
    """FAIL or CALL, for a call of a host without a mock."""
    neighbors: tuple[testing_neighbors.Neighbor, ...] = ()
    never: tuple[Never, ...] = ()

    @property
    def has_virtual_time(self) -> bool:
        return bool(self.never) or any(step.virtual_ms for step in self.steps)

    def first(self, matches: Callable[[Action], bool]) -> Step | None:
        """The first step, also of `setup`, whose action matches."""
        return next((step for step in (*self.setup, *self.steps) if matches(step.action)), None)


def project_of(file: Path) -> Path:
    """Returns the folder of a test file's project, to which the paths in that file are relative."""
    folder = file.parent
    if folder.resolve().name != FOLDER or any(
        (folder / name).exists() for name in (DEVICES, RULES, MANIFEST)
    ):
        return folder
    above = Project(folder.parent if folder.name == FOLDER else folder / "..")
    is_project = above.has_devices or above.is_python or above.is_compiled or above.uses(MANIFEST)
    return above.folder if is_project else folder


def is_step(node: yaml.Node) -> bool:
    """Whether an item of a list begins like a step."""
    first = node.value[0][0] if isinstance(node, yaml.MappingNode) and node.value else node
    return isinstance(first, yaml.ScalarNode) and first.value in (*_READERS, *_DISRUPTIONS)


def read(file: Path, errors: Errors = FIRST_ERROR) -> Plan:
    """It leaves out the faulty steps. Raises UserError."""
    with about_file(file):
        is_missing = not file.exists()
    if is_missing:
        raise UserError(
            f"{file} does not exist. Create it with a list of steps, such as: steps: [sleep: 1s, power-cut]"
        )
    text = file_at(file).read_yaml(FILE_BYTES)
    if (root := fields.only(fields.documents(text, file))) is None:
        raise TextError("the file is empty; it needs a list named steps", 1, file)
    return _plan(root, text, file, errors)


def _plan(root: yaml.Node, text: str, file: Path, errors: Errors) -> Plan:
    given = fields.mapping(root, file.name, FIELDS, errors=errors)
    if "steps" not in given:
        raise error_at(root, 'the field "steps" is missing')
    plan = Plan(
        fields.text(given["hardware"], "hardware") if "hardware" in given else "",
        fields.number(given["timeout"], "timeout", 0.1, 3600) if "timeout" in given else 30,
        _steps(given["setup"], "setup", file, errors) if "setup" in given else [],
        _steps(given["steps"], "steps", file, errors),
        fields.flag(given.get("strict"), "strict", True),
        fields.flag(given.get("worker"), "worker", False),
        _own_secrets(given["secrets"], text) if "secrets" in given else {},
        fields.choice(given["unmocked"], "unmocked", (FAIL, CALL)) if "unmocked" in given else FAIL,
        testing_neighbors.read(given["projects"], file, project_of(file)) if "projects" in given else (),
        never.read(given["never"], file, errors) if "never" in given else (),
    )
    if plan.has_virtual_time and plan.unmocked == CALL:
        raise error_at(
            given["unmocked"],
            "a real host does not follow the clock of advance and stays, which never, within and a power-cut with a "
            "length use too; mock it, or use sleep and wait instead",
        )
    return plan


def _own_secrets(node: yaml.Node, text: str) -> dict[str, str] | None:
    if isinstance(node, yaml.ScalarNode) and node.value == project_secrets.FILE:
        return None
    if not isinstance(node, yaml.MappingNode):
        raise error_at(
            node,
            f"secrets must be a mapping such as {{TOKEN: 'a'}}, or {project_secrets.FILE} for the real ones",
        )
    return project_secrets.values_of(node.value, text)


def _steps(node: yaml.Node, section: str, file: Path, errors: Errors) -> list[Step]:
    if not isinstance(node, yaml.SequenceNode) or not node.value:
        raise error_at(node, f'{section} must be a non-empty list: start each step with "- "')
    steps = []
    folder = project_of(file)
    for item in node.value:
        with errors.tolerated():
            steps.append((item, _step(item, file, folder)))
    names: set[str] = set()
    is_stopped = False
    for item, step in steps:
        action = step.action
        is_wiring = isinstance(action, Input) and action.is_wiring
        if section == "setup" and not (is_wiring or isinstance(action, Measure | Clock | Mock | PeerScript)):
            raise error_at(
                item,
                "setup runs before the pod starts, so it accepts only plug, unplug, set, pin, clock and mock steps, "
                "a send with every, the replies of uart, i2c and spi, a signal with a trigger, "
                "and a peer without send or reset",
            )
        if isinstance(action, Disruption):
            if is_stopped != (action.kind == START):
                raise error_at(item, f"{action.kind} needs {START if is_stopped else STOP} before it")
            is_stopped = action.kind == STOP
        if isinstance(action, Screenshot):
            if action.name in names:
                raise error_at(item, f"an earlier screenshot is also named {action.name}")
            names.add(action.name)
    return [step for _, step in steps]


def _entries(node: yaml.Node, what: str, known: Collection[str] | None = None) -> dict[str, yaml.Node]:
    """Those of a mapping without which a step would do nothing."""
    if not (found := fields.mapping(node, what, known)):
        raise error_at(node, f"{what} must be a non-empty mapping")
    return found


def _step(node: yaml.Node, file: Path, folder: Path) -> Step:
    is_simulator_only = False
    if isinstance(node, yaml.ScalarNode):
        kind, value = fields.text(node, "a step"), None
    else:
        entries = _entries(node, "a step")
        is_simulator_only = fields.flag(entries.pop(SIMULATOR_ONLY, None), SIMULATOR_ONLY, False)
        if not entries:
            raise error_at(node, f'{SIMULATOR_ONLY} belongs to a step: write it below one, without "- "')
        (kind, value), *others = entries.items()
        if others and kind in (*_READERS, *_DISRUPTIONS):
            name, extra = others[0]
            advice = f'indent it below {kind}, or start a new step with "- "'
            raise error_at(extra, f"unexpected field {reprlib.repr(name)}: {advice}")
        value = None if fields.is_null(value) and not value.value else value
    place = Place(file, line_of(node))
    if kind == "power-cut" and value is not None:
        outage_ms = time_steps.length_ms(value, "the length of a power-cut")
        return Step(f"{kind} {value.value}", Disruption(kind, outage_ms), place, is_simulator_only)
    if kind in _DISRUPTIONS:
        if value is not None:
            raise error_at(value, f"{kind} takes no value")
        return Step(kind, Disruption(kind), place, is_simulator_only)
    if kind not in _READERS:
        known = (*_READERS, *_DISRUPTIONS)
        raise error_at(node, f"unknown step {quoted(kind)}; {suggestion(kind, known, 'steps')}")
    if value is None:
        raise error_at(node, f"{kind} needs a value; quote text that starts with #")
    try:
        summary, action = _READERS[kind](value, folder)
    except TextError:
        raise
    except UserError as error:
        raise error_at(value, str(error)) from None
    summary = f"{kind} {' '.join(summary.split()):.60}".rstrip()
    within = fields.mapping(value, kind).get("within") if kind == "wait" else None
    if within is None:
        return Step(summary, action, place, is_simulator_only)
    within_ms = time_steps.length_ms(within, "within")
    return Step(f"{summary} within {within.value}", action, place, is_simulator_only, within_ms)


def _request(node: yaml.Node, _: Path) -> tuple[str, Action]:
    known = ("path", "method", "headers", "body", "status", "contains", "eventually", "compare")
    given = {"path": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "request", known)
    path = fields.text(given["path"], "path") if "path" in given else "/"
    segments = path.partition("?")[0].lower().replace("%2e", ".").split("/")
    if segments[0] or {".", ".."} & set(segments):
        raise error_at(given["path"], 'path must start with "/" and have no "." or ".." segment')
    method = world.method_of(given, "GET")
    status = fields.whole(given["status"], "status", 200, 599) if "status" in given else 200
    return f"{method} {path}", Request(
        quote(path, _URL_CHARACTERS),
        method,
        _headers(given["headers"]) if "headers" in given else (),
        fields.text(given["body"], "body").encode() if "body" in given else None,
        status,
        tuple(fields.texts(given["contains"], "contains")) if "contains" in given else (),
        fields.flag(given.get("eventually"), "eventually", False),
        fields.flag(given.get("compare"), "compare", True),
    )


def _headers(node: yaml.Node) -> tuple[tuple[str, str], ...]:
    found = []
    for name, value in fields.mapping(node, "headers").items():
        if name.lower() not in map(str.lower, _POD_HEADERS):
            raise error_at(value, f"only the headers {' and '.join(_POD_HEADERS)} reach the pod in a test")
        if not (content := fields.text(value, name)).isprintable():
            raise error_at(value, f"{name} must be one line of printable characters")
        found.append((name, content))
    return tuple(found)


def _type(node: yaml.Node, _: Path) -> tuple[str, Action]:
    codes = actions.codes_of(text := fields.text(node, "type"))
    return text, Input(lambda board: board.type(codes), is_wiring=False)


def _press(node: yaml.Node, _: Path) -> tuple[str, Action]:
    names = fields.texts(node, "press")
    strokes = [actions.stroke_of(name) for name in names]
    pins = (0,) if actions.BUTTON in strokes else ()
    return " ".join(names), Input(partial(actions.press, strokes=strokes), is_wiring=False, pins=pins)


def _pin(node: yaml.Node, _: Path) -> tuple[str, Action]:
    levels = {pin: fields.text(level, "a level") for pin, level in _entries(node, "pin").items()}
    if not all(
        re.fullmatch("[0-9]{1,2}", pin) and to in (*actions.LEVELS, "open") for pin, to in levels.items()
    ):
        raise error_at(node, "pin must map GPIO numbers to low, high or open, such as {0: low}")

    async def apply(board: RemoteBoard) -> None:
        for pin, level in levels.items():
            await actions.drive_pin(board, int(pin), level)

    summary = " ".join(f"{pin}={level}" for pin, level in levels.items())
    return summary, Input(apply, pins=tuple(map(int, levels)))


def _one_value(node: yaml.Node, name: str) -> str:
    if not isinstance(node, yaml.ScalarNode):
        raise error_at(node, f"{name} takes one value; for a ramp, alternate set and advance steps")
    return fields.text(node, name)


def _set(node: yaml.Node, folder: Path) -> tuple[str, Action]:
    targets = {
        target: {name: _one_value(value, name) for name, value in _entries(values, target).items()}
        for target, values in _entries(node, "set").items()
    }
    may_have_text = any(folder.glob("*.py"))  # only a running Python driver tells the units of its readings
    for target, values in () if may_have_text else targets.items():
        for name, value in values.items():
            if target not in ("adc", "uart") and name not in ("state", "tag") and value not in BOOLEANS:
                actions.number_of(name, value)

    words = (
        f"{target} {name}={value}" for target, values in targets.items() for name, value in values.items()
    )
    return " ".join(words), Measure(targets)


def _plug(node: yaml.Node, folder: Path) -> tuple[str, Action]:
    part = name = fields.text(node, "plug")
    if part.endswith(actions.PART_FILES):
        actions.read_part(folder / part)
        part = str(folder / part)
    return name, Input(partial(actions.plug, part=part), plugs=True, part=part)


def _unplug(node: yaml.Node, _: Path) -> tuple[str, Action]:
    part = fields.text(node, "unplug")
    return part, Input(partial(actions.unplug, part=part), part=part)


def _wait(node: yaml.Node, _: Path) -> tuple[str, Action]:
    known = ("text", "pin", "led", "strip", "spi", "log", "reading", "mock", "peer", "exception", "exit")
    given = _entries(node, "wait", (*known, "within"))
    if given.pop("within", None) and not given:
        raise error_at(node, "wait needs a condition beside within, such as {pin: 15=high, within: 6h}")
    (kind, value), *others = given.items()
    if others:
        raise error_at(others[0][1], "wait takes one condition; use a step for each")
    if kind == "mock":
        return mock_calls.read(value)
    if kind == "peer":
        return socket_steps.read_wait(value)
    wanted = str(fields.whole(value, kind, 0, 255)) if kind == "exit" else fields.text(value, kind)
    if kind == "reading":
        return wanted, device_steps.read_expect(value)
    if kind not in ("log", "exception", "exit"):
        actions.check_condition(kind, wanted)
    return f"{kind} {wanted}", Wait(kind, wanted)


def _sleep(node: yaml.Node, _: Path) -> tuple[str, Action]:
    return fields.text(node, "sleep"), Sleep(fields.seconds(node, "sleep"))


def _pulse_seconds(node: yaml.Node, what: str) -> float:
    if not 0 < (microseconds := duration_us(fields.text(node, what)) or 0) <= 3600e6:
        raise error_at(node, f"{what} must be a duration from 1us to 1h, such as 250us or 5ms")
    return microseconds / 1e6


def _pulse(node: yaml.Node, _: Path) -> tuple[str, Action]:
    given = fields.mapping(node, "pulse", ("pin", "count", "width", "every", "level", "wait"))
    if "pin" not in given:
        raise error_at(node, "pulse needs a pin, such as {pin: 4, count: 10}")
    pin = fields.whole(given["pin"], "pin", 0, 99)
    count = fields.whole(given["count"], "count", 1, 100_000) if "count" in given else 1
    width_s = _pulse_seconds(given["width"], "width") if "width" in given else 0.005
    period_s = _pulse_seconds(given["every"], "every") if "every" in given else 0.1
    level = fields.choice(given["level"], "level", ("low", "high")) if "level" in given else "low"
    if width_s >= period_s:
        raise error_at(node, '"width" must be shorter than "every"')
    train = partial(
        actions.send_pulses,
        number=pin,
        count=count,
        width_s=width_s,
        period_s=period_s,
        level=level,
        wait=False,
    )
    waits = fields.flag(given.get("wait"), "wait", True)
    return f"{count} on pin {pin}", Sleep(
        waits * count * period_s, Input(train, is_wiring=False, pins=(pin,))
    )


def _screenshot(node: yaml.Node, folder: Path) -> tuple[str, Action]:
    known = ("name", "matches", "compare")
    given = {"name": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "screenshot", known)
    name = fields.text(given["name"], "name") if "name" in given else ""
    if not re.fullmatch(r"\w[\w.-]{0,99}\.png", name):
        raise error_at(
            given.get("name", node),
            "screenshot needs a name without a folder or spaces, ending in .png, such as start.png",
        )
    expected = None
    if "matches" in given:
        expected = screenshots.read_reference(folder / fields.text(given["matches"], "matches"))
    return name, Screenshot(name, expected, fields.flag(given.get("compare"), "compare", True))


def _exchange(step: peers.Exchange) -> tuple[str, Action]:
    return step.summary, Input(
        step.apply,
        step.is_wiring,
        port=step.port,
        disconnects=step.disconnects,
        every_s=step.every_s,
        connects=True,
    )


def _timed(step: peers.Exchange, seconds: float) -> tuple[str, Action]:
    action = Input(step.apply, step.is_wiring, connects=True)
    return step.summary, action if step.is_wiring else Sleep(seconds, action)


_DISRUPTIONS = ("migrate", "restart", "power-cut", STOP, START)
_READERS: dict[str, Callable[[yaml.Node, Path], tuple[str, Action]]] = {
    "request": _request,
    "type": _type,
    "press": _press,
    "pin": _pin,
    "set": _set,
    "plug": _plug,
    "unplug": _unplug,
    "wait": _wait,
    "screenshot": _screenshot,
    "click": device_steps.read_click,
    "device": device_steps.read_operate,
    "pulse": _pulse,
    "sleep": _sleep,
    "advance": time_steps.read_advance,
    "stays": time_steps.read_stays,
    "clock": world.read_clock,
    "mock": world.read_mock,
    "peer": socket_steps.read_peer,
    "send": socket_steps.read_send,
    "uart": lambda node, folder: _exchange(peers.read_uart(node, folder)),
    "i2c": lambda node, folder: _exchange(peers.read_i2c(node, folder)),
    "spi": lambda node, folder: _exchange(peers.read_spi(node, folder)),
    "signal": lambda node, _: _timed(*signals.read_signal(node)),
    "encoder": lambda node, _: _timed(*signals.read_encoder(node)),
}
