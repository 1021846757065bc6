"""A program is part of its project: its place, saved state, secrets, status, logs and removal."""

import asyncio
import json
import re
import shutil
import signal
import subprocess
from contextlib import closing
from datetime import datetime
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.client.cluster import Target, connected
from kube32.console.errors import UserError
from kube32.deploy import dev_python
from kube32.model.objects import is_deleting, is_true
from kube32.project.manifests import PodFlags
from kube32.python import runtime
from tests.conftest import BIN, SimCluster
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support import cardputer
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.newcomer import Newcomer
from tests.e2e.support.projects import DEPLOYMENTS, House, switch

pytestmark = pytest.mark.both_control_planes
PROGRAM = """
    import time, kube32
    kube32.state.save(starts := kube32.state.load(0) + 1)
    print("start", starts)

    @kube32.route("/")
    def index(request):
        return [starts, kube32.env("TOKEN", None), %d]

    @kube32.route("/fail")
    def fail(request):
        raise ValueError("at night")
"""
CALL = """
    import requests
    kube32.route("/call")(lambda request: requests.get(kube32.env("TOKEN")).text)
"""
DRIVER = "from kube32 import driver, env\ndriver.readings(n='')(lambda: {'n': len(env('TOKEN', ''))})"
RULES = "numbers: {level: {max: 9}}\nrules: [{while: level > 5, then: fan on}]"


@pytest.fixture(scope="module")
def shared_house(tmp_path_factory, control_plane_kind):
    """The node card has memory for one pod of 128 KiB."""
    with closing(
        SimCluster(tmp_path_factory.mktemp("house"), control_plane_kind=control_plane_kind, long_leases=True)
    ) as cluster:
        cluster.control_plane("control", "--hardware", "devkit")
        house = House(cluster)
        house.add_board("card", "--profile", "board-psram", "--memory", "184320")
        yield house


@pytest.fixture
def house(shared_house):
    yield shared_house
    for item in listed(shared_house).values():
        shared_house.cluster.cli("remove", item["name"], "--yes")
    assert not shared_house.items(DEPLOYMENTS) and not shared_house.items(f"{CORE}/pods")


def listed(house):
    return {item["name"]: item for item in json.loads(house.cluster.cli("projects", "-o", "json"))["items"]}


def project(folder, head="", device="fan: {driver: switch, pins: {pin: 4}}", version=1):
    folder.parent.mkdir(exist_ok=True)
    return write(folder, {"devices.yaml": f"{head}\ndevices: {{{device}}}", "main.py": PROGRAM % version})


def test_a_program_lives_and_moves_with_its_devices(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "K\u00fcche", "node: card")
    assert "deployment.apps/kuche would be created: on node card, also offline" in cli(
        "deploy", folder, "--plan"
    )
    assert "bytes of memory" in house.refusal("deploy", folder, "--node", "card", "--memory", "192Ki")
    cli("deploy", folder, "--memory", "128Ki")
    assert ask(house.cluster, "kuche") == [1, None, 1]
    cli("deploy", project(tmp_path / "K\u00fcche", "timezone: Asia/Kathmandu", version=2))
    assert ask(house.cluster, "kuche") == [2, None, 2]
    assert "bytes of memory" in house.refusal("deploy", folder, "--memory", "192Ki")
    assert "would" not in cli("deploy", folder, "--plan")

    assert "moved from card to control with its saved state" in cli("deploy", folder, "--node", "control")
    assert "deployment.apps/kuche unchanged: on node control" in cli("deploy", folder)
    assert ask(house.cluster, "kuche") == [3, None, 2]

    house.cluster.http("GET", f"{CORE}/services/kuche/proxy/fail")
    house.wait(f"{CORE}/events?fieldSelector=reason%3DHandlerFailed", lambda events: events["items"])
    (raised,) = listed(house)["kuche"]["exceptions"]
    local = datetime.fromisoformat(raised["time"]).astimezone(ZoneInfo("Asia/Kathmandu"))
    assert f"{local:%H:%M:%S}  deployment/kuche: main.py:12: ValueError: at night (count 1)" in cli(
        "projects"
    )
    assert re.search(r"\d:\d\d  deployment/kuche: start 3\n", cli("logs", "kuche"))

    (tmp_path / "K\u00fcche/main.py").unlink()
    said = cli("deploy", folder, code=None)
    assert "no longer lists deployment/kuche;" in said and "service/kuche deleted" in said
    assert "deployment/kuche deleted" in cli("deploy", folder, "--prune")
    assert not house.items(DEPLOYMENTS)


