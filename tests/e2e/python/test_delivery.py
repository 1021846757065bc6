"""A program is stored apart from its objects, and every way to start a pod gets the right version."""

import json
import random
import shutil
import signal
from pathlib import Path

import pytest

from kube32.model.programs import as_reference, as_upload, is_plain, reference_of
from kube32.project import delivery
from kube32.project.python import programs
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support.offline_site import Site


@pytest.mark.parametrize("nodes", [[], [{"metadata": {"name": "card"}}]])
def test_even_a_short_program_is_stored_apart(nodes):
    spec = {"memory": "64Ki", "python": "AAAA"}
    delivery.wrap({"kind": "Device", "metadata": {"name": "a"}, "spec": spec}, nodes)
    assert not is_plain(spec["python"])
    assert as_reference(spec["python"]) == as_reference("AAAA")


def version(folder, number):
    """A program of about 22 KiB. It imports its version at each request, so that its file is read."""
    main = """
        import sys
        from kube32 import route
        seen = []

        @route("/", methods=("GET", "POST"))
        def index(request):
            from version import NUMBER
            del sys.modules["version"]
            seen.append(NUMBER)
            return {"seen": seen}

        def unused():
            import padding
    """
    padding = f"DATA = {random.Random(number).randbytes(16_000)!r}"
    return write(folder, {"main.py": main, "padding.py": padding, "version.py": f"NUMBER = {number}"})


@pytest.mark.both_control_planes
def test_rollbacks_offline_starts_backups_and_files_have_the_right_version(
    own_cluster, control_plane_kind, tmp_path
):
    cluster, file = own_cluster, str(tmp_path / "app.k32s")
    site = Site(cluster, "board" if control_plane_kind == "firmware" else "simulator")

    for number in (1, 2):
        cluster.cli("deploy", version(tmp_path / "app", number), "--node", "edge")
        cluster.until(f"version {number}", lambda number=number: ask(cluster, "app")["seen"][-1] == number)
    cluster.kubectl("rollout", "undo", "deployment/app")
    cluster.kubectl("rollout", "status", "deployment/app")
    pod = pod_of(cluster, "app")
    name = pod["metadata"]["name"]
    assert reference_of(pod) and set(ask(cluster, "app")["seen"]) == {1}
    cluster.cli("checkpoint", name, "-o", file)
    cluster.cli("backup", "create", backup := str(tmp_path / "cluster.backup"))

    cluster.until("its spec is stored", lambda: pod["metadata"]["uid"] in site.stored_specs())
    site.control.stop(signal.SIGKILL)
    site.worker.stop(signal.SIGKILL)
    site.start_worker()
    assert json.loads(site.count(name)) == {"seen": [1]}

    shutil.rmtree(folder := cluster.folder / "control")
    target = ("--control-plane", "devkit") if control_plane_kind == "firmware" else ()
    cluster.cli("backup", "restore", backup, "--data-dir", str(folder), *target)
    site.start_control()
    site.await_join()
    cluster.kubectl("rollout", "undo", "deployment/app")
    cluster.until("version 2", lambda: ask(cluster, "app")["seen"][-1] == 2)

    assert (
        as_upload(programs.read(Path(version(tmp_path / "app", 1), "main.py")).packed()).encode()
        in Path(file).read_bytes()
    )
    cluster.cli("restore", file, "--name", "copy", "--node", "edge")
    assert json.loads(site.count("copy"))["seen"][-2:] == [1, 1]
