"""Decides what a project's page shows and records. Nothing here contacts a cluster. The functions raise UserError."""

import json
from collections import Counter
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import sha256

from kube32.console.errors import UserError
from kube32.console.findings import Errors, Finding
from kube32.formats.spelling import unknown
from kube32.model import rule_reasons
from kube32.model.cards import card_of, raw_readings
from kube32.model.devices import home_of
from kube32.model.objects import Obj, name_of, spec_of
from kube32.model.rule_sets import SUMMARY_KEY, rules_of
from kube32.page import objects
from kube32.page.format import MAX_DEVICES, MAX_SERIES, NAME_BYTES, PASSWORD_VARIABLE
from kube32.page.module import Content
from kube32.project import secrets
from kube32.project.browser_settings import ANY
from kube32.project.page import privacy
from kube32.project.page import series as page_series
from kube32.project.page.layout import Layout
from kube32.project.page.settings import PageSettings
from kube32.project.wanted import Wanted
from kube32.rules import Compiled
from kube32.rules.catalog import known
from kube32.rules.sequences import is_sequence

_TEXT_UNITS = ("text", "str", "string", "uid")


@dataclass(slots=True)
class Page:
    """`summary` is the ConfigMap of the rules, or {}. `descriptions` are those of running drivers, by name.

    `order` is as `order_of` returns it. `kept` are the series that the deployed page must go on recording.
    """

    project: str
    settings: PageSettings
    devices: list[Obj]
    summary: Obj
    layout: Layout
    order: list[str]
    kept: list[Obj] = field(default_factory=list)
    descriptions: dict[str, Obj] = field(default_factory=dict)

    @property
    def node(self) -> str:
        """The chosen one, or else that with most of the Devices, or ""."""
        counts = Counter(filter(None, map(home_of, self.devices)))
        return self.settings.node or max(counts, key=counts.__getitem__, default="")

    def manifests(self) -> list[Obj]:
        """The Deployment is the last."""
        for_rules = [objects.rules_service(self.project, rules_of(self.summary))] if self.summary else []
        # A site that points its own name at the node has no key, so a password makes every name safe.
        hosts = self.settings.hosts if self.settings.is_public else (ANY,)
        return [*for_rules, objects.service(self.project, self.settings.port, hosts), self.deployment()]

    def deployment(self) -> Obj:
        """It changes with any Device's spec, so a plan need not know what the new driver will describe."""
        if len(self.devices) > MAX_DEVICES:
            raise self.settings.place.error(f"a page shows at most {MAX_DEVICES} Devices; split the project")
        series, _ = self.series()
        cards = [
            {
                "name": name_of(device),
                "driver": spec_of(device).get("driver", ""),
                **self._card(device),
            }
            for device in self.devices
        ]
        content = Content(
            self.project,
            self.settings.is_public,
            cards,
            _rules_in(self.summary) if self.summary else {},
            objects.rules_service_name(self.project),
            series,
            self.settings.zone,
            sha256(json.dumps(list(map(spec_of, self.devices)), sort_keys=True).encode()).digest(),
            {"order": self.order, "settings": self.layout.settings},
            keeps_series=self.settings.history is None and series != self._default_series([]),
        )
        if self.settings.is_public:
            own = {name_of(device) for device in self.devices if known(device).readings is None}
            content = privacy.for_public(content, self.layout, own - self.descriptions.keys())
        return objects.deployment(content, self.node, self.settings.password, self._reserved(len(series)))

    def _reserved(self, count: int) -> int:
        """The series to plan memory for. Own drivers tell their readings only once they run."""
        own = {name_of(device) for device in self.devices if known(device).readings is None}
        entries = own if self.settings.history is None else self.settings.history
        return MAX_SERIES if own.intersection(entries) else count

    def _described(self, device: Obj) -> Obj:
        if name_of(device) in self.descriptions:
            return self.descriptions[name_of(device)]
        expected = known(device)
        return {"readings": expected.readings or {}, "actions": expected.actions or {}}

    def _plottable(self, device: Obj) -> dict[str, Obj]:
        return {
            reading: {"device": name_of(device), "reading": reading, "unit": str(unit)}
            for reading, unit in self._described(device)["readings"].items()
            if unit not in _TEXT_UNITS and len(reading.encode()) < NAME_BYTES
        }

    def series(self) -> tuple[list[Obj], list[Finding]]:
        """What the history records, and warnings."""
        if self.settings.history is None:
            return self._default_series(self.kept), []
        place, by_name = self.settings.place, {name_of(device): device for device in self.devices}
        chosen, warnings = dict[str, Obj](), []
        for entry in self.settings.history:
            name, _, reading = entry.partition(".")
            if name not in by_name:
                raise place.error(f"history: {unknown('Device', name, by_name, 'the project')}")
            offered = self._plottable(by_name[name])
            if reading and reading not in offered:
                problem = f"history: {unknown('number or state', reading, offered, name)}"
                if known(by_name[name]).readings is not None:
                    raise place.error(problem)
                warnings.append(problem)
                offered[reading] = {"device": name, "reading": reading, "unit": ""}
            if not offered:
                warnings.append(f"history: {name} reports no number or state")
            wanted = [reading] if reading else list(offered)
            shown = [key for key in wanted if not (self.settings.is_public and self.layout.hides(name, key))]
            if wanted and not shown:
                warnings.append(
                    f"history: {entry} is not recorded, because it is hidden and the page is public"
                )
            chosen |= {f"{name}.{key}": offered[key] for key in shown}
        if excess := list(chosen)[MAX_SERIES:]:
            warnings.append(f"history: only {MAX_SERIES} readings are recorded, so not {', '.join(excess)}")
        return list(chosen.values())[:MAX_SERIES], list(map(place.warning, warnings))

    def _card(self, device: Obj) -> Obj:
        return card_of(self._described(device), raw_readings(device))

    def _position(self, device: str, reading: str) -> int:
        key = f"{device}.{reading}"
        return self.order.index(key) if key in self.order else len(self.order)

    def _default_series(self, kept: list[Obj]) -> list[Obj]:
        candidates = []
        for device in self.devices:
            card, driver = self._card(device), str(spec_of(device).get("driver"))
            offered = self._plottable(device)
            for reading in sorted(offered, key=partial(self._position, name_of(device))):
                is_folded = reading in card["folded"] and not self.layout.unfolds(name_of(device), reading)
                control = card["controls"].get(reading, {}).get("type", "")
                if not self.layout.hides(name_of(device), reading):
                    candidates.append(page_series.Candidate(offered[reading], driver, control, is_folded))
        return page_series.choose(candidates, kept)