def test_a_misspelled_device_gets_a_warning(house, tmp_path):
    folder = project(tmp_path / "typo", "node: control", "fan: {driver: flag}, own: {driver: own.py}")
    uses = "\nfrom kube32 import Device\nDevice('fan'), Device('level'), Device('%s')"
    write(
        tmp_path / "typo", {"main.py": uses % "fann", "own.py": DRIVER + uses % "levl", "rules.yaml": RULES}
    )
    said = house.cluster.cli("deploy", folder, "--plan", code=None)
    assert "the program: unknown Device 'fann'; did you mean 'fan'?" in said
    assert "device/own: inputs: unknown Device 'levl'; did you mean 'level'?" in said
    assert said.count("unknown Device") == 2


def test_deploy_lists_all_errors_and_counts_the_variables_that_the_cluster_has(house, tmp_path):
    faulty = "a: {driver: relay}, b: {driver: switch, pins: {pin: GPIO12}}"
    said = house.refusal("deploy", project(tmp_path / "shed", "node: control", faulty))
    assert "did you mean 'switch'?" in said and "write 12" in said

    cli, folder = house.cluster.cli, project(tmp_path / "shed", "node: control")
    write(tmp_path / "shed", {"main.py": PROGRAM % 1 + CALL})
    assert "nothing sets the variable 'TOKEN'" in house.refusal("deploy", folder)
    assert "nothing sets" not in cli("deploy", folder, "--plan", "--env", "TOKEN=a", code=None)
    cli("deploy", write(tmp_path / "shed", {"secrets.yaml": "TOKEN: a"}))
    (tmp_path / "shed/secrets.yaml").unlink()
    assert "nothing sets" not in cli("deploy", folder, "--plan", code=None)
    assert "kubectl logs fan-driver" in cli("logs", "fan", code=1)


def test_a_project_of_0_4_0_is_adopted_and_no_other_inherits_its_program(house, tmp_path):
    cli, kitchen = house.cluster.cli, project(tmp_path / "kitchen/app", "name: kitchen\nnode: card")
    write(tmp_path / "kitchen/app", {"rules.yaml": RULES})
    cli("push", str(runtime.runtime().file), "--name", runtime.runtime().name)
    released = json.loads(cli("deploy", kitchen, "--name", "app", "--dry-run", "-o", "json"))
    deployment, service = released["items"][-2:]
    del deployment["metadata"]["labels"], service["metadata"]["labels"]
    deployment["spec"]["template"]["spec"]["nodeName"] = "control"  # as the scheduler chose
    house.cluster.kubectl(
        "apply", "--server-side", "--field-manager=kube32-cli", "-f", "-", stdin=json.dumps(released)
    )
    assert ask(house.cluster, "app")[0] == 1 and house.readings("level")
    house.act("level", action="set", value=7)

    garage = project(tmp_path / "garage/app", "name: garage\nnode: control", "door: {driver: flag}")
    cli("deploy", garage)
    assert "deployment.apps/app moved from control to card with its saved state" in cli("deploy", kitchen)
    assert (ask(house.cluster, "app")[0], ask(house.cluster, "garage")[0]) == (2, 1)
    assert house.readings("level") == {"value": 7}
    cli("remove", kitchen, "--yes")
    assert house.items(DEPLOYMENTS).keys() == {"garage"} and not house.is_high("card", 4)


