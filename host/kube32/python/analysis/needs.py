"""Finds what a program needs of its pod, so that it gets no other permission.

Topics, pins and ports count if they are constants, which `_flow` follows through the program.
"""

import ast
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Finding, Place
from kube32.contract import NAMES
from kube32.python.analysis import clients, failing, socket_calls, streams, topic_filters, urls, uses
from kube32.python.analysis import hardware as analysis_hardware
from kube32.python.analysis import opens as analysis_opens
from kube32.python.analysis import pwm as analysis_pwm
from kube32.python.analysis import silence as analysis_silence
from kube32.python.analysis.flow import Flow
from kube32.python.analysis.socket_use import SocketUse
from kube32.python.analysis.values import ANYTHING, Call, Handle, Named, Values, one
from kube32.python.analysis.variables import variables_of
from kube32.python.source.loader import nodes_of
from kube32.python.source.settings import Settings

_GRANTS = {
    "kube32.Device": "call",
    "kube32.keyboard": "keyboard",
    "kube32.led": "led",
    "kube32.mqtt.publish": "ipc",
    "kube32.publish": "ipc",
    "kube32.screen": "display",
    "kube32.tone": "speaker",
    "requests": "call",
    "urequests": "call",
}
_MQTT = "mqtt."
_MQTT_CALLS = ("kube32.mqtt.publish", "kube32.mqtt.subscribe")
_CLIENTS = uses.CLIENTS
_SUBSCRIBERS = ("kube32.on", "kube32.mqtt.subscribe", "<on_reading>")


@dataclass(slots=True)
class Needs:
    """`buses` has the known settings of each, by a name such as uart-1."""

    names: set[str] = field(default_factory=set)
    grants: set[str] = field(default_factory=set)
    topics: set[str] = field(default_factory=set)
    mqtt_topics: set[str] = field(default_factory=set)
    devices: set[str] = field(default_factory=set)
    outputs: set[int] = field(default_factory=set)
    inputs: set[int] = field(default_factory=set)
    analog: set[int] = field(default_factory=set)
    buses: dict[str, dict[str, int]] = field(default_factory=dict)
    paths: set[str] = field(default_factory=set)
    bus_pins: dict[str, set[int]] = field(default_factory=dict)
    """All pins that the program passes to each bus."""
    timed_pins: set[str] = field(default_factory=set)
    """Those that it passes to time_pulse_us, or "all"."""
    unresolved: dict[Finding, str] = field(default_factory=dict)
    """Describes each call with unknown hardware, with the kind of resource that it needs."""
    variables: frozenset[str] | None = None
    """The environment variables that it reads. None if they are unknown."""
    unresolved_roles: set[tuple[str, str]] = field(default_factory=set)
    """Each pin of a bus that is unknown, such as ("uart-1", "tx")."""
    silence: str = ""
    """Where a driver with a measurement reports that it has nothing new."""
    transmitter: dict[str, int] = field(default_factory=dict)
    """The carrier and the duty of an RMT whose pin is one of the Device's."""
    transmitter_place: Place | None = None
    """Where it first creates an RMT."""
    opens: list[analysis_opens.Open] = field(default_factory=list)
    """All that live code may open. Only those in `paths` get a PVC without a setting."""
    unknown_topics: dict[tuple[Place, str], str] = field(default_factory=dict)
    """The place and the text of each call whose topic is no constant, with the annotation that must list it."""
    topic_filters: dict[tuple[Place, str], str] = field(default_factory=dict)
    """For each of those calls whose MQTT topic has constant parts, the entry of that annotation which covers it."""
    published: dict[str, Place] = field(default_factory=dict)
    """The MQTT topics and filters on which live code publishes, each with its first call."""
    unknown_devices: list[tuple[Place, str]] = field(default_factory=list)
    """The place and the text of each call of Device whose name is no constant."""
    requests: list[urls.Request] = field(default_factory=list)
    dropped_pins: dict[tuple[Place, int], None] = field(default_factory=dict)
    """The place and the number of each pin that no chip has, in the order of the calls."""
    pwm: tuple[int, frozenset[int]] = (0, frozenset())
    """The number of PWM outputs that it certainly uses, and their known frequencies."""
    failing_calls: dict[Finding, None] = field(default_factory=dict)
    """A finding for each call that always fails, except in the installed packages."""
    sockets: SocketUse = field(default_factory=SocketUse)
    has_default_spi_pins: bool = False
    """Whether it opens an SPI bus without naming the clock's pin."""
    routes: int = 0
    """The number of places where live code declares a route."""
    subscriptions: int = 0
    """The same for the handlers of events."""
    analog_with_mode: set[int] = field(default_factory=set)
    """The pins in `analog` to which it also gives a mode."""
    streams: dict[str, set[str]] = field(default_factory=dict)
    """The topics of each path that it passes to `stream`."""


