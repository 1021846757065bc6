"""Parses actions, and checks them against their Devices (docs/reference/rules.md). The functions raise UserError."""

import json
import math
from dataclasses import replace

from kube32.console.errors import UserError
from kube32.formats.spelling import quoted, unknown
from kube32.model import outputs as model_outputs
from kube32.model.objects import Obj
from kube32.rules import format as fmt
from kube32.rules import sequences
from kube32.rules.catalog import Known
from kube32.rules.commands import Command, parse, split, value_of
from kube32.rules.model import Action, Reading
from kube32.rules.words import Words, duration, is_number

UNLESS_HELD, WITHOUT_LIMIT = "unless held", "without limit"
_SWITCHING = {"on": fmt.DO_ON, "off": fmt.DO_OFF, "toggle": fmt.DO_TOGGLE}
# A raw "set" with these members would bypass the precedence and the interlocks.
_LEVEL = {"on", "for_s", "brightness_pct"}
# The module builds a request after the log line, in one buffer.
_MAX_BODY_BYTES = 128


def parse_actions(words: Words) -> list[Action]:
    """Reads all the words. Commas separate the actions."""
    actions = _qualified(_actions(words), words)
    while words.accept(","):
        if is_number(words.next) and words.next not in words.devices:
            raise UserError("unexpected ',' in a number; write decimals as in 21.5")
        actions += _qualified(_actions(words), words)
    if words.next == "and":
        raise UserError("separate actions with commas")
    if words.next:
        raise words.surplus()
    return actions


def _qualified(actions: list[Action], words: Words) -> list[Action]:
    """Reads the qualifier that may follow the actions of one phrase."""
    if not (first := words.accept("unless", "without")):
        return actions
    qualifier, last = UNLESS_HELD if first == "unless" else WITHOUT_LIMIT, actions[-1]
    if not words.accept(second := qualifier.split()[1]):
        raise UserError(f"expected '{second}' after '{first}'; put conditions in 'if'")
    if qualifier == UNLESS_HELD and last.kind not in (fmt.DO_OFF, fmt.DO_TOGGLE):
        raise UserError(f"only 'off' and 'toggle' take '{qualifier}'")
    if qualifier == WITHOUT_LIMIT and (last.kind != fmt.DO_ON or last.value):
        raise UserError(f"only an 'on' without 'for' takes '{qualifier}'")
    return [replace(action, qualifier=qualifier) for action in actions]


def _actions(words: Words) -> list[Action]:
    """Those of one phrase: DEVICE.all gives one for each output."""
    name = words.take("an action such as 'lamp on'")
    if name == "wait" and (name not in words.devices or words.next[:1].isdigit()):
        return [Action(fmt.DO_WAIT, "", f"wait {words.next}", value=words.duration())]
    if name == "block" and (name not in words.devices or words.next.partition(".")[0] in words.devices):
        return _block(words)
    if name == "stop" and sequences.follows_stop(words):
        return [sequences.stop_action(words)]
    if name not in words.devices and name in sequences.names_in(words):
        raise UserError(f"{name} is a rule, not a Device; to end its sequence, write 'stop {name}'")
    device = words.device(name.partition(".")[0], "wait", "block", "stop")
    lacks_verb = words.next in _SWITCHING and words.next not in _verbs(device)
    if "." not in name and not (device.outputs and lacks_verb):
        return _of_command(words, device)
    outputs = words._outputs(name)
    if name.endswith(f".{model_outputs.ALL}"):
        if not words.accept("off"):
            raise UserError(f"{name} takes only 'off' and 'block'; name each output that is to be turned on")
        fade = words.take("a duration such as 5m") if words.accept("over") else ""
        return [_with_fade(Action(fmt.DO_OFF, output.name, "off"), fade) for output in outputs]
    if "." in outputs[0].name and outputs[0].entities["on"].get("type") == "cover" and words.next != "off":
        raise UserError(f"a cover cannot be turned on; write '{device.name} open' or '{device.name} close'")
    return _of_command(words, outputs[0])


