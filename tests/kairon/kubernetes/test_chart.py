"""The chart's programs and the dashboard, with simulated guests."""

import asyncio
import base64
import json
import re

import pytest
import yaml

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster
from kairon.kinds.relay import MACHINE_ROUTES, NODE_ROUTES
from kairon.kinds.tables import read
from kube32.client.api import ApiError
from kube32.client.connect import connect
from kube32.console.errors import UserError
from tests.conftest import own_port
from tests.e2e.support.browser import browser
from tests.kairon.kubernetes import csi_driver, scenarios
from tests.kairon.kubernetes.dashboard import dashboard, press, shows
from tests.kairon.kubernetes.installation import CORE, KAIRON, installed
from tests.patience import PATIENCE_S

MARKUP = "<img src=x onerror=alert(1)>"


@pytest.fixture(scope="module")
def kairon(tmp_path_factory):
    folder = tmp_path_factory.mktemp("h")
    drivers = {csi_driver.NAME: str(folder / "csi.sock")}
    with installed(folder, 41, thirdPartyCSIDrivers=drivers, thirdPartyCSISecretNamespace="default") as found:
        yield found


@pytest.fixture(autouse=True)
def no_machines(kairon):
    # Otherwise every later test would wait for its timeout, twice.
    assert not kairon.api(f"{KAIRON}/machines")["items"], "an earlier test left its machines behind"
    yield
    kairon.api(f"{KAIRON}/machines", "DELETE")
    kairon.until("no machines", lambda: not kairon.api(f"{KAIRON}/machines")["items"])


async def review_diagnosis(page, expected):
    """The diagnosis arrives after the phase, and a recovery that acknowledges an outdated one is refused."""
    async with asyncio.timeout(PATIENCE_S):
        shown = ""
        # The name alone is also part of an action that the dialog always offers.
        while f"Diagnosis: {expected}." not in shown:
            await press(page, "web-", "recover")
            await page.reads("dialog", "Diagnosis")
            shown = await page.run("document.querySelector('dialog').textContent")
            await page.click("[data-action=close]")


@pytest.mark.tier("nightly")
async def test_the_dashboard_migrates_cancels_recovers_and_restores(kairon, tmp_path):
    kairon.claim("data")
    kairon.machine("web", "data", nodeName="a")
    kairon.machine("odd", image={"path": MARKUP})
    kairon.reach("web", "Running")
    async with dashboard(kairon, tmp_path) as page:
        await page.reads("[data-name=odd]", MARKUP)
        await press(page, "web", "exec", command=f"echo '{MARKUP}'")
        await page.reads("dialog pre", f"echo {MARKUP}")
        assert await page.run("document.images.length") == 0
        await shows(page, "exit code 0")
        await press(page, "web", "console")
        await page.reads("#notices", "--consoles")

        kairon.fault("transfer stalls", 1)
        await press(page, "web", "migrate", node="b")
        await page.reads("[data-list=migrations]", "Running")
        await press(page, "web-", "cancel")
        await page.reads("[data-list=migrations]", "Cancelled")
        kairon.fault("transfer stalls", 0)

        kairon.fault("commit fails", 1000)
        await press(page, "web", "migrate", node="b")
        await page.reads("[data-list=migrations]", "NeedsRecovery")
        await page.picture(tmp_path / "dashboard.png")
        await review_diagnosis(page, "DestinationNotCommitted")
        await press(page, "web-", "recover", action="ForceAbort", reason="the target is broken")
        await page.reads("[data-list=migrations]", "Failed")
        kairon.fault("commit fails", 0)
        assert kairon.reach("web", "Running")["nodeName"] == "a"

        await press(page, "web", "snapshot", name="nightly")
        await press(page, "nightly", "restore", claim="copy")
        await shows(page, "copy was created")
        await press(page, "web", "state", action="save", tag="one")
        await shows(page, "Saved states: one")
        await press(page, "web", "pause")
        await page.reads("[data-name=web]", "Paused")
        await page.size(390, 800)
        assert await page.run("document.documentElement.scrollWidth") <= 390
    kairon.machine("reader", "copy")
    kairon.reach("reader", "Running")


@pytest.mark.tier("nightly")
async def test_the_dashboard_changes_power_states_and_drains(kairon, tmp_path):
    kairon.machine("power", nodeName="a")
    kairon.reach("power", "Running")
    async with dashboard(kairon, tmp_path) as page:
        for button, phase in (("halt", "Halted"), ("stop", "Stopped")):
            await press(page, "power", button)
            await page.click("dialog [type=submit]")
            await page.reads("[data-name=power]", phase)
            await press(page, "power", "start")
            await page.reads("[data-name=power]", "Running")
        await press(page, "a", "evacuate")
        await page.click("dialog [type=submit]")
        await page.reads("[data-name=a]", "cordoned")
        kairon.until("the migration", lambda: kairon.status("power")["nodeName"] == "b")
        await page.run("document.querySelector('[data-action=close]')?.click()")
        await press(page, "a", "uncordon")
        kairon.until("the uncordon", lambda: not kairon.api("/api/v1/nodes/a")["spec"].get("unschedulable"))
    with pytest.raises(UserError, match="network mode tap"):
        kairon.ctl("network", "stats", "power")


