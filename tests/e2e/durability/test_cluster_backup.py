"""A control plane dies, and a backup of either kind replaces it with either kind while the workers keep running."""

import shlex
import shutil
import signal
import stat
from base64 import b64decode

import pytest
import wasmtime
import yaml

from kube32.contract import BACKUP_PATH, NODE_CREDENTIALS_PATH, text
from tests.conftest import BIN, node_program
from tests.e2e.support.credentials import PODS, Issuer
from tests.e2e.support.desk import HARDWARE, Desk
from tests.e2e.support.world import WITNESS

MODULES = "/apis/kube32.io/v1/modules"
# Larger than what a board keeps in its journal.
LARGE = WITNESS.rstrip()[:-1] + f'(data (i32.const 20000) "{"x" * 9000}"))'


def user(api, name, role="view"):
    entry = yaml.safe_load(api.cluster.cli("user", "add", name, "--role", role, "-o", "-"))["users"][0][
        "user"
    ]
    parts = (b64decode(entry[f"client-{part}-data"]).decode() for part in ("key", "certificate"))
    return api.certificate(name, "".join(parts))


def lose_control_plane(cluster):
    cluster.processes["control"].stop(signal.SIGKILL)
    for name in ("pki", "modules", "kube32", "node"):
        shutil.rmtree(cluster.folder / "control" / name, ignore_errors=True)


def restore(cluster, file, kind, *options):
    """Restores, and starts the command that it prints. Returns all that it printed."""
    board = ("--control-plane", "devkit") if kind == "firmware" else ()
    folder = str(cluster.folder / "control")
    said = cluster.cli("backup", "restore", str(file), "--data-dir", folder, *board, *options, code=None)
    assert "To start it: " in said, said
    program, *words = shlex.split(said.partition("To start it: ")[2].splitlines()[0])
    cluster.control_plane_kind = "simulator"  # the words already say which it is
    cluster.start(
        "control", *words, keeps=True, program=node_program() if program == "k32node" else BIN / program
    )
    return said


def requests(api, pod):
    """How many requests the pod has had, as soon as it can be reached."""
    path = f"{PODS}/{pod}/proxy/"
    api.cluster.until(f"{pod} answers", lambda: api.cluster.http("GET", path)[0] == 200)
    return api.seen(pod).requests


def has_leases(api, *nodes):
    leases = api.json("GET", "/apis/coordination.k8s.io/v1/leases")["items"]
    return {lease["metadata"]["name"] for lease in leases} >= set(nodes)


@pytest.mark.parametrize("target", ["simulator", "firmware"])
@pytest.mark.both_control_planes
def test_workers_return_with_their_pods(own_cluster, target, tmp_path):
    cluster, file = own_cluster, tmp_path / "cluster.backup"
    api = Issuer(cluster)
    cluster.worker("laptop")
    cluster.board("board")
    *_, url, _, token = cluster.cli("node", "add", "plain").split()
    cluster.board("plain", "--join", url, "--token", token)
    for name, node in (("stays", "plain"), ("moves", "laptop")):
        api.deploy(name, LARGE, node, module="witness")
        api.ready(name)
    cluster.kubectl("create", "secret", "generic", "key", "--from-literal=k=Küche")
    viewer, former, later = user(api, "viewer"), user(api, "former"), user(api, "later")
    cluster.cli("user", "remove", "former")
    said = cluster.cli("backup", "create", str(file))
    assert said.endswith("1 module, 3 workers and 2 users\n") and stat.S_IMODE(file.stat().st_mode) == 0o600

    api.moved("moves", "board")
    api.pod_of("witness", "newer", "laptop")
    api.ready("newer")
    assert (requests(api, "stays"), requests(api, "moves")) == (2, 2)
    refusal = cluster.cli("backup", "restore", str(file), "--data-dir", str(tmp_path / "twin"), code=1)
    assert "still runs at" in refusal and not (tmp_path / "twin").exists()
    seen_revision = int(api.json("GET", PODS)["metadata"]["resourceVersion"])
    lose_control_plane(cluster)

    said = restore(cluster, file, target, "--revoke", "user/later")
    assert (
        "pod default/moves was migrated or replaced" in said
        and "will be stopped: default/newer on laptop" in said
    )
    cluster.until("the workers are back", lambda: has_leases(api, "laptop", "board", "plain"))
    assert (requests(api, "stays"), requests(api, "moves")) == (4, 4)
    assert int(api.pod("stays")["metadata"]["resourceVersion"]) > seen_revision
    assert b64decode(cluster.get("secret", "key")["data"]["k"]).decode() == "Küche"
    assert [api.send(one, "GET", "/api")[0] for one in (viewer, former, later)] == [200, 401, 401]
    assert api.send(viewer, "GET", PODS)[0] == 200
    # The new control plane has never run the module, and a new worker needs a certificate from the old CA.
    api.moved("stays", "control")
    cluster.worker("fresh")
    api.moved("moves", "fresh")
    assert (requests(api, "stays"), requests(api, "moves")) == (6, 6)


