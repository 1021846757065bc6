"""Runs a case in a pod or on CPython, and passes the broadcasts between its two instances."""

import json
import os
import subprocess
import sys
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from tests.e2e.python.upstream_streams.sites import HOST
from tests.support.waiting import poll

_MARK = "@broadcast "
_OF_THE_NODE = "[kube32] "
_POD_PATH = "/api/v1/namespaces/default/pods/case"
_POD = """
apiVersion: v1
kind: Pod
metadata: {name: case}
spec:
  restartPolicy: Never
  containers:
  - {name: case, resources: {limits: {memory: 192Ki}}}
"""
# It waits until it can take broadcasts. The names are private, so that the test has all others.
_POD_START = """
import kube32 as _kube32, time as _time
_inbox = []
_kube32.route("/", ("POST",))(lambda request: _inbox.append(request.text))
def _receive(message):
    while message not in _inbox:
        _time.sleep_ms(10)
    _inbox.remove(message)
_receive("start")
"""
_MULTITEST = f"""
IP = "{HOST}"
class multitest:
    wait = _receive
    broadcast = lambda message: print("{_MARK}" + message)
    next = lambda: multitest.broadcast("next")
    globals = lambda **_: None
    get_network_ip = lambda: IP
    def skip():
        print("SKIP")
        raise SystemExit
"""


def _write(folder, adapted, instance, start=""):
    source = adapted.source if instance is None else f"{_MULTITEST}{adapted.source}\ninstance{instance}()\n"
    for name, data in (adapted.data_files | {"main.py": (start + source).encode()}).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data)


class _Instance:
    def broadcasts(self):
        return [line.removeprefix(_MARK) for line in self.lines() if line.startswith(_MARK)]

    def output(self):
        return [line for line in self.lines() if not line.startswith((_MARK, _OF_THE_NODE))]


class _Pod(_Instance):
    def __init__(self, cluster):
        self._cluster = cluster

    def lines(self):
        return self._cluster.http("GET", f"{_POD_PATH}/log")[2].decode().splitlines()

    def send(self, message):
        def is_taken():
            return self._cluster.http("POST", f"{_POD_PATH}/proxy/", message.encode())[0] == 204

        poll(f"the pod takes {message}", lambda: is_taken() or self.has_ended())

    def has_ended(self):
        status = json.loads(self._cluster.http("GET", _POD_PATH)[2])["status"]
        return status["phase"] in ("Succeeded", "Failed")


class _Process(_Instance):
    def __init__(self, process, log):
        self._process, self._log = process, log

    def lines(self):
        return self._log.read_text(encoding="utf-8").split("\n")[:-1]

    def send(self, message):
        with suppress(BrokenPipeError):  # it has ended
            self._process.stdin.write(f"{message}\n".encode())

    def has_ended(self):
        return self._process.poll() is not None


@contextmanager
def in_pod(cluster, node, folder, adapted, instance):
    """The pod may connect only to loopback."""
    _write(folder, adapted, instance, _POD_START)
    protocol = "/udp" * ("SOCK_DGRAM" in adapted.source)
    grants = {"files": list(adapted.data_files), "storage": "open(" in adapted.source}
    if any(word in adapted.source for word in ("socket", "asyncio", "ssl", "tls")):
        listened = [] if instance == 1 else [f"{port}{protocol}" for port in adapted.ports]
        grants |= {"connect": [f"{HOST}:*{protocol}"], "listen": listened, "sockets": 8}
    lines = [f"{name}: {json.dumps(value)}" for name, value in grants.items()]
    (folder / "devices.yaml").write_text("\n".join(lines))
    (folder / "pod.yaml").write_text(_POD)
    try:
        cluster.cli("deploy", str(folder), "--node", node)
        pod = _Pod(cluster)
        pod.send("start")
        yield pod
    finally:
        for path in (_POD_PATH, "/api/v1/namespaces/default/persistentvolumeclaims/case"):
            cluster.http("DELETE", path)
            poll(f"{path} is gone", lambda path=path: cluster.http("GET", path)[0] == 404)


@contextmanager
def on_cpython(folder, root, adapted, instance):
    """`root` is the only certificate that it trusts by default."""
    _write(folder, adapted, instance)
    (folder / "root.pem").write_text(root)
    script = Path(__file__).with_name("on_cpython.py")
    command = [sys.executable, "-I", "-u", "-X", "utf8", script, *["--tls"] * (instance == 0)]
    environment = os.environ | {"SSL_CERT_FILE": str(folder / "root.pem")}
    with (folder / "log.txt").open("wb") as log:
        streams = {"stdin": subprocess.PIPE, "stdout": log, "stderr": log, "bufsize": 0}
        with subprocess.Popen(command, cwd=folder, env=environment, **streams) as process:
            try:
                yield _Process(process, folder / "log.txt")
            finally:
                process.kill()


def output_of(starts, index):
    """Runs the instances, of which a server is the first. Returns the lines of one, when that has ended."""
    with ExitStack() as running:
        instances = [running.enter_context(starts[0])]
        if starts[1:]:
            poll("the server listens", lambda: instances[0].broadcasts() or instances[0].has_ended())
            instances.append(running.enter_context(starts[1]))
            # CPython's asyncio server never sees a client whose handshake fails, so it would not send this.
            instances[1].send("finished")
        passed = [1] * len(instances)  # the first broadcast is that of `next`

        def has_ended():
            for at, (sender, receiver) in enumerate(zip(instances, instances[::-1], strict=True)):
                for message in sender.broadcasts()[passed[at] :]:
                    receiver.send(message)
                    passed[at] += 1
            return instances[index].has_ended()

        poll("the instance has ended", has_ended)
        return instances[index].output()
