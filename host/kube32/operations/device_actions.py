"""Turns the words of `kube32-cli devices set` into an action, and checks it against the driver's description."""

import asyncio
import re
from collections.abc import Sequence

from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.console.messages import CLI
from kube32.contract.outputs import reason_text
from kube32.formats.duration import duration_ms
from kube32.formats.spelling import unknown
from kube32.model import outputs as model_outputs
from kube32.model.devices import problem_of
from kube32.model.entities import Description, state_of
from kube32.model.objects import Obj, status_of
from kube32.operations.devices import find
from kube32.rules.commands import Command, parse, value_of

NUMBER = re.compile(r"[-+]?([0-9]{1,18}(\.[0-9]*)?|\.[0-9]+)")
_BRIGHTNESS = "brightness_pct"
_DURATION = "for_s"
_VALUE = "value"
_START_S = 5.0
_POLL_S = 0.25


async def _running(cluster: Cluster, name: str, wait_s: float = 0.0) -> RemoteDevice:
    """Raises UserError unless the Device is Running. A Pending one gets `wait_s` to start."""
    device = await find(cluster, name)
    for _ in range(round(wait_s / _POLL_S)):
        if status_of(device).get("phase", "Pending") != "Pending":
            break
        await asyncio.sleep(_POLL_S)
        device = await find(cluster, name)
    status = status_of(device)
    if status.get("phase") != "Running":
        cause = status.get("message") or "its driver has not started"
        raise UserError(f"device {name} is {status.get('phase', 'Pending')}: {cause}", 1)
    return RemoteDevice(cluster.client, device)


async def description_of(cluster: Cluster, name: str) -> Obj:
    """As RemoteDevice.description. Raises UserError unless the Device is Running."""
    return await (await _running(cluster, name)).description()


async def decider_of(cluster: Cluster, name: str) -> str:
    """Why an output is on or off, or "" if its driver does not tell. Raises UserError unless the Device is Running."""
    device, _, output = name.partition(".")
    return reason_text(await (await _running(cluster, device))._output(output).report())


def reading_lines(description: Obj) -> list[str]:
    """Each reading with its unit, and its type, class, range or options if it has them."""
    lines = []
    described = Description.of_remote({"actions": {}} | description)
    for name, unit in description["readings"].items():
        declared = described.declared(name)
        details = list(dict.fromkeys([str(unit or ""), declared.get("type"), declared.get("class")]))
        details += [f"{key} {declared[key]}" for key in ("min", "max", "step") if key in declared]
        details.append("|".join(declared.get("options", ())))
        lines.append(f"{name} ({', '.join(str(detail) for detail in details if detail)})")
    return lines


def usage_of(actions: Obj) -> list[str]:
    """What may follow `devices set NAME`, for each action."""
    members = actions.get("set", {})
    found = ["on", "off"] * ("on" in members) + ["0% to 100%"] * bool(model_outputs.percent_member(actions))
    found += ["on --for DURATION"] * ({"on", _DURATION} <= members.keys())
    found += ["0% to 100% over DURATION"] * _fades(actions)
    found += ["NUMBER"] * (_VALUE in members)
    for action, kinds in actions.items():
        short = {
            "on",
            _BRIGHTNESS,
            _VALUE,
            *[_DURATION] * ("on" in kinds),
            *[model_outputs.FADE] * _fades(actions),
        }
        if action != "set" or kinds.keys() - short:
            found.append(" ".join([action, *(f"{key}=<{kind}>" for key, kind in kinds.items())]))
    return found


def _fades(actions: Obj) -> bool:
    return {"on", _BRIGHTNESS, model_outputs.FADE}.issubset(actions.get("set", {}))


def action_of(word: str, members: Sequence[str], actions: Obj) -> Obj | None:
    """The body for POST /; None if `actions` has no such action or member. Raises UserError for bad syntax.

    It has no fade if the driver declares none.
    """
    command = parse([word, *members], actions)
    action = _without_members(command, actions)
    if action is None:
        return None
    if command.duration:
        action[_DURATION] = _seconds("for", command.duration)
    for key, value in dict(command.members).items():
        if key in action:
            raise UserError(f"{key}={value} conflicts with {'for' if key == _DURATION else word}")
        action[key] = value_of(value, actions.get(action["action"], {}).get(key))
    known = actions.get(action["action"])
    if known is None or not action.keys() <= {"action", *known}:
        return None
    return _with_fade(action, command.fade, actions) if command.fade else action


def _with_fade(action: Obj, typed: str, actions: Obj) -> Obj:
    seconds = _seconds("over", typed)
    if action["action"] != "toggle" and not action.keys() & {"on", _BRIGHTNESS}:
        raise UserError("only on, off, toggle and a percentage take 'over'")
    if model_outputs.FADE in action:
        raise UserError(f"{model_outputs.FADE}={action[model_outputs.FADE]} conflicts with over")
    return action | {model_outputs.FADE: seconds} if _fades(actions) else action


