"""The option --kube32-coverage: it adds up the lines of all cases, also from the workers of pytest-xdist."""

import pickle
from pathlib import Path
from typing import Any

import pytest

from kube32.console.errors import UserError
from kube32.testing.coverage.measurement import Measurement, check_language
from kube32.testing.coverage.report import Report, clear

PLUGIN = "kube32-coverage"
"""The name under which pytest knows the `Coverage` of a run, and the key of a worker's results."""


class Coverage:
    """A plugin that is registered only if the option is given."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._target = config.invocation_params.dir / config.option.kube32_coverage
        self._is_worker = hasattr(config, "workerinput")
        self._measurement = Measurement()
        self._report = Report()
        self._problems: set[str] = set()
        if not self._is_worker:
            try:
                clear(self._target)
            except UserError as error:
                raise pytest.UsageError(f"--kube32-coverage: {error}") from None

    def measurement_for(self, folder: Path) -> Measurement | None:
        """Returns None for a project without countable code. Its cases run, because a suite may have other projects."""
        try:
            check_language(folder)
        except UserError as error:
            self._problems.add(str(error))
            return None
        return self._measurement

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        """Takes the results of a worker of pytest-xdist."""
        if results := getattr(node, "workeroutput", {}).get(PLUGIN):
            report, problems = pickle.loads(results)
            self._report.add(report)
            self._problems |= problems
        else:
            self._problems.add(
                f"the coverage lacks the cases of the worker {node.gateway.id}, which has crashed"
            )

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Writes the file, or passes a worker's results on."""
        self._report.add(self._measurement.finish())
        if self._is_worker:
            vars(self._config)["workeroutput"][PLUGIN] = pickle.dumps((self._report, self._problems))
            return
        has_failed = bool(self._problems) and not self._report.files
        try:
            self._report.write(self._target)
        except UserError as error:
            self._problems.add(str(error))
            has_failed = True
        if has_failed and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.USAGE_ERROR

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Prints the table, and what could not be measured."""
        terminalreporter.section("Kube32 coverage")
        for problem in sorted(self._problems):
            terminalreporter.line(problem, red=True)
        terminalreporter.line(self._report.summary() if self._report.files else "No lines were counted.")


def measurement_for(config: pytest.Config, folder: Path) -> Measurement | None:
    """Returns None unless this project's lines are counted."""
    plugin: Coverage | None = config.pluginmanager.get_plugin(PLUGIN)
    return plugin.measurement_for(folder) if plugin else None
