"""`build` for a Python project, which only needs checking."""

from pathlib import Path

from kube32.console.findings import FIRST_ERROR, Findings
from kube32.model.objects import spec_of
from kube32.project import manifests
from kube32.project.python import pods, programs, volumes


def show(folder: Path, findings: Findings) -> None:
    """Prints the program's size and what its pod will request. Raises UserError."""
    plan = pods.planned(folder, "", manifests.PodFlags())
    assert plan.script
    plan.script.add_defaults(plan)
    program = plan.script.program
    findings.extend([*program.warnings, *volumes.warnings(plan.main, program, folder, FIRST_ERROR)])
    pod = manifests.pod_of(plan.main)
    container = manifests.container_of(pod, plan.name) if pod else {}
    resources = container.get("resources", {})
    requested = {**resources.get("requests", {}), **resources.get("limits", {})}
    lines = {
        "modules": ", ".join(plan.script.program.modules),
        "data files": ", ".join(program.settings.files),
        "size": f"{len(programs.program_of(plan.main))} bytes, compiled and packed",
        "memory": requested.pop("memory", spec_of(plan.main).get("memory")),
        "requests": ", ".join(requested),
        "capabilities": ", ".join(
            container.get("securityContext", {}).get("capabilities", {}).get("add", ())
        ),
        "topics": manifests.topics_of(plan.main),
    }
    for name, value in lines.items():
        if value:
            print(f"{name:13} {value}")