def needs_of(
    trees: Mapping[Path, ast.Module],
    main: Path,
    *,
    data_files: Collection[str] | None = (),
    settings: Settings | None = None,
    errors: Errors = FIRST_ERROR,
) -> Needs:
    """`data_files` is None if any file may be one. Raises UserError for code that cannot work in a pod."""
    settings = settings or Settings()
    for file, tree in trees.items():
        for node in nodes_of(tree, file == main):
            match node:
                case ast.ImportFrom("kube32" | "machine", [ast.alias("*")], 0):
                    raise UserError(
                        "kube32 and machine do not support import *: name what you import", 1, file=file
                    )

    def result_of(name: str, call: Call) -> Values:
        return socket_calls.result_of(flow, name, call) or _result_of(name, call)

    flow: Flow = Flow(trees, main, result_of, socket_calls.star_names())
    flow.run()
    needs = Needs(flow.names, {grant for name, grant in _GRANTS.items() if name in flow.names})
    hardware = analysis_hardware.Hardware(flow, needs)
    parameters_in = cache(lambda file: {node.arg for node in ast.walk(trees[file]) if type(node) is ast.arg})
    assignments_in = cache(lambda file: urls.assignments_in(trees[file]))
    for name, call in flow.calls:
        hardware.note(name, call)
        if name == "kube32.driver.readings":
            needs.silence = analysis_silence.place_of(call, trees[call.file])
        with errors.tolerated():
            if not (settings.has_own_broker and name.startswith(_CLIENTS)):
                _note(needs, name, call)
                if call.is_live and _as_mqtt(name) in _MQTT_CALLS:
                    _note_mqtt(needs, _as_mqtt(name), call, assignments_in(call.file))
            if name == "kube32.stream" and call.is_live:
                _add_streams(needs, streams.declared_by(call, flow))
            if name in ("builtins.open", "io.open") and _names_its_path(call, parameters_in(call.file)):
                _open(needs, call, main.parent, data_files)
            if name in analysis_opens.FUNCTIONS and call.is_live:
                needs.opens += analysis_opens.opens_of(name, call)
        if urls.is_request(name) and call.is_live:
            needs.requests += urls.requests_of(name, call, assignments_in(call.file))
        note = failing.of_call(name, call, is_driver="kube32.driver" in needs.names)
        if note and not call.file.is_relative_to(main.parent / "lib"):
            needs.failing_calls[note] = None
    hardware.finish()
    needs.sockets = socket_calls.use_of(flow)
    if settings.has_own_broker:
        clients.add_brokers(needs.sockets, flow)
    needs.routes = _count_places(flow, ("kube32.route",))
    needs.subscriptions = _count_places(flow, _SUBSCRIBERS)
    needs.pwm = analysis_pwm.outputs_of(flow.calls)
    needs.variables = variables_of(trees.values())
    return needs


def _add_streams(needs: Needs, declared: Mapping[str, set[str]]) -> None:
    prefix = NAMES.device_topic_prefix
    for path, topics in declared.items():
        needs.streams.setdefault(path, set()).update(topics)
        needs.devices |= {topic.removeprefix(prefix) for topic in topics if topic.startswith(prefix)}


def _count_places(flow: Flow, functions: Collection[str]) -> int:
    return len(
        {call.node for name, call in flow.calls if name in functions and call.is_live and call.is_possible}
    )


