"""Compares the recorded pin changes of one project with what its oracle allows."""

from itertools import combinations


class ViolationError(Exception):
    def __init__(self, invariant, text):
        super().__init__(f"invariant {invariant}: {text}")
        self.invariant = invariant


class Judge:
    """The steps divide the history without a gap, so every change is judged with exactly one of them."""

    def __init__(self, project, pins, oracle, since_s):
        """All outputs were off at `since_s`."""
        self.project, self.pins, self.oracle, self.since_s = project, pins, oracle, since_s
        self.interlock_ends_s = float("inf")
        self._judged = dict.fromkeys(project.outputs, 0)  # how many periods began in earlier steps

    def changes(self, output):
        return [each for each in self.pins.of(output.node, output.pin) if each.at_s >= self.since_s]

    def periods(self, output):
        """The start and the end of each time that it was on. One that lasts ends at infinity."""
        periods = []
        for change in self.changes(output):
            is_on = bool(periods) and periods[-1][1] == float("inf")
            if change.duty and not is_on:
                periods.append([change.at_s, float("inf")])
            elif not change.duty and is_on:
                periods[-1][1] = change.at_s
        return periods

    def rises(self, output):
        """Those of this step."""
        return [start_s for start_s, _ in self.periods(output)[self._judged[output] :]]

    def was_on(self, output, at_s):
        return any(start_s <= at_s < end_s for start_s, end_s in self.periods(output))

    def conclude(self):
        """Raises for a change that was not allowed. Returns what is still due, or else begins the next step."""
        periods = {output: self.periods(output) for output in self.project.outputs}
        lit = {output for output, each in periods.items() if each and each[-1][1] == float("inf")}
        self._check_interlock(periods)
        rises = {output: len(each) - self._judged[output] for output, each in periods.items()}
        for output, count in rises.items():
            self._check_rises(output, count)
        for output, count in rises.items():
            if due := self._due(output, is_lit=output in lit, has_risen=count > 0):
                return due
        self._judged = {output: len(each) for output, each in periods.items()}
        self.oracle.begin_step(lit)
        return None

    def _check_interlock(self, periods):
        for first, second in combinations(self.project.interlock, 2):
            for one in periods[first]:
                for other in periods[second]:
                    start_s, end_s = max(one[0], other[0]), min(one[1], other[1])
                    if start_s < min(end_s, self.interlock_ends_s):
                        text = f"{first} and {second} were on together"
                        raise ViolationError(3, text)

    def _check_rises(self, output, count):
        oracle, allowed = self.oracle, self.oracle.single_rises[output]
        if output in oracle.may_rise or count <= allowed:
            return
        if allowed:
            raise ViolationError(5, f"{output} turned on {count} times, with a reason for {allowed}")
        invariant, why = oracle.why_off(output)
        raise ViolationError(invariant, f"{output} turned on although {why}")

    def _due(self, output, *, is_lit, has_risen):
        oracle = self.oracle
        if is_lit and not oracle.may_be_on(output):
            invariant, why = oracle.why_off(output)
            return ViolationError(invariant, f"{output} stays on although {why}")
        if not is_lit and oracle.must_be_on(output):
            return ViolationError(5, f"{output} stays off although it must run")
        if output in oracle.must_rise and output not in oracle.lit and not has_risen:
            return ViolationError(5, f'{output} has not obeyed an "on"')
        return None
