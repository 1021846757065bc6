"""`kube32-cli dev` simulates a project's boards if no cluster is configured, and leaves nothing behind."""

import os
import shlex
import signal
import subprocess
import time
import urllib.request
from pathlib import Path
from types import SimpleNamespace

import pytest

from kube32.project.new import new_project
from kube32.system.sockets import free_port
from tests.conftest import BIN
from tests.e2e.support.newcomer import Newcomer
from tests.patience import PATIENCE_S
from tests.support.checking import write

NO_CONTEXT = "apiVersion: v1\nkind: Config\n"
STOPPED = """\
current-context: a
contexts: [{name: a, context: {cluster: a}}]
clusters: [{name: a, cluster: {server: "https://127.0.0.1:%d"}}]
"""
GREENHOUSE = """\
node: bed
page: public
devices:
  pump: {driver: switch, pins: {pin: 15}}
  air: {driver: sht4x, intervalMs: 200}
  bell: {driver: switch, pins: {pin: 15}, nodeName: porch}
"""
GATE = "  gate: {driver: switch, pins: {pin: 15}, nodeName: drive}\n"
LAMP = {"devices.yaml": "page: public\ndevices: {lamp: {driver: switch, pins: {pin: 4}}}"}


def processes_in(folder):
    """The command lines of those whose TMPDIR is the folder."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if os.fsencode(f"TMPDIR={folder}\0") in (process / "environ").read_bytes():
                found.append((process / "cmdline").read_bytes())
        except OSError:  # it has ended, or is another user's
            continue
    return found


def eventually(holds):
    end = time.monotonic() + PATIENCE_S
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.02)


@pytest.fixture
def user(tmp_path):
    """Returns a function that gives a user in a folder. Afterwards, nothing of the user's has changed."""
    (temporary := tmp_path / "tmp").mkdir()
    (config := tmp_path / "config").write_text(NO_CONTEXT)
    own = {"KUBECONFIG": str(config), "KUBE32_HOME": str(tmp_path / "clusters"), "TMPDIR": str(temporary)}
    yield lambda folder: Newcomer(SimpleNamespace(environment=os.environ | own), folder)
    eventually(lambda: not processes_in(temporary))
    assert not list(temporary.glob("kube32-*"))
    assert config.read_text() == NO_CONTEXT
    assert not (tmp_path / "clusters").exists()


def run(newcomer, *words, **variables):
    return subprocess.run(
        [BIN / "kube32-cli", *words],
        cwd=newcomer.folder,
        env=newcomer.environment | variables,
        capture_output=True,
        text=True,
        timeout=PATIENCE_S,
    )


def kubeconfig_of(dev):
    export = dev.until("For other commands").partition("terminal: ")[2]
    return Path(shlex.split(export)[1].removeprefix("KUBECONFIG="))


def fetched(line):
    with urllib.request.urlopen(next(word for word in line.split() if word.startswith("http"))) as response:
        return response.status


def test_two_projects_run_side_by_side_and_an_edit_adds_a_board(tmp_path, user):
    first = user(write(tmp_path / "greenhouse", {"devices.yaml": GREENHOUSE}))
    second = user(write(tmp_path / "lamp", LAMP))
    with first.develops() as dev, second.develops() as other:
        assert dev.line() == "No cluster is configured, so a temporary one is started."
        assert dev.line() == "Simulating the nodes bed (devkit), porch (devkit)."
        assert other.until("Simulating") == "Simulating the node devkit (devkit)."
        config, other_config = kubeconfig_of(dev), kubeconfig_of(other)
        for each in (dev, other):
            assert fetched(each.until("Web UI: ")) == fetched(each.until("page: ")) == 200
            each.until("Watching for changes")

        other._process.terminate()
        other.until("The temporary cluster is removed.")
        assert other.ended() == 0 and not other_config.parent.exists()

        dev.save("  bell:", f"{GATE}  bell:", "devices.yaml")
        assert dev.until("Added") == "Added the node drive (devkit)."
        dev.until("deployed again")
        table = run(first, "devices", KUBECONFIG=str(config)).stdout
        rows = {row.split()[0]: row for row in table.splitlines()}
        for device, node in {"pump": "bed", "air": "bed", "bell": "porch", "gate": "drive"}.items():
            assert node in rows[device].split(), table
        assert "temperature" in rows["air"], table

        dev.interrupt()
        dev.until("The temporary cluster is removed.")
        assert dev.ended() == 0 and not processes_in(tmp_path / "tmp")


