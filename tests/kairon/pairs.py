"""Operations that may overlap on one machine, and what must hold afterwards.

Each operation is a generator that yields while it waits, so that two of them interleave in one thread.
"""

import json
import os
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress

from kairon.kinds import disks
from kairon.kinds.machine import ready_reason, wanted
from kairon.kinds.tables import NAMES, RESTORE, SNAPSHOT, VOLUME_SNAPSHOT
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

OPERATIONS = (
    "snapshot",
    "restore",
    "migration",
    "evacuation",
    "pause",
    "hotplug",
    "saved_state",
    "halt",
    "full_disk",
)
_OVER = ("Succeeded", "Failed", "Cancelled")
_REFUSALS = "not running|restoring|migration|no longer on node|No space left|has space|qcow2|no saved state"
_PHASES = {"running": "Running", "paused": "Paused", "stopped": "Halted"}


def request(system, method, path, body=None):
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    data = None if body is None else json.dumps(body).encode()
    status, _, text = system.cluster.http(method, path, data, {"Content-Type": kind})
    assert status < 300, f"{method} {path}: {text}"
    return json.loads(text)


def path_of(kind, name=""):
    return f"/apis/{kind.api_version}/namespaces/default/{kind.plural}/{name}".rstrip("/")


def shell(system, script):
    return system.ctl("exec", "web", "--timeout", str(PATIENCE_S), "--", "/bin/sh", "-ec", script)


class Ledger:
    """The guest writes numbered sectors synchronously, and acknowledges each on its serial console."""

    def __init__(self, system, stack):
        self._system, self._stack, self._consoles, self._floor = system, stack, [], 0
        self.path = f"/data/{os.urandom(4).hex()}"
        self.follow()
        shell(system, f"setsid count --ledger {self.path} >/dev/ttyS0 2>&1 & echo $! >/tmp/writer")
        poll("the first record", self.acknowledged)

    def follow(self):
        """Opens the console log on the current node, which stays readable after the machine has left."""
        for log in self._system.here.root.glob("vms/*/console.log"):
            self._consoles.append([self._stack.enter_context(log.open("rb")), 0])

    def acknowledged(self):
        numbers = [self._floor]
        for file, start in self._consoles:
            file.seek(start)
            numbers += map(int, re.findall(rf"{self.path} (\d+)\s".encode(), file.read()))
        return max(numbers)

    def rewind(self, number):
        """A state restore discards the records since the save, as the user has asked."""
        self._floor = number
        for console in self._consoles:
            console[1] = console[0].seek(0, os.SEEK_END)

    def is_in(self, image, number):
        return f"{self.path:<490} {number:20}\n".encode() in image.read_bytes()

    def verify(self):
        last = self.acknowledged()
        output = shell(
            self._system,
            "[ ! -e /tmp/writer ] || kill $(cat /tmp/writer); sync; echo 3 >/proc/sys/vm/drop_caches;"
            f"count --check /data/count.db; tr -s ' ' <{self.path}; rm {self.path}; sync; fstrim /data",
        )
        stored = [int(number) for number in re.findall(rf"{self.path} (\d+)\n", output)]
        assert "consistent after" in output
        assert stored == list(range(1, len(stored) + 1)) and len(stored) >= last


