"""Runs every check of a project's folder that needs no cluster, and continues after each mistake."""

import copy
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.api.schema import schemas
from kube32.boards import limits
from kube32.console.errors import UserError
from kube32.console.findings import Finding, Findings, Place, Severity
from kube32.contract.devices import DRIVERS
from kube32.deploy import admission, environment, guards, planning, service_name
from kube32.deploy.entity_checks import missing_output
from kube32.deploy.fit import board as fit_board
from kube32.deploy.fit import capacity
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan, Step
from kube32.formats.user_files import file_at
from kube32.model.objects import Obj, name_of, node_of, spec_of
from kube32.operations.objects import resource_for
from kube32.page.format import PASSWORD_VARIABLE
from kube32.project import destinations, output_settings
from kube32.project import folder as project_folder
from kube32.project import program as project_program
from kube32.project import settings as project_settings
from kube32.project.files import DEVICES, MANIFEST, files_of
from kube32.project.lines import Lines
from kube32.project.manifests import PodFlags
from kube32.project.page.settings import MISSING_PASSWORD
from kube32.project.source import Project
from kube32.project.wanted import Wanted
from kube32.rules import compile_text
from kube32.testing import neighbors, step_checks, suite
from kube32.testing import plan as test_plan
from kube32.testing.action import Facts
from kube32.testing.boards import board_for

_KEY = re.compile(r"(?<![a-z0-9-])([a-z0-9-]+)[\"']?:")
_MOST_STAND_INS = 2000  # twice the Devices that a file may have


@dataclass(frozen=True, slots=True)
class Result:
    """`board` is the one whose limits were checked, or "". `table` shows their use. `remarks` need no action."""

    findings: list[Finding]
    board: str = ""
    table: Sequence[str] = ()
    remarks: Sequence[str] = ()


def deployment(wanted: Wanted, folder: Path, others: Sequence[Obj]) -> list[Finding]:
    """Adds to the findings of a project that `deploy` has read. `others` are the Devices of other projects."""
    checker = _Checker(wanted, folder, others)
    with wanted.findings.tolerated():
        checker.check_deployment()
    return checker.findings()


def everything(folder: Path, board: str, others: Sequence[Obj]) -> Result:
    """Also checks the module, the tests, and the limits of `board` or else of the first test's board."""
    of_test = (
        Findings()
    )  # apart from the others, because a mistake in a test hides no finding about the project
    tests = []
    for file in suite.of_project(folder):
        with of_test.tolerated():
            tests.append(test_plan.read(file, of_test))
    wanted = project_folder.collect(folder, "", PodFlags())
    tests = [replace(test, hardware=test.hardware or board_for(folder, wanted)) for test in tests]
    beside = {name_of(device): device for test in tests for device in _devices_beside(test, of_test)}
    checker = _Checker(wanted, folder, [*others, *beside.values()])
    with wanted.findings.tolerated():
        checker.check_deployment()
        checker.check_defaults()
        checker.check_module()
        for test in tests:
            checker.check_test(test)
        board, table = checker.check_board(board, next(iter(tests), None))
        return Result([*checker.findings(), *of_test], board, table, checker.remarks())
    return Result([*checker.findings(), *of_test])


def _builds(project: Project) -> bool:
    """Brings its module up to date, if it has one."""
    if project.is_compiled:
        from kube32.project.build import build  # slow to import

        try:
            build(project)
        except UserError:
            return False
    return True


def _devices_beside(test: test_plan.Plan, findings: Findings) -> Iterator[Obj]:
    for neighbor in test.neighbors:
        is_built = _builds(Project(neighbor.folder))
        devices, is_valid = neighbors.devices_of(neighbor.folder)
        if not (is_built and is_valid):
            findings.add(
                neighbor.place.warning("this project cannot be deployed as it is; run kube32-cli check in it")
            )
        yield from devices


