"""A regular-expression matcher that runs in linear time, with the syntax of Go's regexp.

Patterns and texts both come from clients. A backtracking matcher such as Python's `re` could be kept busy for
hours by a short pattern. This one follows all alternatives at once (Thompson's construction), caches its
transitions and counts its steps. It does not capture groups, because a schema's `pattern` only asks whether
there is a match.

The library google-re2 cannot replace it: it refuses patterns that stored definitions may have, such as nested
repetitions of more than 1,000 in all, and it cannot count its steps.
"""

from dataclasses import dataclass, field

from kube32.api.custom.regex_syntax import (
    Alternatives,
    Assertion,
    Letters,
    PatternError,
    Repeat,
    Sequence,
    Tree,
    parse,
)

_MAX_STATES = 10_000
_REMEMBERED = 2_000


class TooMuchWork(Exception):
    """The match needs more steps than the budget allows."""


@dataclass(slots=True)
class _State:
    """One state of the automaton.

    If `letters` is set, the state consumes one of these characters and continues at `out[0]`. Otherwise it
    continues at every state in `out` without consuming anything, provided that `assertion` holds.
    """

    letters: Letters | None = None
    assertion: str = ""
    out: list[int] = field(default_factory=list)


class Regex:
    """A compiled pattern. Raises PatternError if the pattern is invalid or too large."""

    __slots__ = ("_accept", "_closures", "_start", "_states", "_steps", "_visited", "pattern")

    def __init__(self, pattern: str) -> None:
        self.pattern = pattern
        self._states: list[_State] = []
        self._accept = self._add(_State())
        self._start = self._build(parse(pattern), self._accept)
        # (states, context) -> states that consume a character, or None if the pattern matches here.
        self._closures: dict[tuple[frozenset[int], int], frozenset[int] | None] = {}
        self._steps: dict[tuple[frozenset[int], str], frozenset[int]] = {}
        # How many states were looked at that no cache had.
        self._visited = 0

    @property
    def size(self) -> int:
        """The number of states."""
        return len(self._states)

    def search(self, text: str, budget: list[int]) -> bool:
        """Whether the pattern matches anywhere in `text`.

        Steps are deducted from `budget[0]`. Raises TooMuchWork when it is used up.
        """
        states: frozenset[int] = frozenset((self._start,))
        before = ""
        for after in text:
            visited = self._visited
            taking = self._closure(states, before, after)
            if taking is None:
                return True
            budget[0] -= 1 + len(taking) // 8 + self._visited - visited
            if budget[0] < 0:
                raise TooMuchWork
            states = self._step(taking, after)
            before = after
        return self._closure(states, before, "") is None

    # --- construction ---

    def _add(self, state: _State) -> int:
        if len(self._states) >= _MAX_STATES:
            raise PatternError("expression is too large")
        self._states.append(state)
        return len(self._states) - 1

    def _build(self, tree: Tree, then: int) -> int:
        """Builds the states that match `tree` and then continue at `then`. Returns the first one."""
        if isinstance(tree, Letters):
            return self._add(_State(letters=tree, out=[then]))
        if isinstance(tree, Assertion):
            return self._add(_State(assertion=tree.kind, out=[then]))
        if isinstance(tree, Sequence):
            for part in reversed(tree.parts):
                then = self._build(part, then)
            return then
        if isinstance(tree, Alternatives):
            return self._add(_State(out=[self._build(part, then) for part in tree.parts]))
        return self._repeat(tree, then)

    def _repeat(self, tree: Repeat, then: int) -> int:
        if tree.most is None:
            loop = self._add(_State(out=[then]))
            self._states[loop].out.append(self._build(tree.what, loop))
            then = loop
        else:
            end = then
            for _ in range(tree.most - tree.least):
                then = self._add(_State(out=[end, self._build(tree.what, then)]))
        for _ in range(tree.least):
            then = self._build(tree.what, then)
        return then

    # --- matching ---

    def _closure(self, states: frozenset[int], before: str, after: str) -> frozenset[int] | None:
        context = _context(before, after)
        key = (states, context)
        if key in self._closures:
            return self._closures[key]
        taking: set[int] = set()
        seen = set(states)
        todo = list(states)
        found = False
        while todo:
            number = todo.pop()
            state = self._states[number]
            if number == self._accept:
                found = True
                break
            if state.letters is not None:
                taking.add(number)
            elif not state.assertion or _holds(state.assertion, context):
                for following in state.out:
                    if following not in seen:
                        seen.add(following)
                        todo.append(following)
        self._visited += len(seen)
        if len(self._closures) >= _REMEMBERED:
            self._closures.clear()
        made = self._closures[key] = None if found else frozenset(taking)
        return made

    def _step(self, taking: frozenset[int], letter: str) -> frozenset[int]:
        key = (taking, letter)
        made = self._steps.get(key)
        if made is None:
            reached = {self._start}
            for number in taking:
                state = self._states[number]
                assert state.letters is not None
                if state.letters.has(letter):
                    reached.add(state.out[0])
            if len(self._steps) >= _REMEMBERED:
                self._steps.clear()
            made = self._steps[key] = frozenset(reached)
        return made


_BEGIN, _END, _WORD_BEFORE, _WORD_AFTER, _LINE_BEFORE, _LINE_AFTER = 1, 2, 4, 8, 16, 32


def _context(before: str, after: str) -> int:
    """Describes a position in the text for assertions, from the characters before and after it."""
    found = 0
    if not before:
        found |= _BEGIN | _LINE_BEFORE
    elif before == "\n":
        found |= _LINE_BEFORE
    elif before.isascii() and (before.isalnum() or before == "_"):
        found |= _WORD_BEFORE
    if not after:
        found |= _END | _LINE_AFTER
    elif after == "\n":
        found |= _LINE_AFTER
    elif after.isascii() and (after.isalnum() or after == "_"):
        found |= _WORD_AFTER
    return found


def _holds(assertion: str, context: int) -> bool:
    match assertion:
        case "begin":
            return bool(context & _BEGIN)
        case "end":
            return bool(context & _END)
        case "line begin":
            return bool(context & _LINE_BEFORE)
        case "line end":
            return bool(context & _LINE_AFTER)
    at_word = bool(context & _WORD_BEFORE) != bool(context & _WORD_AFTER)
    return at_word if assertion == "word" else not at_word
