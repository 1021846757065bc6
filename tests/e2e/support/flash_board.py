"""k32node in a Cardputer's heap, over TLS, with a board's partitions and hardware."""

import http.client
from contextlib import closing, contextmanager

from tests.e2e.support.cardputer import boot
from tests.e2e.support.world import World
from tests.patience import PATIENCE_S

PODS = "/api/v1/namespaces/default/pods"


class Board:
    def __init__(self, cluster, name, hardware="cardputer", parts="bme688"):
        self.hardware = ("--hardware", hardware, "--sim-i2c", parts)
        self.cluster, self.name, self.world = cluster, name, World(cluster)
        self.flash = cluster.folder / name / "flash/modules.img"

    def boot(self):
        self.process = boot(self.cluster, self.name, "--worker-flash", *self.hardware, keeps=True)

    def create(self, name, module, memory="8Ki", **spec):
        self.world.push(name, module.wasm)
        self.world.pod_of(name, name, self.name, memory=memory, spec=spec)

    def run(self, name, module, memory="8Ki", **spec):
        self.create(name, module, memory, **spec)
        self.serves(name, module, 1)

    def serves(self, name, module, request):
        def response():
            status, _, body = self.cluster.http("GET", f"{PODS}/{name}/proxy/")
            return status == 200 and body

        self.world.ready(name)
        body = self.cluster.until(f"{name} responds", response)
        count = int.from_bytes(body[:4], "little")
        assert body == module.response(request), f"{name} has the count {count}, and {request} was expected"

    def delete(self, *names):
        self.world.delete(*names)
        for name in names:
            self.cluster.until(
                "it is gone", lambda name=name: self.cluster.http("GET", f"{PODS}/{name}")[0] == 404
            )

    def waiting(self, name):
        statuses = self.world.pod(name)["status"].get("containerStatuses", [{}])
        return statuses[0].get("state", {}).get("waiting", {})

    def writes(self):
        """Changes with every write to the partition, even of the same bytes."""
        return self.flash.stat().st_mtime_ns

    def pid(self):
        return self.process.facts["pid"]

    def boot_id(self):
        return self.world.json("GET", f"/api/v1/nodes/{self.name}/proxy/nodeLog")["boot"]


@contextmanager
def followed_log(cluster, pod):
    host, port, token, context = cluster.access
    with closing(http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)) as connection:
        connection.request(
            "GET", f"{PODS}/{pod}/log?follow=true", headers={"Authorization": f"Bearer {token}"}
        )
        with connection.getresponse() as response:
            assert response.status == 200, response.read()
            yield response