class _Checker:
    """Makes a plan for an empty cluster, from the objects that are valid."""

    def __init__(self, wanted: Wanted, folder: Path, others: Sequence[Obj]) -> None:
        self._folder = folder
        self._wanted = wanted
        self._findings = wanted.findings
        self._was_read_whole = not wanted.findings.error_count
        self._lines = {name: Lines(folder / name) for name in (DEVICES, MANIFEST)}
        own = {name for lines in self._lines.values() for name in lines.devices}
        foreign = {name_of(device): device for device in others if name_of(device) not in own}
        self._plan = Plan(
            self._wanted.project, Inventory("default", foreign, {}, {}, None), findings=wanted.findings
        )
        self._plan.program = self._wanted.program
        self._plan.descriptions = self._wanted.descriptions
        self._valid: list[Obj] = []
        self._faulty: set[str] = set()

    def check_deployment(self) -> None:
        wanted, plan, findings = self._wanted, self._plan, self._findings
        findings.extend(service_name.choose(wanted))
        self._check_objects()
        capacity.check_shared_pins(replace(plan, inventory=replace(plan.inventory, devices={})), "", findings)
        self._add_faulty_devices(DEVICES)
        if wanted.rules:
            self._check_rules(wanted.rules)
        planning.warn_of_unknown_devices(plan, is_complete=True)
        # The cluster may have the variables, in a deployed Secret or from an earlier --env.
        findings.extend(environment.problems(wanted, self._valid, Severity.WARNING))
        if not self._findings.error_count:  # a faulty setting may allow the call
            findings.extend(destinations.unresolved(wanted))
        for obj, code in wanted.python_programs:
            findings.extend(output_settings.start_notes(obj, code.declared_outputs))
        if wanted.page and wanted.has_private_page and PASSWORD_VARIABLE not in (wanted.secrets or {}):
            if wanted.secrets:
                findings.report(wanted.page.place.error(MISSING_PASSWORD))
            else:  # as in a new clone, where the deployed Secret may have it
                findings.add(wanted.page.place.warning(MISSING_PASSWORD))

    def check_defaults(self) -> None:
        """Reading has refused the values that ask for another behavior."""
        subjects = [
            (place, subject) for place, subject, _ in project_settings.defaults_in(self._wanted, self._folder)
        ]
        if setting := files_of(self._folder).settings.get("defaults"):
            subjects.append((setting.place, "defaults"))
        for place, subject in subjects if self._was_read_whole else ():
            self._findings.add(place.note(f"{subject} has no effect, so you can remove it"))

    def _check_objects(self) -> None:
        for entry in self._wanted.entries:
            self._validate(entry.device, self._lines[DEVICES], entry.place)
        program, file = self._wanted.program, self._folder / MANIFEST
        if program is None:
            return
        with self._findings.at(Place(file if file.exists() else None)).tolerated():
            self._findings.extend(project_program.settle_memory(program, program.main))
            self._findings.extend(program.script.warnings(program, self._findings) if program.script else ())
        lines = self._lines[MANIFEST] if file.exists() else Lines(self._folder)
        for obj in program.objects:
            self._validate(obj, lines, lines.place_of(obj))

    def _validate(self, obj: Obj, lines: Lines, place: Place) -> None:
        with self._findings.at(place).tolerated():
            # The reader of devices.yaml has refused the unknown settings.
            verdict = admission.validate(obj, lines, warns_of_config=lines is not self._lines[DEVICES])
            for error in verdict.errors:
                self._findings.report(error)
            if verdict.errors:
                return
            self._valid.append(verdict.stored)
            self._findings.extend(verdict.warnings)
            if obj["kind"] == "Device":
                self._plan.steps.append(Step(obj, place, {}, verdict.stored, node_of(verdict.stored)))

    def _add_faulty_devices(self, file: str) -> None:
        """Adds a stand-in for each Device of a file that has an error, so that its users get no further ones."""
        if not self._findings.error_count:
            return
        names = {name for lines in self._lines.values() for name in lines.devices}
        if file != DEVICES or not names:  # any key may be a name
            keys = dict.fromkeys(_KEY.findall(file_at(self._folder / file).yaml_text))
            names.update(list(keys)[:_MOST_STAND_INS])
        specs = {name_of(device): spec_of(device) for device in self._wanted.devices}
        for name in sorted(names - self._devices.keys()):
            self._faulty.add(name)
            spec = specs.get(name, {})
            if str(spec.get("driver")) not in DRIVERS:
                spec = {"driver": "any.py"}  # which may have any reading and output
            self._plan.inventory.devices[name] = {"metadata": {"name": name}, "spec": spec}

    @property
    def _devices(self) -> dict[str, Obj]:
        return self._plan.inventory.devices | {step.name: step.after for step in self._plan.steps}

    def _check_rules(self, file: Path) -> None:
        plan = self._plan
        with self._findings.tolerated():
            plan.rules = compile_text(
                self._wanted.rules_text,
                file,
                list(self._devices.values()),
                plan.descriptions,
                errors=self._findings,
            )
            self._findings.extend(plan.rules.rule_set.warnings)
            plan.inventory.devices.update((name_of(number), number) for number in plan.rules.numbers)
            plan.rules_file = file
            guards.check_limits(plan, plan.descriptions)
        if plan.rules is None:
            self._add_faulty_devices(file.name)

    def findings(self) -> list[Finding]:
        """One that names a Device gets the line of that, or of its setting."""
        return [self._located(each) if each.device else each for each in self._findings]

    def _located(self, finding: Finding) -> Finding:
        device, place = {"kind": "Device", "metadata": {"name": finding.device}}, Place()
        for lines in reversed(self._lines.values()):
            if finding.device in lines.devices:
                place = lines.place_of(device, f"spec.config[{finding.setting}]")
        return place.finding(finding.severity, str(finding))

    def remarks(self) -> list[str]:
        program = None if self._findings.error_count else self._wanted.program
        return project_program.socket_summary(program) + project_program.socket_requirements(program)

    def check_module(self) -> None:
        if (program := self._wanted.program) and not program.script:
            from kube32.check.module import facts_of  # slow to import

            place = Place(program.file)
            with self._findings.at(place).tolerated():
                self._findings.extend(map(place.warning, facts_of(program.file)["warnings"]))

    def check_test(self, test: test_plan.Plan) -> None:
        has_code = not Project(self._folder).has_only_devices
        steps = [step for step in test.steps if step.action.named_device not in self._faulty]
        facts = Facts(self._devices, has_code, bool(self._wanted.rules))
        for error in step_checks.problems(replace(test, steps=steps), facts):
            self._findings.report(error)
        valid = {name: device for name, device in self._devices.items() if name not in self._faulty}
        for error in step_checks.unknown_values(test, valid, self._plan.descriptions):
            self._findings.report(error)
        for step in steps:
            if problem := missing_output(step.action.named_device, self._plan.descriptions):
                self._findings.report(step.error(problem))

    def check_board(self, board: str, test: test_plan.Plan | None) -> tuple[str, list[str]]:
        """Returns the board that it has checked, or "", and its table. What deploy or the test refuses is an error."""
        board = board or (test.hardware if test else "")
        try:
            if board:
                limits.named(board, is_worker=False)
        except UserError as error:  # the simulator also takes a list of parts
            self._findings.add(
                Place(self._folder / test_plan.FILE).warning(f"no board's limits are checked: {error}")
            )
            board = ""
        if not (board or self._wanted.page):  # a page has limits of its own
            return "", []
        wanted, rules = self._valid_part(), self._plan.rules
        own = {*map(name_of, wanted.devices), *(rules.rule_set.numbers if rules else ())}
        others = [device for name, device in self._devices.items() if name not in own]
        is_worker = bool(test and (test.is_worker or test.stops_control_plane))
        with self._findings.tolerated():
            verdict = fit_board.check(wanted, board, is_worker=is_worker, others=others)
            for problem in verdict.problems:
                if problem in verdict.refused or (test and test.strict):
                    self._findings.report(problem.place.error(problem.message))
                else:
                    self._findings.add(problem)
            return board, verdict.table
        return "", []

    def _valid_part(self) -> Wanted:
        wanted, taken = copy.deepcopy(self._wanted), set[tuple[str, int]]()
        valid = {(obj["kind"], name_of(obj)) for obj in self._valid}
        for obj in wanted.objects:
            if (obj["kind"], name_of(obj)) in valid:
                schemas.decode(resource_for(obj), obj)  # drops its empty fields
        entries, wanted.entries = wanted.entries, []
        for entry in entries:
            if ("Device", name_of(entry.device)) not in valid:
                continue
            pins = {(node_of(entry.device), pin) for pin in capacity.pins(entry.device)}
            if taken.isdisjoint(pins):
                taken |= pins
                wanted.entries.append(entry)
        if any((obj["kind"], name_of(obj)) not in valid for obj in wanted.objects):
            wanted.program = None
        if self._plan.rules is None:
            wanted.rules = None
        return wanted
