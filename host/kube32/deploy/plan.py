"""What a deployment will change. Making a plan changes nothing."""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from kube32.console.findings import Finding, Findings, Place
from kube32.deploy.change import Change
from kube32.deploy.consents import Consent
from kube32.deploy.inventory import Inventory
from kube32.model.devices import home_of, i2c_of
from kube32.model.objects import Obj, annotation, is_deleting, is_finished, name_of, spec_of
from kube32.project.page.content import Page
from kube32.project.page.layout import Layout
from kube32.project.program import Program
from kube32.rules import Compiled
from kube32.rules.objects import PROGRAM_ANNOTATION, SPEC_ANNOTATION


@dataclass(frozen=True, slots=True)
class Options:
    """`prune` deletes what the files no longer list. Each of the `consents` lifts one kind of refusal.

    With `plugs_parts`, a simulated board gets the parts that its Devices describe. `replace` allows
    the deletion of a bare pod that has the program's name.

    `strict` also refuses what only may exceed a board's limits. Otherwise that goes to `warn_of_limit`, or the
    plan's findings.
    """

    prune: bool = False
    consents: frozenset[Consent] = frozenset()
    plugs_parts: bool = True
    replace: bool = False
    strict: bool = False
    warn_of_limit: Callable[[Finding], None] | None = None


@dataclass(frozen=True, slots=True)
class Step:
    """A Device or number of the files. `before` is {} if it is new, and `after` is what the API server would store.

    `node` is "" if the scheduler will choose it. A Device of pod.yaml `may_wait`:
    it is deployed even if it cannot start yet. One that `is_outdated` gets the current built-in driver.
    """

    manifest: Obj
    place: Place
    before: Obj
    after: Obj
    node: str
    warnings: tuple[Finding, ...] = ()
    may_wait: bool = False
    is_outdated: bool = False

    @property
    def name(self) -> str:
        """The Device's name."""
        return name_of(self.manifest)

    @property
    def is_edited(self) -> bool:
        """Whether it is new, or gets another spec."""
        return spec_of(self.before) != spec_of(self.after)

    @property
    def restarts(self) -> bool:
        """Whether it gets a new driver pod."""
        return self.is_edited or self.is_outdated

    @property
    def moves(self) -> bool:
        """Whether it leaves its node."""
        return home_of(self.before) not in ("", self.node)

    @property
    def changes_bus(self) -> bool:
        """Whether a user's driver gets other settings of its bus. Its outputs are then turned off first."""
        before, after = (
            (i2c_of(device), spec_of(device).get("uart")) for device in (self.before, self.after)
        )
        return bool(spec_of(self.before).get("image")) and before != after

    @property
    def outcome(self) -> str:
        """created, moved, configured or unchanged."""
        if not self.before or self.moves:
            return "moved" if self.before else "created"
        old, new = self.before["metadata"], self.after["metadata"]
        is_same = all(old.get(key) == new.get(key) for key in ("labels", "annotations"))
        return "unchanged" if is_same and not self.restarts else "configured"


@dataclass(slots=True)
class Plan:
    """`project` is "" for a module or a rules file that is deployed by itself.

    `text` is that of the file `rules_file`, and `node` the one for all its numbers, if the user has named one.
    `deleted` and `deleted_rules` will be removed, and `unlisted` ("device/NAME", "rules/NAME") only with --prune.
    With `deletes_first`, the new pods need the pins, slots or memory of those that are removed.

    `changes` and `deleted_others` are for all other kinds. `released` objects stay for the projects that share them.
    """

    project: str
    inventory: Inventory
    steps: list[Step] = field(default_factory=list)
    rules: Compiled | None = None
    rules_file: Path = Path()
    text: str = ""
    node: str = ""
    deleted: list[Obj] = field(default_factory=list)
    deleted_rules: list[str] = field(default_factory=list)
    unlisted: list[str] = field(default_factory=list)
    stopped: list[Obj] = field(default_factory=list)
    """The unlisted Deployments that are scaled to zero, because they have host ports."""
    deletes_first: bool = False
    plugs_parts: bool = True
    consents: frozenset[Consent] = frozenset()
    program: Program | None = None
    changes: list[Change] = field(default_factory=list)
    deleted_others: list[Obj] = field(default_factory=list)
    released: list[Obj] = field(default_factory=list)
    findings: Findings = field(default_factory=Findings)
    explained: set[str] = field(default_factory=set)
    """The shortages that one of the `findings` already has as its cause."""
    kept: set[str] = field(default_factory=set)
    """Objects that the files do not list, but that this plan still uses, as in "secret/NAME"."""
    page: Page | None = None
    descriptions: dict[str, Obj] = field(default_factory=dict)
    """What the project's Python drivers will describe, for those whose source makes it certain."""
    budgets: dict[str, Obj] = field(default_factory=dict)
    """The responses of the nodes to GET /capacity."""
    spare_memory: dict[str, int] = field(default_factory=dict)
    """By how much the default limit of each Python pod could still be lowered, as of "device/NAME"."""
    capacity: list[str] = field(default_factory=list)
    """The lines of a table of use against capacity, for each board."""
    home: str = ""
    renamed_nodes: dict[str, str] = field(default_factory=dict)
    """These two are as in Wanted."""
    layout: Layout = field(default_factory=Layout)
    note_digests: set[str] = field(default_factory=set)
    has_reserved_modules: bool = False
    """Whether temporary Modules exist for it."""

    @property
    def command(self) -> str:
        """The command that has made it."""
        return "rules apply" if self.rules and not self.project else "deploy"

    @property
    def takes_over(self) -> bool:
        """Whether the project becomes the only owner of what it lists. Rules by themselves own nothing."""
        return Consent.TAKE_OVER in self.consents and bool(self.project)

    @property
    def main(self) -> Change | None:
        """The change of the workload that runs the program."""
        return next((change for change in self.changes if change.is_main), None)

    @property
    def rules_pod(self) -> Obj:
        """The pod that runs the file's rules now; {} if there is none."""
        return self.inventory.rules_pod(self.rules.rule_set.name) if self.rules else {}

    @property
    def rules_outcome(self) -> str:
        """created, restarted, configured or unchanged; "" without rules."""
        return rules_outcome(self.rules_pod, self.rules.pod) if self.rules else ""


def rules_outcome(pod: Obj, wanted: Obj) -> str:
    """What it takes to make `pod`, which may be {}, the wanted one."""
    if not pod:
        return "created"
    is_over = is_deleting(pod) or is_finished(pod)
    if is_over or annotation(pod, SPEC_ANNOTATION) != annotation(wanted, SPEC_ANNOTATION):
        return "restarted"
    is_same = annotation(pod, PROGRAM_ANNOTATION) == annotation(wanted, PROGRAM_ANNOTATION)
    return "unchanged" if is_same else "configured"