def test_a_compiled_program_is_built_in_its_namespace_and_a_killed_command_leaves_nothing(tmp_path, user):
    new_project(tmp_path / "hello", "c")
    newcomer = user(tmp_path / "hello")
    manifest = newcomer.folder / "pod.yaml"
    manifest.write_text(manifest.read_text().replace("\nmetadata:\n", "\nmetadata:\n  namespace: garden\n"))
    with newcomer.develops("--node", "desk") as dev:
        assert dev.until("Simulating") == "Simulating the node desk (devkit)."
        newcomer.address = dev.until("next: curl ").removeprefix("next: curl ")
        dev.until("Watching for changes")
        dev.save("You are", "You are our")
        dev.until("restarted with the new build")
        assert "You are our" in newcomer.asks()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP], ids=lambda each: each.name)
def test_a_signal_during_the_start_leaves_nothing(tmp_path, user, number):
    """A terminal and a supervisor send it to the whole group."""
    newcomer = user(write(tmp_path / "greenhouse", {"devices.yaml": GREENHOUSE}))
    command = [BIN / "kube32-cli", "dev", newcomer.folder]
    with subprocess.Popen(command, env=newcomer.environment, stderr=subprocess.PIPE, process_group=0) as dev:
        node = "porch" if number == signal.SIGINT else "bed"
        try:
            eventually(lambda: list(tmp_path.glob(f"tmp/kube32-dev-*/{node}/lock")))
        finally:
            os.killpg(dev.pid, number)
        assert b"Traceback" not in dev.communicate(timeout=PATIENCE_S)[1]
    assert dev.returncode == 0


def test_a_failed_start_names_its_cause_and_leaves_nothing(tmp_path, user):
    folder = write(tmp_path / "lamp", LAMP | {"test.yaml": "hardware: devkot\nsteps: [restart]"})
    done = run(user(folder), "dev")
    assert done.returncode == 2 and "the temporary cluster failed" in done.stderr and "devkot" in done.stderr
    done = run(user(tmp_path), "dev", "missing")
    assert done.returncode == 2 and "missing" in done.stderr and "Traceback" not in done.stderr


def test_a_configured_cluster_is_replaced_only_on_request(tmp_path, user):
    newcomer = user(write(tmp_path / "lamp", LAMP))
    (stopped := tmp_path / "stopped").write_text(content := STOPPED % free_port("127.0.0.1"))
    (faulty := tmp_path / "faulty").write_text("not a kubeconfig")
    for config, cause in ((stopped, "is not responding"), (faulty, "not a kubeconfig")):
        done = run(newcomer, "dev", KUBECONFIG=str(config))
        assert (done.returncode, done.stdout) == (2, "")
        assert cause in done.stderr and "add --simulate" in done.stderr
    assert "no current-context" in run(newcomer, "--kubeconfig", tmp_path / "config", "dev").stderr
    assert "omit --kubeconfig and --context" in run(newcomer, "--context", "a", "dev", "--simulate").stderr

    newcomer.environment["KUBECONFIG"] = str(stopped)
    write(newcomer.folder, {"test.yaml": "worker: true\nsteps: [restart]"})
    with newcomer.develops("--simulate") as dev:
        assert dev.line() == "Simulating the node devkit (devkit)."
        assert (kubeconfig_of(dev).parent / "computer").is_dir()
        dev.until("page: ")
        dev.interrupt()
        assert dev.ended() == 0
    assert stopped.read_text() == content
