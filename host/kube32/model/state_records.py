"""Records of saved state, as nodes store them and as their endpoint /savedStates sends them (kubelet.yaml)."""

import hashlib
import re
from dataclasses import dataclass

from kube32.contract import ABI
from kube32.model.workloads import KINDS, Workload

VALUE_BYTES = ABI.limits["state_bytes"]
RECORD_BYTES = 2 * VALUE_BYTES
MAX_GENERATION = 2**32 - 1
VALUE_DRIVERS = {"number": "value", "flag": "value", "pulse-meter": "total", "hx711": "tare"}
"""The built-in drivers that save state, and what it is called."""
_NAME = r"[a-z0-9][a-z0-9.-]*"
_HEADER = re.compile(rf"({_NAME}/(?:{'|'.join(KINDS)})/{_NAME}) (-|{_NAME}) ([0-9]{{1,10}})\n".encode())
# The records of restored outputs at the end of a driver's state (firmware/modules/drivers/output_part.h).
_LEVELS = re.compile(rb"(\x00out.{5})*(\x00out.)?\Z", re.DOTALL)
_LENGTH = re.compile(rb"([0-9]{1,4})\n")


@dataclass(frozen=True, slots=True)
class StateRecord:
    """What a workload has saved on one node. `generation` increases with each migration."""

    workload: Workload
    generation: int
    value: bytes

    def encoded(self) -> bytes:
        """The content of its file."""
        return f"{self.workload.path} {self.workload.uid} {self.generation}\n".encode() + self.value


def without_levels(value: bytes) -> bytes:
    """A driver's saved state without the levels that `restore` would give to its outputs."""
    return _LEVELS.sub(b"", value)


def file_name(workload: Workload) -> str:
    """The name of a workload's file in a node's folder `state`."""
    return hashlib.sha256(workload.path.encode()).hexdigest()[:32]


def parse(data: bytes) -> StateRecord | None:
    """None if the record is damaged."""
    header = _HEADER.match(data)
    if header is None or int(header[3]) > MAX_GENERATION or len(data) - header.end() > VALUE_BYTES:
        return None
    return StateRecord(Workload(header[1].decode(), header[2].decode()), int(header[3]), data[header.end() :])


def join(records: list[StateRecord]) -> bytes:
    """The response to GET /savedStates."""
    return b"".join(b"%d\n%b" % (len(data), data) for data in map(StateRecord.encoded, records))


def split(data: bytes, *, is_strict: bool = False) -> list[StateRecord]:
    """Reads what `join` wrote. Unless `is_strict`, it skips damaged records, as nodes do. Raises ValueError."""
    records, at = [], 0
    while at < len(data):
        length = _LENGTH.match(data, at)
        if length is None or not int(length[1]) or (at := length.end() + int(length[1])) > len(data):
            raise ValueError("the list of saved states is incomplete")
        if record := parse(data[length.end() : at]):
            records.append(record)
        elif is_strict:
            raise ValueError("a record of saved state is invalid")
    return records
