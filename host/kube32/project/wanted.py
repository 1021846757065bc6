"""Everything that a project's files ask for."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING
from zoneinfo import ZoneInfo

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Findings
from kube32.model.objects import Obj, name_of, namespace_of, node_of
from kube32.project.device_file import Entry
from kube32.project.ownership import label
from kube32.project.page.layout import Layout
from kube32.project.page.settings import PageSettings
from kube32.project.program import Program
from kube32.rules import Compiled, compile_text

if TYPE_CHECKING:
    from kube32.python import program as python  # slow to import


@dataclass(slots=True)
class Wanted:
    """`project` is "" for a module or a rules file that is deployed by itself.

    `node` is "" or the user's choice for everything. `secrets` is None without a secrets.yaml that has values.
    `findings` are those of reading the files. After an error, the other fields have only the valid parts.
    """

    project: str
    entries: list[Entry] = field(default_factory=list)
    rules: Path | None = None
    node: str = ""
    program: Program | None = None
    secrets: dict[str, str] | None = field(default=None, repr=False)
    findings: Findings = field(default_factory=Findings, compare=False)
    zone: ZoneInfo | None = None
    """That of devices.yaml, or else that of the rules."""
    page: PageSettings | None = None
    home: str = ""
    """The `node` of a devices.yaml without Devices, where everything runs that names no other."""
    closed_ports: dict[str, int] = field(default_factory=dict)
    """The NodePorts that a test has removed from each Service, as of "service/NAME". A board still needs them."""
    layout: Layout = field(default_factory=Layout)
    secrets_file: str = "secrets.yaml"
    """The file that gives the `secrets`."""
    rules_text: str = ""
    rules_name: str = ""
    """That of rules whose file has no `name`, once it has been chosen."""
    renamed_nodes: dict[str, str] = field(default_factory=dict)
    """The node of a test that stands for each one that the rules name."""
    folder: Path | None = field(default=None, compare=False)
    """Its folder, if only that gives the project its name."""

    @property
    def has_private_page(self) -> bool:
        """Whether it has a page that needs a password."""
        return self.page is not None and not self.page.is_public

    @property
    def namespace(self) -> str:
        """The one that pod.yaml sets, or ""."""
        return namespace_of(self.program.main) if self.program else ""

    @property
    def objects(self) -> list[Obj]:
        """The Devices and the program's objects. Those of the rules depend on the cluster."""
        return [*(entry.device for entry in self.entries), *(self.program.objects if self.program else ())]

    @property
    def devices(self) -> list[Obj]:
        """Those of devices.yaml and of pod.yaml."""
        return [obj for obj in self.objects if obj["kind"] == "Device"]

    @property
    def python_programs(self) -> "list[tuple[Obj, python.Program]]":
        """Each of the `objects` that runs Python, with its code."""
        found = [(entry.device, entry.program) for entry in self.entries if entry.program]
        if self.program and self.program.script:
            found.append((self.program.main, self.program.script.program))
        return found

    @property
    def descriptions(self) -> dict[str, Obj]:
        """Those of the Python drivers whose source makes them certain, by the Device's name."""
        return {
            name_of(obj): code.declarations.description(obj)
            for obj, code in self.python_programs
            if obj["kind"] == "Device" and code.declarations
        }

    def variables_of(self, obj: Obj) -> frozenset[str] | None:
        """The environment variables that the code of one of the `objects` reads. None if they are unknown."""
        return next((code.needs.variables for each, code in self.python_programs if each is obj), None)

    def rule_objects(self, others: list[Obj] | None = None, errors: Errors = FIRST_ERROR) -> list[Obj]:
        """The objects that run the rules, which may also use the Devices `others`. Raises UserError."""
        compiled = self.compiled_rules(others, errors)
        return [label(obj, self.project) for obj in compiled.objects] if compiled else []

    def printed_rule_objects(self, others: list[Obj] | None = None) -> list[Obj]:
        """As `rule_objects`, for kubectl."""
        objects = self.rule_objects(others)
        for name in _named_outputs(objects):
            if name.endswith(".all"):
                raise UserError(
                    f"only its running driver can tell the outputs in {name}; name each of them instead",
                    file=self.rules,
                )
        return objects

    def compiled_rules(
        self, others: list[Obj] | None = None, errors: Errors = FIRST_ERROR
    ) -> Compiled | None:
        """The rules, as far as the project's own Devices and `others` tell. Raises UserError."""
        if not self.rules:
            return None
        known = {name_of(device): device for device in (*(others or []), *self.devices)}
        home = next(filter(None, map(node_of, self.devices)), self.home)
        return compile_text(
            self.rules_text,
            self.rules,
            list(known.values()),
            self.descriptions,
            self.node,
            home,
            errors,
            self.renamed_nodes,
            self.rules_name,
        )


def _named_outputs(rule_objects: list[Obj]) -> list[str]:
    """Each DEVICE.OUTPUT that the rules operate."""
    lists = [obj.get("data", {}).get("endpoints", "") for obj in rule_objects]
    return [name for names in lists for name in names.split(",") if "." in name]
