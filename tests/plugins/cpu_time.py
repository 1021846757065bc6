"""Reports the CPU time of each part of the suite, and the tests that computed or waited longest."""

import os
import shlex
import sys
from collections import Counter
from collections.abc import Generator, Iterator
from contextlib import suppress
from pathlib import Path

import pytest
from _pytest.terminal import TerminalReporter
from execnet import XSpec

from tests.plugins import costs, subreaper

# The tests that cost most are named at the end: so many, and none below so many seconds.
NAMED = 15
NAMED_FROM_S = 5


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--cpu-time", action="store_true", help="Report where the CPU time went.")
    parser.addoption("--costs-to", type=Path, metavar="FILE", help="Write each test file's CPU time to FILE.")


def pytest_configure(config: pytest.Config) -> None:
    options = ("keyword", "markexpr", "deselect", "lf", "share")
    selects_tests = any(config.getoption(name, None) for name in options)
    names_tests = any("::" in argument for argument in config.args)
    if config.getoption("costs_to") and (selects_tests or names_tests):
        raise pytest.UsageError(
            "--costs-to needs whole files, so it excludes -k, -m, --deselect, --lf, --share and FILE::TEST"
        )
    if config.getoption("cpu_time") or config.getoption("costs_to"):
        config.pluginmanager.register(Meter())


class Meter:
    """Adds each test's CPU time to its last report, and records the times at the end."""

    def __init__(self) -> None:
        self.before_s = 0.0
        self.reports: list[pytest.TestReport] = []

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self.reports.append(report)

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_setupnodes(self, specs: list[XSpec]) -> None:
        if sys.platform == "linux":
            for spec in specs:
                spec.python = shlex.join([sys.executable, "-I", subreaper.__file__, sys.executable])

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        file = session.config.getoption("costs_to")
        is_cut_short = exitstatus == pytest.ExitCode.INTERRUPTED or session.shouldfail
        if file and not is_cut_short and not hasattr(session.config, "workerinput"):
            costs.write(file, costs.measured(self.reports))

    def pytest_collection_finish(self) -> None:
        self.before_s = processor_s()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        if report.when != "teardown":  # once for each test, because it reads /proc for every descendant
            return report
        now_s = processor_s()
        # The total falls if the kernel discards a process's time, as it does when a PID namespace terminates.
        report.user_properties.append(("processor_s", max(now_s - self.before_s, 0)))
        report.user_properties.append(("group", costs.group_of(item)))
        self.before_s = now_s
        return report


def processor_s() -> float:
    """What this process and its descendants have computed so far. Without /proc, those that still run are left out."""
    if os.environ.get(subreaper.VARIABLE) == str(os.getppid()):
        return _processor_s(str(os.getppid()))
    return sum(os.times()[:4]) + sum(map(_processor_s, _children("self")))


def _processor_s(pid: str) -> float:
    """The same of another process; 0 if it has just ended."""
    with suppress(OSError):
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
        return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(_processor_s, _children(pid)))
    return 0.0


def _children(pid: str) -> Iterator[str]:
    for thread in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(OSError):
            yield from thread.read_text().split()


def pytest_terminal_summary(terminalreporter: TerminalReporter) -> None:
    if not terminalreporter.config.getoption("cpu_time"):
        return
    computed: Counter[str] = Counter()
    waited: Counter[str] = Counter()
    parts: Counter[str] = Counter()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                seconds = float(str(dict(report.user_properties).get("processor_s", 0)))
                computed[report.nodeid] += seconds
                waited[report.nodeid] += report.duration - seconds
                parts["/".join(report.nodeid.split("/")[:2])] += seconds
    for what, tests in (("computed", computed), ("waited", waited)):
        for test, seconds in tests.most_common(NAMED):
            if seconds >= NAMED_FROM_S:
                terminalreporter.line(f"{what} {seconds:5.1f} s  {test}")
    for part, seconds in parts.most_common():
        terminalreporter.line(f"{part} took {seconds:.0f} s of CPU time")
