"""Carries UEFI variables through a cold migration, in the Machine's status.

The source stores them there before it deletes its VM, and the target removes them once its own VM has them.
"""

import json

from kairon.kinds import boot
from kairon.kinds.machine import Impossible, discards_disk, specified_power
from kairon.kinds.tables import NAMES, words
from kairon.node.context import Context
from kairon.node.runtime import Record
from kube32.client.objects import Obj, annotation, status_of


def are_only_local_data(context: Context, record: Record) -> bool:
    """Whether a cold migration from this node would transfer everything that the VM has here."""
    if not record.has_uefi or record.request.get("image"):
        return False
    return boot.VARIABLES in json.loads(context.told.get(NAMES.ann_capabilities) or "{}").get("features", ())


async def store(context: Context, machine: Obj, record: Record) -> Obj:
    """Returns the Machine once its VM may be deleted. Raises Impossible, RuntimeFault or ApiError."""
    if not (record.has_uefi and annotation(machine, NAMES.ann_keep_variables)):
        return machine
    await context.runtime.power(record, "stop")  # a guest may write variables until it is off
    variables = (await context.runtime.get(record, "uefi-variables")).get("data")
    if variables:
        status = status_of(machine) | {boot.VARIABLES: variables}
        machine = await context.written_machines.change_status(machine, status)
    if not variables or status_of(machine).get(boot.VARIABLES) != variables:
        raise Impossible(words("variables_not_stored"))
    return machine


def are_obsolete(machine: Obj, record: Record) -> bool:
    """Whether a new VM has the variables of the status, or the user has stopped the machine and discards them."""
    if specified_power(machine) == "Stopped":
        return discards_disk(machine) and not annotation(machine, NAMES.ann_keep_variables)
    return bool(record.request) and record.status != "creating"
