"""A Machine's firmware and disk size, and the runtime features that they need."""

from kairon.kinds.machine import Impossible, has_own_disk, holder_of
from kairon.kinds.tables import words
from kube32.client.objects import Obj, spec_of, status_of, to_int

# In `features` of a runtime's capabilities.
UEFI = "uefi"
# Also the field of a Machine's status that holds the variables during a cold migration.
VARIABLES = "uefiVariables"
# In a Machine's status, if its node can transfer variables and it has no other local disk.
ONLY_VARIABLES = "onlyUefiVariables"
_MIB = 1 << 20


def firmware(machine: Obj) -> str:
    """bios or uefi; "" leaves the choice to the runtime."""
    return str((spec_of(machine).get("runtime") or {}).get("firmware") or "")


def carries_variables(machine: Obj) -> bool:
    """Whether a cold migration transfers the machine's UEFI variables, and so loses nothing."""
    status = status_of(machine)
    return bool(status.get(ONLY_VARIABLES) or status.get(VARIABLES))


def cold_migration_loses_disk(machine: Obj) -> bool:
    """Whether the machine has local data that a cold migration does not transfer."""
    return has_own_disk(machine) and not carries_variables(machine)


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
    """What a runtime lacks for the existing VM, or for one `recreated` from the spec."""
    features = offers.get("features") or ()
    exists = holder_of(machine) and not recreated
    wanted = status_of(machine).get("firmware") if exists else firmware(machine)
    if wanted == UEFI and UEFI not in features:
        return "UEFI, which needs the package ovmf"
    return ""