@pytest.mark.both_control_planes
def test_a_restore_keeps_the_revocations_of_the_cluster_that_it_replaces(own_cluster, tmp_path):
    cluster, file, kind = own_cluster, tmp_path / "cluster.backup", own_cluster.control_plane_kind
    api = Issuer(cluster, *(["--enable-flash"] if kind == "firmware" else []))
    old_join_token = api.permanent_join_token
    nodes = [api.node(name, old_join_token)[0] for name in ("stays", "lost")]
    users = [user(api, name, "cluster-admin") for name in ("stays", "removed", "demoted")]
    cluster.cli("backup", "create", str(file))
    cluster.cli("user", "remove", "removed")
    users += [user(api, "demoted"), user(api, "later")]
    assert api.send(api.admin, "DELETE", NODE_CREDENTIALS_PATH.format(node="lost"))[0] == 200

    for _ in range(2):
        cluster.processes["control"].stop()
        said = restore(cluster, file, kind, "--replace", "--offline")
        assert all(f"{word} stays revoked" in said for word in ("node/lost", "user/removed", "user/demoted"))
        assert [api.send(one, "GET", "/api")[0] for one in users] == [200, 401, 401, 401, 401]
        assert [api.send(one, "GET", "/api")[0] for one in nodes] == [200, 401]
        assert api.send(old_join_token, "GET", "/api")[0] == 401


@pytest.mark.both_control_planes
def test_a_restore_to_an_empty_target_keeps_this_users_revocations(own_cluster, tmp_path):
    cluster, file = own_cluster, tmp_path / "cluster.backup"
    api = Issuer(cluster)
    join_token = api.permanent_join_token
    nodes = [api.node(name, join_token)[0] for name in ("stays", "lost")]
    user(api, "renewed")
    users = [user(api, name) for name in ("removed", "replaced", "renewed")]
    cluster.cli("backup", "create", str(file))
    cluster.cli("user", "remove", "removed")
    user(api, "replaced")
    cluster.cli("node", "remove", "lost", "--no-drain")
    lose_control_plane(cluster)

    said = restore(cluster, file, cluster.control_plane_kind, "--offline")
    assert [api.send(one, "GET", "/api")[0] for one in users] == [401, 401, 200]
    assert [api.send(one, "GET", "/api")[0] for one in (*nodes, join_token)] == [200, 401, 401]
    assert "node/lost is revoked" in said


@pytest.mark.both_control_planes
def test_an_edited_device_drives_the_pin_of_the_backup(own_cluster, tmp_path):
    def outputs():
        return {
            pin["pin"]: pin["level"]
            for pin in desk.send("GET", HARDWARE)[1].get("pins", ())
            if pin["mode"] == "output"
        }

    cluster, desk, file = own_cluster, Desk(own_cluster), tmp_path / "cluster.backup"
    Issuer(cluster)
    start = cluster.worker if cluster.control_plane_kind == "firmware" else cluster.board
    start("card", "--hardware", "cardputer")
    valve = desk.create("valve", driver="switch", pins={"pin": 1})
    cluster.cli("backup", "create", str(file))
    cluster.kubectl("patch", "device", "valve", "--type=merge", '--patch={"spec":{"pins":{"pin":2}}}')
    cluster.until("the driver has the new pin", lambda: outputs() == {2: 0})
    lose_control_plane(cluster)

    said = restore(cluster, file, cluster.control_plane_kind)
    assert "as in the backup, without state: default/valve-driver" in said
    cluster.until("the driver has the old pin", lambda: outputs() == {1: 0})
    desk.reads(valve, on=False)
    assert (desk.send("POST", valve, {"action": "toggle"})[0], outputs()) == (200, {1: 1})