def test_the_same_files_from_another_folder_share_their_objects(house, tmp_path):
    cli, first = house.cluster.cli, project(tmp_path / "v1", "node: control")
    write(tmp_path / "v1", {"rules.yaml": RULES, "secrets.yaml": "TOKEN: a"})
    cli("deploy", first)
    pods = uids(house)
    cli("deploy", str(shutil.copytree(first, tmp_path / "v2")))
    assert [item["programs"] for item in listed(house).values()] == [["v1"], ["v1"]]
    second = project(tmp_path / "v2", "node: control", version=2)
    assert "deployment/v1 belongs to project v1" in house.refusal("deploy", second)
    assert "deleted" not in cli("remove", "v1", "--yes")
    assert uids(house) == pods
    cli("deploy", second)
    assert ask(house.cluster, "v1") == [2, "a", 2] and listed(house).keys() == {"v2"}


def test_rules_reach_a_device_that_has_the_name_of_the_program(house, tmp_path):
    def node_port(service):
        return house.items(f"{CORE}/services")[service]["spec"]["ports"][0].get("nodePort")

    cli, folder = house.cluster.cli, project(tmp_path / "fan", "node: control")
    devices = (tmp_path / "fan/devices.yaml").read_text()
    cli("deploy", write(tmp_path / "fan", {"devices.yaml": "node: control"}), code=None)
    port = node_port("fan")
    write(tmp_path / "fan", {"devices.yaml": devices})
    cli("deploy", write(tmp_path / "fan", {"rules.yaml": RULES}))
    assert node_port("fan-program") == port and ask(house.cluster, "fan-program") == [1, None, 1]
    house.act("level", action="set", value=9)
    house.turns("control", 4, True)
    (tmp_path / "fan/rules.yaml").unlink()
    cli("deploy", folder, "--prune")
    assert "would" not in cli("deploy", folder, "--plan")
    assert (node_port("fan-program"), node_port("fan")) == (port, None)


def test_dev_does_not_load_the_program_into_a_driver_of_its_name(house, tmp_path):
    def version(number):
        project(tmp_path / "part", "node: control", "part: {driver: part.py}", number)
        return Path(write(tmp_path / "part", {"part.py": DRIVER}))

    async def edit(cluster):
        loop = dev_python.Loop(cluster, version(1), asyncio.Event(), "", PodFlags())
        async with loop._logs:
            await loop._attempt()
            version(2)
            await loop._attempt()

    asyncio.run(connected(Target(house.cluster.kubeconfig, "", ""), edit))
    assert ask(house.cluster, "part-program")[2] == 2 and house.readings("part") == {"n": 0}


def test_secrets_reach_the_program_and_its_drivers(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "vault", "node: control", "part: {driver: part.py}")
    for token in ("hunter2", "https://hunter2/$(A)"):
        write(tmp_path / "vault", {"part.py": DRIVER, "secrets.yaml": f"TOKEN: {token}"})
        said = cli("deploy", folder, "-o", "json", code=None)
        assert "hunter2" not in said + json.dumps([house.items(DEVICES), house.items(f"{CORE}/pods")])
        assert ask(house.cluster, "vault")[1] == token and house.readings("part") == {"n": len(token)}
    write(tmp_path / "vault", {"main.py": PROGRAM % 1 + CALL})
    assert "kube32-egress" not in cli("deploy", folder)  # a public host needs no set-up
    assert "would" not in cli("deploy", folder, "--plan")
    (tmp_path / "vault/secrets.yaml").unlink()
    said = cli("deploy", folder, code=None)
    assert "configured" not in said and "secret/vault-secrets is kept" in said and "--prune" not in said
    assert "secret/vault-secrets deleted" in cli("remove", "vault", "--yes")


