"""The revisions of a Deployment, in its status.history. Rollbacks and the computed ReplicaSets are made of them.

A revision stands for a ReplicaSet of Kubernetes: a template, and how many pods of it are wanted.
"""

from dataclasses import dataclass

import orjson

from kube32.contract import Limits
from kube32.formats.times import now_rfc3339
from kube32.model.objects import Obj, annotation, spec_of, status_of

REVISION = "deployment.kubernetes.io/revision"
_CAUSE = "kubernetes.io/change-cause"


@dataclass(slots=True)
class Revision:
    """`template` is None if it did not fit into the history; then it gets no new pods.

    `modules` is the API server's: what the images named when the revision was made (api/admission/revisions.py).
    `desired` and `most` are the Deployment's replicas, without and with surge, when `replicas` was set.
    """

    hash: str
    number: int
    template: Obj | None
    created: str
    cause: str = ""
    replicas: int = 0
    desired: int = 0
    most: int = 0
    modules: Obj | None = None

    @classmethod
    def of_row(cls, row: Obj) -> "Revision":
        """Reads an entry of status.history."""
        return cls(
            hash=str(row["hash"]),
            number=int(row.get("revision") or 0),
            template=row.get("template"),
            created=str(row.get("createdAt") or ""),
            cause=str(row.get("changeCause") or ""),
            replicas=int(row.get("replicas") or 0),
            desired=int(row.get("desiredReplicas") or 0),
            most=int(row.get("maxReplicas") or 0),
            modules=row.get("modules"),
        )

    def row(self) -> Obj:
        """Returns the entry for status.history."""
        made: Obj = {
            "revision": self.number,
            "hash": self.hash,
            "createdAt": self.created,
        }
        more = {
            "template": self.template,
            "changeCause": self.cause,
            "replicas": self.replicas,
            "desiredReplicas": self.desired if self.replicas else 0,
            "maxReplicas": self.most if self.replicas else 0,
            "modules": self.modules,
        }
        return made | {k: v for k, v in more.items() if v}

    @property
    def size(self) -> int:
        """The bytes that it takes in the history."""
        return len(orjson.dumps(self.row()))

    @property
    def age(self) -> tuple[str, int]:
        """Sorts revisions, the oldest first."""
        return self.created, self.number


class History:
    """The revisions of a Deployment, by number. `hash` is that of its present template."""

    def __init__(self, deployment: Obj, current: str) -> None:
        rows = status_of(deployment).get("history") or []
        self.revisions = sorted((Revision.of_row(r) for r in rows), key=lambda r: r.number)
        self._deployment = deployment
        self.hash = current
        # Even if it did not fit into the history, the spec has it.
        if self.current is not None:
            self.current.template = spec_of(deployment)["template"]

    @property
    def current(self) -> Revision | None:
        """The revision of the present template, None if there is none yet."""
        return next((r for r in self.revisions if r.hash == self.hash), None)

    @property
    def old(self) -> list[Revision]:
        """The other revisions."""
        return [r for r in self.revisions if r.hash != self.hash]

    @property
    def hashes(self) -> set[str]:
        """The hashes of all templates that the Deployment's pods may have."""
        return {r.hash for r in self.revisions} | {self.hash}

    def renumber(self) -> None:
        """Makes the present revision the newest, with the present change cause."""
        current = self.current
        if current is None:
            return
        current.number = max([current.number, *(r.number + 1 for r in self.old)])
        current.cause = annotation(self._deployment, _CAUSE) or ""
        self.revisions.sort(key=lambda r: r.number)

    def begin(self) -> Revision:
        """Returns the revision of the present template, and adds it if missing."""
        if self.current is None:
            number = max((r.number for r in self.revisions), default=0) + 1
            template = spec_of(self._deployment)["template"]
            self.revisions.append(Revision(self.hash, number, template, now_rfc3339()))
        self.renumber()
        current = self.current
        assert current is not None
        return current

    def trim(self, in_use: set[str], limits: Limits) -> None:
        """Removes old revisions that are too many or too large, unless they have pods or are to have some."""
        keep = spec_of(self._deployment).get("revisionHistoryLimit")
        keep = limits.deployment_history if keep is None else int(keep)
        idle = [r for r in self.old if not r.replicas and r.hash not in in_use]
        gone = [r for r in idle if r.template is None]
        idle = [r for r in idle if r.template is not None]
        too_many = max(len(idle) - keep, 0)
        gone += idle[:too_many]
        size = sum(r.size for r in self.revisions if r not in gone)
        for revision in idle[too_many:]:
            if size > limits.deployment_history_bytes:
                gone.append(revision)
                size -= revision.size
        self.revisions = [r for r in self.revisions if r not in gone]

    def rows(self, limits: Limits) -> list[Obj]:
        """Returns the entries for status.history. If they are too large, templates are left out, the newest first."""
        size = sum(r.size for r in self.revisions)
        rows = []
        for revision in sorted(self.revisions, key=lambda r: -r.number):
            row = revision.row()
            if size > limits.deployment_history_bytes:
                row.pop("template", None)
                size -= revision.size
            rows.append(row)
        return rows[::-1]
