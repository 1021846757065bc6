"""Quotes a user's word in a message, and suggests the known word that was probably meant."""

import bisect
import difflib
import reprlib
from collections.abc import Collection

from kube32.console.errors import UserError

_SHORT = reprlib.Repr()
_SHORT.maxstring = 70
_MOST_COMPARED = 100
_NEIGHBORS = 10
_CLOSE = 0.75


def quoted(word: str) -> str:
    """A user's word for a message: shortened, and with control characters escaped."""
    return _SHORT.repr(word)


def nearest(word: str, known: Collection[str], *, compares_all: bool = False) -> str | None:
    """The known word that the user has probably meant. `compares_all` is for a word that a file has only once."""
    by_lower = {each.lower(): each for each in known}
    typed = word.lower()[:100]
    candidates = by_lower if compares_all else _candidates(typed, by_lower)
    found = difflib.get_close_matches(typed, candidates, 1) or [
        each for each in by_lower if len(typed) > 2 and (each.startswith(typed) or each.endswith(f"/{typed}"))
    ]
    return by_lower[found[0]] if found else None


def _candidates(typed: str, known: Collection[str]) -> Collection[str]:
    """Comparing words is slow, so of a long list these are the words that start or end most like it."""
    if len(known) <= _MOST_COMPARED:
        return known
    backwards = _neighbors(typed[::-1], [each[::-1] for each in known])
    return {*_neighbors(typed, known), *(each[::-1] for each in backwards)}


def _neighbors(word: str, known: Collection[str]) -> list[str]:
    ordered = sorted(known)
    at = bisect.bisect(ordered, word)
    return ordered[max(0, at - _NEIGHBORS) : at + _NEIGHBORS]


def suggestion(word: str, known: Collection[str], plural: str) -> str:
    """The end of a message about an unknown word: the nearest known one, and all of them unless that is close."""
    listed = f"{plural} are {', '.join(known)}"
    if (meant := nearest(word, known)) is None:
        return f"the {listed}"
    is_close = difflib.SequenceMatcher(None, word.lower()[:100], meant.lower()).ratio() >= _CLOSE
    guess = f"did you mean {quoted(meant)}?"
    return guess if is_close or meant.startswith(word) else f"{guess} The {listed}"


def unknown(
    what: str, word: str, known: Collection[str], owner: str = "", *, compares_all: bool = False
) -> UserError:
    """The error for a word that is not among `known`, with the nearest one."""
    problem = f"{owner} has no {what} {quoted(word)}" if owner else f"unknown {what} {quoted(word)}"
    if (meant := nearest(word, known, compares_all=compares_all)) is not None:
        return UserError(f"{problem}; did you mean {quoted(meant)}?")
    if not known:
        return UserError(f"{problem}; there are none")
    return UserError(f"{problem}; choose from {', '.join(known)}" if len(known) <= 20 else problem)
