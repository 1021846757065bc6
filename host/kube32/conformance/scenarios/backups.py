"""The stream of a cluster backup (docs/internals/formats.md). It stays in memory, and no credential is reported."""

import hashlib
import io

import orjson

from kube32.conformance import pods
from kube32.conformance.errors import Unmet
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import BACKUP_PATH, resource_of


async def _records(s: Session) -> dict[str, bytes]:
    response = await s.send("POST", BACKUP_PATH)
    if response.code != 200:
        raise Unmet(f"POST {BACKUP_PATH}: {response}")
    stream = io.BytesIO(response.data)
    found: dict[str, bytes] = {}
    while lengths := stream.readline(32).split():
        if len(lengths) != 2 or not all(map(bytes.isdigit, lengths)):
            raise Unmet(f"the backup is malformed after {len(found)} records")
        name = stream.read(int(lengths[0])).decode()
        found[name] = stream.read(int(lengths[1]))
    return found


@scenario("Device")
async def contents(s: Session) -> None:
    module = pods.module_bytes("probe")
    await pods.image(s)
    created = [
        await s.create("Secret", "key", stringData={"password": "Küche"}),
        await s.create("ConfigMap", "settings", data={"empty": "", "lines": "a\nb\n"}),
        await s.create("Device", "lamp", spec={**sample(s, "Device")["spec"], "driver": "own"}),
    ]
    await s.create("ConfigMap", "deleted")
    await s.delete("ConfigMap", "deleted")

    records = await _records(s)
    s.expect("first and last record", [*records][:: len(records) - 1], ["cluster", "end"])
    for obj in created:
        key = resource_of(obj["kind"]).object_key(s.namespace, obj["metadata"]["name"])
        saved = orjson.loads(records.get(key, b"{}"))
        found, wanted = (
            [one.get("metadata", {}).get("uid"), one.get("data"), one.get("spec")] for one in (saved, obj)
        )
        s.expect(f"UID, data and spec of {key}", found, wanted)
    own = [key for key in records if f"/{s.namespace}/" in key and "/events/" not in key]
    s.expect("deleted objects", [key for key in own if key.endswith("/deleted")], [])
    s.expect("the module is included", records.get(hashlib.sha256(module).hexdigest()) == module)
    cluster = orjson.loads(records["cluster"])
    s.expect("the first of ownNodes", cluster["ownNodes"][0], s.side.nodes[0].name)
    s.expect("the revision is current", cluster["revision"] > int(created[-1]["metadata"]["resourceVersion"]))
    s.expect("the CA key is included", "PRIVATE KEY" in str(cluster["credentials"]))
    await s.compare("GET", 405, "GET", BACKUP_PATH)
