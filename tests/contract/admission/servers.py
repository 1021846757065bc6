"""The firmware's and the simulator's API server, both without controllers, given the same requests."""

import difflib
import gzip
import http.client
import io
import os
import re
import time
from dataclasses import dataclass
from ipaddress import ip_address
from types import SimpleNamespace
from unittest import mock

import orjson
from kube32_build.generate import documents

from kube32.api.admission import metadata
from kube32.api.kinds import addresses
from kube32.contract import STORED
from tests.conftest import ROOT

ROUNDS = int(os.environ.get("KUBE32_ADMISSION_ROUNDS", "4"))
SEED = os.environ.get("KUBE32_ADMISSION_SEED", "0")
KINDS = [each for each in documents.catalog().resources if each.storage == STORED and not each.form]
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
# Values that each server draws for itself. A message may cut a uid short.
_DRAWN = re.compile(
    r'[0-9a-f]{8}-[0-9a-f]{4}-4[-0-9a-f]{21}|(?<=uid\\":\\")[-0-9a-f]+(?=\.\.\.)|(?<=generated-)\w{1,5}'
    r'|(?<="resourceVersion":")\d+|(?<="creationTimestamp":")[^"]+|(?<="deletionTimestamp":")[^"]+'
)


def example(name):
    return (ROOT / "examples" / name / f"{name}.wasm").read_bytes()


@dataclass
class Reply:
    status: int
    headers: dict
    warnings: str
    body: bytes

    @property
    def json(self):
        return orjson.loads(self.body)

    def comparable(self):
        body = orjson.loads(_DRAWN.sub("", self.body.decode()))
        for obj in body.get("items") or [body]:  # each server stamps and orders them by its own clock
            entries = obj.get("metadata", {}).get("managedFields", [])
            entries[:] = sorted(({**entry, "time": ""} for entry in entries), key=_owner)
        return {"status": self.status, "warnings": self.warnings, "body": body}


class Servers:
    def __init__(self, process, api):
        self._process, self._api = process, api
        self._store = api.server.cluster.store
        self.statuses = []

    def _exchange(self, message):
        self._process.stdin.write(b"%d\n%b" % (len(message), message))
        self._process.stdin.flush()
        size = self._process.stdout.readline()
        assert size, f"k32api ended with {self._process.wait()} at {message!r}"
        return self._process.stdout.read(int(size))

    def firmware(self, method, path, body=b"", **headers):
        headers |= {"Authorization": "Bearer admin", "Content-Length": len(body)}
        head = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in headers.items())
        raw = self._exchange(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + body)
        answer = http.client.HTTPResponse(SimpleNamespace(makefile=lambda _: io.BytesIO(raw)))
        answer.begin()
        data = gzip.decompress(answer.read()) if answer.getheader("Content-Encoding") else answer.read()
        warnings = answer.getheader("Warning", "").encode("latin-1").decode()
        return Reply(answer.status, dict(answer.headers), warnings, data)

    async def simulator(self, method, path, body=b"", **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        answer = await self._api.send(method, path, body, media=None, headers=headers)
        return Reply(answer.status, answer.headers, answer.headers.get("Warning", ""), answer.body)

    async def compare(self, method, path, body=b"", **headers):
        """Asserts that both answer alike, and returns the firmware's reply."""
        data = body if isinstance(body, bytes) else orjson.dumps(body)
        while True:
            second = int(time.time())
            ours = self.firmware(method, path, data, **headers)
            with _same_draws(ours), _same_uid(ours):
                reference = await self.simulator(method, path, data, **headers)
            if method != "GET" or second == int(time.time()):  # Tables show ages
                break
        self.statuses.append(ours.status)
        found, expected = ours.comparable(), reference.comparable()
        if b"more not shown" in ours.body and ours.status == 422:  # beyond cluster_diagnostic_bytes
            *found, omitted = found["body"]["details"]["causes"]
            expected = expected["body"]["details"]["causes"]
            assert omitted["message"] == f"{len(expected) - len(found)} more not shown"
            del expected[len(found) :]
        assert found == expected, f"{_difference(expected, found)}\n{method} {path} {data!r}"
        return ours

    async def push(self, name, source=None):
        """Uploads an example as a Module, and returns its digest."""
        modules = "/apis/kube32.io/v1/modules"
        await self.compare("POST", modules, {"metadata": {"name": name}})
        data = example(source or name)
        reply = await self.compare("PUT", f"{modules}/{name}/data", data, Content_Type="application/wasm")
        return reply.json["status"]["sha256"]

    def synchronize(self, key, path):
        """Gives the simulator the values that the firmware has drawn for an object. Returns it, or None."""
        stored = self.firmware("GET", path)
        assert (stored.status == 200) == (self._store.get(key) is not None)
        if stored.status != 200:
            return None
        obj = stored.json
        del obj["metadata"]["resourceVersion"]
        self._store.delete(key)  # an update with equal content would keep the order of members
        self._store.put(key, stored.json)
        return obj

    def remove(self, key):
        self._exchange(key.encode())
        if self._store.get(key) is not None:
            self._store.delete(key)


def _difference(expected, found):
    options = orjson.OPT_INDENT_2 | orjson.OPT_SORT_KEYS
    lines = (orjson.dumps(side, option=options).decode().splitlines() for side in (expected, found))
    return "\n".join(difflib.unified_diff(*lines, "simulator", "firmware", n=1, lineterm=""))


def _owner(entry):
    return [entry.get(key, "") for key in ("manager", "operation", "subresource")]


def _same_uid(reply):
    """Gives an object that the simulator creates the UID that the firmware has drawn."""
    uid = reply.json["metadata"].get("uid") if reply.status == 201 else None
    return mock.patch.object(metadata, "new_uid", (lambda: uid) if uid else metadata.new_uid)


def _same_draws(reply):
    """Makes the simulator's search for a free address or port start at what the firmware has chosen."""
    spec = reply.json.get("spec", {}) if b'"kind":"Service"' in reply.body else {}
    chosen = [spec.get("clusterIP"), *(port.get("nodePort") for port in spec.get("ports", ()))]
    search = addresses._free

    def free(size, at, taken, full):
        number = ip_address if isinstance(at(0), str) else int
        for value in chosen:
            if type(value) is type(at(0)) and value not in taken:
                assert number(at(0)) <= number(value) <= number(at(size - 1))
                return value
        return search(size, at, taken, full)

    return mock.patch.object(addresses, "_free", free)
