"""Checks sequences, and reads `stop NAME` and `NAME.running`. A Device with the same name keeps its meaning."""

from collections.abc import Iterator, Sequence

from kube32.console.errors import UserError
from kube32.formats.spelling import quoted, unknown
from kube32.rules import format as fmt
from kube32.rules.catalog import _Catalog
from kube32.rules.model import Action, Reading, Rule
from kube32.rules.words import Words

NO_TRIGGER = "a rule needs 'when' or 'while', and 'then'"
_SEQUENCE_NEEDS = "a 'wait' or a time limit, and no 'until' or 'while'"
_RUNNING = "running"
_QUOTES = "\"'"
# The actions that the rules offer for a Device, beside those of its driver.
_VERBS = ("on", "off", "toggle", "set", "add")


def names_in(words: Words) -> tuple[str, ...]:
    """The names of the file's rules."""
    return words.devices.rule_names if isinstance(words.devices, _Catalog) else ()


def _unquoted(word: str) -> str:
    return word[1:-1] if len(word) > 1 and word[0] in _QUOTES else word


def _as_word(name: str) -> str:
    is_word = Words(name, {}).next == name and "." not in name
    return name if is_word else f"'{name}'" if '"' in name else f'"{name}"'


def _known_name(word: str, words: Words) -> str:
    name, names = _unquoted(word), names_in(words)
    if name in names:
        return name
    if longer := [each for each in names if each.startswith(f"{name} ")]:
        raise UserError(f"put a name with spaces in quotes, as in {_as_word(longer[0])}")
    if not names:
        raise UserError(f"no rule is called {quoted(name)}; give the sequence a 'name'")
    raise unknown("sequence", name, names)


def follows_stop(words: Words) -> bool:
    """Whether the word after `stop` names a sequence, and not an action of a Device that is called `stop`."""
    word, device = words.next, words.devices.get("stop")
    is_rule = _unquoted(word) in names_in(words)
    if device is None or device.actions == {}:  # such as a stop button
        return is_rule or word not in _VERBS
    if not is_rule or word[0] in _QUOTES:
        return is_rule
    may_be_command = device.actions is None or word in (*_VERBS, *device.actions)
    return not may_be_command and word[0].isalpha() and "=" not in word


def stop_action(words: Words) -> Action:
    """Reads the name after `stop`. Raises UserError."""
    name = _known_name(words.take("the name of a sequence"), words)
    return Action(fmt.DO_STOP, "", f"stop {name}", name)


def running_reading(word: str, words: Words) -> Reading | None:
    """The reading, if `word` begins NAME.running for a rule. Raises UserError."""
    if word[0] in _QUOTES and words.accept(f".{_RUNNING}"):
        return Reading("", _known_name(word, words), fmt.READING_RUNNING)
    name, _, key = word.partition(".")
    if name not in names_in(words):
        return None
    if (device := words.devices.get(name)) is None:
        if key != _RUNNING:
            raise UserError(f"{name} is a rule, not a Device; write '{name}.{_RUNNING}'")
    elif key != _RUNNING or device.readings is None or key in device.readings:
        return None
    return Reading("", name, fmt.READING_RUNNING)


def is_sequence(rule: Rule) -> bool:
    """Whether a resolved rule can run for a while after it has fired."""
    lasts = (each.kind == fmt.DO_WAIT or (each.kind <= fmt.DO_TOGGLE and each.value) for each in rule.actions)
    return not rule.flags & fmt.RULE_HOLDS and any(lasts)


def _stopped_by(rule: Rule) -> list[str]:
    return [str(action.argument) for action in rule.actions if action.kind == fmt.DO_STOP]


def _read_by(rule: Rule) -> list[str]:
    return [term.left.name for term in rule.terms if term.left and term.left.kind == fmt.READING_RUNNING]


def useless_wait(name: str) -> str:
    """The error for a last `wait` that nothing depends on."""
    use = (
        f"read {_as_word(name)}.{_RUNNING}" if name else f"give this rule a 'name', and read NAME.{_RUNNING}"
    )
    return f"no action follows the last 'wait'; remove it, or {use} in the rule that is to pause meanwhile"


def mistakes_in(rule: Rule, rules: Sequence[Rule]) -> Iterator[str]:
    """The errors that show only when all `rules` are resolved."""
    if not rule._has_trigger and not is_sequence(rule):
        yield f"{NO_TRIGGER}; only a sequence, which has a 'wait' or a time limit, may have no trigger"
    if rule.retrigger and not is_sequence(rule):
        yield f"'retrigger' is for a sequence: that needs {_SEQUENCE_NEEDS}"
    is_watched = rule.retrigger == "ignore" or any(rule.name in _read_by(other) for other in rules)
    if rule.actions[-1].kind == fmt.DO_WAIT and not is_watched:
        yield useless_wait(rule.name)
    read = _read_by(rule)
    if rule.name in _stopped_by(rule):
        yield "a rule cannot stop itself; its sequence ends after its last action"
    for name in dict.fromkeys(read + _stopped_by(rule)):
        named = [other for other in rules if other.name == name]
        if named and not any(map(is_sequence, named)):
            yield f"the rule {quoted(name)} is not a sequence: that needs {_SEQUENCE_NEEDS}"