def _command(words: Words, device: Known) -> Command:
    """Reads the words up to the next action."""
    phrase = words.phrase(f"an action ({', '.join(_verbs(device))})")
    return parse(split(phrase), device.actions or ())


def _of_command(words: Words, device: Known) -> list[Action]:
    name = device.name
    verbs = _verbs(device)
    if not verbs:
        raise UserError(f"{name} has no actions")
    command = _command(words, device)
    verb, is_settable = command.verb, device.takes("set", "value")
    is_level = command.amount.endswith("%") and (
        not is_settable or device.takes("set", "on", "brightness_pct")
    )
    if is_level or (verb in _SWITCHING and device.takes("set", "on")):
        return _switch_actions(command, device)
    if command.fade:
        raise UserError("only on, off, toggle and a percentage take 'over'")
    if verb in ("set", "add") and is_settable and (command.amount or not command.members):
        return [_number_action(command, device)]
    if verb == "block" and verb not in verbs:
        raise UserError(f"write 'block {name}'")
    if command.amount:
        raise UserError(
            f"{name} takes no {quoted(command.amount)}; write an action, or a member as KEY=VALUE"
        )
    if verb not in verbs and device.actions is not None:
        raise unknown("action", verb, verbs, name)
    return [_other_action(command, device)]


def _block(words: Words) -> list[Action]:
    word = words.take("a switch or light")
    name, _, output = word.partition(".")
    device = words.device(name)
    if not output and not device._main_output and device.outputs:
        output = model_outputs.ALL
    blocked = [each.name for each in words._outputs(f"{name}.{output}" if output else word)]
    others = dict.fromkeys([*device.outputs, *model_outputs.further(device.entities)])
    left_out = [each for each in others if f"{name}.{each}" not in blocked]
    if left_out and output in ("", model_outputs.ALL):
        raise _partial_block(word, device, left_out)
    return [Action(fmt.DO_BLOCK, each, "block") for each in blocked]


def _partial_block(word: str, device: Known, left_out: list[str]) -> UserError:
    name = device.name
    for_all = f"write 'block {name}.all'" if {*left_out} <= {*device.outputs} else device.upgrade_advice
    return UserError(
        f"'block {word}' would leave out {', '.join(f'{name}.{each}' for each in left_out)}; {for_all}, "
        f"or name the outputs that you mean, as in 'block {name}.{device._main_output or device.outputs[0]}'"
    )


def _sets_only_its_level(device: Known) -> bool:
    members = (device.actions or {}).get("set", {})
    return "on" in members and members.keys() <= _level_members(device)


def _level_members(device: Known) -> set[str]:
    return _LEVEL | {model_outputs.FADE} if device._can_fade else _LEVEL


def _verbs(device: Known) -> list[str]:
    verbs = [*_SWITCHING] * device.takes("set", "on") + ["set", "add"] * device.takes("set", "value")
    others = [verb for verb in device.actions or () if verb != "set" or not _sets_only_its_level(device)]
    return list(dict.fromkeys(verbs + others))


def _switch_actions(command: Command, device: Known) -> list[Action]:
    """Other members, such as a color, are set before the level."""
    members = [_other_action(Command("set", "", command.members, ""), device)] if command.members else []
    return [*members, _with_fade(_switch_action(command, device), command.fade)]


def _with_fade(action: Action, typed: str) -> Action:
    if not typed:
        return action
    text = f"{action.text} over {typed}"
    return Action(action.kind, action.device, text, action.argument, action.value, duration(typed))


def _level_argument(command: Command, device: Known) -> int:
    """For a percentage. It is 0 for "off"."""
    member = "brightness_pct" if device.actions is None else model_outputs.percent_member(device.actions)
    if not device.takes("set", "on", member):
        raise UserError(f"{device.name} has no brightness or speed")
    if (percent := command.percent) is None:
        raise UserError(f"write a whole percentage, as in '{device.name} 40%'")
    return percent | fmt.ON_SETS_SPEED if percent and member == "speed_pct" else percent


