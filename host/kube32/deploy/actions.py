"""The ordered actions of `deploy` and `remove`. With --plan the list is printed, and otherwise it is run."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace

from kube32.client.api import ApiError
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.deploy.consents import Consent

Report = Callable[[str], None]
Work = Callable[[], Awaitable[str | None]]
"""It returns the true detail if the result differs from the plan."""


@dataclass(frozen=True, slots=True)
class Action:
    """`subject` is an object, as in device/fan, and `detail` starts with the change in one word.

    An action without a subject only prepares or waits. One that `is_quiet` is not reported after it has run.
    """

    run: Work
    subject: str = ""
    detail: str = ""
    is_quiet: bool = False

    @property
    def change(self) -> str:
        """As in "created"."""
        return self.detail.partition(" ")[0].rstrip(":,;")

    def describe(self, *, is_done: bool) -> str:
        """Its line in the output."""
        if is_done or self.change == "unchanged":
            return f"{self.subject} {self.detail}"
        return f"{self.subject} would be {self.detail}"


@dataclass(frozen=True, slots=True)
class Loss:
    """Stored data that cannot be kept. `fate` continues "SUBJECT would", as in "lose its value"."""

    subject: str
    fate: str
    consent: Consent = Consent.LOSE_VALUES


@dataclass(slots=True)
class Actions:
    """The `findings` are shown before anything changes. The work `after_failure` runs if an action fails."""

    items: list[Action] = field(default_factory=list)
    findings: Findings = field(default_factory=Findings)
    after_failure: list[Work] = field(default_factory=list)
    losses: list[Loss] = field(default_factory=list)

    def add(self, run: Work, subject: str = "", detail: str = "", *, is_quiet: bool = False) -> None:
        """Appends an action."""
        self.items.append(Action(run, subject, detail, is_quiet))

    def check_losses(self, consents: frozenset[Consent]) -> None:
        """Raises UserError with every loss that lacks its consent. Otherwise the losses become warnings."""
        if refused := [loss for loss in self.losses if loss.consent not in consents]:
            lines = "\nkube32-cli: ".join(f"{loss.subject} would {loss.fate}" for loss in refused)
            options = " ".join(dict.fromkeys(loss.consent for loss in refused))
            raise UserError(f"{lines}; to accept that, add {options}", 1)
        self.findings.warn(*(f"{loss.subject} will {loss.fate}" for loss in self.losses))

    @property
    def changes(self) -> list[Action]:
        """The actions that a plan shows."""
        return [action for action in self.items if action.subject]

    async def run(self, report: Report, shown: Findings) -> None:
        """Stops at the first failure. Raises UserError, ApiError."""
        shown.extend(self.findings)
        try:
            for action in self.items:
                done = replace(action, detail=await action.run() or action.detail)
                if action.subject and not action.is_quiet:
                    report(done.describe(is_done=True))
        except UserError, ApiError, OSError:
            for work in self.after_failure:
                with suppress(ApiError, OSError):
                    await work()
            raise
