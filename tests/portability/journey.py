"""Steps of the journey (see conftest.py) and of the macOS test. They run on every system."""

import json
import subprocess
import time
import urllib.error
import urllib.request
from contextlib import contextmanager
from pathlib import Path

from kube32.client.kubeconfig import load_kubeconfig
from kube32.system.sockets import free_port
from tests.patience import PATIENCE_S

DEFAULT = "/api/v1/namespaces/default"
# Each differs only in case or normalization from another, or has a meaning on Windows.
NAMES = [
    *("key", "Key", "\u00e9", "e\u0301", "\u0416", "\u0436", "nul", "aux.txt", "12:30.log", "a\\b"),
    *("dot", "dot.", "what?", "^key", "..\\..\\..\\outside.txt"),
]
NOTES = """
import os
from kube32 import route

calls = 0


@route("/", methods=("POST",))
def index(request):
    global calls
    calls += 1
    job = request.json()
    if "text" in job:
        with open(job["path"], "wb") as file:
            file.write(job["text"].encode())
    if "remove" in job:
        os.remove(job["path"])
        return {}
    if job["path"].endswith("/"):
        return {"names": os.listdir(job["path"]), "calls": calls}
    with open(job["path"], "rb") as file:
        return {"text": file.read().decode()}
"""


def eventually(check):
    """The first true result. A failed request counts as none."""
    deadline, problem = time.monotonic() + PATIENCE_S, None
    while time.monotonic() < deadline:
        try:
            if result := check():
                return result
        except (OSError, LookupError) as error:
            problem = error
        time.sleep(0.2)
    raise AssertionError(f"timed out; last error: {problem}")


class Api:
    """Sends requests from the test's process, which is far cheaper than starting kubectl."""

    def __init__(self, kubeconfig):
        self.access = load_kubeconfig(kubeconfig)

    def send(self, path, body=None, method=None):
        headers = {"Authorization": f"Bearer {self.access.token}", "Content-Type": "application/json"}
        data = (
            body if body is None or isinstance(body, bytes) else json.dumps(body, ensure_ascii=False).encode()
        )
        request = urllib.request.Request(self.access.server + path, data, headers, method=method)
        try:
            with urllib.request.urlopen(
                request, timeout=PATIENCE_S, context=self.access.ssl_context
            ) as answer:
                return answer.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                raise OSError(f"{path}: {error.code} {error.read().decode()}") from None

    def get(self, path):
        return json.loads(self.send(path))

    def is_ready(self, node):
        conditions = self.get(f"/api/v1/nodes/{node}")["status"]["conditions"]
        return any((each["type"], each["status"]) == ("Ready", "True") for each in conditions)

    def notes(self, path, **job):
        return json.loads(self.send(f"{DEFAULT}/pods/notes/proxy/", {"path": path, **job}))


@contextmanager
def k32node(program, folder, *options):
    """The firmware as a Linux process. Yields when it is Ready."""
    folder.mkdir()
    ready = folder / "ready.json"
    command = [program, "--name", "board", "--data-dir", folder, "--ready-file", ready, *options]
    with (folder / "log.txt").open("wb") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            eventually(lambda: ready.exists() or process.poll() is not None)
            assert ready.exists(), (folder / "log.txt").read_text()
            yield
        finally:
            process.kill()


def up(user, name, *options):
    said = user.types(
        "kube32-sim", "up", name, "--no-ingress", "--listen", f"127.0.0.1:{free_port()}", *options
    )
    return Api(user.kubeconfig), said


def readable_by_others(user, *paths):
    return user.types("python", Path(__file__).with_name("access.py"), *paths).split()


def passes_test(user, project, *steps):
    """With few steps, because each restart costs seconds under Wine."""
    (user.home / project / "test.yaml").write_text(json.dumps({"steps": steps}))
    said = user.types("kube32-cli", "test", project, "--timeout", str(PATIENCE_S))
    assert said.endswith(f"{len(steps) + 1} passed, 0 failed, 0 skipped\n"), said  # and the deployment


def deploy_notes(user, api, node):
    """A Python pod that reads and writes the files that a request names. Its manifest has Windows paths."""
    outside = user.path(user.home / "outside.txt").replace("/", "\\")
    paths = ["x\\..\\..\\..\\outside.txt", "Con", outside]
    items = [{"key": "word", "path": path} for path in paths]
    volumes = [
        {"name": "aux", "emptyDir": {}},
        {"name": "settings", "configMap": {"name": "notes", "items": items}},
    ]
    mounts = [
        {"name": "aux", "mountPath": "/tmp"},
        {"name": "aux", "mountPath": "/sub", "subPath": "y\\..\\..\\..\\outside.txt"},
        {"name": "settings", "mountPath": "/etc"},
    ]
    head = {"apiVersion": "v1", "metadata": {"name": "notes"}}
    spec = {"containers": [{"name": "con", "image": "notes", "volumeMounts": mounts}], "volumes": volumes}
    folder = user.home / "notes"
    folder.mkdir()
    (folder / "main.py").write_text(NOTES, newline="\r\n")
    (folder / "pod.yaml").write_text(json.dumps({**head, "kind": "Pod", "spec": spec}))
    api.send(f"{DEFAULT}/configmaps", {**head, "kind": "ConfigMap", "data": {"word": "one\ntwo"}})
    user.types("kube32-cli", "deploy", "notes", "--node", node, "--memory", "128Ki")
    assert len(eventually(lambda: api.notes("/etc/"))["names"]) >= len(paths)
    for path in paths[:2]:
        assert api.notes(f"/etc/{path}") == {"text": "one\ntwo"}
    assert api.notes("/sub/file", text="below") == {"text": "below"}


def content(name):
    """Text mode would change the line ends, and stop at the third character."""
    return f"\n\r\x1a{name}\r\n"


def write_files(api, names):
    for name in names:
        assert api.notes(f"/tmp/{name}", text=content(name)) == {"text": content(name)}


def check_files(user, api, names):
    """Returns the number of requests that the pod has counted."""
    listing = eventually(lambda: api.notes("/tmp/"))
    assert sorted(listing["names"]) == sorted([*names, "y\\..\\..\\..\\outside.txt"])
    for name in names:
        assert api.notes(f"/tmp/{name}") == {"text": content(name)}
    assert api.notes("/sub/file") == {"text": "below"}
    assert not [*user.home.glob("outside.txt"), *user.home.glob(".kube32/**/outside.txt")]
    return listing["calls"]


def migrate_files(user, api, node, peer):
    """Files that were written on either node survive a migration there and back, a stop and a start."""
    deploy_notes(user, api, node)
    half = NAMES[::2]
    write_files(api, half)
    assert "Migrated from" in user.types("kube32-cli", "move", "notes", "--to", peer)
    first = check_files(user, api, half)
    write_files(api, NAMES[1::2])
    user.types("kube32-cli", "move", "notes", "--to", node)
    second = check_files(user, api, NAMES)
    user.types("kube32-sim", "stop", node)
    refused = user.types("kube32-cli", "devices", code=2)
    assert "is not responding: Connection refused" in refused and refused.count("\n") == 1
    user.types("kube32-sim", "start", node)
    assert len(half) < first < second < check_files(user, api, NAMES)
    api.notes("/tmp/Key", remove=True)
    check_files(user, api, [name for name in NAMES if name != "Key"])
