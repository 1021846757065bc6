"""Reads a board's STATUS. The console has no checksum, so only a response that is complete and repeated is believed."""

from collections.abc import Mapping

_ALWAYS = {"node", "version"}
_OF_KUBELET = {"uptimeMs", "pods", "tls"}
# What commands base their decisions on. Other values may change from one response to the next.
_DECISIVE = ("node", "role", "version", "mac", "pods", "statefulPods", "tls", "link", "reason")

Summary = tuple[frozenset[str], tuple[str | None, ...]]


def is_complete(facts: Mapping[str, str]) -> bool:
    """Whether it has the fields that every firmware reports."""
    if not facts.keys() >= _ALWAYS:
        return False
    if _OF_KUBELET.isdisjoint(facts):
        return True
    return facts.keys() >= _OF_KUBELET and facts["pods"].isdecimal()


def summary(facts: Mapping[str, str]) -> Summary:
    """Equal for two intact responses of a board whose state has not changed."""
    return frozenset(facts), tuple(facts.get(name) for name in _DECISIVE)