def _result_of(name: str, call: Call) -> Values:
    if name == "kube32.Device":
        given = call.arguments.get(0) or call.arguments.get("name", frozenset())
        return frozenset(
            Handle(name, each.partition(".")[0] if isinstance(each, str) else None) for each in given
        )
    if name == "network.WLAN":
        return ANYTHING | {Handle(name)}
    return one(Handle(_CLIENTS[0])) if name in _CLIENTS else analysis_hardware.result_of(name, call)


def _texts(values: Values) -> set[str]:
    texts = (value.decode(errors="replace") if isinstance(value, bytes) else value for value in values)
    return {text for text in texts if isinstance(text, str)}


def _topics(needs: Needs, call: Call, values: Values, annotation: str, prefix: str = "") -> set[str]:
    if call.is_live and not all(isinstance(value, str | bytes) for value in values):
        needs.unknown_topics[call.place, call.text] = annotation
    return {prefix + text for text in _texts(values)}


def _as_mqtt(name: str) -> str:
    """A method of umqtt's client counts as the function of kube32.mqtt."""
    return name.replace(_CLIENTS[0], "kube32.mqtt").replace(_CLIENTS[1], "kube32.mqtt")


def _note_mqtt(needs: Needs, name: str, call: Call, assigned: dict[str, ast.expr | None]) -> None:
    """Call it after `_note`."""
    publishes = name == "kube32.mqtt.publish"
    topics = _texts(call.get(0, "topic"))
    key = (call.place, call.text)
    if key in needs.unknown_topics and (found := topic_filters.filter_of(call, assigned)):
        needs.topic_filters[key] = found if publishes else _MQTT + found
        topics.add(found)
    for topic in sorted(topics) if publishes and call.is_possible else ():
        needs.published.setdefault(topic, call.place)


def _note(needs: Needs, name: str, call: Call) -> None:
    topic = call.get(0, "topic") or call.get(0, "topic_filter")
    match _as_mqtt(name):
        case "kube32.on":
            needs.topics |= _topics(needs, call, topic, NAMES.ann_topics)
        case "kube32.mqtt.subscribe":
            needs.topics |= _topics(needs, call, topic, NAMES.ann_topics, _MQTT)
        case "kube32.mqtt.publish":
            needs.grants.add("ipc")
            needs.mqtt_topics |= _topics(needs, call, topic, NAMES.ann_mqtt_publish)
        case "kube32.Device":
            needs.devices |= _texts(call.get(0, "name"))
            if call.is_live and not all(isinstance(value, str) for value in call.get(0, "name")):
                needs.unknown_devices.append((call.place, call.text))
        case "<on_reading>":
            devices = frozenset(getattr(each, "key", None) for each in call.get(0, ""))
            needs.topics |= _topics(needs, call, devices, NAMES.ann_topics, NAMES.device_topic_prefix)
        case "<async>":
            for each in (value.name for value in call.get(0, "") if isinstance(value, Named)):
                if each == "kube32.route":  # packing/features/expressions.py has not recognized it
                    raise call.place.error(
                        "for an async route, import route from kube32 by name, and write @route(...) on one line",
                        1,
                    )
                if each in ("kube32.driver.action", "kube32.driver.output"):
                    raise call.place.error(f"a function for {each} cannot be async", 1)


def _names_its_path(call: Call, parameters: set[str]) -> bool:
    """A literal, or a variable of its file. A library's optional file must not add a volume, or refuse a Device."""
    assert isinstance(call.node, ast.Call)
    given = [*call.node.args[:1], *(each.value for each in call.node.keywords if each.arg == "file")]
    match given:
        case [ast.Name(name)]:
            return name not in parameters
    return any(isinstance(node, ast.Constant) for node in given)


def _open(needs: Needs, call: Call, folder: Path, data_files: Collection[str] | None) -> None:
    reads = all("r" in mode for mode in _texts(call.get(1, "mode")))
    for path in _texts(call.get(0, "file")):
        is_listed = data_files is None or analysis_opens.name_of(path) in data_files
        if "\0" in path or (is_listed and analysis_opens.only_reads(call)):
            continue
        if not path.startswith("/") and reads and not is_listed and (folder / path).is_file():
            raise call.place.error(
                f"only the project's Python files are deployed, not {path}: "
                f'add "files: [{analysis_opens.name_of(path)}]" to devices.yaml',
                1,
            )
        needs.paths.add(path)
