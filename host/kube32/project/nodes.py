"""The nodes that a project's files name, which `test` and `dev` simulate."""

from collections import Counter

from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.model.objects import Obj, node_of, spec_of
from kube32.project import manifests
from kube32.project.wanted import Wanted

_MOST_BOARDS = 16  # each is a process


def selected(obj: Obj, label: str) -> str:
    """The value that the nodeSelector of a Device, a pod or a pod's owner requires for a label, or ""."""
    selector = spec_of(manifests.pod_of(obj) or obj).get("nodeSelector")
    return str(selector.get(label, "")) if isinstance(selector, dict) else ""


def named_by(obj: Obj) -> str:
    """The node that a Device, a pod or a pod's owner names, also by its selector, or ""."""
    return node_of(manifests.pod_of(obj) or obj) or selected(obj, "kubernetes.io/hostname")


def of_devices(wanted: Wanted) -> list[str]:
    """Those that the Devices name. The program's comes first, and then the one with the most Devices."""
    counts = Counter(filter(None, map(named_by, wanted.devices)))
    of_program = named_by(wanted.program.main) if wanted.program else ""
    return sorted(counts, key=lambda node: (node != of_program, -counts[node]))


def of_project(wanted: Wanted) -> list[str]:
    """Those of the Devices, and then those that only the program, the page or a number names."""
    if wanted.node:
        return [wanted.node]
    found = [*of_devices(wanted), wanted.home, *map(named_by, wanted.objects)]
    if wanted.page:
        found.append(wanted.page.node)
    found += _of_numbers(wanted)
    return list(dict.fromkeys(filter(None, found)))


def check_count(count: int) -> None:
    """Raises UserError if this many boards are too many to simulate."""
    if count > _MOST_BOARDS:
        raise UserError(f"the project needs {count} boards, and at most {_MOST_BOARDS} can be simulated")


def _of_numbers(wanted: Wanted) -> list[str]:
    """Deploying the rules reports their mistakes."""
    ignored = Findings()
    with ignored.tolerated():
        if rules := wanted.compiled_rules(errors=ignored):
            return [spec.get("nodeName", "") for spec in rules.rule_set.numbers.values()]
    return []