class Trial:
    """One pair of operations. The status must be true within `status_s`."""

    def __init__(self, system, status_s):
        self.system, self.status_s, self.stack = system, status_s, ExitStack()
        self.log, self.tags = [], []
        self.overlapped = False

    def machine(self):
        return self.system.ask("GET", "Machine", "web")

    def change(self, **spec):
        self.system.ask("PATCH", "Machine", "web", {"spec": spec})

    def begin(self, names):
        self.boot_id = shell(self.system, "cat /proc/sys/kernel/random/boot_id")
        self.ledger = Ledger(self.system, self.stack)
        self.threads = self.stack.enter_context(ThreadPoolExecutor())
        if "restore" in names:
            self.saved = self.ledger.acknowledged()
            self.baseline = self._create(SNAPSHOT, machineName="web")
            poll("a snapshot to restore", lambda: self._status(SNAPSHOT, self.baseline).get("phase") in _OVER)

    def _create(self, kind, **spec):
        name = f"o-{os.urandom(4).hex()}"
        body = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": name}, "spec": spec}
        request(self.system, "POST", path_of(kind), body)
        return name

    def _status(self, kind, name):
        return request(self.system, "GET", path_of(kind, name)).get("status") or {}

    def _ended(self, kind, name):
        while (status := self._status(kind, name)).get("phase") not in _OVER:
            yield
        self.log.append(f"{kind.kind} {status['phase']}: {status['message']}")
        return status

    def snapshot(self):
        before = self.ledger.acknowledged()
        status = yield from self._ended(SNAPSHOT, self._create(SNAPSHOT, machineName="web"))
        if status["phase"] == "Failed":
            assert re.search("No space left|were not frozen|can write while", status["message"])
            return
        (row,) = status["volumeSnapshots"]
        volume = request(self.system, "GET", path_of(VOLUME_SNAPSHOT, row["volumeSnapshotName"]))
        assert volume["metadata"]["uid"] == row["volumeSnapshotUID"]
        assert self.ledger.is_in(disks.snapshot_of(self.system.folder / "claims", volume), before)
        is_halted = wanted(self.machine()) != "Running"
        assert status["quiesced"] or is_halted

    def restore(self):
        name = f"c-{os.urandom(4).hex()}"
        status = yield from self._ended(
            RESTORE, self._create(RESTORE, snapshotName=self.baseline, targetClaimName=name)
        )
        assert status["phase"] == "Succeeded"
        path = f"/api/v1/namespaces/default/persistentvolumeclaims/{name}"
        claim = request(self.system, "GET", path)
        assert self.ledger.is_in(disks.restored_from(self.system.folder / "claims", claim), self.saved)
        request(self.system, "DELETE", path)

    def _migrated(self, name):
        while (status := self.system.status(name)).get("phase") not in _OVER:
            if "unschedulable" in status.get("message", ""):  # the only other node is being evacuated
                break
            yield
        self.log.append(f"migration {status['phase']}: {status['message']}")
        if status["phase"] == "Failed":
            assert re.search("No space left|saved VM states|status: creating|is creating", status["message"])
        self.system.ask("DELETE", "MachineMigration", name)

    def migration(self):
        yield from self._migrated(self.system.migrate())

    def evacuation(self):
        node = self.system.here.name

        def cordon(value):
            body = {"spec": {"unschedulable": value}}
            request(self.system, "PATCH", f"/api/v1/nodes/{node}", body)

        def failure():
            for one in self.system.ask("GET", "MachineMigration")["items"]:
                if (
                    one["metadata"]["name"].startswith("evacuate")
                    and one.get("status", {}).get("phase") == "Failed"
                ):
                    return one["metadata"]["name"]
            return ""

        cordon(True)
        self.stack.callback(cordon, None)
        while self.system.here.name == node and not failure():
            yield
        if name := failure():
            cordon(None)
            yield from self._migrated(name)

    def pause(self):
        self.change(powerState="Paused")
        yield

    def halt(self):
        self.change(powerState="Halted")
        yield

    def hotplug(self):
        self.change(resources={"cpu": str(int(self.machine()["spec"]["resources"]["cpu"]) + 1)})
        yield

    def _state(self, verb, tag):
        call = self.threads.submit(self.system.ctl, "state", verb, "web", tag, code=None)
        while not call.done():
            yield
        self.log.append(said := call.result().strip())
        assert said.endswith(f"{verb}d") or re.search(_REFUSALS, said), said
        return said.endswith(f"{verb}d")

    def saved_state(self):
        before, tag = self.ledger.acknowledged(), f"t{os.urandom(4).hex()}"
        self.stack.callback(self.system.ctl, "state", "delete", "web", tag, code=None)
        if (yield from self._state("save", tag)):
            self.tags.append(tag)
            if (yield from self._state("restore", tag)):
                self.ledger.rewind(before)

    def full_disk(self):
        """Lasts until the other operation has begun, and a stall of the guest has been reported."""
        node = self.system.here
        folder = node.root if self.system.copied else self.system.folder / "claims"
        filling = folder / f"filling-{os.urandom(4).hex()}"
        try:
            with filling.open("wb", buffering=0) as file:
                while not (self.overlapped and self._has_stopped_writing(node)):
                    for size in (1 << 20, 4096):
                        with suppress(OSError):
                            while True:
                                file.write(bytes(size))
                    yield
            if self.system.here.machine().get("stall"):
                poll("the stall is reported", self._is_stall_reported, self.status_s)
                self.log.append(f"stalled: {self.machine()['status']['message']}")
        finally:
            filling.unlink()

    def _has_stopped_writing(self, node):
        here = self.system.here
        record = here.machine()
        is_off = wanted(self.machine()) != "Running" and record.get("status") != "running"
        return record.get("stall") or is_off or (self.system.copied and here is not node)

    def _is_stall_reported(self):
        return self.machine()["status"]["phase"] != "Running" or not self.system.here.machine().get("stall")

    def untrue(self):
        """What the Machine's status says that its runtime does not, or what has not settled yet."""
        machine, node = self.machine(), self.system.here
        status, record = machine["status"], node.machine()
        if not record or record["migration"] or record["stall"] or self.system.there.machine():
            return f"the runtimes have not settled: {record}"
        said = status["phase"], status["nodeName"], status["observedGeneration"]
        if said != (_PHASES.get(record["status"]), node.name, machine["metadata"]["generation"]):
            return f"the status is {status}, but the VM is {record['status']}"
        if status["phase"] != wanted(machine) and ready_reason(machine) != "StartFirst":
            return f"the machine is not {wanted(machine)}"
        if status["phase"] == "Running" and status["appliedVCPUs"] != int(
            machine["spec"]["resources"]["cpu"]
        ):
            return f"the CPUs are not plugged: {status}"
        if NAMES.ann_quiesce_status in (machine["metadata"].get("annotations") or {}):
            return "the guest is frozen"
        return ""

    def _settle(self):
        try:
            poll("the status is true", lambda: not self.untrue(), self.status_s)
        except AssertionError:
            raise AssertionError(self.untrue()) from None

    def verify(self, names):
        if "halt" in names:  # a slow guest has 30 s to shut down
            poll("the shutdown", lambda: self.machine()["status"]["phase"] in ("Halted", "Paused"))
        self._settle()
        self.change(powerState="Running")
        self._settle()
        self.ledger.follow()
        if shell(self.system, "cat /proc/sys/kernel/random/boot_id") == self.boot_id:
            written = self.ledger.acknowledged()
            poll("the guest writes again", lambda: self.ledger.acknowledged() > written)
        else:
            assert "halt" in names, "the guest has rebooted"
        count = "ls -d /sys/devices/system/cpu/cpu[0-9]* | wc -l"
        vcpus = self.machine()["status"]["appliedVCPUs"]
        poll("the guest has its CPUs", lambda: int(shell(self.system, count)) == vcpus, self.status_s)
        self.ledger.verify()
        for tag in self.tags:
            assert tag in self.system.ctl("state", "list", "web")

    def close(self):
        self.stack.close()
        for kind in (SNAPSHOT, VOLUME_SNAPSHOT):
            for one in request(self.system, "GET", path_of(kind))["items"]:
                request(self.system, "DELETE", path_of(kind, one["metadata"]["name"]))
