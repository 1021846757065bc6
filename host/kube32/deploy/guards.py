"""Keeps outputs guarded while their rules change, and releases them when a block is removed.

A driver learns its guards from the rules' ConfigMaps, and keeps a guarded output off until those rules run
(docs/internals/rules.md).
"""

import asyncio
from collections import defaultdict
from collections.abc import Collection, Iterable
from contextlib import suppress
from dataclasses import dataclass

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.contract.devices import DRIVERS, REMOVAL
from kube32.contract.outputs import MOST_GUARD_BYTES, MOST_GUARD_FILES, MOST_OWN_GUARD_BYTES
from kube32.controllers.devices.guards import guards_in
from kube32.deploy.actions import Actions
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, is_deleting, name_of, spec_of
from kube32.model.outputs import ALL, MAIN
from kube32.operations.objects import MANAGER
from kube32.operations.rules import outputs as rule_outputs
from kube32.operations.rules.outputs import Output
from kube32.rules import Compiled, pod_name

# A running driver has a new guard within about a second.
_PROPAGATION_S = 2.0


def _devices_in(words: Iterable[str]) -> set[str]:
    return {name.partition(".")[0] for word in words for name in word.split(",")}


def _words_in(summaries: dict[str, Obj]) -> list[str]:
    return [word for summary in summaries.values() for word in guards_in(summary)]


def _blockable(outputs: list[Output], words: Collection[str]) -> list[Output]:
    """DEVICE.on stands for all outputs of a Device that has no output of that name."""
    with_main = {output.name for output in outputs if "." not in output.name}
    found = []
    for output in outputs:
        device, _, own = output.name.partition(".")
        names = {own or MAIN, ALL, *[MAIN] * (device not in with_main)}
        if any(f"{device}.{name}" in words for name in names):
            found.append(output)
    return found


async def _read(cluster: Cluster, devices: set[str]) -> list[Output]:
    """Leaves out the outputs that cannot be read, and those of drivers without guards."""
    with suppress(ApiError, OSError):
        outputs = (await rule_outputs.read(cluster, devices))[0] if devices else []
        return [each for each in outputs if "serial" in each.report]
    return []


async def _unguarded(cluster: Cluster, before: Collection[str], after: Collection[str]) -> list[Output]:
    """The outputs that the words `before` can block, and those `after` cannot."""
    outputs = await _read(cluster, _devices_in(word for word in before if word not in after))
    kept = _blockable(outputs, after)
    return [output for output in _blockable(outputs, before) if output not in kept]


def summaries_after(plan: Plan) -> dict[str, Obj]:
    """Those of the namespace, by the name of their rules."""
    kept = {name: each for name, each in plan.inventory.summaries.items() if name not in plan.deleted_rules}
    return kept | ({plan.rules.rule_set.name: plan.rules.summary} if plan.rules else {})


def _most_bytes(plan: Plan, name: str, description: Obj | None) -> int:
    """The size of the guards that a Device's driver can read. A compiled one states it only once it runs."""
    step = next((step for step in plan.steps if step.name == name), None)
    spec = spec_of(step.after if step else plan.inventory.devices.get(name, {}))
    if "python" in spec:
        from kube32.project.python import programs  # slow to import

        return MOST_OWN_GUARD_BYTES if spec.get("image") == programs.image() else MOST_GUARD_BYTES
    if spec.get("driver") in DRIVERS and not spec.get("image"):
        return MOST_GUARD_BYTES
    if description is None:
        return MOST_OWN_GUARD_BYTES
    stated = description.get("guard_bytes")
    return stated if isinstance(stated, int) else MOST_GUARD_BYTES


def check_limits(plan: Plan, descriptions: dict[str, Obj]) -> None:
    """Raises UserError if a driver could not keep all its guards, so that its output would stay off."""
    own = plan.rules.rule_set.name if plan.rules else ""
    entries, files = defaultdict[str, list[str]](list), defaultdict[str, set[str]](set)
    for rules, summary in summaries_after(plan).items():
        for word in guards_in(summary):
            for device in _devices_in([word]):
                entries[device].append(f"{rules}:{word}")
            for output in word.split(","):
                files[output].add(rules)
    for output, named in sorted(files.items()):
        device = output.partition(".")[0]
        every = named | files.get(f"{device}.{ALL}", set())
        if own in every and len(every) > MOST_GUARD_FILES:
            raise UserError(
                f"{output.removesuffix(f'.{MAIN}')} would have blocks or interlocks in {len(every)} rules files "
                f"({', '.join(sorted(every))}), and the limit is {MOST_GUARD_FILES}; merge some of them",
                file=plan.rules_file,
            )
        size = len(" ".join(entries[device]).encode()) if own in named else 0
        if size > MOST_GUARD_BYTES and size > (most := _most_bytes(plan, device, descriptions.get(device))):
            raise UserError(
                f"the blocks and interlocks of {device} take {size} bytes with their names, and its driver's "
                f"limit is {most}; write block {device}.{ALL}, or shorten the names of the rules or outputs",
                file=plan.rules_file,
            )