def _without_members(command: Command, actions: Obj) -> Obj | None:
    verb, number = command.verb, command.amount.removesuffix("%")
    if verb in ("on", "off") and verb not in actions:
        return {"action": "set", "on": verb == "on"}
    if not command.amount:
        return {"action": verb}
    if _VALUE in actions.get(verb, {}) and NUMBER.fullmatch(number):
        return {"action": verb, _VALUE: float(number)}
    level, member = command.percent, model_outputs.percent_member(actions)
    if level is None or not member:
        return None
    return {"action": "set", "on": True, member: level} if level else {"action": "set", "on": False}


def _seconds(word: str, duration: str) -> float:
    if not (milliseconds := duration_ms(duration)):
        raise UserError(f'{word} "{duration}": give a duration of at least 1ms, such as 500ms or 5m')
    return milliseconds / 1000


async def _addressed(device: RemoteDevice, name: str, word: str) -> tuple[dict[str, RemoteDevice], Obj]:
    """What DEVICE, DEVICE.OUTPUT or DEVICE.all stands for in a command, by output, and its actions."""
    description = await device.description()
    owner, dot, output = name.partition(".")
    actions, main = description["actions"], model_outputs.main_of(description)
    names = model_outputs.names_in(description)
    if not dot and names and word in ("on", "off", "toggle") and word not in actions:
        if not (output := main):
            raise UserError(
                f"name an output of device {owner}: {', '.join(f'{owner}.{each}' for each in names)}"
            )
    elif not dot:
        return {model_outputs.MAIN: device}, actions
    if output == model_outputs.ALL and names:
        if word != "off":
            raise UserError(f"{name} takes only off; name each output that is to be turned on")
        return {each: device._output(each) for each in names}, model_outputs.ACTIONS
    if output not in names:
        raise UserError(str(unknown("output", output, names, f"device {owner}")))
    if output == model_outputs.MAIN:
        return {output: device}, actions
    is_dimmable = output in description.get("dimmable", ())
    return {output: device._output(output)}, model_outputs.actions_of(
        output, actions, is_dimmable=is_dimmable
    )


async def _act(targets: dict[str, RemoteDevice], name: str, action: Obj) -> Obj:
    """Sends the action to each, also after one has failed. Returns the report, or raises UserError."""
    reports = {output: await target.act(action) for output, target in targets.items()}
    failed = {output: each for output, each in reports.items() if not each["ok"] and not each.get("done")}
    if len(reports) == 1:
        report = reports.popitem()[1]
        if failed:
            raise UserError(f"device {name}: {problem_of(report)}", 1)
        return report
    if failed:
        owner = name.partition(".")[0]
        problems = [f"device {owner}.{output}: {problem_of(each)}" for output, each in failed.items()]
        others = ["its other outputs are off"] * (len(failed) < len(reports))
        raise UserError("; ".join([*problems, *others]), 1)
    return {"ok": True, "readings": {key: state_of(each).get("on") for key, each in reports.items()}}


async def operate(
    cluster: Cluster, name: str, word: str, members: Sequence[str], duration: str | None = None
) -> Obj:
    """Sends the action and returns the new report. Raises UserError if it is refused or fails."""
    device = await _running(cluster, name.partition(".")[0], _START_S)
    return await send_action(device, name, [word, *members, *([] if duration is None else ["for", duration])])


async def send_action(device: RemoteDevice, name: str, words: Sequence[str]) -> Obj:
    """A faulty command still turns off the outputs that it asks to, as it would in a driver."""
    targets, actions = await _addressed(device, name, words[0])
    if not actions:
        raise UserError(f"device {name} has no actions")
    try:
        action = _supported_action(name, words, actions)
    except UserError as error:
        offs = _off_words(words, await device.description())
        if not offs or not (off := action_of(offs[0], offs[1:], actions)):
            raise
        await _act(targets, name, off)
        raise UserError(f'{error}; only "{" ".join(offs)}" was sent') from None
    report = await _act(targets, name, action)
    if parse(words, actions).fade and model_outputs.FADE not in action:
        CLI.say(f"note: the driver of {name} cannot fade, so it has switched at once")
    return report


def _supported_action(name: str, words: Sequence[str], actions: Obj) -> Obj:
    if (action := action_of(words[0], words[1:], actions)) is None:
        raise UserError(
            f'device {name} does not support "{" ".join(words)}"; its actions are: {", ".join(usage_of(actions))}'
        )
    return action


def _off_words(words: Sequence[str], description: Obj) -> list[str]:
    """The words of a command that turn an output off. A cover's `stop` is its "off"."""
    declared = model_outputs.further(description.get("entities", {}))
    if words[0] == "off" or (words[0] == "stop" and declared.get("state") == "cover"):
        return [words[0]]
    outputs = [model_outputs.MAIN, *declared, *description.get("outputs", ())]
    offs = {f"{name}={level}" for name in outputs for level in ("off", "false")}
    is_set = words[0] == "set" or "=" in words[0]
    return [word for word in words if is_set and word in offs]
