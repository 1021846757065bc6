"""Two boards for projects without code: the control plane's own node, and a worker of the other implementation."""

import json
from contextlib import closing, contextmanager

from kube32.model.objects import is_deleting
from tests.conftest import SimCluster
from tests.e2e.support.desk import CORE, DEVICES, Desk

DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"


class House(Desk):
    def write(self, project, devices, rules=None):
        """Returns the project's folder. `devices` is the text of devices.yaml, or its entries."""
        folder = self.cluster.folder / "projects" / project
        folder.mkdir(parents=True, exist_ok=True)
        text = devices if isinstance(devices, str) else json.dumps({"devices": devices})
        (folder / "devices.yaml").write_text(text)
        (folder / "rules.yaml").unlink(missing_ok=True)
        if rules:
            (folder / "rules.yaml").write_text(rules)
        return str(folder)

    def items(self, path):
        return {item["metadata"]["name"]: item for item in self.send("GET", path)[1]["items"]}

    def snapshot(self, project=None):
        """What a command must not change if it refuses, or if it is about another project.

        Objects that are being deleted are left out, because they go by themselves.
        """
        query = f"?labelSelector=kube32.io/project%3D{project}" if project else ""
        return {
            (path, name): (
                item["metadata"]["uid"],
                item["metadata"].get("labels"),
                item.get("spec"),
                item.get("data"),
            )
            for path in (DEVICES, DEPLOYMENTS, f"{CORE}/pods", f"{CORE}/configmaps", f"{CORE}/secrets")
            for name, item in self.items(path + query).items()
            if not is_deleting(item)
        }

    def refusal(self, *words):
        before, said = self.snapshot(), self.cluster.cli(*words, code=None)
        assert "kube32-cli: " in said and "next:" not in said, said
        assert self.snapshot() == before
        return said

    def readings(self, name):
        return self.wait(f"{CORE}/pods/{name}-driver/proxy/", lambda report: report.get("ok"))["readings"]

    def act(self, name, **action):
        assert self.send("POST", f"{CORE}/pods/{name}-driver/proxy/", action)[1]["ok"]

    def is_high(self, node, number):
        pins = self.send("GET", f"/api/v1/nodes/{node}/proxy/hardware")[1]["pins"]
        return any(pin["pin"] == number and pin["level"] == 1 for pin in pins)

    def turns(self, node, pin, is_high):
        self.cluster.until(f"GPIO {pin} of {node} is {is_high:d}", lambda: self.is_high(node, pin) == is_high)

    def add_board(self, name, *options):
        start = self.cluster.worker if self.cluster.control_plane_kind == "firmware" else self.cluster.board
        return start(name, "--hardware", "devkit", *options)


@contextmanager
def house_with_two_boards(folder, control_plane_kind, pods):
    with closing(SimCluster(folder, control_plane_kind=control_plane_kind)) as cluster:
        cluster.control_plane("control", "--hardware", "devkit", "--pods", str(pods))
        house = House(cluster)
        house.add_board("card", "--pods", str(pods))
        yield house


def switch(pin, **config):
    return {"driver": "switch", "pins": {"pin": pin}, **({"config": config} if config else {})}
