"""Creates and reads Devices on the node `card`."""

import json

import pytest

from kube32.model import state_records
from kube32.model.objects import name_of

CORE = "/api/v1/namespaces/default"
DEVICES = "/apis/kube32.io/v1/namespaces/default/devices"
HARDWARE = "/api/v1/nodes/card/proxy/hardware"


class Desk:
    def __init__(self, cluster):
        self.cluster = cluster

    def send(self, method, path, body=None):
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        status, _, answer = self.cluster.http(method, path, data)
        return status, json.loads(answer) if answer.startswith(b"{") else {}

    def wait(self, path, holds):
        def check():
            answer = self.send("GET", path)[1]
            return holds(answer) and answer

        return self.cluster.until(path, check)

    def create(self, name, phase="Running", **spec):
        """Returns the path of the Device's Service."""
        placement = {} if "nodeSelector" in spec else {"nodeName": "card"}
        status, answer = self.send("POST", DEVICES, {"metadata": {"name": name}, "spec": spec | placement})
        assert status == 201, answer
        self.wait(f"{DEVICES}/{name}", lambda device: device["status"]["phase"] == phase)
        return f"{CORE}/services/{name}/proxy/"

    def delete_pods(self, *selection):
        """Deletes pods that are recreated under their names, and waits until the old ones are gone.

        kubectl's own wait never ends if a pod is replaced just before its watch begins.
        """
        old = set(self.cluster.kubectl("get", "pods", *selection, "-o", "jsonpath={..metadata.uid}").split())
        assert old, selection
        self.cluster.kubectl("delete", "pods", *selection, "--wait=false")
        self.wait(
            "/api/v1/pods", lambda pods: old.isdisjoint(pod["metadata"]["uid"] for pod in pods["items"])
        )

    def forget_values(self):
        """Deletes all saved state, which the next test's workloads of the same names would otherwise get."""
        for node in self.send("GET", "/api/v1/nodes")[1]["items"]:
            endpoint = f"/api/v1/nodes/{name_of(node)}/proxy/savedStates"
            for record in state_records.split(self.cluster.http("GET", endpoint)[2]):
                assert self.send("DELETE", f"{endpoint}?workload={record.workload.path}")[0] == 200

    def reads(self, service, **readings):
        return self.wait(service, lambda answer: answer.get("readings") == pytest.approx(readings, abs=0.02))

    def listen(self, topic):
        """Starts a subscriber. Returns a function that lists its events' payloads, the oldest first."""
        self.cluster.cli("push", "examples/events/events.wasm")
        listener = {
            "metadata": {"name": "ears", "annotations": {"kube32.io/event-topics": topic}},
            "spec": {"nodeName": "control", "containers": [{"name": "a", "image": "wasm://events"}]},
        }
        self.send("POST", f"{CORE}/pods", listener)
        self.wait(f"{CORE}/pods/ears", lambda pod: pod["status"]["phase"] == "Running")
        return lambda: [e["payload"] for e in self.send("GET", f"{CORE}/pods/ears/proxy/")[1]["events"][::-1]]

    def level(self, number):
        return next(pin["level"] for pin in self.send("GET", HARDWARE)[1]["pins"] if pin["pin"] == number)

    def has_health(self, name, health):
        """Returns the Device's status."""
        return self.wait(f"{DEVICES}/{name}", lambda device: device["status"].get("health") == health)[
            "status"
        ]
