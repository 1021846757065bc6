"""Reads the outputs that a sequence uses, or has left on. Each driver reports which rule has set its output."""

from dataclasses import dataclass

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.contract.outputs import reason_text
from kube32.model import outputs as model_outputs
from kube32.model.entities import state_of
from kube32.model.objects import Obj, name_of, status_of
from kube32.rules.catalog import known

# As in outputs.h and output_decision.h.
_SENT_NAME_BYTES, _KEPT_NAME_BYTES = 42, 40


@dataclass(frozen=True, slots=True)
class Output:
    """`name` is DEVICE or DEVICE.OUTPUT. `is_main`: the Device's bare name stands for it."""

    name: str
    is_main: bool
    remote: RemoteDevice
    report: Obj

    @property
    def is_on(self) -> bool:
        return state_of(self.report).get("on") is True

    @property
    def fades_out(self) -> bool:
        """Its reading already has the target of the fade."""
        return not self.is_on and bool(self.report.get("fade_end_at"))

    @property
    def is_blocked(self) -> bool:
        """By a rule, or by rules that do not run."""
        return "blocked_by" in self.report or self.report.get("reason") in ("blocked", "no_verdict")

    @property
    def reason(self) -> str:
        """Why it is on or off."""
        return reason_text(self.report) or "its driver does not tell why"

    def is_used_by(self, rule: Obj) -> bool:
        """Whether an action of a rule from a summary names it."""
        device = self.name.partition(".")[0]
        names = {self.name, f"{device}.{model_outputs.ALL}"}
        if self.is_main:
            names |= {device, f"{device}.{model_outputs.MAIN}"}
        return not names.isdisjoint(_subjects(rule))

    def is_timed_by(self, rule_name: str) -> bool:
        """Whether it has a time limit or a fade to off, from a rule that its driver reports under the same name."""
        has_limit = self.fades_out or (self.is_on and "off_at" in self.report)
        return has_limit and self.report.get("set_by") == reported_name(rule_name)


def _subjects(rule: Obj) -> set[str]:
    return {phrase.split()[0] for phrase in str(rule.get("then", "")).split(",") if phrase.strip()}


def devices_of(rule: Obj) -> set[str]:
    """The first word of each of its actions, without the name of an output."""
    return {subject.partition(".")[0] for subject in _subjects(rule)}


def reported_name(name: str) -> str:
    """A rule's name as a driver reports it."""
    found = ""
    for character in name.encode()[:_SENT_NAME_BYTES].decode(errors="replace"):
        if character in ',"\\':
            kept = " "
        elif character <= "~" or "\u00c0" <= character <= "\u07ff":
            kept = character
        else:
            kept = "?"
        if len((found + kept).encode()) > _KEPT_NAME_BYTES:
            break
        found += kept
    return found


async def read(cluster: Cluster, only: set[str] | None = None) -> tuple[list[Output], list[str]]:
    """The outputs of the namespace's Devices, and the Devices that could not be read. Raises ApiError, OSError."""
    outputs: list[Output] = []
    unread: list[str] = []
    for device in (await cluster.client.list("Device", cluster.namespace)).items:
        name = name_of(device)
        if (only is not None and name not in only) or not known(device).takes("set", "on"):
            continue
        if status_of(device).get("phase") != "Running":
            unread.append(name)
            continue
        try:
            outputs += await _outputs_of(RemoteDevice(cluster.client, device), device)
        except ApiError, OSError:
            unread.append(name)
    return outputs, unread


async def _outputs_of(remote: RemoteDevice, device: Obj) -> list[Output]:
    name = name_of(device)
    description = await remote.description() if known(device).actions is None else None
    main = model_outputs.main_of(description) if description else model_outputs.MAIN
    found = []
    if main == model_outputs.MAIN:
        found.append(Output(name, True, remote, await remote.report()))
    for output in (description or {}).get("outputs", ()):
        own = remote._output(output)
        found.append(Output(f"{name}.{output}", output == main, own, await own.report()))
    return found
