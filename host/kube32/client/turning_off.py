"""Turns the outputs of a user's driver off before it stops (in C++: client/off_commands.cpp).

The node releases pins by itself, but a part on a bus keeps its level.
"""

from dataclasses import dataclass, field
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.devices import RemoteDevice
from kube32.contract import text
from kube32.contract.devices import REMOVAL
from kube32.model import outputs
from kube32.model.devices import readings_of, report_text
from kube32.model.entities import mapping
from kube32.model.objects import Obj


@dataclass(slots=True)
class Outcome:
    """What may still be on after one attempt, and how long further attempts are worth while."""

    problems: list[str] = field(default_factory=list)
    timeout_ms: int = 0

    def add(self, output: str, cause: str, timeout_ms: int = 0) -> None:
        """Records a problem."""
        subject = "it" if output == outputs.MAIN else output
        self.problems.append(text.devices.may_be_on(output=subject, cause=cause))
        self.timeout_ms = max(self.timeout_ms, timeout_ms)


async def turn_off(remote: RemoteDevice) -> Outcome:
    """Makes one attempt. A door is never pulsed."""
    outcome = Outcome()
    try:
        description = await remote.description()
        before = await remote.report() if description["actions"] else {}
    except (ApiError, OSError) as error:
        if not isinstance(error, ApiError) or error.code >= HTTPStatus.INTERNAL_SERVER_ERROR:
            outcome.add(text.devices.any_output(), text.devices.unresponsive(), REMOVAL["unresponsive_ms"])
        elif error.code in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
            outcome.add(text.devices.any_output(), error.message)
        return outcome
    for name, plain in _plain_commands(description, before, outcome).items():
        is_named = name in description.get("outputs", ())
        # A block, so that nothing turns the output on again before the driver stops.
        takes_block = is_named or (name == outputs.MAIN and "manual_at" in before)
        target = remote._output(name) if is_named else remote
        try:
            report = await target.act(REMOVAL["block"] if takes_block else plain)
        except ApiError, OSError:
            outcome.add(name, text.devices.unresponsive(), REMOVAL["unresponsive_ms"])
            continue
        if not report["ok"] and not report.get("done"):
            outcome.add(name, report_text(report, "error"), REMOVAL["failing_ms"])
    return outcome


def _plain_commands(description: Obj, report: Obj, outcome: Outcome) -> dict[str, Obj]:
    """The "off" of each output, by its name. What has none goes to `outcome`."""
    actions, entities, readings = description["actions"], description.get("entities", {}), readings_of(report)
    commands: dict[str, Obj] = {}
    if outputs.further(entities).get("state") == "cover":
        may_move = readings.get("state") not in REMOVAL["resting"]
        if outputs.may_be_door(entities) or "stop" not in actions:
            if may_move:
                outcome.add("the cover", text.devices.not_stopped())
        elif may_move or "state" in description.get("outputs", ()):
            commands["state"] = {"action": "stop"}
    for name in actions.get("set", {}):
        entity = mapping(entities.get(name))
        if name == outputs.MAIN or (entity.get("type") in REMOVAL["switched"] and "category" not in entity):
            commands[name] = {"action": "set", name: False}
        elif entity.get("type") == "climate":
            commands[name] = {"action": "set", name: "off"}
        elif not entity and readings.get(name) is True:
            outcome.add(name, text.devices.undeclared())
    return commands
