"""A Machine's firmware and disk size, and the runtime features that they need."""

from kairon.kinds.machine import Impossible, holder_of
from kairon.kinds.tables import words
from kube32.client.objects import Obj, annotation, spec_of, status_of, to_int

# In `features` of a runtime's capabilities.
UEFI = "uefi"
DISK_SIZE = "diskSize"
# Also the field of a Machine's status that holds the variables during a cold migration.
VARIABLES = "uefiVariables"
# In a node's offers, if its agent supports that as well as its runtime.
CARRIES_VARIABLES = "carriesUefiVariables"
# In a Machine's status, if its node carries variables and it has no other local disk.
ONLY_VARIABLES = "onlyUefiVariables"
# An annotation with which a cold migration stops a Machine. On a MachineMigration, it forbids their loss.
KEEP_VARIABLES = "kairon.zyvor.dev/keep-uefi-variables"
_MIB = 1 << 20


def firmware(machine: Obj) -> str:
    """bios or uefi; "" leaves the choice to the runtime."""
    return str((spec_of(machine).get("runtime") or {}).get("firmware") or "")


def carries_variables(machine: Obj) -> bool:
    """Whether a cold migration transfers the machine's UEFI variables, and so loses nothing."""
    status = status_of(machine)
    return bool(status.get(ONLY_VARIABLES) or status.get(VARIABLES))


def accepts_loss(migration: Obj) -> bool:
    """Whether a migration may delete the local data that it cannot transfer."""
    return spec_of(migration).get("strategy") == "cold" and not annotation(migration, KEEP_VARIABLES)


def without_variables(machine: Obj) -> Obj:
    """The machine as a node sees it after its UEFI variables have been discarded."""
    return machine | {"status": status_of(machine) | {ONLY_VARIABLES: None, VARIABLES: None}}


def disk_size_mib(machine: Obj) -> int:
    """The size of the local disk, rounded up; 0 for that of the image. Raises Impossible."""
    value = (spec_of(machine).get("image") or {}).get("diskSize")
    if value is None:
        return 0
    try:
        size = to_int(str(value))
    except ValueError:
        size = 0
    if size < _MIB:
        raise Impossible(words("bad_quantity", field="spec.image.diskSize", value=value, example="20Gi"))
    return -(-size // _MIB)


def missing_feature(offers: Obj, machine: Obj, *, recreated: bool = False) -> str:
    """What a runtime lacks for the existing VM, or for one `recreated` from the spec. Raises Impossible."""
    features = offers.get("features") or ()
    exists = holder_of(machine) and not recreated
    wanted = status_of(machine).get("firmware") if exists else firmware(machine)
    if wanted == UEFI and UEFI not in features:
        return "UEFI, which needs the package ovmf"
    if recreated and wanted == UEFI and carries_variables(machine) and not offers.get(CARRIES_VARIABLES):
        return "the transfer of UEFI variables, which needs a newer kairon-node and kairon-runtime"
    if not exists and disk_size_mib(machine) and DISK_SIZE not in features:
        return "spec.image.diskSize, which needs a newer kairon-runtime"
    return ""
