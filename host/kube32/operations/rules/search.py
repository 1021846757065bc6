"""Finds the rules file that has a sequence, for `rules start` and `rules stop`."""

from dataclasses import dataclass
from http import HTTPStatus

from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.formats.spelling import quoted, unknown
from kube32.model.objects import Obj, labels_of
from kube32.model.rule_sets import LABEL


@dataclass(frozen=True, slots=True)
class Files:
    """The ConfigMap and the rules of each file in the namespace, by name. Only the `searched` can be an owner."""

    summaries: dict[str, Obj]
    rules: dict[str, list[Obj]]
    searched: list[str]
    place: str

    @classmethod
    async def read(cls, cluster: Cluster, rule_set: str | None) -> "Files":
        """`rule_set` limits the search to the rules with that name. Raises UserError, ApiError."""
        found = await remote.summaries(cluster.client, cluster.namespace)
        summaries = {labels_of(each)[LABEL]: each for each in found}
        searched, place = list(summaries), f"namespace {cluster.namespace}"
        if rule_set is not None:
            if (name := rule_set.removeprefix("rules/")) not in summaries:
                raise UserError(str(unknown("rules", name, sorted(summaries), place)), 1)
            searched, place = [name], f"rules/{name}"
        rules = {
            name: (await remote.overview(cluster.client, summary, None))["rules"]
            for name, summary in summaries.items()
        }
        return cls(summaries, rules, searched, place)

    def owners(self, sequence: str) -> list[str]:
        """The searched files that have a rule with this name."""
        return [name for name in self.searched if any(rule["name"] == sequence for rule in self.rules[name])]

    def owner(self, sequence: str) -> str:
        """Raises UserError unless there is exactly one."""
        owners = self.owners(sequence)
        if not owners:
            raise self.unknown(sequence)
        if len(owners) > 1:
            raise UserError(
                f"{quoted(sequence)} is in the rules {', '.join(owners)}; choose one with --rules NAME", 1
            )
        return owners[0]

    def unknown(self, sequence: str) -> UserError:
        """The error for a name that no searched file has."""
        known = dict.fromkeys(rule["name"] for name in self.searched for rule in self.rules[name])
        return UserError(str(unknown("rule", sequence, known, self.place)), 1)


def cause_of(error: ApiError | OSError) -> str:
    """Why the pod of the rules has not started or stopped a sequence."""
    if isinstance(error, ApiError) and error.code == HTTPStatus.NOT_FOUND:
        return "it is not a sequence, which needs a 'wait' or a time limit, and no 'until' or 'while'"
    return str(error).strip() or "its node is not responding"