def uids(house):
    """Without the pods that an earlier command has deleted, which go by themselves."""
    pods = house.items(f"{CORE}/pods").values()
    return {pod["metadata"]["uid"] for pod in pods if not is_deleting(pod)}


def test_a_secret_is_deleted_only_on_purpose(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "safe", "node: control")
    house.cluster.kubectl(
        "create", "secret", "generic", "safe-secrets", "--from-literal=TOKEN=real", "--from-literal=B=b"
    )
    said = house.refusal("deploy", write(tmp_path / "safe", {"secrets.yaml": "TOKEN: mine"}))
    assert (
        "secret/safe-secrets has other values than secrets.yaml" in said and "add --overwrite-secret" in said
    )
    cli("deploy", write(tmp_path / "safe", {"secrets.yaml": "TOKEN: real"}))
    assert ask(house.cluster, "safe")[1] == "real"
    write(tmp_path / "safe", {"secrets.yaml": "TOKEN: mine"})
    assert "secret/" not in cli("remove", folder, "--plan")
    assert "takes over secret/safe-secrets" in cli("deploy", folder, "--overwrite-secret", code=None)
    assert ask(house.cluster, "safe")[1] == "mine"

    pods = uids(house)
    cli("deploy", write(tmp_path / "safe", {"secrets.yaml": "TOKEN: mine\nUNREAD: x"}))
    assert uids(house) == pods
    write(tmp_path / "safe", {"secrets.yaml": "TOKEN:"})
    said = house.refusal("deploy", folder, "--prune")
    assert "the value must be text" in said and "left out" not in said
    (tmp_path / "safe/secrets.yaml").unlink()
    assert "secret/safe-secrets is kept for deployment/safe" in cli("deploy", folder, "--prune", code=None)
    assert ask(house.cluster, "safe")[1] == "mine"
    (tmp_path / "safe/main.py").write_bytes(bytes(100))
    assert "main.py:1: found a NUL character" in house.refusal("deploy", folder, "--prune")
    assert uids(house) == pods


def test_a_secret_is_adopted_if_the_file_has_all_its_values(house, tmp_path):
    folder = project(tmp_path / "box", "node: control")
    house.cluster.kubectl("create", "secret", "generic", "box-secrets", "--from-literal=B=b")
    house.cluster.cli("deploy", write(tmp_path / "box", {"secrets.yaml": "B: b\nTOKEN: new"}))
    assert ask(house.cluster, "box")[1] == "new"
    assert "secret/box-secrets deleted" in house.cluster.cli("remove", folder, "--yes")


def test_a_program_that_gets_devices_and_a_name_keeps_its_state(house, tmp_path):
    cli = house.cluster.cli
    cli(
        "deploy",
        write(tmp_path / "tm", {"main.py": PROGRAM % 1, "secrets.yaml": "TOKEN: a"}),
        "--node",
        "control",
    )
    said = cli("deploy", project(tmp_path / "other/tm", "name: other\nnode: control"), "--plan", code=None)
    assert "deployment.apps/other would be created" in said and "remove project/tm" in said
    assert "deployment/tm would be deleted" in cli("remove", "project/tm", "--plan")
    cli("deploy", project(tmp_path / "tm", "name: porch\nnode: control", version=2))
    assert ask(house.cluster, "tm") == [2, "a", 2] and listed(house).keys() == {"porch"}

    house.cluster.kubectl("delete", "deployment/tm", "device/fan", "secret/tm-secrets")
    assert listed(house)["porch"]["problems"] == ["nothing runs: it has only service/tm"]
    house.wait(f"{CORE}/pods", lambda pods: not pods["items"])


