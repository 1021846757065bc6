"""Upstream Kubernetes with real kubelets and containerd. All of it runs in namespaces that have no route out."""

import json
import os
import subprocess
from contextlib import ExitStack, contextmanager
from pathlib import Path

from kube32_build.rigs.fleet import BIN
from kube32_build.rigs.kubernetes import Kubernetes, program

from kube32.api.identity import pki
from tests.kairon.kubelet import images
from tests.kairon.network.namespaces import LAN, ip, namespace
from tests.support.waiting import poll

NODES = {"a": 11, "b": 12}
# The API server has the address and the port of its Service, so no kube-proxy is needed.
API_ADDRESS = "10.96.0.1"
UID = 10032
WAIT_S = 1500
CONTROLLERS = (
    "daemonset,deployment,replicaset,statefulset,serviceaccount,root-ca-cert-publisher,nodelifecycle,"
    "persistentvolume-binder,clusterrole-aggregation"
)
CONTAINERD = """\
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{pause}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "{tools}/usr/lib/cni"
conf_dir = "{folder}/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = {{BinaryName = "{folder}/runtime"}}
"""
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authorization": {"mode": "AlwaysAllow"},
    "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [],
    "evictionHard": {"nodefs.available": "0%"},
    "failSwapOn": False,
    "imageGCHighThresholdPercent": 100,
    "localStorageCapacityIsolation": False,
    "makeIPTablesUtilChains": False,
    "oomScoreAdj": 0,
    "resolvConf": "",
    "volumePluginDir": "/var/lib/kubelet/volume-plugins",
}


class Cluster:
    def __init__(self, folder, kubernetes, cleanup):
        self.folder = folder
        self.kubernetes = kubernetes
        self.cleanup = cleanup
        self.nodes = {}
        self.environment = images.environment() | {
            "KUBECONFIG": str(kubernetes.kubeconfig),
            "HOME": str(folder),
        }
        self.environment["PATH"] = f"{BIN}:{Path(program('kubelet')).parent}:{self.environment['PATH']}"

    def run(self, *command, stdin="", check=True):
        done = subprocess.run(command, input=stdin, env=self.environment, capture_output=True, text=True)
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done.stdout

    def get(self, *what):
        return json.loads(self.run("kubectl", "get", *what, "-o", "json"))

    def start(self, name, *command):
        with (self.folder / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(
                command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.kill)
        return process

    def until(self, what, check):
        def alive_and_true():
            for name, process in self.nodes.items():
                assert process.poll() is None, (self.folder / f"{name}.log").read_text()[-3000:]
            return check()

        return poll(f"{what}; the logs are in {self.folder}", alive_and_true, WAIT_S)

    def add_node(self, name, lan, archives):
        """Its PID namespace ends with it, and so do its containers and guests."""
        number = NODES[name]
        address = f"192.0.2.{number}"
        self._configure(self.folder / name, number, archives)
        with namespace():
            ip(
                f"link add eth0 up type veth peer name to-{name} netns {lan}",
                f"address add {address}/24 dev eth0",
                f"route add default via {LAN}",
            )
            unshare = ["unshare", "-mpuiC", "--propagation=private", "--mount-proc", "--kill-child"]
            script = ["sh", Path(__file__).with_name("node.sh"), name, self.folder / name]
            self.nodes[name] = self.start(name, "env", f"NODE_IP={address}", *unshare, *script)
        ip(f"link set to-{name} master lan up", f"route add 10.244.{number}.0/24 via {address}")

    def _configure(self, folder, number, archives):
        ipam = {"type": "host-local", "subnet": f"10.244.{number}.0/24"}
        network = {
            "cniVersion": "0.4.0",
            "name": "pods",
            "type": "bridge",
            "isDefaultGateway": True,
            "ipam": ipam,
        }
        authentication = {"x509": {"clientCAFile": str(self.kubernetes.ca_file)}}
        files = {
            "cni/pods.conf": json.dumps(network),
            "containerd.toml": CONTAINERD.format(pause=images.PAUSE, tools=images.tools(), folder=folder),
            "kubeconfig": self.kubernetes.kubeconfig.read_text().replace("127.0.0.1", API_ADDRESS),
            "kubelet.json": json.dumps(KUBELET | {"authentication": authentication}),
            "runtime": '#!/bin/sh\nexec crun --cgroup-manager=disabled "$@"\n',
        }
        (folder / "cni").mkdir(parents=True)
        for name, text in files.items():
            (folder / name).write_text(text)
        (folder / "runtime").chmod(0o755)
        (folder / "images").symlink_to(archives[0].parent)

    def start_runtime(self, name):
        """Prepares a VM host as the deployment guide does, but without systemd."""
        root = self.folder / name / "var/lib/kairon"
        (root / "images").mkdir(parents=True)
        (root / "token").write_text(os.urandom(16).hex())
        self.run("kaironctl", "certificate", name, "--no-kubeconfig", "-o", root / "certificates")
        self.run("chown", "-R", f"{UID}:{UID}", root)
        pid = self.nodes[name].pid
        first = Path(f"/proc/{pid}/task/{pid}/children").read_text().strip()
        # The capability lets it read a checkout in a private home directory.
        user = [f"--reuid={UID}", f"--regid={UID}", "--clear-groups"]
        user += ["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"]
        options = ["--root=/var/lib/kairon", "--accelerator=tcg"]
        runtime = ["kairon-runtime", *options, f"--address=192.0.2.{NODES[name]}"]
        self.start(f"runtime-{name}", "nsenter", "--all", f"--target={first}", "setpriv", *user, *runtime)


@contextmanager
def cluster(folder, archives):
    serving = folder / pki.SERVER_FILE
    flags = ["--bind-address=0.0.0.0", "--kubelet-preferred-address-types=InternalIP"]
    flags += [f"--tls-cert-file={serving}", f"--tls-private-key-file={serving}"]
    with namespace() as lan, ExitStack() as cleanup:
        ip(
            "link add lan address 02:00:00:00:00:01 up type bridge",
            f"address add {LAN}/24 dev lan",
            f"address add {API_ADDRESS}/32 dev lo",
        )
        kubernetes = Kubernetes(folder / "control", flags=flags, ports=iter((443, 2379, 2380)).__next__)
        kubernetes.authority.server_pair(folder, ["127.0.0.1", API_ADDRESS, "kubernetes"])
        cleanup.enter_context(kubernetes)
        kubernetes.start_controllers(f"--controllers={CONTROLLERS}", "--node-monitor-grace-period=10m")
        found = Cluster(folder, kubernetes, cleanup)
        for name in NODES:
            found.add_node(name, lan, archives)
        found.until(
            "the nodes are Ready", lambda: found.run("kubectl", "get", "nodes").count(" Ready ") == len(NODES)
        )
        yield found
