"""CHAP credentials come from a Secret, and reach QEMU without appearing in its command line or in the API."""

import base64
import json

import pytest

from kairon.kinds.machine import Impossible
from kairon.node import chap
from kairon.runtime import records
from kairon.runtime.held import Held
from kairon.runtime.qemu.command import command
from kairon.runtime.qemu.host import Host
from kairon.runtime.request import VmRequest, read

pytestmark = pytest.mark.tier("medium")


LOGIN = {"username": b"ada", "password": "s3cret,ü".encode()}


@pytest.mark.parametrize(
    ("reference", "keys", "cause"),
    [
        ({"name": "chap"}, LOGIN, ""),
        (None, LOGIN, "requires iscsi.secretRef"),
        ({"name": "chap", "namespace": "kube-system"}, LOGIN, "--third-party-csi-secret-namespace"),
        ({"name": "none"}, LOGIN, "default/none does not exist"),
        ({"name": "chap"}, {"username": b"ada"}, "needs the key node.session.auth.password"),
        ({"name": "chap"}, LOGIN | {"password": b"s3cret\n"}, "no line break"),
        ({"name": "chap"}, LOGIN | {"password": b"s3cret\xff"}, "UTF-8"),
        ({"name": "chap"}, LOGIN | {"password_in": b"s3cret"}, "mutual CHAP"),
    ],
)
async def test_the_secret(world, reference, keys, cause):
    data = {f"node.session.auth.{key}": base64.b64encode(value).decode() for key, value in keys.items()}
    await world.client.create("Secret", {"metadata": {"name": "chap"}, "data": data}, "default")
    reading = chap.credentials(world.client, {"secretRef": reference}, "default", "default")
    if cause:
        with pytest.raises(Impossible, match=cause) as refusal:
            await reading
        assert "s3cret" not in str(refusal.value)
    else:
        assert await reading == {"user": "ada", "password": "s3cret,ü"}


def test_only_the_record_has_the_password(tmp_path):
    volume = {"name": "d", "path": "iscsi://127.0.0.1/iqn/1"}
    volumes = [volume | {"chap": {"user": "ada", "password": "s3cret"}}, volume | {"name": "open"}]
    record = records.new(read(VmRequest, {"name": "m", "volumes": volumes}), "qemu")
    record.hardware.disks.append(records.Disk(**volume, kind="volume", format="raw"))
    line = " ".join(command(record, tmp_path, Host()))
    assert '"user": "ada", "password-secret": "chap-d"' in line
    assert "s3cret" not in line + json.dumps(Held(tmp_path, record).answer())
    stored = records.as_json(record)["request"]["volumes"]
    assert stored[0]["chap"]["password"] == "s3cret" and stored[1]["chap"] is None
