"""A project's program, and the objects that run it. Nothing here contacts a cluster."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Finding
from kube32.contract import K32S, NAMES
from kube32.formats.wasm_module import ModuleInfo
from kube32.model.footprint import memory_limit, reserved_bytes
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj, annotation, labels_of, name_of
from kube32.project import browser_settings, device_file, drivers, manifests, memory
from kube32.project import socket_settings as project_socket_settings
from kube32.project import sockets as project_sockets
from kube32.project.browser_settings import BrowserSettings
from kube32.project.files import MANIFEST
from kube32.project.modules import check_name, needs_of, read_module, saves_at_stop
from kube32.project.socket_settings import SocketSettings
from kube32.project.source import Project
from kube32.system import shell
from kube32.wasm.minimum import MinimumMemory, minimum_memory

if TYPE_CHECKING:
    from kube32.python import program as python  # slow to import

DEFAULT_NAME = NAMES.ann_default_name
"""The annotation of a Deployment whose name the user has not chosen. It has a digest of the folder's path."""
ANY_FOLDER = "true"
"""Its value in printed manifests, which belong to no folder."""


class Script(Protocol):
    """Python code for the shared runtime, implemented in cli.python.pods."""

    program: "python.Program"
    minimum: MinimumMemory
    has_default_memory: bool
    """Whether `add_defaults` has chosen the memory limit."""

    @property
    def lowest_limit(self) -> int:
        """The lowest limit that the planner may give a workload."""

    def fill(self, plan: "Program") -> None:
        """As the function `fill`."""

    def add_defaults(self, plan: "Program") -> None:
        """Sets what neither the manifest nor an option has set."""

    def warnings(self, plan: "Program", errors: Errors, *, knows_options: bool = False) -> list[Finding]:
        """What the code needs and its objects do not grant. With `knows_options`, they have earlier options too."""


@dataclass(slots=True)
class Program:
    """`main` is the one of the `objects` whose pods run the module. With `from_file`, there is no manifest."""

    name: str
    file: Path
    data: bytes
    info: ModuleInfo
    flags: manifests.PodFlags
    objects: list[Obj]
    main: Obj
    from_file: bool
    script: Script | None = None
    """If the module is the Python runtime, the program that it is to run."""
    folder_name: str = ""
    """If the user has not named a Python program, the name of its folder."""
    has_default_objects: bool = False
    """Whether no manifest has named its objects."""
    sockets: project_sockets.Grant | None = None
    """None if it needs no socket, or is a Device's driver."""
    browsers: BrowserSettings = field(default_factory=BrowserSettings)

    @property
    def minimum(self) -> MinimumMemory:
        """The memory that the pod needs."""
        return self.script.minimum if self.script else minimum_memory(self.data, self.info)


def read_compiled(
    source: Path, name: str, flags: manifests.PodFlags, errors: Errors = FIRST_ERROR
) -> Program:
    """Reads a module, or a folder with one. Raises UserError."""
    objects: list[Obj] = []
    file, shown, default_name = source, str(source), source.stem
    if source.is_dir():
        project = Project(source)
        objects, file, shown = project.manifests, project.module, str(source / MANIFEST)
        default_name = project.name
        if objects and name:
            raise UserError(f"{shown} already sets the name: omit --name")
        if not file.exists() and project.language:  # which is refused if there is nothing to build
            raise not_built(project)
    data, info = read_module(file)
    name = check_name(name or default_name)
    from_file = not objects
    if from_file:
        objects = [_bare_pod(name, info)]
    program = Program(name, file, data, info, flags, objects, main_of(objects, shown), from_file)
    program.has_default_objects = from_file
    settings = project_socket_settings.read(source, errors) if source.is_dir() else SocketSettings()
    if manifests.pod_of(program.main):
        program.sockets = project_sockets.for_module(socket_settings(program, settings), info)
    if from_file and program.sockets and program.sockets.http_port:
        objects[0]["spec"]["containers"][0]["ports"][0]["containerPort"] = program.sockets.http_port
        objects.append(_service(name))
    fill(program)
    return program


def not_built(project: Project) -> UserError:
    """For a project whose module is missing."""
    command = f"kube32-cli build{_argument(project.folder)}"
    return UserError(f"{project.module} does not exist. Build it with: {command}")


def socket_settings(program: Program, settings: SocketSettings) -> SocketSettings:
    """Those of devices.yaml, with those of the program's manifest before `fill`."""
    pod = manifests.pod_of(program.main) if program.main else None
    if pod is None:
        return settings
    return project_sockets.with_manifest(settings, pod, manifests.container_of(pod, program.name))


def _argument(folder: Path) -> str:
    return "" if folder == Path() else f" {shell.quote(str(folder))}"


def _bare_pod(name: str, info: ModuleInfo) -> Obj:
    """It has an emptyDir only if it can use one, because kubectl drain refuses such pods by default."""
    pod = manifests.new_pod(name)
    if not (needs_of(info).files or "path_open" in info.imported("wasi_snapshot_preview1")):
        del pod["spec"]["volumes"], pod["spec"]["containers"][0]["volumeMounts"]
    return pod