def test_the_loss_of_a_shared_device_is_named(house, tmp_path):
    cli, vent = house.cluster.cli, project(tmp_path / "vent", "node: control", "air: {driver: flag}")
    cli("deploy", write(tmp_path / "vent", {"main.py": "import kube32\nair = kube32.Device('air')"}))
    heat = house.write("heat", {"air": {"driver": "flag"}, "out": {"driver": "flag"}})
    assert "warning" not in cli("deploy", heat, code=None)
    assert "--take-over takes device/air from project vent" in cli("deploy", heat, "--take-over", code=None)
    assert "deployment/vent of project vent uses it" in house.refusal("remove", heat, "--yes")
    assert "deployment/vent reads the Device air" in cli("remove", heat, "--plan", "--force", code=None)
    said = cli("deploy", house.write("heat", {"out": {"driver": "flag"}}), "--plan", code=None)
    assert "deployment/vent still uses device/air" in said and "--prune" not in said
    cli("deploy", vent)
    assert "device/air kept for project vent" in cli("remove", heat, "--yes")


def test_a_renamed_folder_is_told_how_to_keep_its_page(house):
    cli, fields = (
        house.cluster.cli,
        {"node": "control", "page": "public", "devices": {"air": {"driver": "flag"}}},
    )
    assert "warning" not in cli("deploy", house.write("porch", json.dumps(fields)), code=None)
    said = cli("deploy", house.write("veranda", json.dumps(fields)), "--plan", code=None)
    assert 'add "name: porch" to devices.yaml' in said and "veranda-page would be created" in said
    said = cli("deploy", house.write("veranda", json.dumps(fields | {"name": "porch"})), code=None)
    assert "porch-page unchanged" in said and "warning" not in said


def test_another_folder_with_the_same_name_does_not_replace_a_project(house, tmp_path):
    cli, (first, second) = house.cluster.cli, (tmp_path / parent / "shed" for parent in "ab")
    for folder, device in ((first, "heat"), (second, "light")):
        folder.mkdir(parents=True)
        (folder / "devices.yaml").write_text(f"node: control\ndevices: {{{device}: {{driver: flag}}}}\n")
    cli("deploy", str(first))
    assert f"deployed from another folder, {first}" in house.refusal("deploy", str(second), "--prune")
    cli("deploy", str(first))
    moved = first.parent.rename(tmp_path / "moved") / "shed"
    assert "device/heat unchanged" in cli("deploy", str(moved))
    assert str(moved) in house.refusal("deploy", str(second))
    (second / "devices.yaml").write_text("name: shed\n" + (second / "devices.yaml").read_text())
    assert "device/light created" in cli("deploy", str(second))


NOTES = """
    import os, kube32

    @kube32.route("/")
    def index(request):
        with open("log.txt", "a") as file:
            file.write("x")
        open("/volumes/files/my notes", "w").close()
        return [open("log.txt").read()]
"""


def test_files_that_cannot_move_are_named_and_recoverable(own_cluster, tmp_path):
    own_cluster.control_plane("control", "--hardware", "cardputer")
    own_cluster.board("card", "--hardware", "cardputer")
    own_cluster.board("bare", "--hardware", "devkit", "--no-flash-storage")
    folder, large = write(tmp_path / "notes", {"main.py": NOTES}), bytes(range(256)) * 1024

    def move(node, *options):
        said = own_cluster.cli("deploy", folder, "--node", node, *options, code=None)
        assert "next:" in said, said
        return said

    move("control")
    assert ask(own_cluster, "notes") == ["x"]
    before = pod_of(own_cluster, "notes")["metadata"]["uid"]
    said = House(own_cluster).refusal("deploy", folder, "--node", "bare")
    assert "would start on node bare with files missing" in said and "add --lose-files" in said
    assert pod_of(own_cluster, "notes")["metadata"]["uid"] == before
    said = move("bare", "--lose-files")
    assert "(log.txt, my notes) stay on node control, because node bare has no microSD card" in said
    old = re.search(r"kubectl get --raw (\S+)", said)[1]
    new = old.replace("/control/", "/card/")
    assert own_cluster.kubectl("get", "--raw", f"{old}/log.txt") == "x"

    assert own_cluster.http("PUT", f"{old}/a/large", large)[0] == 201
    assert own_cluster.http("PUT", f"{new}/log.txt", b"other")[0] == 201
    said = move("card")
    assert "stay on node" not in said and own_cluster.http("GET", f"{new}/my%20notes")[0] == 200
    assert ask(own_cluster, "notes") == ["xx"] and own_cluster.http("GET", f"{new}/a/large")[2] == large
    replaced = re.search(r"kubectl get --raw (\S+/replaced)", said)[1]
    (entry,) = json.loads(own_cluster.http("GET", replaced)[2])["entries"]
    assert own_cluster.http("GET", f"{replaced}/{entry['name']}/log.txt")[2] == b"other"
    said = own_cluster.cli("remove", folder, "--yes")
    assert "its files stay in the volume notes (to delete them: kubectl delete pvc notes)" in said
    said = move("control")
    assert "storage/replaced" not in said
    assert ask(own_cluster, "notes") == ["xxx"] and "stay on node" not in said


