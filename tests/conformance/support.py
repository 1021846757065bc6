"""What the tests of conformance compare before and after a run."""

import json
import os
from pathlib import Path


def listed(cluster, path):
    return json.loads(cluster.http("GET", path)[2])["items"]


def inventory(cluster):
    paths = ("/api/v1/namespaces", "/api/v1/pods", "/api/v1/nodes", "/apis/kube32.io/v1/modules")
    return [
        (*map(item["metadata"].get, ("uid", "labels", "annotations")), item.get("spec"))
        for path in paths
        for item in listed(cluster, path)
    ]


def processes_in(folder):
    """The IDs of the processes whose command names the folder, and of the forked nodes whose log is in it."""
    found = []
    for command in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            words = command.read_bytes()
            if b"kube32.sim.server" in words:
                words = os.fsencode((command.parent / "fd/1").readlink())
            found += [command.parent.name] * (os.fsencode(folder) in words)
        except OSError:
            continue
    return found
