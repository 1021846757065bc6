"""Summarises skipped tests once, by reason. With `--strict-skips`, a reason that is not allowed fails the run."""

from collections import Counter

import pytest
from kube32_build.system_packages import MissingPackages

# Reasons, by prefix, that `make deps` and root do not remove.
ALLOWED = (
    "cgroup v2 is not writable",
    "no WebAssembly spec suite",
    "this computer has no network",
)


def pytest_addoption(parser):
    parser.addoption("--strict-skips", action="store_true", help="Fail if a test is skipped unexpectedly.")


def pytest_configure(config):
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(Summary(config.getoption("strict_skips")))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if call.excinfo is not None and call.excinfo.errisinstance(MissingPackages):
        report.outcome = "skipped"
        report.longrepr = (str(item.path), item.location[1] or 0, str(call.excinfo.value))
    return report


class Summary:
    def __init__(self, strict):
        self.strict = strict
        self.reasons = Counter()

    @property
    def unexpected(self):
        return [reason for reason in self.reasons if not reason.startswith(ALLOWED)]

    def pytest_runtest_logreport(self, report):
        if report.skipped and not hasattr(report, "wasxfail"):
            self.reasons[report.longrepr[2].removeprefix("Skipped: ")] += 1

    pytest_collectreport = pytest_runtest_logreport

    def pytest_sessionfinish(self, session):
        if self.strict and self.unexpected and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_unconfigure(self):
        """Names the cause in the last line, because pytest's own summary counts no failure."""
        if self.strict and self.unexpected:
            print(f"FAILED: --strict-skips does not allow: {'; '.join(self.unexpected)}")

    def pytest_terminal_summary(self, terminalreporter):
        if self.reasons:
            terminalreporter.section("skipped")
        for reason, count in self.reasons.most_common():
            refused = self.strict and reason in self.unexpected
            terminalreporter.line(f"{count:5}  {'NOT ALLOWED: ' if refused else ''}{reason}", red=refused)
        if self.unexpected:
            terminalreporter.line(
                "To enable them: `make deps`, then `make test-all` (as root where a reason says so)."
            )