def test_a_secret_that_a_cardputer_cannot_load_stops_nothing(own_cluster, tmp_path):
    def with_token(size):
        return write(tmp_path / "keys", {"main.py": PROGRAM % 1, "secrets.yaml": f"TOKEN: {'x' * size}"})

    own_cluster.control_plane()
    cardputer.provision(own_cluster, "tiny")
    cardputer.boot(own_cluster, "tiny", "--hardware", "cardputer", keeps=True)
    assert "warning" not in own_cluster.cli("deploy", with_token(2500), "--node", "tiny", code=None)
    assert "may not start" in own_cluster.cli(
        "deploy", with_token(4000), "--node", "tiny", "--plan", code=None
    )
    assert "may not start" in House(own_cluster).refusal(
        "deploy", with_token(6000), "--node=tiny", "--strict"
    )
    assert ask(own_cluster, "keys") == [1, "x" * 2500, 1]


def test_a_failed_edit_leaves_a_working_version(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "slip", "node: control")
    with Newcomer(house.cluster, tmp_path / "slip").develops() as dev:
        dev.until("Watching for changes")
        dev.save('print("start", starts)', 'print("again")', "main.py")
        dev.until("again")
        dev.save('print("again")', "1 / 0", "main.py")
        dev.until("the program has exited")
        dev.interrupt()
        dev.until("the last working one is deployed")
        assert dev.ended() == 0
    assert ask(house.cluster, "slip") and "again" in cli("logs", "slip")
    assert "the previous version keeps running" in cli("deploy", folder, code=1)
    assert ask(house.cluster, "slip")
    house.cluster.until("a restart", lambda: "deployment/slip has restarted" in cli("projects"))


@pytest.mark.tier("nightly")
def test_a_program_that_outgrows_the_board_and_then_crashes_says_so(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "big", "node: card")
    assert "another node than its Devices" in cli("deploy", folder, "--memory", "192Ki", code=None)
    assert pod_of(house.cluster, "big")["spec"]["nodeName"] == "control"
    command = [BIN / "kube32-cli", "logs", "-f", folder]
    with subprocess.Popen(command, env=house.cluster.environment, stdout=subprocess.PIPE, text=True) as logs:
        try:
            next(line for line in logs.stdout if "start 1" in line)
            cli("deploy", write(tmp_path / "big", {"main.py": "import kube32\n1 / 0"}), code=1)
            assert "Zero" in next(line for line in logs.stdout if "Zero" in line or "start 1" in line)
        finally:
            logs.kill()
    assert listed(house)["big"]["problems"][0].startswith("deployment/big is ")


@pytest.mark.tier("nightly")
def test_the_next_command_completes_one_that_was_killed_during_a_move(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "app")
    cli("deploy", folder, "--node", "control")
    stopped = {
        "metadata": {"annotations": {"kube32.io/stopped-for-deploy": "1,control"}},
        "spec": {"replicas": 0},
    }
    house.cluster.kubectl("patch", "deployment", "app", "-p", json.dumps(stopped))
    lease = {"metadata": {"name": "kube32-deploy"}, "spec": {"holderIdentity": "project app"}}
    house.send("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", lease)
    assert "waiting for another command" in cli("deploy", folder, "--node", "card", code=None)
    assert ask(house.cluster, "app")[0] == 2