def test_workers_log_why_they_cannot_reach_a_replaced_control_plane(own_cluster, tmp_path):
    cluster, file = own_cluster, tmp_path / "cluster.backup"
    api = Issuer(cluster)
    cluster.cli("backup", "create", str(file))
    workers = cluster.worker("laptop"), cluster.board("board")
    lose_control_plane(cluster)
    api.boot()
    cluster.until("they name the CA", lambda: all(text.backup.other_ca() in one.log for one in workers))
    lose_control_plane(cluster)
    restore(cluster, file, cluster.control_plane_kind)
    cluster.until(
        "they name the credentials", lambda: all(text.backup.revoked() in one.log for one in workers)
    )
    assert [one.log.count(text.backup.other_ca()) for one in workers] == [1, 1]


@pytest.mark.both_control_planes
def test_a_module_without_data_says_so(own_cluster, tmp_path):
    cluster = own_cluster
    api = Issuer(cluster, "--enable-flash")
    cluster.board("board")
    api.deploy("witness", LARGE, "board")
    api.ready("witness")
    cluster.processes["control"].stop()
    shutil.rmtree(cluster.folder / "control/modules", ignore_errors=True)
    (cluster.folder / "control/kube32/store/modules.img").unlink(missing_ok=True)
    api.boot()

    cluster.until("the table says so", lambda: "<no data>" in cluster.kubectl("get", "modules"))
    assert "push the module again" in api.json("GET", f"{MODULES}/witness")["status"]["dataGone"]
    assert "is no longer stored" in api.move("witness", "control")["message"]
    warned = cluster.cli("backup", "create", str(tmp_path / "cluster.backup"), code=None)
    assert "these modules have no data; push them again: witness" in warned
    api.push("witness", bytes(wasmtime.wat2wasm(LARGE)))
    assert "dataGone" not in api.json("GET", f"{MODULES}/witness")["status"]
    api.moved("witness", "control")


@pytest.mark.both_control_planes
def test_a_backup_is_the_state_at_its_start(own_cluster):
    """The client reads nothing while the cluster changes. The modules are larger than the sockets' buffers."""
    api = Issuer(own_cluster)
    base = bytes(wasmtime.wat2wasm(WITNESS))
    size = 300_000
    section = b"\x00" + bytes([size & 0x7F | 0x80, size >> 7 & 0x7F | 0x80, size >> 14]) + b"\x01"
    modules = {f"m{n}": base + section + bytes([65 + n]) * (size - 1) for n in range(5)}
    for name, wasm in modules.items():
        api.push(name, wasm)
    connection = api.connect(api.admin)
    connection.request("POST", BACKUP_PATH, headers={"Authorization": f"Bearer {api.admin.token}"})
    response = connection.getresponse()
    api.json("DELETE", MODULES)
    api.json("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "afterwards"}})
    stream = response.read()
    connection.close()
    assert all(wasm in stream and f"/modules/{name}".encode() in stream for name, wasm in modules.items())
    assert b"afterwards" not in stream and stream.endswith(b"3 0\nend")
    own_cluster.until("they are released", lambda: len(own_cluster.http("POST", BACKUP_PATH)[2]) < size)


@pytest.mark.simulator_only("a board has no RBAC objects")
def test_a_role_that_names_the_route_is_not_enough(own_cluster):
    api = Issuer(own_cluster)
    rule = {"apiGroups": ["kube32.io"], "resources": ["*"], "verbs": ["*"]}
    roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
    api.json("POST", roles, {"metadata": {"name": "kube32"}, "rules": [rule]})
    own_cluster.kubectl("create", "clusterrolebinding", "kube32", "--clusterrole=kube32", "--user=operator")
    code, refusal = api.send(user(api, "operator"), "POST", BACKUP_PATH)
    assert code == 403 and "CA key" in refusal["message"]
    connection = api.connect(user(api, "owner", "cluster-admin"))
    connection.request("POST", BACKUP_PATH)
    assert connection.getresponse().status == 200
    connection.close()