def test_drain_waits_for_the_migration_and_a_quota_holds(kairon):
    scenarios.drain_under_a_quota(kairon)


@pytest.mark.parametrize("role", ["view", "edit"])
async def test_rbac_guards_every_relay_route(kairon, role, tmp_path):
    kairon.machine("guarded")
    kairon.reach("guarded", "Running")
    kubeconfig = kairon.user(role)
    cluster = Cluster(*connect(kubeconfig))
    try:
        for route in (*MACHINE_ROUTES, *NODE_ROUTES):
            if route.admin or role == "view":
                with pytest.raises(ApiError, match="forbidden"):
                    await tickets.call(
                        cluster, "GET", route.name, "guarded", node="a" * (route in NODE_ROUTES)
                    )
        if role == "view":
            return
        assert (await tickets.call(cluster, "GET", "cpuset", "guarded"))["cpus"]
    finally:
        await cluster.client.transport.close()
    async with dashboard(kairon, tmp_path, "--consoles", kubeconfig=kubeconfig) as page:
        await press(page, "guarded", "vnc")
        await page.reads("#notices", "kairon-ui --install-consoles")
        assert not await page.run("!!document.querySelector('[data-action=exec]')")
        request = "import('/link.js').then(link => link.act('/api/exec', {object: 'guarded', command: 'id'}))"
        assert "forbidden" in await page.run(f"{request}.catch(error => error.message)")


def test_the_accounts_are_separate_and_the_alerts_are_included(kairon):
    for account, request in (
        ("controller", "get secrets"),
        ("node", "delete machines"),
        ("storage", "patch nodes"),
    ):
        with pytest.raises(UserError, match=r"\nno\b"):
            kairon.run(
                "kubectl",
                "auth",
                "can-i",
                *request.split(),
                f"--as=system:serviceaccount:kairon-system:kairon-{account}",
            )
    for node, cause in (("a", "only register its own Node"), ("", "must be bound")):
        agent = kairon.kubeconfig_of("kairon-node", node=node)
        with pytest.raises(UserError, match=cause):
            kairon.run("kubectl", "--kubeconfig", agent, "annotate", "node", "b", "ticket=1")
    rendered = yaml.safe_load_all(kairon.helm("template", "--set=image=x,alerts.enabled=true"))
    assert [obj["spec"] for obj in rendered if obj["kind"] == "PrometheusRule"] == [read("alerts.yaml")]


def test_a_network_policy_is_mirrored_for_cilium(kairon):
    scenarios.mirror_a_policy_for_cilium(kairon)


def test_a_sandbox_is_scheduled_to_its_pool(kairon):
    kairon.ctl("template", "build", "b", "base", "--kernel=vmlinuz", "--memory=128Mi")
    kairon.ctl("pool", "set", "b", "warm", "--template=base", "--size=1")
    kairon.until("the pool", lambda: '"ready": 1' in kairon.ctl("pool", "list", "b"))
    kairon.create("Machine", "job", sandbox={"templateName": "base"})
    assert kairon.reach("job", "Running")["appliedMemoryMiB"] == 128
    assert '"claimed": 1' in kairon.ctl("pool", "list", "b")
    kairon.ctl("pool", "remove", "b", "warm")
    assert "--no-sandbox-proxy" in kairon.helm("template", "--set=image=x,sandboxes.httpProxy=false")


def test_a_local_volume_decides_the_node_and_has_one_user(kairon, tmp_path):
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["b"]}]}
    kairon.claim(
        "local", local={"path": str(tmp_path)}, nodeAffinity={"required": {"nodeSelectorTerms": [term]}}
    )
    (tmp_path / "disk.img").write_bytes(b"precious")
    kairon.machine("owner", "local")
    status = kairon.reach("owner", "Running")
    assert (status["nodeName"], status["volumeDriver"], status["claims"]) == ("b", "local", ["local"])
    assert (tmp_path / "disk.img").read_bytes() == b"precious".ljust(32 << 20, b"\0")
    kairon.create("MachineMigration", "away", machineName="owner")
    kairon.says("away", "node affinity", "machinemigrations")
    kairon.machine("rival", "local")
    kairon.says("rival", "in use by machine owner")


@pytest.mark.parametrize(
    ("name", "volume", "cause"),
    [
        ("nfs", {"nfs": {"server": "nfs.example.com", "path": "/"}}, "driver: nfs"),
        ("other", {"csi": {"driver": "other.example.com", "volumeHandle": "1"}}, "driver: other.example.com"),
        ("absent", {"hostPath": {"path": "/no/such/directory"}}, "has no directory"),
        (
            "secret",
            {
                "csi": {
                    "driver": csi_driver.NAME,
                    "volumeHandle": "1",
                    "nodeStageSecretRef": {"name": "s", "namespace": "kube-system"},
                }
            },
            "--third-party-csi-secret-namespace",
        ),
    ],
)
def test_an_unusable_volume_is_refused(kairon, name, volume, cause):
    kairon.claim(name, **volume)
    kairon.machine(name, name)
    kairon.says(name, cause)
    assert not list((kairon.folder / "claims").glob(f"default.{name}.*"))


