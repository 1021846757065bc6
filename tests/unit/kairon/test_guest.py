"""What a guest sees of its runtime: identity, clock, disks and commands."""

import re
import uuid

from kairon.node.request import Parts, request_for
from kairon.runtime import records, seed
from kairon.runtime.request import VmRequest, read


def test_a_recreated_vm_keeps_its_identity_until_its_cloud_init_changes(tmp_path):
    def identity(uid, hostname):
        spec = {"resources": {"cpu": "1", "memory": "128Mi"}, "cloudInit": {"hostname": hostname}}
        machine = {
            "metadata": {"namespace": "default", "name": "m", "uid": str(uuid.UUID(int=uid))},
            "spec": spec,
        }
        record = records.new(read(VmRequest, request_for(machine, Parts(kernel="k"))), "qemu")
        seed.write(tmp_path / "seed", record)
        return record.hardware.uuid, re.search(rb'instance-id": "(.*?)"', (tmp_path / "seed").read_bytes())[1]

    first, changed = identity(1, "a"), identity(1, "b")
    assert identity(1, "a") == first and not set(identity(2, "a")) & set(first)
    assert changed[0] == first[0] and changed[1] != first[1]