def _switch_action(command: Command, device: Known) -> Action:
    verb = command.amount or command.verb
    brightness = _level_argument(command, device) if command.amount else 0
    kind = _SWITCHING.get(verb, fmt.DO_ON if brightness else fmt.DO_OFF)
    if not (typed := command.duration):
        return Action(kind, device.name, verb, brightness)
    limit_ms = duration(typed)
    if kind == fmt.DO_OFF:
        raise UserError(f"'off' has no time limit; write '{device.name} off, wait {typed}, {device.name} on'")
    if not device.takes("set", "for_s"):
        raise UserError(f"the driver of {device.name} has no time limit; use 'wait', or upgrade the driver")
    if limit_ms / 1000 > (longest_s := device.setting("max-on-s", math.inf)):
        raise UserError(f"{typed} exceeds the max-on-s of {device.name}, which is {longest_s:g}")
    return Action(kind, device.name, f"{verb} for {typed}", brightness, limit_ms)


def _number_action(command: Command, device: Known) -> Action:
    verb, words = command.verb, Words(command.amount.removesuffix("%"), {})
    if command.members or command.duration or not command.amount:
        raise UserError(f"'{verb}' takes one number, as in '{device.name} {verb} 21.5'")
    thousandths = words.number()
    value = thousandths / 1000 if thousandths % 1000 else thousandths // 1000
    if verb == "add" and "add" in (device.actions or ()):  # the driver then stops at its limits
        return Action(fmt.DO_SEND, device.name, f"add {value}", _body({"action": "add", "value": value}))
    if verb == "add":
        return Action(fmt.DO_ADD, device.name, f"add {value}", Reading(device.name, "value"), thousandths)
    least, most = device.setting("min", -math.inf), device.setting("max", math.inf)
    if not least <= value <= most:
        raise UserError(f"{value} is outside the range of {device.name}, {least:g} to {most:g}")
    return Action(fmt.DO_SEND, device.name, f"set {value}", _body({"action": "set", "value": value}))


def _other_action(command: Command, device: Known) -> Action:
    verb, members = command.verb, list(command.members)
    if command.duration:
        members.append(("for_s", str(duration(command.duration) / 1000)))
    body: Obj = {"action": verb}
    for key, value in members:
        if device.actions is not None and key not in device.actions[verb]:
            raise unknown("member", key, device.actions[verb], f"the action {verb}")
        if key in body:
            raise UserError(f"{quoted(key)} is given twice")
        if verb == "set" and key in _level_members(device) and device.actions and device.takes("set", "on"):
            raise UserError(f"'set' cannot change {key}; write an action such as '{device.name} on for 5m'")
        options = device.options(key) if verb == "set" else []
        kind = "string" if options else (device.actions or {}).get(verb, {}).get(key)
        body[key] = value_of(value, kind)
        if options and body[key] not in options:
            raise unknown("option", body[key], options, f"{device.name}.{key}")
    if verb == "set" and device.is_built_in and "." not in device.name and device.takes("set", "on", "color"):
        body["rule"] = "set color"  # without a name, it would be a manual command
    return Action(fmt.DO_SEND, device.name, verb, _body(body), fmt.SEND_IS_OFF * _is_off(body, device))


def _is_off(body: Obj, device: Known) -> bool:
    """Whether an action turns an output off, and none on."""
    types = model_outputs.further(device.entities)
    if body["action"] == "stop":
        return types.get("state") == "cover" and not model_outputs.may_be_door(device.entities)
    levels = [value for key, value in body.items() if key in types and body["action"] == "set"]
    return bool(levels) and all(level is False or level == "off" for level in levels)


def _body(action: Obj) -> str:
    body = json.dumps(action, separators=(",", ":"), ensure_ascii=False)
    if len(body.encode()) > _MAX_BODY_BYTES:
        raise UserError(f"the action exceeds {_MAX_BODY_BYTES} bytes as JSON")
    return body
