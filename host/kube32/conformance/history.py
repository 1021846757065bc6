"""The rules that connect a kind's responses with its watch events. They hold whatever controllers write meanwhile."""

from collections.abc import Callable, Iterator, Sequence

from kube32.model.objects import Obj, is_deleting, name_of, uid_of, version_of

Step = tuple[str, str, int]
"""An event's type, and its object's name and resource version."""


def steps_of(events: Sequence[Obj]) -> list[Step]:
    return [(event["type"], name_of(event["object"]), version_of(event["object"])) for event in events]


class History:
    """The events of a watch without a start version. The first `existing` ones are the objects that it found."""

    def __init__(self, events: Sequence[Obj], existing: int) -> None:
        self._events = events
        self._existing = existing
        self._start = max(version for _, _, version in steps_of(events[:existing]))

    def violations(self, *, is_computed: bool = False) -> Iterator[str]:
        """Checks the order of events and versions, and what may change. Computed objects may share a version."""
        versions = [self._start, *(version for _, _, version in steps_of(self._events[self._existing :]))]
        if versions != (sorted(versions) if is_computed else sorted(set(versions))):
            yield f"the resource versions of watch events do not increase: {steps_of(self._events)}"
        current: dict[str, Obj] = {}
        for event in self._events:
            new = event["object"]
            old = current.pop(name_of(new), None)
            if event["type"] != "DELETED":
                current[name_of(new)] = new
            if (event["type"] == "ADDED") != (old is None):
                yield f"{event['type']} for {name_of(new)}, which {'already exists' if old else 'does not exist'}"
            elif old is not None:
                for problem in _change_violations(event["type"], old, new, is_computed):
                    yield f"{event['type']} for {name_of(new)}: {problem}"

    def at(self, version: int) -> dict[str, Obj] | None:
        """The objects at a resource version, by name; None if that was before the watch."""
        if version < self._start:
            return None
        last = {name_of(e["object"]): e for e in self._events if version_of(e["object"]) <= version}
        return {name: event["object"] for name, event in last.items() if event["type"] != "DELETED"}

    def selected(self, version: int, matches: Callable[[Obj], bool]) -> list[Step]:
        """What a watch with a selector sends from this version on."""
        steps: list[Step] = []
        matching: set[str] = set()
        for event in self._events:
            name, at = name_of(event["object"]), version_of(event["object"])
            before, after = name in matching, event["type"] != "DELETED" and matches(event["object"])
            (matching.add if after else matching.discard)(name)
            if at > version and (before or after):
                steps.append(("MODIFIED" if before and after else "ADDED" if after else "DELETED", name, at))
        return steps


def _content(obj: Obj) -> Obj:
    return {key: value for key, value in obj.items() if key not in ("metadata", "status")}


def _change_violations(event_type: str, old: Obj, new: Obj, is_computed: bool) -> Iterator[str]:
    before, after = old["metadata"], new["metadata"]
    if version_of(new) <= version_of(old):
        yield f"the resource version did not increase: {version_of(old)}, then {version_of(new)}"
    if (uid_of(old), before.get("creationTimestamp")) != (uid_of(new), after.get("creationTimestamp")):
        yield "the UID or the creation time changed"
    if event_type == "DELETED":
        if _content(old).keys() != _content(new).keys():
            yield "the event does not contain the object's last state"
    elif "generation" in before and not is_computed:
        expected = before["generation"] + (
            _content(old) != _content(new) or is_deleting(old) != is_deleting(new)
        )
        if after.get("generation") != expected:
            yield f"the generation is {after.get('generation')}, not {expected}"


def difference(found: object, expected: object, path: str = "") -> str:
    """The first place where two JSON values differ; "" if they are equal."""
    if isinstance(found, dict) and isinstance(expected, dict):
        keys = sorted(found.keys() | expected.keys())
        return next(
            filter(None, (difference(found.get(k), expected.get(k), f"{path}.{k}") for k in keys)), ""
        )
    return "" if found == expected else f"{path} is {found!r:.200}, not {expected!r:.200}"