def test_a_csi_volume_is_released_before_it_is_attached_elsewhere(kairon, tmp_path):
    scenarios.move_a_csi_volume(kairon, tmp_path)


def test_the_relay_can_be_restricted(kairon):
    def flags(values):
        return re.findall(
            r"--no-console|--no-relay|--exec=\w+", kairon.helm("template", f"--set=image=x{values}")
        )

    assert flags("") == []
    assert flags(",relay.console=false,relay.exec=users") == ["--no-console", "--exec=users"]
    assert flags(",relay.exec=false") == ["--exec=off"]
    assert flags(",relay.enabled=false") == ["--no-relay"]


@pytest.mark.tier("nightly")
async def test_the_dashboard_of_the_chart_gives_each_user_their_own_permissions(kairon, tmp_path):
    async def sign_in(token):
        await page.reads("h1", "Sign in")
        await page.until("document.readyState === 'complete'")
        await page.run(f"document.querySelector('[name=token]').value = {json.dumps(token)}")
        await page.click("[type=submit]")

    def token_of(account):
        kairon.run("kubectl", "create", "serviceaccount", f"ui-{account}")
        binding = ("--clusterrole", account, f"--serviceaccount=default:ui-{account}")
        kairon.run("kubectl", "create", "rolebinding", f"ui-{account}", *binding)
        return kairon.run("kubectl", "create", "token", f"ui-{account}").strip()

    assert "kairon-ui" not in kairon.helm("template", "--set=image=x")
    kairon.helm("upgrade", "--reuse-values", "--set=ui.enabled=true")
    assert (
        kairon.api("/api/v1/namespaces/kairon-system/services/kairon-ui")["spec"]["ports"][0]["targetPort"]
        == 8443
    )
    port = own_port()
    kairon.workload("deployments", "kairon-ui", "a", f"--listen=127.0.0.1:{port}")
    kairon.until("it listens", lambda: "can sign in" in kairon.log("kairon-ui-a"))
    kairon.machine("shared")
    kairon.reach("shared", "Running")
    async with browser(tmp_path) as page:
        await page.open("about:blank")
        await page.call("Security.setIgnoreCertificateErrors", ignore=True)
        await page.open(f"https://127.0.0.1:{port}/")
        await sign_in("wrong")
        await page.reads("[role=alert]", "Kubernetes rejected the token")
        await page.picture(tmp_path / "sign-in.png")
        await sign_in(token_of("view"))
        await press(page, "shared", "pause")
        await page.reads("#notices", "ui-view")
        await page.picture(tmp_path / "signed-in.png")
        await page.click("#sign-out")
        await sign_in(token_of("edit"))
        await press(page, "shared", "pause")
        await page.reads("[data-name=shared]", "Paused")
        kairon.run("kubectl", "delete", "serviceaccount", "ui-edit")
        await page.reads("h1", "Sign in")


@pytest.mark.tier("nightly")
def test_a_pvc_gets_either_a_volume_or_a_file(kairon, tmp_path):
    def volume(name, **more):
        spec = {
            "capacity": {"storage": "32Mi"},
            "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": str(tmp_path)},
        }
        kairon.api("/api/v1/persistentvolumes", "POST", {"metadata": {"name": name}, "spec": spec | more})

    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "32Mi"}}}
    claims = f"{CORE}/persistentvolumeclaims"
    kairon.api(claims, "POST", {"metadata": {"name": "late"}, "spec": spec | {"storageClassName": "manual"}})
    kairon.machine("late", "late")
    kairon.says("late", "is waiting for a PersistentVolume")
    volume("late", storageClassName="manual")
    assert kairon.reach("late", "Running")["volumeDriver"] == "hostPath"
    assert not list(kairon.folder.glob("claims/default.late.*"))

    kairon.claim("file")
    kairon.machine("file", "file")
    kairon.reach("file", "Running")
    volume("spare", claimRef={"namespace": "default", "name": "file"})
    kairon.until(
        "the binder", lambda: kairon.api("/api/v1/persistentvolumes/spare")["status"]["phase"] == "Available"
    )
    claim = kairon.api(f"{claims}/file")
    assert claim["spec"]["volumeName"].startswith("kairon-file-") and claim["status"]["phase"] == "Pending"


@pytest.mark.tier("nightly")
def test_an_upgrade_keeps_the_key_for_uefi_variables(kairon):
    path = "/api/v1/namespaces/kairon-system/secrets/kairon-uefi-key"
    key = kairon.api(path)["data"]["key"]
    kairon.helm("upgrade", "--reuse-values")
    assert kairon.api(path)["data"]["key"] == key and len(base64.b64decode(key)) == 32
