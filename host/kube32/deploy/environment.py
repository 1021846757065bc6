"""Finds the environment variables that a project's Python code reads, and that nothing sets."""

import difflib
import itertools
import re
from collections.abc import Collection, Iterator

from kube32.console.findings import Finding, Findings, Severity
from kube32.controllers.devices.objects import pod_of
from kube32.model.objects import Obj, name_of
from kube32.project import manifests, secrets
from kube32.project.wanted import Wanted

_FROM_THE_NODE = re.compile(r"HOSTNAME|DEVICE_(GUARDS|WIRING|TICK_MS)|.*_SERVICE_(HOST|PORT).*")
_MOST_SUGGESTIONS = 100  # each compares a name with all secrets


def check(wanted: Wanted, stored: Collection[Obj], findings: Findings) -> None:
    """As `problems`, for a cluster's objects. Raises UserError if code that needs a variable would get None."""
    is_test = wanted.secrets_file != secrets.FILE  # it runs without the real secrets, in a temporary cluster
    for problem in problems(wanted, stored, Severity.WARNING if is_test else Severity.ERROR):
        if problem.severity is Severity.ERROR:
            raise problem.place.error(problem.message, 1)
        findings.add(problem)


def problems(wanted: Wanted, stored: Collection[Obj], severity: Severity) -> Iterator[Finding]:
    """`stored` has the valid objects as the cluster will have them, with the known Secrets and ConfigMaps.

    `severity` is for a call that has no default, and whose result the code does not test.
    """
    objects = {(obj["kind"], name_of(obj)): obj for obj in stored}
    read = {each.name for _, program in wanted.python_programs for each in program.variable_reads}
    unread = sorted((wanted.secrets or {}).keys() - read)
    unset = itertools.count()
    has_file = wanted.secrets or wanted.secrets_file != secrets.FILE
    remedy = f"add it to {wanted.secrets_file}" if has_file else f"create {secrets.FILE} with it"
    for manifest, program in wanted.python_programs:
        obj = objects.get((manifest["kind"], name_of(manifest)))
        if not (obj and program.variable_reads) or (given := _variables_of(obj, objects)) is None:
            continue
        given.update(wanted.secrets or ())
        for each in program.variable_reads:
            if each.name in given or _FROM_THE_NODE.fullmatch(each.name):
                continue
            problem = f"nothing sets the variable {each.name!r}"
            candidates = unread if next(unset) < _MOST_SUGGESTIONS else ()
            if close := difflib.get_close_matches(each.name.upper(), candidates, 1, 0.8):
                message = f"{problem}; did you mean {close[0]!r} of {wanted.secrets_file}?"
                yield each.place.finding(Severity.WARNING if each.is_optional else severity, message)
            elif not each.is_optional:
                message = f"{problem}, so its value is None; {remedy}, or give the call a default"
                yield each.place.finding(severity, message)


def _variables_of(obj: Obj, objects: dict[tuple[str, str], Obj]) -> set[str] | None:
    """None if they depend on an unknown object."""
    if obj["kind"] == "Device":
        pod = pod_of(obj | {"metadata": {"name": name_of(obj), "generation": 1}}, {})
    else:
        pod = manifests.pod_of(obj) or {}
    names = set(manifests.env_names(pod, name_of(obj)))
    for entry in manifests.container_of(pod, name_of(obj)).get("envFrom", ()):
        kind, field = ("Secret", "secretRef") if "secretRef" in entry else ("ConfigMap", "configMapRef")
        if (source := objects.get((kind, entry.get(field, {}).get("name")))) is None:
            return None
        keys = [*source.get("data", ()), *source.get("stringData", ())]
        names.update(entry.get("prefix", "") + key for key in keys)
    return names
