"""Carries UEFI variables through a cold migration, in the Machine's status.

The source stores them there before it deletes its VM, and the target removes them once its own VM has them.
They are encrypted, because everybody who may read the Machine reads its status. The key is a Secret for the agents.
"""

import base64
import json

from cryptography.fernet import Fernet, InvalidToken

from kairon.kinds import boot, upgrade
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
    if variables and await load(context, machine) != variables:
        text = (await _cipher(context)).encrypt(variables.encode()).decode()
        machine = await context.written_machines.change_status(
            machine, status_of(machine) | {boot.VARIABLES: text}
        )
    if not variables or await load(context, machine) != variables:
        raise Impossible(words("variables_not_stored"))
    return machine


async def load(context: Context, machine: Obj) -> str:
    """Returns the variables of the status, "" if it has none. Raises Impossible or ApiError."""
    text = str(status_of(machine).get(boot.VARIABLES) or "")
    if not text or upgrade.are_plain_variables(text):
        return text
    try:
        return (await _cipher(context)).decrypt(text).decode()
    except InvalidToken:
        raise Impossible(words("variables_key_changed", secret=NAMES.secret_uefi_key)) from None


async def _cipher(context: Context) -> Fernet:
    secret = await context.client.find("Secret", NAMES.secret_uefi_key, NAMES.system_namespace)
    if secret is None:
        raise Impossible(words("variables_key_missing", secret=NAMES.secret_uefi_key))
    return Fernet(base64.urlsafe_b64encode(base64.b64decode(secret["data"]["key"])))


def are_obsolete(machine: Obj, record: Record) -> bool:
    """Whether a new VM has the variables of the status, or the user has stopped the machine and discards them."""
    if specified_power(machine) == "Stopped":
        return discards_disk(machine) and not annotation(machine, NAMES.ann_keep_variables)
    return bool(record.request) and record.status != "creating"