def _rules_in(summary: Obj) -> Obj:
    data = summary["data"]
    return {
        "name": rules_of(summary),
        "id": data["id"],
        "rules": json.loads(data[SUMMARY_KEY]),
        "endpoints": (data.get("endpoints") or data["devices"]).split(","),
        "usesClock": "timezone" in data,
        "notes": {str(note.value): text for note, text in rule_reasons.NOTES.items()},
    }


def devices_of(wanted: Wanted, rule_objects: list[Obj]) -> list[Obj]:
    """With the numbers and flags of the rules, in the order of the files."""
    return [*wanted.devices, *(obj for obj in rule_objects if obj["kind"] == "Device")]


def order_of(wanted: Wanted, devices: list[Obj]) -> list[str]:
    """Each NAME, and each NAME.READING in the order of a Python driver's source, because it describes them sorted."""
    order = list(map(name_of, devices))
    for obj, code in wanted.python_programs:
        if obj["kind"] == "Device" and code.declarations:
            rows = dict.fromkeys([*code.declarations.units, *code.declarations.attached])
            order += [f"{name_of(obj)}.{row}" for row in rows]
    return order


def _from_files(wanted: Wanted, settings: PageSettings, rule_objects: list[Obj]) -> Page:
    devices = devices_of(wanted, rule_objects)
    summary = next((obj for obj in rule_objects if obj["kind"] == "ConfigMap"), {})
    return Page(wanted.project, settings, devices, summary, wanted.layout, order_of(wanted, devices))


def manifests_of(wanted: Wanted, rule_objects: list[Obj]) -> list[Obj]:
    """The page's objects as far as the files tell, or none."""
    if (settings := wanted.page) is None:
        return []
    if not (settings.is_public or settings.password):
        settings = replace(settings, password=objects.Password(secrets.name_for(wanted.project), "0"))
    return _from_files(wanted, settings, rule_objects).manifests()


def manifest_gaps(wanted: Wanted) -> list[str]:
    """What those objects lack."""
    if wanted.page is None:
        return []
    notes = ["the printed page lacks the ranges and controls that only running drivers can describe"]
    if wanted.has_private_page and not wanted.page.password:
        notes.append(
            f"the page needs the key {PASSWORD_VARIABLE} in the Secret {secrets.name_for(wanted.project)}"
        )
    return notes


def check_layout(wanted: Wanted, devices: list[Obj], rules: Compiled | None, errors: Errors) -> list[Finding]:
    """Reports the mistakes about built-in drivers as errors, and returns those about own drivers as warnings."""
    sequences = [rule.name for rule in rules.rule_set.rules if is_sequence(rule)] if rules else []
    for error in wanted.layout.unknown_names(list(map(name_of, devices)), sequences):
        errors.report(error)
    warnings, descriptions = list[Finding](), wanted.descriptions
    for device in devices:
        name = name_of(device)
        expected = known(device, descriptions.get(name))
        if expected.readings is None:
            continue
        description = {"readings": expected.readings, "actions": expected.actions or {}}
        for problem in wanted.layout.problems(name, description):
            if name in descriptions:
                warnings.append(problem)
            else:
                errors.report(problem.place.error(problem.message))
    return warnings


def check_names(wanted: Wanted) -> None:
    """Those in `history` and `layout`. The planner does it if the rules do not compile without a cluster."""
    has_history = bool(wanted.page and wanted.page.history)
    if not (has_history or wanted.layout.settings):
        return
    try:
        rules = wanted.compiled_rules()
    except UserError:
        return
    rule_objects = list(rules.objects) if rules else []
    devices = devices_of(wanted, rule_objects)
    wanted.findings.extend(check_layout(wanted, devices, rules, wanted.findings))
    if wanted.page and has_history:
        _from_files(wanted, wanted.page, rule_objects).series()