async def add_preparations(
    actions: Actions, cluster: Cluster, summaries: dict[str, Obj], after: dict[str, Obj], deleted: list[Obj]
) -> None:
    """Call it before the actions that change rules. The `deleted` Devices stop only after those.

    No suspended "on" returns to them, or to an output that loses its last block, whose cause may still be there.
    """
    old, new = _words_in(summaries), _words_in(after)
    names = set(map(name_of, deleted))
    actions.findings.warn(
        *(
            _dropped(output)
            for output in await _unguarded(cluster, old, new)
            if output.report.get("resumes") and output.name.partition(".")[0] not in names
        )
    )

    async def prepare() -> None:
        await _cancel_returns(await _read(cluster, names & _devices_in(old)))
        await drop_returns(cluster, summaries, after)

    actions.add(prepare)


async def drop_returns(cluster: Cluster, summaries: dict[str, Obj], after: dict[str, Obj]) -> list[str]:
    """Cancels the suspended "on" of each output that loses its last block. Returns a sentence for each."""
    outputs = await _unguarded(cluster, _words_in(summaries), _words_in(after))
    return [_dropped(output) for output in await _cancel_returns(outputs)]


def _dropped(output: Output) -> str:
    return (
        f"{output.name} stays off: it was on before its block, which is removed; turn it on if that is safe"
    )


async def _cancel_returns(outputs: list[Output]) -> list[Output]:
    suspended = [output for output in outputs if output.report.get("resumes")]
    for output in suspended:
        await output.remote.act({"action": "set", "on": False, "rule": REMOVAL["block"]["rule"]})
    return suspended


async def release(cluster: Cluster, rules: str, before: Obj, after: Obj) -> None:
    """Ends the last verdicts for the guards that a summary has lost. A pod that has stopped cannot do that."""
    for output in await _unguarded(cluster, guards_in(before), guards_in(after)):
        with suppress(ApiError, OSError):  # the verdict then lapses
            await output.remote.act({"action": "release", "rule": "a removed rule", "file": rules})


@dataclass(slots=True)
class Announcement:
    """The guards that must be stored before the rules are: those of drivers that start, and those of renamed rules."""

    cluster: Cluster
    plan: Plan
    rules: Compiled
    is_pending: bool = False
    """They are stored, and the rest of the summary is not."""

    @property
    def _name(self) -> str:
        return self.rules.rule_set.name

    @property
    def _earlier(self) -> Obj:
        return self.plan.inventory.summaries.get(self._name, {})

    @property
    def _inherited(self) -> set[str]:
        """The Devices that the deleted rules have guarded."""
        summaries = self.plan.inventory.summaries
        return _devices_in(word for name in self.plan.deleted_rules for word in guards_in(summaries[name]))

    @property
    def _added(self) -> list[str]:
        urgent = {step.name for step in self.plan.steps if step.restarts} | self._inherited
        new = [word for word in guards_in(self.rules.summary) if word not in guards_in(self._earlier)]
        return list(dict.fromkeys(self._widened(word) for word in new if _devices_in([word]) & urgent))

    def _widened(self, word: str) -> str:
        """A new driver may not have told its outputs yet. A block then guards all, because it may misspell one."""
        device, _, output = word.partition(".")
        is_known = device in self.plan.descriptions or device in self.plan.inventory.devices
        return word if is_known or output == MAIN or "," in word else f"{device}.{ALL}"

    async def store(self) -> None:
        """Run it before any rules stop and any driver starts."""
        if not self._added:
            return
        self.is_pending = True
        await self._write(self._added)
        if _devices_in(self._added) & self._inherited:
            await asyncio.sleep(_PROPAGATION_S)

    def hand_over(self) -> None:
        """Call it just before the whole summary is stored."""
        self.is_pending = False

    async def lasting(self) -> list[str]:
        """The stored words that outlast a failure. Earlier rules that still run must keep their outputs."""
        pods = [
            await self.cluster.found("Pod", pod_name(name)) for name in (self._name, *self.plan.deleted_rules)
        ]
        if any(pod and not is_deleting(pod) for pod in pods):
            return [
                word for word in self._added if _devices_in([word]).isdisjoint(self.plan.inventory.devices)
            ]
        return self._added

    async def withdraw(self) -> None:
        """Run it after a failure."""
        if not self.is_pending:
            return
        kept = await self.lasting()
        if kept or self._earlier:
            await self._write(kept)
        else:
            await self.cluster.client.delete("ConfigMap", pod_name(self._name), self.cluster.namespace)
        if blocked := [word.removesuffix(f".{MAIN}") for word in kept if "," not in word]:
            self.cluster.findings.warn(
                f"{', '.join(blocked)} cannot be turned on until the new rules run; deploy again, or release "
                f"that with kube32-cli{self.cluster.namespace_option} rules delete {self._name}"
            )

    async def _write(self, added: list[str]) -> None:
        client, namespace = self.cluster.client, self.cluster.namespace
        data = {NAMES.rules_guards_key: " ".join([*guards_in(self._earlier), *added])}
        if self._earlier:
            await client.patch("ConfigMap", pod_name(self._name), {"data": data}, namespace)
        else:
            summary = self.rules.summary | {"data": self.rules.summary["data"] | data}
            await client.apply("ConfigMap", summary, namespace, manager=MANAGER)
