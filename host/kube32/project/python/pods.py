"""Deploys a folder with main.py: the objects that run it, with the permissions that its code needs."""

import re
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Finding
from kube32.contract import ABI, CONSTANTS, NAMES
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj, name_of
from kube32.model.python_pods import TICK, mount_program
from kube32.project import device_file, device_project, drivers, manifests, socket_settings, sockets
from kube32.project import program as project_program
from kube32.project.files import MANIFEST, files_of
from kube32.project.modules import Needs, check_name, read_module
from kube32.project.python import callbacks, devices, identity, programs, streams, topics, volumes, wiring
from kube32.project.source import Project
from kube32.python import runtime
from kube32.python.analysis import certainty
from kube32.python.heap import limits
from kube32.python.packing import archive
from kube32.python.program import MAIN, Program
from kube32.wasm.minimum import MinimumMemory

# Of a large program's old revisions together. More could fill the flash in which a board saves its pods.
_HISTORY_BYTES = 320 << 10


@dataclass(slots=True)
class Script:
    """The Python part of a program."""

    program: Program
    minimum: MinimumMemory = programs.MINIMUM
    own_lists: frozenset[str] = frozenset()
    """As _topics.lists_in, for the manifest as it is written."""
    device_names: tuple[str, ...] = ()
    """Those of the project's Devices."""
    has_default_memory: bool = field(default=False, init=False)
    _wired: ExitStack = field(default_factory=ExitStack, init=False, repr=False, compare=False)

    @property
    def lowest_limit(self) -> int:
        """The lowest limit that the planner may give a workload."""
        return limits.for_code(self.program, is_device=False)

    def fill(self, plan: project_program.Program) -> None:
        """Makes the plan's objects run the program. It is called again when earlier options are known."""
        if plan.flags.embed:
            raise UserError("--embed does not apply to Python: all programs share one runtime")
        callbacks.add_setting(plan.main, self.program)
        identity.request(plan.main, self.program)
        if (pod := manifests.pod_of(plan.main)) is None:
            drivers.run_module(plan.main, plan.name, plan.info.digest, plan.flags)
            devices.run_program(plan.main, self.program)
            return
        self._wired.close()  # the earlier options may change the wiring
        _run_program(pod, plan.name, self.program, plan.flags, self.device_names)
        wiring.wire_pod(pod, plan.name, self.program.needs, self._wired)
        project_program.grant_sockets(plan, pod)
        if self.program.is_large and plan.main["kind"] == "Deployment":
            _limit_history(plan.main)
        manifests.avoid_rolling_update(plan.main)
        if plan.flags.port:
            manifests.expose(plan.objects, pod, plan.name, plan.flags.port)
        streams.annotate(plan.objects, pod, self.program)

    def add_defaults(self, plan: project_program.Program) -> None:
        """Sets what neither the manifest nor an option, also of an earlier deployment, has set."""
        default = programs.default_memory(self.program, is_device=plan.main["kind"] == "Device")
        if pod := manifests.pod_of(plan.main):
            pod["metadata"]["annotations"].setdefault(NAMES.ann_tick_interval, TICK)
            resources = manifests.container_of(pod, plan.name).setdefault("resources", {})
            chosen = [*resources.setdefault("limits", {}), *(resources.get("requests") or ())]
            self.has_default_memory |= "memory" not in chosen  # an earlier call may have set it
            resources["limits"].setdefault("memory", default)
        else:
            self.has_default_memory |= "memory" not in plan.main["spec"]
            plan.main["spec"].setdefault("memory", default)

    def warnings(
        self, plan: project_program.Program, errors: Errors, *, knows_options: bool = False
    ) -> list[Finding]:
        """What the code needs and its objects do not grant. `knows_options` is as in `topics.warnings`."""
        needs = self.program.needs
        findings = wiring.warnings(plan.main, needs)
        findings += topics.warnings(plan.main, needs, self.own_lists, knows_options=knows_options)
        return certainty.graded(findings, self.program.certain_places, errors)


@read_once()
def planned(folder: Path, name: str, flags: manifests.PodFlags) -> project_program.Program:
    """Without a pod.yaml, the program gets a Deployment, and a Service if it takes requests. Raises UserError."""
    devices = device_project.read(folder, flags.node) if Project(folder).has_devices else None
    device_names = tuple(map(name_of, devices.devices)) if devices else ()
    return _read(folder, name, flags, device_names)


def _read(
    folder: Path,
    name: str,
    flags: manifests.PodFlags,
    device_names: tuple[str, ...] = (),
    errors: Errors = FIRST_ERROR,
) -> project_program.Program:
    project = Project(folder)
    program = programs.read(files_of(folder).program or folder / MAIN, errors=errors)
    objects = project.manifests
    if objects and name:
        raise UserError(f"{folder / MANIFEST} already sets the name: omit --name")
    main = project_program.main_of(objects, str(folder / MANIFEST)) if objects else {}
    if "kube32.driver" in program.needs.names and main.get("kind") != "Device":
        raise UserError(
            f"{program.file} is a Device's driver: rename it, and name the file as a driver in devices.yaml"
        )
    file = runtime.runtime().file
    minimum = programs.minimum_for(program, is_device=main.get("kind") == "Device")
    own_lists = topics.lists_in(main) if main else frozenset()
    script = Script(program, minimum=minimum, own_lists=own_lists, device_names=device_names)
    plan = project_program.Program("", file, *read_module(file), flags, objects, main, False, script)
    plan.name = check_name(name_of(main)) if objects else ""
    if program.has_sockets and main.get("kind") != "Device":
        settings = project_program.socket_settings(plan, socket_settings.read(folder, errors))
        has_routes = "kube32.route" in program.needs.names
        plan.sockets = sockets.for_python(settings, program.needs.sockets, has_routes=has_routes)
    if objects:
        project_program.fill(plan)
    elif name:
        project_program.use_default_objects(plan, name)
    else:
        plan.folder_name = re.sub(r"[\s_.]+", "-", folder.resolve().name.lower())
        project_program.use_default_objects(plan, device_file.project_name(folder, errors))
    return plan


def _limit_history(deployment: Obj) -> None:
    """Each revision keeps its program in the control plane's module storage."""
    revisions = _HISTORY_BYTES // len(programs.program_of(deployment))
    deployment["spec"].setdefault("revisionHistoryLimit", min(revisions, CONSTANTS.deployment_history))


def _run_program(
    pod: Obj, name: str, program: Program, flags: manifests.PodFlags, devices: tuple[str, ...]
) -> None:
    container, needs = manifests.container_of(pod, name), program.needs
    annotations = pod.setdefault("metadata", {}).setdefault("annotations", {})
    exits = pod["spec"].get("restartPolicy", "Always") != "Always"
    container["image"] = programs.image()
    annotations.pop(NAMES.ann_wasm_base64, None)
    mount_program(pod["spec"], container)
    annotations[NAMES.ann_python_code] = volumes.attach(pod, name, program).packed(
        archive.EXITS_AT_END * exits, devices
    )
    manifests.apply_flags(
        pod, name, flags, Needs(tuple(ABI.grants[g] for g in sorted(needs.grants)), files=False)
    )
    topics.grant(annotations, needs)
