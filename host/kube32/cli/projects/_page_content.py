"""Decides what a project's page shows and records. Nothing here contacts a cluster. The functions raise CliError."""

import json
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field, replace
from hashlib import sha256

from kube32._page import objects
from kube32._page.format import MAX_DEVICES, MAX_SERIES, NAME_BYTES, PASSWORD_VARIABLE
from kube32._page.module import Content
from kube32.cli.errors import CliError
from kube32.cli.projects import _secrets
from kube32.cli.projects._page_settings import PageSettings
from kube32.cli.projects._wanted import Wanted
from kube32.cli.projects.inventory import home_of, rules_of
from kube32.formats import rule_reasons
from kube32.formats._cards import card_of
from kube32.formats.objects import Obj, name_of, spec_of
from kube32.formats.rule_sets import SUMMARY_KEY
from kube32.rules.catalog import known
from kube32.rules.model import unknown

_TEXT_UNITS = ("text", "str", "string", "uid")
# The default history leaves out brief events, and what repeats another Device.
_BRIEF_READINGS = ("pressed", "presses", "message")
_REPEATING_DRIVERS = ("thermostat",)


@dataclass(slots=True)
class Page:
    """`summary` is the ConfigMap of the rules, or {}. `descriptions` are those of running drivers, by name."""

    project: str
    settings: PageSettings
    devices: list[Obj]
    summary: Obj
    descriptions: dict[str, Obj] = field(default_factory=dict)

    @property
    def node(self) -> str:
        """The chosen one, or else that with most of the Devices, or ""."""
        counts = Counter(filter(None, map(home_of, self.devices)))
        return self.settings.node or max(counts, key=counts.__getitem__, default="")

    def manifests(self) -> list[Obj]:
        """The Deployment is the last."""
        for_rules = [objects.rules_service(self.project, rules_of(self.summary))] if self.summary else []
        return [*for_rules, objects.service(self.project, self.settings.port), self.deployment()]

    def deployment(self) -> Obj:
        """It changes with any Device's spec, so a plan need not know what the new driver will describe."""
        if len(self.devices) > MAX_DEVICES:
            raise CliError(
                f"{self.settings.place}: a page shows at most {MAX_DEVICES} Devices; split the project"
            )
        series, _ = self.series()
        cards = [
            {
                "name": name_of(device),
                "driver": spec_of(device).get("driver", ""),
                **card_of(self._described(device)),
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
        )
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

    def series(self) -> tuple[list[Obj], list[str]]:
        """What the history records, and warnings."""
        if self.settings.history is None:
            return self._default_series(), []
        place, by_name = (
            f"{self.settings.place}: history",
            {name_of(device): device for device in self.devices},
        )
        chosen, warnings = dict[str, Obj](), []
        for entry in self.settings.history:
            name, _, reading = entry.partition(".")
            if name not in by_name:
                raise CliError(f"{place}: {unknown('Device', name, by_name, 'the project')}")
            offered = self._plottable(by_name[name])
            if reading and reading not in offered:
                problem = f"{place}: {unknown('number or state', reading, offered, name)}"
                if known(by_name[name]).readings is not None:
                    raise CliError(problem)
                warnings.append(problem)
                offered[reading] = {"device": name, "reading": reading, "unit": ""}
            if not offered:
                warnings.append(f"{place}: {name} reports no number or state")
            chosen |= {f"{name}.{key}": offered[key] for key in ([reading] if reading else offered)}
        if excess := list(chosen)[MAX_SERIES:]:
            warnings.append(f"{place}: only {MAX_SERIES} readings are recorded, so not {', '.join(excess)}")
        return list(chosen.values())[:MAX_SERIES], warnings

    def _default_series(self) -> list[Obj]:
        """Each Device gets its first reading before any gets a second."""
        candidates = []
        for device in self.devices:
            if spec_of(device).get("driver") not in _REPEATING_DRIVERS:
                offered = [one for key, one in self._plottable(device).items() if key not in _BRIEF_READINGS]
                candidates += list(enumerate(offered))
        chosen = sorted(candidates, key=lambda candidate: candidate[0])[:MAX_SERIES]
        return [series for rank, series in candidates if (rank, series) in chosen]


def _rules_in(summary: Obj) -> Obj:
    data = summary["data"]
    return {
        "name": rules_of(summary),
        "id": data["id"],
        "rules": json.loads(data[SUMMARY_KEY]),
        "endpoints": (data.get("endpoints") or data["devices"]).split(","),
        "usesClock": "timezone" in data,
        "notes": {str(note.value): text for note, text in rule_reasons._NOTES.items()},
    }


def _from_files(wanted: Wanted, settings: PageSettings, rule_objects: list[Obj]) -> Page:
    numbers = [obj for obj in rule_objects if obj["kind"] == "Device"]
    summary = next((obj for obj in rule_objects if obj["kind"] == "ConfigMap"), {})
    return Page(wanted.project, settings, [*wanted.devices, *numbers], summary)


def manifests_of(wanted: Wanted, rule_objects: list[Obj]) -> list[Obj]:
    """The page's objects as far as the files tell, or none."""
    if (settings := wanted.page) is None:
        return []
    if not (settings.is_public or settings.password):
        settings = replace(settings, password=objects.Password(_secrets.name_for(wanted.project), "0"))
    return _from_files(wanted, settings, rule_objects).manifests()


def manifest_notes(wanted: Wanted) -> list[str]:
    """What those objects lack."""
    if wanted.page is None:
        return []
    notes = ["the printed page lacks the ranges and controls that only running drivers can describe"]
    if wanted.has_private_page and not wanted.page.password:
        notes.append(
            f"the page needs the key {PASSWORD_VARIABLE} in the Secret {_secrets.name_for(wanted.project)}"
        )
    return notes


def check_history(wanted: Wanted) -> None:
    """If the rules do not compile without a cluster, their numbers are unknown, and the planner checks it."""
    page = None
    with suppress(CliError):
        if wanted.page and wanted.page.history:
            page = _from_files(wanted, wanted.page, wanted.rule_objects())
    if page:
        page.series()
