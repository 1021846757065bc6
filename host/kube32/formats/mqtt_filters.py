"""Topic names and filters (MQTT 3.1.1, section 4.7). A name is a filter without wildcards."""

from collections.abc import Iterable
from itertools import zip_longest


def _is_plain(code: int) -> bool:
    return not (code < 0x20 or 0x7F <= code <= 0x9F or 0xFDD0 <= code <= 0xFDEF or code & 0xFFFE == 0xFFFE)


def is_filter(text: str) -> bool:
    """Also refuses control characters and noncharacters, for which a broker may close the connection (1.5.3)."""
    levels = text.removesuffix("/#").split("/")
    is_formed = text == "#" or all(level == "+" or not {"+", "#"} & set(level) for level in levels)
    return bool(text) and is_formed and all(_is_plain(ord(char)) for char in text)


def is_topic(text: str) -> bool:
    return is_filter(text) and "+" not in text and "#" not in text


def starts_with_wildcard(pattern: str) -> bool:
    return pattern.startswith(("+", "#"))


def _misses_system_topic(pattern: str, other: str) -> bool:
    """A leading wildcard does not match a topic that starts with $ (4.7.2)."""
    return starts_with_wildcard(pattern) and other.startswith("$")


def covers(pattern: str, other: str) -> bool:
    """Whether `pattern` matches every topic that `other` matches."""
    if _misses_system_topic(pattern, other):
        return False
    for mine, theirs in zip_longest(pattern.split("/"), other.split("/")):
        if mine == "#":
            return True
        if theirs in (None, "#") or mine not in ("+", theirs):
            return False
    return True


def merged(one: str, other: str) -> str | None:
    """A filter that covers both, if some topic matches both."""
    if _misses_system_topic(one, other) or _misses_system_topic(other, one):
        return None
    both: list[str] = []
    for pair in zip_longest(one.split("/"), other.split("/")):
        if "#" in pair:
            return "/".join([*both, "#"])
        if None in pair or (pair[0] != pair[1] and "+" not in pair):
            return None
        both.append(pair[0] if pair[0] == pair[1] else "+")
    return "/".join(both)


def disjoint(patterns: Iterable[str]) -> list[str]:
    """Filters that cover all of these, and of which no two match the same topic."""
    found: list[str] = []
    for pattern in patterns:
        while overlap := next(((other, both) for other in found if (both := merged(pattern, other))), None):
            found.remove(overlap[0])
            pattern = overlap[1]
        found.append(pattern)
    return found
