"""Kairon on upstream Kubernetes. Helm installs the chart; the test stands in for the kubelets, and runs each program
with the arguments and the account of its workload.
"""

import json
import subprocess
from contextlib import contextmanager

from kube32_build.rigs.fleet import BIN, Fleet
from kube32_build.rigs.kubernetes import program

import requests
from kairon.kinds.tables import MACHINE
from tests.conftest import own_port
from tests.kairon.daemons import kill_machines

KAIRON = f"/apis/{MACHINE.api_version}/namespaces/default"
CORE = "/api/v1/namespaces/default"


class Installation(Fleet):
    def install(self, subnet, kernel, node_values):
        self.nodes = {"a": f"127.0.{subnet}.1", "b": f"127.0.{subnet}.2"}
        self.port = own_port()
        (self.folder / "claims").mkdir()
        values = {
            "image": "kairon:test",
            "node": {
                "root": f"{self.folder}/$(NODE_NAME)",
                "state": f"{self.folder}/$(NODE_NAME)/state",
                "claims": str(self.folder / "claims"),
                "runtime": f"http://$(POD_IP):{self.port}",
                **node_values,
            },
            "storage": {"enabled": True, "installSnapshotCRD": True},
            "console": {"enabled": True},
            "network": {"ciliumPolicySync": {"enabled": True}},
        }
        controllers = "persistentvolume-binder,pvc-protection,pv-protection,garbagecollector,"
        controllers += "serviceaccount,clusterrole-aggregation"
        self.kubernetes.start_controllers(f"--controllers={controllers}")
        self.ctl("chart", self.folder / "chart")
        self.helm("install", "--create-namespace", "--values=-", stdin=json.dumps(values))
        for name, address in self.nodes.items():
            self._host(name, address, kernel)
            self.workload("daemonsets", "kairon-node", name)
        self.workload("deployments", "kairon-controller", "a")
        self.workload("deployments", "kairon-storage", "a")
        leases = "/apis/coordination.k8s.io/v1/namespaces/kairon-system/leases"
        self.until("the agents", lambda: all(self.api(f"{leases}/kairon-node-{name}") for name in self.nodes))

    def helm(self, verb, *flags, stdin=""):
        command = [program("helm"), verb, "kairon", self.folder / "chart", "-n", "kairon-system", *flags]
        command += ["--kubeconfig", self.kubernetes.kubeconfig]
        done = subprocess.run(command, input=stdin, env=self._environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def _host(self, name, address, kernel):
        root = self.folder / name
        status = {
            "capacity": {"cpu": "8", "memory": "8Gi"},
            "addresses": [{"type": "InternalIP", "address": address}],
            "conditions": [{"type": "Ready", "status": "True"}],
        }
        labels = {"kairon.zyvor.dev/capable": "true", "kubernetes.io/hostname": name}
        self.api("/api/v1/nodes", "POST", {"metadata": {"name": name, "labels": labels}, "status": status})
        self.api(f"/api/v1/nodes/{name}", "PATCH", {"spec": {"taints": []}})
        self.ctl("certificate", name, "-o", root / "certificates", "--no-kubeconfig")
        (root / "token").write_text("secret")
        (root / "images").mkdir()
        for file in ("vmlinuz", "vmlinuz.initrd", "vmlinuz.cmdline"):
            (root / "images" / file).write_bytes(kernel.with_name(file).read_bytes() if kernel else b"")
        self.start(
            f"runtime-{name}",
            *(BIN / "kairon-runtime", "--root", root, "--address", address),
            *("--listen", f"{address}:{self.port}", "--vmm", "qemu" if kernel else "fake"),
        )

    def kubeconfig_of(self, account, namespace="kairon-system", node=""):
        """With `node`, the token names that node, as the token of a pod does."""
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token"
        spec = {"boundObjectRef": {"apiVersion": "v1", "kind": "Node", "name": node}} if node else {}
        token = self.api(path, "POST", {"spec": spec})["status"]["token"]
        return self.kubernetes.write_kubeconfig(account + node, token)

    def user(self, role):
        """The kubeconfig of a user with this ClusterRole in the default namespace."""
        self.run("kubectl", "create", "serviceaccount", role)
        self.run(
            "kubectl",
            "create",
            "rolebinding",
            role,
            "--clusterrole",
            role,
            f"--serviceaccount=default:{role}",
        )
        return self.kubeconfig_of(role, "default")

    def workload(self, plural, name, node, *flags):
        pod = self.api(f"/apis/apps/v1/namespaces/kairon-system/{plural}/{name}")["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        assert container["resources"].keys() == {"requests", "limits"}
        args = [
            arg.replace("$(NODE_NAME)", node).replace("$(POD_IP)", self.nodes[node])
            for arg in container["args"]
        ]
        account = self.kubeconfig_of(pod["serviceAccountName"], node=node)
        self.start(f"{name}-{node}", BIN / container["command"][0], *args, *flags, "--kubeconfig", account)

    def ctl(self, *arguments):
        return self.run("kaironctl", *arguments)

    def create(self, kind, name, **spec):
        body = {"apiVersion": MACHINE.api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}
        return self.api(f"{KAIRON}/{kind.lower()}s", "POST", body)

    def machine(self, name, claim=None, **spec):
        volumes = [{"name": "data", "claimName": claim}] if claim else []
        common = {"resources": {"cpu": "1", "memory": "128Mi"}, "runtime": {"kernel": "vmlinuz"}}
        self.create("Machine", name, **common, volumes=volumes, guestAgent={"enabled": True}, **spec)

    def claim(self, name, **volume):
        """A PVC, bound to a PersistentVolume with the fields `volume` if there are any."""
        size = {"storage": "32Mi"}
        common = {"accessModes": ["ReadWriteOnce"], "volumeMode": volume.get("volumeMode", "Filesystem")}
        if volume:
            spec = {"capacity": size, "claimRef": {"namespace": "default", "name": name}, **common, **volume}
            self.api("/api/v1/persistentvolumes", "POST", {"metadata": {"name": name}, "spec": spec})
        spec = {**common, "resources": {"requests": size}, "volumeName": name if volume else ""}
        self.api(f"{CORE}/persistentvolumeclaims", "POST", {"metadata": {"name": name}, "spec": spec})

    def status(self, name, plural="machines"):
        return self.api(f"{KAIRON}/{plural}/{name}").get("status", {})

    def reach(self, name, phase, plural="machines"):
        return self.until(
            f"{name} is {phase}", lambda: (s := self.status(name, plural)).get("phase") == phase and s
        )

    def says(self, name, text, plural="machines"):
        self.until(f"{name}: {text}", lambda: text in self.status(name, plural).get("message", ""))

    def fault(self, name, times):
        with requests.Session() as session:
            session.trust_env, session.headers["Authorization"] = False, "Bearer secret"
            for address in self.nodes.values():
                assert session.post(
                    f"http://{address}:{self.port}/v1/faults", json={"name": name, "times": times}
                ).ok


@contextmanager
def installed(folder, subnet, kernel=None, server_flags=(), **node_values):
    """Guests are simulated without a `kernel`. Each test file has its own `subnet` of loopback."""
    try:
        with Installation(folder, own_port, server_flags) as kairon:
            kairon.install(subnet, kernel, node_values)
            yield kairon
            lines = [line for name in kairon.processes for line in kairon.log(name).splitlines()]
            assert not [line for line in lines if "is forbidden: User" in line or "Traceback" in line]
    finally:
        for node in "ab":
            kill_machines(folder / node)