def main_of(objects: list[Obj], file: str) -> Obj:
    """The first workload, or else the first Device with its own driver. Raises UserError."""
    for obj in (*filter(manifests.pod_of, objects), *filter(drivers.has_own_driver, objects)):
        return obj
    raise UserError(
        "no object is a Pod, a workload with spec.template.spec.containers, or a Device with "
        "spec.image; add one, or check the spelling of these fields",
        file=Path(file),
    )


def use_default_objects(program: Program, name: str) -> None:
    """Gives a Python program a Deployment of this name, and a Service if it takes requests."""
    assert program.script
    http_port = program.sockets.http_port if program.sockets else 0
    container = {"name": name, "ports": [{"name": "http", "containerPort": http_port or manifests.POD_PORT}]}
    pod = {"enableServiceLinks": False, "containers": [container]}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    program.name = check_name(name)
    zone = annotation(program.main, NAMES.ann_timezone)
    program.main = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    program.objects, program.has_default_objects = [program.main], True
    if program.folder_name:
        program.main["metadata"]["annotations"] = {DEFAULT_NAME: ANY_FOLDER}
    if zone:
        program.main["metadata"].setdefault("annotations", {})[NAMES.ann_timezone] = zone
    needs = program.script.program.needs
    if http_port or needs.streams or "kube32.route" in needs.names:
        program.objects.append(_service(name))
    fill(program)


def _service(name: str) -> Obj:
    ports = [{"name": "http", "port": 80, "targetPort": "http"}]
    spec = {"type": "NodePort", "selector": {"app": name}, "ports": ports}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def fill(program: Program) -> None:
    """Makes the objects run the module, with what it needs and with the flags."""
    if program.script:
        program.script.fill(program)
    else:
        _fill_compiled(program)
    browser_settings.protect(services_of(program), program.browsers)


def services_of(program: Program) -> list[Obj]:
    """The Services among the program's objects that select its pod."""
    pod = manifests.pod_of(program.main) or {}
    return [obj for obj in program.objects if obj["kind"] == "Service" and manifests.selects(obj, pod)]


def _fill_compiled(program: Program) -> None:
    pod = manifests.pod_of(program.main)
    if pod is None:
        drivers.run_module(program.main, program.name, program.info.digest, program.flags)
        return
    manifests.run_module(pod, program.name, program.data, program.info, program.flags)
    grant_sockets(program, pod)
    manifests.avoid_rolling_update(program.main, saves_at_stop(program.info))
    if needs_of(program.info).files:
        manifests.add_claim(pod, program.name)
    if program.flags.port:
        manifests.expose(program.objects, pod, program.name, program.flags.port)


def grant_sockets(program: Program, pod: Obj) -> None:
    """Changes a pod or a template that runs the program."""
    if program.sockets:
        project_sockets.apply(program.sockets, pod, manifests.container_of(pod, program.name))


def socket_summary(program: Program | None) -> list[str]:
    """As _sockets.summary."""
    if program is None:
        return []
    title = f"{program.main['kind'].lower()}/{program.main['metadata']['name']}"
    return project_sockets.summary(title, manifests.pod_of(program.main) or {})


def socket_requirements(program: Program | None) -> list[str]:
    """For `check`, which does not know the nodes."""
    if not (program and program.sockets and program.sockets.count):
        return []
    return ["The program uses network sockets, so a board on the USB link cannot run it."]


def limit_of(program: Program, obj: Obj) -> int | None:
    """The memory limit of the object's pods. None if it has none, or an invalid one, which the API server reports."""
    try:
        return memory_limit(manifests.container_of(manifests.pod_of(obj) or {}, program.name))
    except ValueError:
        return None


def settle_memory(program: Program, obj: Obj) -> list[Finding]:
    """Sets the default memory limit, and returns the warnings. Raises UserError if the limit is too small."""
    minimum = program.minimum
    if program.script:
        program.script.add_defaults(program)
    if obj["kind"] == "Device":
        return drivers.settle_memory(obj, program.name, minimum)
    return memory.check_limit(program.name, limit_of(program, obj), minimum)


def memory_advice(program: Program, obj: Obj, lacking: int = 0) -> str:
    """What to try if the object's pods do not fit by `lacking` bytes, or ""."""
    if program.script and program.script.has_default_memory:  # the planner has tried the lower limits
        return ""
    limit = limit_of(program, obj)
    saved = (reserved_bytes(limit, None) or K32S.page_bytes) - program.minimum.recommended
    return "" if lacking and saved < lacking else memory.fit_advice(limit, program.minimum)


def project_for(main: Obj) -> str:
    """A project without devices.yaml and rules.yaml is named after its program, whatever its folder."""
    name = str(labels_of(main).get(NAMES.label_project) or name_of(main))
    return name if is_dns_label(name) else device_file._as_label(name)
