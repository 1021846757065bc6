"""Compares needs with offers."""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from kube32.boards.capacity.resources import Need, Offers, Resource

Users = Iterable[tuple[str, Iterable[Need]]]
"""Each user's name, such as device/lamp, with its needs. The replicas of a workload have the same name."""
_NAMED_SIZES, _NAMED_USERS, _USERS_IN_TABLE = 4, 10, 3


@dataclass(frozen=True, slots=True)
class Usage:
    """How much of a resource is `used`. `users` has the amount of each, the largest first."""

    resource: Resource
    offered: int
    used: int
    users: dict[str, int]

    @property
    def lacking(self) -> int:
        """0 if the offer is enough."""
        return max(0, self.used - self.offered)

    def message(self, place: str) -> str:
        """Describes the shortage. `place` names the board or the node."""
        template = self.resource.shortage if self.offered else self.resource.absence or self.resource.shortage
        return template.format(
            place=place,
            title=self.resource.title,
            offered=self._shown(self.offered),
            used=self._shown(self.used),
            lacking=self.lacking,
            user=next(iter(self.users), ""),
            users=self._listed(_NAMED_SIZES if self.resource.is_bytes else _NAMED_USERS),
        )

    def _shown(self, amount: int) -> str:
        return f"{-(-amount // 1024)}Ki" if self.resource.is_bytes else str(amount)

    def _listed(self, most: int) -> str:
        names = [
            name if amount == 1 else f"{name} ({self._shown(amount)})" for name, amount in self.users.items()
        ]
        rest = f" and {len(names) - most} more" if len(names) > most else ""
        return ", ".join(names[:most]) + rest


def usage(offers: Offers, users: Users) -> list[Usage]:
    """Of each offered resource that has a user, in the order of the offers."""
    found: dict[Resource, list[tuple[str, Need]]] = {resource: [] for resource in offers}
    for name, needs in users:
        for need in needs:
            if need.amount and need.resource in found:
                found[need.resource].append((name, need))
    return [_added_up(resource, offers[resource], needs) for resource, needs in found.items() if needs]


def _added_up(resource: Resource, offered: int, needs: list[tuple[str, Need]]) -> Usage:
    by_user, shared, exclusive = Counter[str](), dict[str, int](), 0
    for name, need in needs:
        if resource.is_per_user:
            by_user[name] = max(by_user[name], need.amount)
        elif need.shared:
            # The size of something shared, such as a module, is not that of one of its users.
            by_user[name] += 0 if resource.is_bytes else need.amount
            shared[need.shared] = max(shared.get(need.shared, 0), need.amount)
        else:
            by_user[name] += need.amount
            exclusive += need.amount
    used = max(by_user.values()) if resource.is_per_user else exclusive + sum(shared.values())
    if resource.is_bytes:
        by_user.update(shared)
    return Usage(resource, offered, used, dict((+by_user).most_common()))


def fit(offers: Offers, users: Users) -> list[Usage]:
    """The shortages. A resource that is per user has one for each user that exceeds it."""
    return [each for found in usage(offers, users) for each in _separated(found) if each.lacking]


def _separated(found: Usage) -> Iterator[Usage]:
    if not found.resource.is_per_user:
        yield found
        return
    for name, amount in found.users.items():
        yield Usage(found.resource, found.offered, amount, {name: amount})


def table(place: str, usages: Iterable[Usage]) -> list[str]:
    """The lines of a table of use against capacity."""
    rows = [("RESOURCE", "USED", "CAPACITY", "LARGEST USERS")]
    for each in usages:
        if each.resource.title:
            users = each._listed(_USERS_IN_TABLE) if each.resource.is_bytes else ""
            rows.append((each.resource.title, each._shown(each.used), each._shown(each.offered), users))
    width = max(len(row[0]) for row in rows)
    lines = [f"  {title:<{width}}  {used:>6}  {offered:>8}  {users}" for title, used, offered, users in rows]
    return [f"Capacity of {place}:", *(line.rstrip() for line in lines)]