@pytest.mark.tier("nightly")
def test_state_on_a_computer_that_is_off_is_named(own_cluster, tmp_path):
    own_cluster.long_leases = False
    own_cluster.control_plane("control", "--hardware", "devkit")
    cli, house, laptop = own_cluster.cli, House(own_cluster), own_cluster.worker("laptop")
    cli("deploy", folder := project(tmp_path / "away"))
    cli("move", pod_of(own_cluster, "away")["metadata"]["name"], "--to", "laptop")
    house.wait("/api/v1/nodes/laptop", lambda node: node["status"].get("volumesInUse"))
    laptop.stop(signal.SIGKILL)
    house.wait("/api/v1/nodes/laptop", lambda node: not is_true(node, "Ready"))
    assert "node laptop is not Ready" in cli("deploy", folder, "--node", "control", code=1)
    said = cli("deploy", folder, "--node", "control", "--lose-values", code=None)
    assert "away moved from laptop to control" in said
    assert ask(own_cluster, "away") == [2, None, 1]
    assert "deployment/away started without its newer saved state on node laptop" in cli("projects")


@pytest.mark.parametrize("step", ["sequence._wait_for_device", "files._copy"])
def test_a_program_with_files_follows_its_devices_after_an_interruption(
    own_cluster, tmp_path, monkeypatch, step
):
    async def interrupt(*_):
        raise UserError("interrupted", 1)

    own_cluster.control_plane("control", "--hardware", "cardputer")
    own_cluster.board("card", "--hardware", "cardputer")
    cli, folder = own_cluster.cli, project(tmp_path / "notes", device="rain: {driver: flag}")
    cli("deploy", write(tmp_path / "notes", {"main.py": NOTES}), "--node", "card")
    assert ask(own_cluster, "notes") == ["x"]
    monkeypatch.setattr(f"kube32.deploy.{step}", interrupt)
    words = ["--kubeconfig", str(own_cluster.kubeconfig), "deploy", folder, "--node", "control"]
    assert "interrupted" in CliRunner().invoke(app, words).output
    assert "deploy the project again with --node control" in cli("projects")
    assert "notes moved from card to control" in cli("deploy", folder)
    assert ask(own_cluster, "notes") == ["xx"]
    item = listed(House(own_cluster))["notes"]
    assert (item["nodes"], item["problems"]) == (["control"], [])


SETPOINT = """
    import kube32

    @kube32.route("/")
    def index(request):
        return [kube32.state.load(0)]

    @kube32.route("/set/<value>")
    def change(request, value):
        kube32.state.save(int(value))
        return "ok"
"""


