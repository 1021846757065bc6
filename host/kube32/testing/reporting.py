"""Names the results of a test file, and prints each as it is known."""

import textwrap
from collections import Counter
from collections.abc import Sequence

from kube32.conformance.runner import Result
from kube32.testing.step import Step
from kube32.testing.suite import TestFile


class Reporter:
    """`results` grows as steps finish, so an interrupted run has a report too.

    A result's name has no line number, so it stays the same when a line is inserted. A repeated name gets a number.
    """

    def __init__(
        self, test: TestFile, steps: Sequence[Step], results: list[Result], *, is_silent: bool = False
    ) -> None:
        self.test = test
        self._is_silent = is_silent
        self.results = results
        self.failed_sides: set[str] = set()
        self._names: dict[int, str] = {}
        counts: Counter[str] = Counter()
        for step in steps:
            counts[step.summary] += 1
            repeat = f" ({counts[step.summary]})" if counts[step.summary] > 1 else ""
            self._names[id(step)] = f"{test.name} {step.summary}{repeat}"

    def title_of(self, subject: Step | str) -> str:
        """`subject` is a step, or the name of another part of the test, such as "deploy"."""
        if isinstance(subject, Step):
            return subject.title
        return subject if self.test.is_main else f"{self.test.path.name} {subject}"

    def new(self, side: str, subject: Step | str) -> Result:
        """Returns an empty result."""
        if isinstance(subject, Step):
            place = self.test.name, subject.place.line
            return Result(f"{side}/{self._names.get(id(subject), subject.summary)}", place=place)
        return Result(f"{side}/{subject}" if self.test.is_main else f"{side}/{self.test.name} {subject}")

    def add_silently(self, result: Result) -> None:
        self.results.append(result)

    def add(self, result: Result, subject: Step | str, *, is_whole_title: bool = False) -> None:
        self.results.append(result)
        side = result.name.partition("/")[0]
        if result.problems:
            self.failed_sides.add(side)
        if self._is_silent:
            return
        passed = "warn" if result.warnings else "ok"
        verdict = "FAILED" if result.problems else "skip" if result.skipped else passed
        messages = (*result.problems, *(f"warning: {warning}" for warning in result.warnings))
        title = subject if is_whole_title else self.title_of(subject)
        lines = [f"{side:10} {verdict:6} {title}{result.skipped and f': {result.skipped}'}"]
        lines += [textwrap.indent(message, "    ") for message in messages]
        # One write keeps the lines together, because each side may have a thread.
        print("".join(f"{line}\n" for line in lines), end="", flush=True)

    def tell(self, side: str, subject: Step | str, problems: Sequence[str] = (), skipped: str = "") -> Result:
        """Adds a result that has only a verdict."""
        result = self.new(side, subject)
        result.problems, result.skipped = list(problems), skipped
        self.add(result, subject)
        return result


def summary(results: Sequence[Result]) -> str:
    """The totals."""
    failed, skipped = sum(bool(r.problems) for r in results), sum(bool(r.skipped) for r in results)
    totals = f"{len(results) - failed - skipped} passed, {failed} failed, {skipped} skipped"
    if warnings := sum(len(result.warnings) for result in results):
        totals += f", {warnings} warning{'s' * (warnings != 1)}"
    return totals
