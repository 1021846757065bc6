"""Names the rules of a rules.yaml without `name`: `rules`, or after their project if other rules have that name.

The functions raise UserError.
"""

from collections.abc import Iterable, Mapping
from pathlib import Path

from kube32.console.findings import Findings
from kube32.model.objects import Obj, annotation, name_of
from kube32.model.projects import owners_of
from kube32.model.rule_sets import names_in, rules_of
from kube32.project import device_file
from kube32.project.files import RULES
from kube32.rules import reader
from kube32.rules.catalog import known
from kube32.rules.objects import DEFAULT_NAME, name_in
from kube32.rules.project_zone import zone_beside

DEFAULT_FOR = "kube32.io/default-rules-of"
"""Of the summary of rules that have another default name than `rules`. Its value is their project."""


def is_unnamed(file: Path, text: str | None = None) -> bool:
    """Whether it is a rules.yaml without `name`."""
    return file.name == RULES and name_in(file, text, "one") != name_in(file, text, "other")


def named_after(project: str) -> str:
    """The name for a project's rules if `rules` is taken."""
    return project[: reader.MAX_NAME].rstrip("-")


def of_running(file: Path, summaries: Iterable[Obj], text: str | None = None) -> str:
    """The name under which a file's rules have been deployed, or else the one that the file alone gives them."""
    marked = [each for each in summaries if annotation(each, DEFAULT_FOR)]
    if not (marked and is_unnamed(file, text)):
        return name_in(file, text)
    return _own(device_file.project_name(file.resolve().parent), marked) or DEFAULT_NAME


def choose(
    file: Path, text: str, project: str, summaries: Mapping[str, Obj], devices: list[Obj], is_taken: bool
) -> str:
    """For an unnamed file of a project. `is_taken`: the name `rules` belongs to another project or file.

    Rules that operate the same Devices may be a version of this file, as after the project's folder was renamed.
    They give it their name, so that the two are shared, or the deployment is refused, and never run as rivals.
    """
    marked = [each for each in summaries.values() if annotation(each, DEFAULT_FOR)]
    if own := _own(project, marked):
        return own
    if project in owners_of(summaries.get(DEFAULT_NAME, {})) or not (marked or is_taken):
        return DEFAULT_NAME
    operated = _operated_by(file, text, devices)
    for name in (DEFAULT_NAME, *map(rules_of, marked)):
        summary = summaries.get(name, {})
        numbers = {name_of(device) for device in devices if rules_of(device) == name}
        if operated & (names_in(summary, "outputs") or names_in(summary, "devices") | numbers):
            return name
    return named_after(project) if is_taken else DEFAULT_NAME


def _own(project: str, marked: list[Obj]) -> str:
    own = (each for each in marked if project in (annotation(each, DEFAULT_FOR), *owners_of(each)))
    return rules_of(next(own, {}))


def _operated_by(file: Path, text: str, devices: list[Obj]) -> set[str]:
    """The outputs of the file's valid rules, or else all its Devices. Its mistakes are reported later."""
    catalog = {name_of(device): known(device) for device in devices}
    ignored = Findings()
    with ignored.tolerated():
        rule_set, _ = reader.read(text, file, catalog, zone_beside(file, stands_in=True), ignored)
        return set(rule_set.outputs) or {*rule_set.devices, *rule_set.numbers}
    return set()