@pytest.mark.tier("nightly")
def test_values_left_on_a_failed_board_are_recovered(own_cluster, tmp_path):
    def start_card():
        return own_cluster.board("card", "--hardware", "devkit", "--profile", "board-psram", keeps=True)

    def deploy(node, *options):
        return own_cluster.cli("deploy", folder, "--node", node, *options, code=None)

    def save(value):
        assert ask(own_cluster, "garden")
        assert own_cluster.http("GET", f"{CORE}/services/garden/proxy/set/{value}")[0] == 200
        for name in ("kept", "edited"):
            house.act(name, action="set", value=value)

    own_cluster.long_leases = False
    own_cluster.control_plane("control", "--hardware", "devkit")
    house, card = House(own_cluster), start_card()
    devices = "kept: {driver: number}, edited: {driver: number}, rain: {driver: flag}"
    folder = project(tmp_path / "garden", device=devices)
    write(tmp_path / "garden", {"main.py": SETPOINT})
    deploy("control")
    save(34)
    deploy("card")
    save(35)
    house.act("rain", action="set", on=True)
    card.stop(signal.SIGKILL)
    house.wait("/api/v1/nodes/card", lambda node: not is_true(node, "Ready"))
    assert "to accept that, add --lose-values" in deploy("control", "--plan")
    first = deploy("control", "--lose-values")
    assert ask(own_cluster, "garden") == [34]
    house.act("edited", action="set", value=36)
    start_card()
    house.wait("/api/v1/nodes/card", lambda node: is_true(node, "Ready"))

    outputs = deploy("card", "--plan"), deploy("card")
    assert ask(own_cluster, "garden") == [35]
    readings = [house.readings(name) for name in ("kept", "edited", "rain")]
    assert readings == [{"value": 35}, {"value": 36}, {"on": True}]
    assert "the program will resume from the earlier copy of its saved state on node control" in first
    for said in outputs:
        assert said.count("that it had left on card") == 3 and "value false" not in said
        assert re.findall(r"(\S+) has saved different values.*replaces that of card", said) == [
            "device/edited"
        ]
    assert "newer-state-on" not in own_cluster.kubectl("get", "devices,deployments", "-o", "json")


@pytest.mark.tier("nightly")
def test_a_board_that_was_shut_down_is_reported(own_cluster):
    own_cluster.long_leases = False
    own_cluster.control_plane()
    cli, house, card = own_cluster.cli, House(own_cluster), own_cluster.board("card", "--hardware", "devkit")
    for name, pin in (("early", 4), ("late", 5)):
        cli("deploy", house.write(name, {name: switch(pin)}), "--node", "card")
    card.stop(signal.SIGTERM)
    assert "node card was shut down" in listed(house)["early"]["problems"]
    said = cli("remove", "early", "--yes", code=None)
    assert "device/early may run until node card reconnects" in said and "has not confirmed" not in said
    house.wait("/api/v1/nodes/card", lambda node: not is_true(node, "Ready"))
    assert "device/late may run until node card reconnects" in cli("remove", "late", "--yes", code=None)


def test_projects_names_saved_state_that_was_out_of_reach(house, tmp_path):
    house.cluster.cli("deploy", project(tmp_path / "stale", "node: card"))
    (name,) = [name for name in house.items(f"{CORE}/pods") if name.startswith("stale-")]
    assert listed(house)["stale"]["problems"] == []
    # A failover leaves only this Event. A pod that starts without a snapshot also gets the annotation.
    event = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": f"{name}.1"},
        "involvedObject": {"kind": "Pod", "namespace": "default", "name": name},
        "reason": "StaleState",
        "type": "Warning",
    }
    house.cluster.kubectl("create", "-f", "-", stdin=json.dumps(event))
    (problem,) = listed(house)["stale"]["problems"]
    assert "started without its newest saved state" in problem
    house.cluster.kubectl("annotate", "pod", name, "kube32.io/newer-state-on=shed")
    (problem,) = listed(house)["stale"]["problems"]
    assert problem.endswith("started without its newer saved state on node shed")


def test_a_new_program_has_the_projects_name_and_replaces_no_other_deployment(house, tmp_path):
    cli, folder = house.cluster.cli, project(tmp_path / "app", "name: fan\nnode: control")
    house.cluster.kubectl("create", "deployment", "fan", "--image=other", "--replicas=0")
    assert "deployment/fan exists, and is no Python program" in cli("deploy", folder, code=1)
    house.cluster.kubectl("delete", "deployment", "fan")
    cli("deploy", folder)
    assert list(house.items(DEPLOYMENTS)) == ["fan"]
    assert house.items(f"{CORE}/services").keys() - {"kubernetes"} == {"fan", "fan-program"}
    assert ask(house.cluster, "fan-program")[0] == 1 and ask(house.cluster, "fan")["readings"] == {
        "on": False
    }
