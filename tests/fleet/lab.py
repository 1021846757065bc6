"""Upstream Kubernetes with the site "shed", whose bridge runs under its own account behind a link that can be cut."""

import base64
import json

from kube32_build.rigs.fleet import Fleet, is_ready

import requests
from tests.conftest import ROOT, own_port
from tests.e2e.support.link import Link

CORE = "/api/v1/namespaces/default"
# The password is "sesame".
USERS = "ci:$2b$04$Q0qiUcwQdkUNMt8P0lD3A.uwiZtDrl.69tYGa1oWOp3Z8vP91ErYm\n"


class Lab(Fleet):
    def open(self, *controller_flags):
        self.kubernetes.start_controllers(*controller_flags)
        self.public, self.private = self.registry(), self.registry("private", USERS)
        self.site("shed", "--ephemeral", "--resource", "hardware.kube32.io/led=2")
        self.worker("shed", "loft", "--ephemeral")
        self.link = Link(self.kubernetes.port)
        self.credentials = self.account("shed", self.link.port)
        # Apart from the ports of other tests, NodePorts and ephemeral ports.
        first = 61_000 + own_port() % 200 * 20
        self.service_ports = f"{first}-{first + 19}"
        self.start_bridge()
        self.until("the default account", lambda: self.api(f"{CORE}/serviceaccounts/default"))

    def start_bridge(self, *flags):
        self.bridge("shed", self.credentials, "--service-ports", self.service_ports, *flags)

    def image(self, example):
        """Publishes an example, once."""
        image = f"{self.public}/team/{example}:1"
        if not (self.folder / "images/docker/registry/v2/repositories/team" / example).exists():
            self.run("kube32-cli", "push", ROOT / "examples" / example / f"{example}.wasm", "--to", image)
        return image

    def template(self, name, example="counter", container=(), annotations=(), **spec):
        limits = {"memory": "64Ki", "hardware.kube32.io/ipc": "1"}
        main = {
            "name": "main",
            "image": self.image(example),
            "resources": {"limits": limits},
            **dict(container),
        }
        return {
            "metadata": {"name": name, "labels": {"app": name}, "annotations": dict(annotations)},
            "spec": {
                "runtimeClassName": "kube32",
                "nodeSelector": {"kube32.io/site": "shed"},
                "containers": [main],
                **spec,
            },
        }

    def create(self, plural, name, **fields):
        return self.api(f"{CORE}/{plural}", "POST", {"metadata": {"name": name}, **fields})

    def pod(self, name, *arguments, **fields):
        return self.api(f"{CORE}/pods", "POST", self.template(name, *arguments, **fields))

    def get(self, name):
        return self.api(f"{CORE}/pods/{name}")

    def ready(self, name):
        return self.until(f"{name} is Ready", lambda: is_ready(pod := self.get(name)) and pod)

    def expose(self, name, site="shed"):
        self.create(
            "services", name, spec={"selector": {"app": name}, "ports": [{"name": "http", "port": 80}]}
        )
        return self.endpoint(site, name)

    def in_site(self, kind, name, namespace="k8s-default"):
        found = self.run(
            "kubectl", "get", kind, name, "-n", namespace, "--ignore-not-found", "-ojson", site="shed"
        )
        return json.loads(found or "null")

    def reasons(self, name):
        return {
            e["reason"] for e in self.api(f"{CORE}/events?fieldSelector=involvedObject.name={name}")["items"]
        }

    def pull_secret(self, name):
        config = {"auths": {self.private.removeprefix("oci://"): {"username": "ci", "password": "sesame"}}}
        return {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": name},
            "type": "kubernetes.io/dockerconfigjson",
            "data": {".dockerconfigjson": base64.b64encode(json.dumps(config).encode()).decode()},
        }


def ask(url, method="GET", **options):
    with requests.Session() as session:
        session.trust_env = False
        return session.request(method, url, timeout=120, **options)


def waiting(pod):
    """Why the first container waits, as "reason: message"."""
    state = (pod["status"].get("containerStatuses") or [{"state": {}}])[0]["state"].get("waiting", {})
    return f"{state.get('reason')}: {state.get('message')}"
