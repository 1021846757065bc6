"""A program's files on whole nodes: a disk, a board's flash and a card, and their moves between those."""

import json
import os
import subprocess
from urllib.parse import quote

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.console.errors import UserError
from tests.e2e.python.cluster import ask, write
from tests.unit.python import file_operations

DEVKIT, CARDPUTER = ("--hardware", "devkit"), ("--hardware", "cardputer")
PROXY = "/api/v1/namespaces/default/services/{}/proxy/"
SERVER = (
    file_operations.SERVER
    + """
def leave(free):
    with open("ballast", "wb") as file:
        for _ in range((os.statvfs("/")[3] * 512 - free) // 512):
            file.write(bytes(512))
    os.mkdir("work")
    os.chdir("work")
"""
)


def deploy(cluster, folder, node):
    said = cluster.cli("deploy", folder, "--node", node, code=None)
    assert "next:" in said, said
    return said


def server(cluster, tmp_path, name="files"):
    """Returns the project's folder, and a function that runs operations in its pod."""

    def attempt(batch):
        status, _, body = cluster.http("POST", PROXY.format(name), json.dumps(batch).encode())
        assert status in (200, 502, 503), body
        return status == 200 and json.loads(body)

    def run(*batch):
        return cluster.until("the program responds", lambda: attempt(batch))

    return write(tmp_path / name, {"main.py": SERVER, "devices.yaml": "storage: true"}), run


def full_events(cluster):
    return cluster.get("events", "--field-selector", "reason=VolumeNearlyFull")["items"]


@pytest.fixture
def small_disk(own_cluster):
    """Mounts a file system of 256 KiB."""
    mounted = []

    def mount(folder):
        folder.mkdir(parents=True)
        command = ["mount", "-t", "tmpfs", "-o", "size=256k", "tmpfs", str(folder)]
        if os.geteuid() != 0 or subprocess.run(command, capture_output=True).returncode != 0:
            pytest.skip("no tmpfs may be mounted here")
        mounted.append(folder)

    yield mount
    own_cluster.close()
    for folder in mounted:
        subprocess.run(["umount", str(folder)], check=True)


@pytest.mark.parametrize("storage", ["disk", "flash", "card"])
def test_random_operations_give_the_results_of_cpython(own_cluster, small_disk, tmp_path, storage):
    own_cluster.control_plane("control")
    if storage == "disk":
        small_disk(tmp_path / "disk")
        own_cluster.worker("node", "--storage", str(tmp_path / "disk"))
    elif storage == "card":
        small_disk(own_cluster.folder / "node/card")
        own_cluster.board("node", *CARDPUTER)
    else:
        own_cluster.board("node", *DEVKIT)
    folder, run = server(own_cluster, tmp_path)
    deploy(own_cluster, folder, "node")
    assert run(("leave", 14000 if storage == "flash" else 36000)) == [None]
    assert file_operations.compare(lambda batch: run(*batch), tmp_path / "model", 7, 300) >= 5
    if storage != "disk":
        (event,) = own_cluster.until("the Event exists", lambda: full_events(own_cluster))
        assert event.get("count", 1) == 1


def test_every_name_and_folder_moves_and_a_card_names_those_it_cannot_have(own_cluster, tmp_path):
    own_cluster.control_plane("control")
    own_cluster.board("a-devkit-with-a-long-name", *DEVKIT)
    own_cluster.board("card", *CARDPUTER)
    folder, run = server(own_cluster, tmp_path)
    deploy(own_cluster, folder, "a-devkit-with-a-long-name")
    portable = ["logs/2027-01-03/outside temperature".ljust(81, "x"), "größe/100% #1 & 'more'"]
    refused = ['at 03:31?/"a"\n\t', "Notes", "notes"]
    run(("mkdir", "logs/empty"), *(("save", name, "w", 1, 9) for name in portable + refused))
    (tree,) = run(("tree",))
    assert "stay on node" not in deploy(own_cluster, folder, "control")
    assert run(("tree",)) == [tree]
    assert "add --lose-files" in own_cluster.cli("deploy", folder, "--node", "card", code=1)
    said = own_cluster.cli("deploy", folder, "--node", "card", "--lose-files", code=None)
    assert """(Notes, 'at 03:31?/"a"\\n\\t', notes) stay on node control""" in said
    assert run(("tree",)) == [{name: tree[name] for name in ("logs", "größe")}]
    volume = own_cluster.get("pvc", "files")["spec"]["volumeName"]
    path = f"/api/v1/nodes/a-devkit-with-a-long-name/proxy/storage/volumes/{volume}/{quote(refused[0])}"
    assert own_cluster.kubectl("get", "--raw", path) == "001,001,0"


