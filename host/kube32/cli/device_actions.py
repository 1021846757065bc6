"""Turns the words of `kube32-cli devices set` into an action, and checks it against the driver's description."""

import asyncio
import json
import re
from collections.abc import Sequence

from kube32.cli.cluster import Cluster
from kube32.cli.devices import find
from kube32.cli.errors import CliError
from kube32.cli.output import pairs
from kube32.client.devices import RemoteDevice
from kube32.formats._entities import Description, state_of
from kube32.formats.devices import problem_of
from kube32.formats.duration import duration_ms
from kube32.formats.objects import Obj, status_of
from kube32.formats.rule_reasons import duration_text

_PERCENT = re.compile(r"([0-9]{1,9})%")
_JSON_SCALAR = re.compile(r"true|false|null|-?(0|[1-9][0-9]{0,17})(\.[0-9]+)?")
NUMBER = re.compile(r"[-+]?([0-9]{1,18}(\.[0-9]*)?|\.[0-9]+)")
_BRIGHTNESS = "brightness_pct"
_DURATION = "for_s"
_VALUE = "value"
_START_S = 5.0
_POLL_S = 0.25


async def _running(cluster: Cluster, name: str, wait_s: float = 0.0) -> RemoteDevice:
    """Raises CliError unless the Device is Running. A Pending one gets `wait_s` to start."""
    device = await find(cluster, name)
    for _ in range(round(wait_s / _POLL_S)):
        if status_of(device).get("phase", "Pending") != "Pending":
            break
        await asyncio.sleep(_POLL_S)
        device = await find(cluster, name)
    status = status_of(device)
    if status.get("phase") != "Running":
        cause = status.get("message") or "its driver has not started"
        raise CliError(f"device {name} is {status.get('phase', 'Pending')}: {cause}", 1)
    return RemoteDevice(cluster.client, device)


async def description_of(cluster: Cluster, name: str) -> Obj:
    """As RemoteDevice.description. Raises CliError unless the Device is Running."""
    return await (await _running(cluster, name)).description()


async def decider_of(cluster: Cluster, name: str) -> str:
    """Who decides an output, or "" if its driver does not tell. Raises CliError unless the Device is Running."""
    report = await (await _running(cluster, name)).report()
    if not isinstance(manual_at := report.get("manual_at"), int):
        return ""
    state = "on" if state_of(report).get("on") else "off"
    if (rule := report.get("blocked_by")) is not None:
        return f"{_rule(rule)} blocks it"
    if (rule := report.get("held_by")) is not None:
        return f"{_rule(rule)} holds it" + f" {state}" * (not manual_at)
    if manual_at:
        return (
            f"a manual command turned it {state} {duration_text(report.get('uptime_ms', 0) - manual_at)} ago"
        )
    if (rule := report.get("set_by")) is not None:
        return f"{_rule(rule)} turned it {state}"
    return f"nobody: it is {state} since its driver started, or since a time limit ended"


def hold_warning(name: str, report: Obj) -> str:
    """What the response to a manual command says about a hold, or ""."""
    if (rule := report.get("held_by")) is None:
        return ""
    return (
        f"{_rule(rule)} holds {name}, and takes it back in a moment; give that rule an 'override', such as 1h"
    )


def _rule(name: object) -> str:
    is_phrase = re.fullmatch(r"rule [0-9]+|a removed rule", str(name))
    return str(name) if is_phrase else "an interlock" if name == "interlock" else f"the rule {name!r}"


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
    found = ["on", "off"] * ("on" in members) + ["0% to 100%"] * (_BRIGHTNESS in members)
    found += ["on --for DURATION"] * ({"on", _DURATION} <= members.keys())
    found += ["NUMBER"] * (_VALUE in members)
    for action, kinds in actions.items():
        if action != "set" or kinds.keys() - {"on", _BRIGHTNESS, _VALUE, *[_DURATION] * ("on" in kinds)}:
            found.append(" ".join([action, *(f"{key}=<{kind}>" for key, kind in kinds.items())]))
    return found


def _member(text: str, kind: object) -> object:
    if kind == "bool" and text in ("on", "off"):
        return text == "on"
    return json.loads(text) if kind != "string" and _JSON_SCALAR.fullmatch(text) else text


def action_of(word: str, members: Sequence[str], actions: Obj) -> Obj | None:
    """The body for POST /; None if `actions` has no such action or member. Raises CliError for bad syntax."""
    if "=" in word and word not in actions:
        return action_of("set", [word, *members], actions)
    action: Obj = {"action": word}
    if word in ("on", "off") and word not in actions:
        action = {"action": "set", "on": word == "on"}
    elif _VALUE in actions.get("set", {}) and NUMBER.fullmatch(number := word.removesuffix("%")):
        action = {"action": "set", _VALUE: float(number)}
    elif percent := _PERCENT.fullmatch(word):
        if (level := int(percent[1])) > 100:
            raise CliError(f"{word}: the brightness must be from 0% to 100%")
        action = (
            {"action": "set", "on": True, _BRIGHTNESS: level} if level else {"action": "set", "on": False}
        )
        if _BRIGHTNESS not in actions.get("set", {}):
            return None
    for key, value in pairs(members, "the argument").items():
        if key in action:
            raise CliError(f"{key}={value} conflicts with {word}")
        action[key] = _member(value, actions.get(action["action"], {}).get(key))
    known = actions.get(action["action"])
    return action if known is not None and action.keys() <= {"action", *known} else None


def _duration_member(duration: str, members: Sequence[str]) -> str:
    if not (milliseconds := duration_ms(duration)):
        raise CliError(f'--for "{duration}": give a duration of at least 1ms, such as 500ms or 5m')
    if _DURATION in pairs(members, "the argument"):
        raise CliError(f"--for conflicts with {_DURATION}")
    return f"{_DURATION}={milliseconds / 1000}"


async def operate(
    cluster: Cluster, name: str, word: str, members: Sequence[str], duration: str | None = None
) -> Obj:
    """Sends the action and returns the new report. Raises CliError if it is refused or fails."""
    limit = [] if duration is None else [_duration_member(duration, members)]
    device = await _running(cluster, name, _START_S)
    actions = (await device.description())["actions"]
    if not actions:
        raise CliError(f"device {name} has no actions")
    if (action := action_of(word, [*members, *limit], actions)) is None:
        typed = " ".join([word, *members, *[f"--for {duration}"] * len(limit)])
        raise CliError(
            f'device {name} does not support "{typed}"; its actions are: {", ".join(usage_of(actions))}'
        )
    report = await device.act(action)
    if not report["ok"] and not report.get("done"):
        raise CliError(f"device {name}: {problem_of(report)}", 1)
    return report