@pytest.mark.parametrize("way_back", ["abandoned move", "rollout undo"])
def test_the_files_that_a_program_last_used_move_with_it(own_cluster, tmp_path, monkeypatch, way_back):
    async def interrupt(*_):
        raise UserError("interrupted", 1)

    own_cluster.control_plane("control")
    own_cluster.worker("second")
    folder, run = server(own_cluster, tmp_path)
    deploy(own_cluster, folder, "control")
    run(("save", "log", "a", 1, 4))
    if way_back == "rollout undo":
        deploy(own_cluster, folder, "second")
        own_cluster.kubectl("annotate", "pvc", "files", "kube32.io/without-files-on=control")
        own_cluster.kubectl("rollout", "undo", "deployment/files")
        own_cluster.kubectl("rollout", "status", "deployment/files")
    else:
        monkeypatch.setattr("kube32.deploy.replacing._apply", interrupt)
        words = ["--kubeconfig", str(own_cluster.kubeconfig), "deploy", folder, "--node", "second"]
        assert "interrupted" in CliRunner().invoke(app, words).output
        deploy(own_cluster, folder, "control")
        assert "without the files" not in own_cluster.cli("projects")
    run(("save", "log", "a", 2, 4))
    assert "copied from control to second" in deploy(own_cluster, folder, "second")
    assert run(("status", "log")) == [8]


def test_a_simulated_devkit_counts_the_files_of_all_its_pods(own_cluster, tmp_path):
    own_cluster.control_plane("control", *DEVKIT)
    free = []
    for name in ("first", "second"):
        folder, run = server(own_cluster, tmp_path, name)
        deploy(own_cluster, folder, "control")
        saved, space = run(("save", "log", "w", 1, 120 << 10), ("statvfs", "/"))
        free.append((saved, space[2], space[3]))
        assert ("[LIMIT]" in own_cluster.cli("logs", name)) == (name == "second")
    assert free == [(None, 368, 124), ({"errno": 28}, 368, 1)]
    (event,) = own_cluster.until("the Event exists", lambda: full_events(own_cluster))
    assert event["involvedObject"]["name"].startswith("second-")


def test_a_simulated_cardputer_refuses_and_merges_names_as_a_card_does(own_cluster, tmp_path):
    main = """
        import kube32, os
        for name in ("Notes.txt", "note 03:31.txt", "notes.txt"):
            try:
                open(name, "w").close()
            except OSError as error:
                print("error", error.errno)
        kube32.route("/")(lambda request: os.listdir())
    """
    own_cluster.control_plane("control", *CARDPUTER)
    deploy(
        own_cluster, write(tmp_path / "stamp", {"main.py": main, "devices.yaml": "storage: true"}), "control"
    )
    assert ask(own_cluster, "stamp") == ["Notes.txt"]
    log = own_cluster.cli("logs", "stamp")
    assert "refuses the name 'note 03:31.txt'" in log and "error 22" in log
    assert "takes 'notes.txt' and 'Notes.txt' for one file" in log


@pytest.mark.parametrize("kind", ["simulator", "firmware"])
def test_flat_names_become_folders_at_the_next_deploy(own_cluster, tmp_path, kind):
    own_cluster.control_plane()
    if kind == "firmware":
        own_cluster.board("shed", *DEVKIT)
    else:
        own_cluster.worker("shed", "--storage", str(tmp_path / "disk"))
    writer = """
        from kube32 import route
        for name in ("logs-.-", "logs-.-a.csv", "logs-.-old-.-b.csv", "empty-.-"):
            with open(name, "w") as file:
                file.write(name[-5:] * name.endswith("csv"))
        route("/")(lambda request: ["written"])
    """
    reader = """
        import os
        from kube32 import route
        route("/")(lambda request: [os.listdir(), os.listdir("logs"), open("logs/old/b.csv").read()])
    """
    expected = {writer: ["written"], reader: [["empty", "logs"], ["a.csv", "old"], "b.csv"]}
    for main, response in expected.items():
        deploy(
            own_cluster, write(tmp_path / "app", {"main.py": main, "devices.yaml": "storage: true"}), "shed"
        )
        own_cluster.until(str(response), lambda response=response: ask(own_cluster, "app") == response)
