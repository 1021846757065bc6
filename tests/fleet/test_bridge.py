"""Workloads of upstream Kubernetes run in a site."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection

import pytest
from kube32_build.rigs.fleet import BIN, PUBLISHED, is_ready
from kube32_build.rigs.kubernetes import KUBELET_CLIENT

import requests
from kube32.api.identity import pki
from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.model.objects import condition, is_true
from tests.fleet.lab import CORE, ask, waiting

APPS = "/apis/apps/v1/namespaces/default"
BATCH = "/apis/batch/v1/namespaces/default"


def test_the_site_is_a_tainted_node_with_its_capacity_and_a_lease(lab):
    node = lab.api("/api/v1/nodes/shed")
    pods = sum(int(lab.in_site("node", name)["status"]["capacity"]["pods"]) for name in ("shed", "loft"))
    assert node["status"]["capacity"]["pods"] == str(pods)
    assert node["status"]["allocatable"]["hardware.kube32.io/led"] == "2"
    assert {"key": "kube32.io/site", "value": "shed", "effect": "NoSchedule"} in node["spec"]["taints"]
    version = lab.in_site("node", "shed")["status"]["nodeInfo"]["kubeletVersion"]
    server = lab.api("/version")["gitVersion"].partition("-")[0].partition("+")[0]
    assert node["status"]["nodeInfo"]["kubeletVersion"] == f"{server}+kube32.{version.removeprefix('v')}"
    lease = lab.until(
        "a Lease", lambda: lab.api("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/shed")
    )
    assert lease["spec"]["holderIdentity"] == "shed"


@pytest.mark.parametrize("plural", ["deployments", "statefulsets"])
def test_replicas_run_behind_a_service_and_are_deleted(lab, plural):
    spec = {"replicas": 2, "selector": {"matchLabels": {"app": plural}}, "template": lab.template(plural)}
    lab.api(f"{APPS}/{plural}", "POST", {"metadata": {"name": plural}, "spec": spec})
    lab.until(
        "two replicas", lambda: lab.api(f"{APPS}/{plural}/{plural}")["status"].get("readyReplicas") == 2
    )
    url = lab.expose(plural)
    lab.until("both answer", lambda: len({ask(url).json()["seed"] for _ in range(2)}) == 2)
    slices = f"/apis/discovery.k8s.io/v1/endpointslices?labelSelector=kubernetes.io/service-name={plural}"

    def addresses():
        return [e["addresses"] for item in lab.api(slices)["items"] for e in item["endpoints"] or ()]

    assert addresses() == [[PUBLISHED]]
    lab.api(f"{APPS}/{plural}/{plural}", "DELETE")
    lab.until("no pods", lambda: not lab.api(f"{CORE}/pods?labelSelector=app={plural}")["items"])
    assert lab.run("kubectl", "get", "pods", "-A", "-l", f"app={plural}", site="shed") == ""
    lab.until("no endpoints", lambda: not addresses())


@pytest.mark.parametrize(("code", "outcome"), [("0", "Complete"), ("3", "Failed")])
def test_a_job_of_a_cron_job_ends_with_its_exit_code_and_log(lab, code, outcome):
    name, env = f"job-{code}", [{"name": "EXIT_CODE", "value": code}]
    first = [{"name": "first", "image": lab.image("hello")}]
    template = lab.template(name, "hello", {"env": env}, restartPolicy="Never", initContainers=first)
    spec = {"schedule": "0 0 1 1 *", "jobTemplate": {"spec": {"backoffLimit": 0, "template": template}}}
    lab.api(f"{BATCH}/cronjobs", "POST", {"metadata": {"name": name}, "spec": spec})
    lab.run("kubectl", "create", "job", name, f"--from=cronjob/{name}")
    lab.until(outcome, lambda: is_true(lab.api(f"{BATCH}/jobs/{name}"), outcome))
    (pod,) = lab.api(f"{CORE}/pods?labelSelector=app={name}")["items"]
    assert pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"] == int(code)
    assert lab.run("kubectl", "logs", f"job/{name}") == f"hello from {pod['metadata']['name']}\n"


def test_a_pod_past_its_deadline_shows_its_exit_code(lab):
    resources = {"requests": {"ephemeral-storage": "1Mi"}}
    lab.pod("late", "entry", {"resources": resources}, restartPolicy="Never", terminationGracePeriodSeconds=1)
    lab.ready("late")
    lab.api(f"{CORE}/pods/late", "PATCH", {"spec": {"activeDeadlineSeconds": 1}})
    lab.until("its end", lambda: "terminated" in lab.get("late")["status"]["containerStatuses"][0]["state"])
    lab.until("its failure", lambda: lab.get("late")["status"].get("reason") == "DeadlineExceeded")
    (container,) = lab.get("late")["status"]["containerStatuses"]
    assert (container["ready"], container["state"]["terminated"]["exitCode"]) == (False, 137)


def test_configuration_follows_its_pod(lab):
    lab.create("secrets", "word", stringData={"WORD": "secret"})
    identity = [
        {"name": name, "valueFrom": {"fieldRef": {"fieldPath": f"metadata.{name}"}}}
        for name in ("namespace", "uid")
    ]
    container = {
        "envFrom": [{"secretRef": {"name": "word"}}, {"configMapRef": {"name": "mode"}}],
        "env": [*identity, {"name": "GREETING", "value": "$(WORD) $(MODE) $(namespace) $(uid)"}],
    }
    uid = lab.pod("configured", "echo", container)["metadata"]["uid"]
    lab.until("the missing ConfigMap is named", lambda: '"mode" not found' in waiting(lab.get("configured")))
    lab.create("configmaps", "mode", data={"MODE": "loud"})
    assert f"secret loud default {uid}" in ask(lab.expose("configured")).text
    lab.api(f"{CORE}/configmaps/mode", "PATCH", {"data": {"MODE": None, "OTHER": "x"}})
    lab.until("the update", lambda: lab.in_site("configmap", "mode")["data"] == {"OTHER": "x"})
    lab.api(f"{CORE}/pods/configured", "DELETE")
    lab.until(
        "the copies are deleted", lambda: not (lab.in_site("secret", "word") or lab.in_site("cm", "mode"))
    )


def test_a_migration_keeps_identity_state_and_readiness(lab):
    lab.pod("mover", initContainers=[{"name": "first", "image": lab.image("hello")}])
    before, url = lab.ready("mover"), lab.expose("mover")
    target = "loft" if condition(before, "kube32.io/InSite")["message"] == "shed" else "shed"
    counts = [ask(url).json()["count"]]
    with ThreadPoolExecutor() as pool:
        move = pool.submit(
            lab.run, "kube32-cli", "move", "mover", "-n", "k8s-default", "--to", target, site="shed"
        )
        while not move.done():
            counts.append(ask(url).json()["count"])
        move.result()
    lab.until("the new node", lambda: condition(lab.get("mover"), "kube32.io/InSite")["message"] == target)
    after = lab.get("mover")
    assert [*counts, ask(url).json()["count"]] == list(range(1, len(counts) + 2))
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert condition(after, "Ready") == condition(before, "Ready")
    assert after["status"]["containerStatuses"][0]["restartCount"] == 0
    lab.until("the site's events", lambda: {"Started", "Moved"} <= lab.reasons("mover"))


def test_changes_reach_the_selected_node(lab):
    lab.pod("placed", annotations={"kube32.io/site-node": "loft", "note": "old"})
    url = lab.expose("placed")
    image = {"containers": [{"name": "main", "image": lab.image("echo")}]}
    metadata = {"labels": {"tier": "a"}, "annotations": {"note": None}}
    lab.api(f"{CORE}/pods/placed", "PATCH", {"metadata": metadata, "spec": image})
    lab.until("the new module", lambda: "method: GET" in ask(url).text)
    copy = lab.in_site("pod", "placed")
    assert (copy["spec"]["nodeName"], copy["metadata"]["labels"]["tier"]) == ("loft", "a")
    assert "note" not in copy["metadata"]["annotations"]
    lab.api(f"{CORE}/pods/placed", "PATCH", {"metadata": {"annotations": {"kube32.io/site-node": "shed"}}})
    lab.until("the refusal", lambda: is_true(lab.get("placed"), "kube32.io/UpdateRefused"))


def test_readiness_waits_for_its_gates(lab):
    lab.pod("gated", readinessGates=[{"conditionType": "example.com/open"}])
    pod = lab.until("it runs", lambda: is_true(pod := lab.get("gated"), "ContainersReady") and pod)
    assert not is_ready(pod)
    opened = {"status": {"conditions": [{"type": "example.com/open", "status": "True"}]}}
    lab.api(f"{CORE}/pods/gated/status", "PATCH", opened)
    lab.ready("gated")


@pytest.mark.parametrize(
    ("name", "fields", "cause"),
    [
        ("nginx", {"container": {"image": "nginx:1.27"}}, "cannot run container images"),
        ("network", {"hostNetwork": True}, "spec.hostNetwork"),
        ("probe", {"container": {"livenessProbe": {"exec": {"command": ["true"]}}}}, "livenessProbe.exec"),
        ("path", {"volumes": [{"name": "v", "hostPath": {"path": "/x"}}]}, 'volume "v": hostPath'),
        ("tick", {"annotations": {"kube32.io/tick-interval": "soon"}}, "kube32.io/tick-interval"),
        ("nowhere", {"annotations": {"kube32.io/site-node": "attic"}}, "Unschedulable: in the site shed"),
        ("typo", {"annotations": {"kube32.io/site-node": "lotf"}}, 'kube32.io/site-node is "lotf"'),
    ],
)
def test_the_status_names_what_the_site_cannot_run(lab, name, fields, cause):
    lab.pod(name, **fields)
    lab.until(cause, lambda: cause in waiting(lab.get(name)))
    assert lab.get(name)["status"]["phase"] == "Pending"
    lab.api(f"{CORE}/pods/{name}", "DELETE")
    lab.until("its deletion", lambda: lab.get(name) is None)


def test_a_private_image_needs_its_pull_secret_even_when_it_is_cached(lab):
    private = {"image": lab.image("counter").replace(lab.public, lab.private)}
    lab.api(f"{CORE}/secrets", "POST", lab.pull_secret("login"))
    lab.pod("admitted", container=private, imagePullSecrets=[{"name": "login"}])
    assert lab.ready("admitted")["status"]["containerStatuses"][0]["image"] == private["image"]
    assert lab.in_site("secret", "login") is None
    lab.pod("stranger", container=private)
    lab.until("a 401", lambda: "401 Unauthorized" in waiting(lab.get("stranger")))
    lab.pod("digest", container={"image": f"{lab.image('counter')}@sha256:{'0' * 64}"})
    lab.until("the digest", lambda: f"no manifest sha256:{'0' * 64}" in waiting(lab.get("digest")))


def test_a_request_for_a_service_cannot_reach_the_api_of_the_site(lab):
    lab.pod("fenced", "echo")
    url = lab.expose("fenced")
    answer = ask(f"{url}/a%20b?c=%2F", "POST", data=b"body", headers={"Impersonate-User": "nobody"})
    assert (answer.status_code, "c=%2F" in answer.text, answer.text.endswith("body")) == (200, True, True)
    for path in ("/../../../secrets", "/%2e%2e/log", "/..%2flog"):
        with closing(HTTPConnection(url.removeprefix("http://"))) as connection:
            connection.request("GET", path)
            assert connection.getresponse().status == 400


@pytest.mark.filterwarnings("ignore:Unverified HTTPS")
def test_logs_are_streamed_to_the_api_server_alone(lab, tmp_path):
    lab.pod("talker", "entry")
    lab.ready("talker")
    command = [BIN / "kubectl", "--kubeconfig", lab.kubernetes.kubeconfig, "--cache-dir", tmp_path, "logs"]
    with subprocess.Popen([*command, "-f", "--tail=1", "talker"], stdout=subprocess.PIPE) as follower:
        lines = [follower.stdout.readline() for _ in range(2)]
        follower.kill()
    assert int(lines[1].split()[1]) == int(lines[0].split()[1]) + 1
    port = lab.api("/api/v1/nodes/shed")["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
    url = f"https://127.0.0.1:{port}/containerLogs/default/talker/main"
    lab.kubernetes.authority.client_pair(tmp_path / "user.pem", "system:node:other")
    assert ask(url, verify=False, cert=str(tmp_path / "user.pem")).status_code == 403
    pki.Authority.open(tmp_path, LIMITS).client_pair(tmp_path / "forged.pem", KUBELET_CLIENT)
    for certificate in (None, str(tmp_path / "forged.pem")):
        # OpenSSL can keep a failed write's error for the thread, and report it for its next connection.
        with ThreadPoolExecutor() as thread, pytest.raises(requests.ConnectionError):
            thread.submit(ask, url, verify=False, cert=certificate).result()


def test_the_account_is_confined_to_its_site(lab):
    lab.pod("elsewhere", nodeSelector={"kube32.io/site": "other"})
    node = json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "other"}})
    for command, cause in (
        ("delete pod elsewhere", "only the objects of its own site"),
        ("create -f -", "only the objects of its own site"),
        ("get secrets -n kube-system", "forbidden"),
    ):
        with pytest.raises(UserError, match=cause):
            lab.run("kubectl", *command.split(), "--kubeconfig", lab.credentials, stdin=node)


def test_a_missing_permission_names_the_flag_that_grants_it(lab):
    with pytest.raises(UserError, match="--print-manifests --name barn"):
        lab.run("kube32-cli", "bridge", "--name", "barn", "--to", lab.credentials, site="shed")
    public = "/api/v1/namespaces/kube-public"
    lab.until("the default account", lambda: lab.api(f"{public}/serviceaccounts/default"))
    pod = lab.template("outside", container={"envFrom": [{"configMapRef": {"name": "settings"}}]})
    lab.api(f"{public}/pods", "POST", pod)
    lab.until("the hint", lambda: "--allow-namespace" in waiting(lab.api(f"{public}/pods/outside")))
    lab.api(f"{public}/pods/outside", "DELETE")
    lab.until("its deletion", lambda: lab.api(f"{public}/pods/outside") is None)


def test_exec_is_refused_with_the_reason(lab):
    lab.pod("shell")
    lab.ready("shell")
    with pytest.raises(UserError, match="serves logs only"):
        lab.run("kubectl", "exec", "shell", "--", "sh")


def test_objects_of_others_are_left_alone(lab):
    lab.pod("first")
    lab.ready("first")
    lab.run(
        "kubectl", "-n", "k8s-default", "create", "configmap", "theirs", "--from-literal=A=1", site="shed"
    )
    lab.run("kubectl", "-n", "k8s-default", "run", "theirs", "--image=none", site="shed")
    lab.create("configmaps", "theirs", data={"A": "2"})
    lab.pod("reader", container={"envFrom": [{"configMapRef": {"name": "theirs"}}]})
    lab.pod("theirs")
    for name in ("reader", "theirs"):
        lab.until("the conflict", lambda name=name: "not create" in waiting(lab.get(name)))
        lab.run("kubectl", "delete", "pod", name)
    assert lab.in_site("configmap", "theirs")["data"] == {"A": "1"}
    assert "deletionTimestamp" not in lab.in_site("pod", "theirs")["metadata"]
    lab.api("/api/v1/nodes", "POST", {"metadata": {"name": "real"}})
    with pytest.raises(UserError, match="does not belong to this site"):
        lab.run("kube32-cli", "bridge", "--name", "real", "--to", lab.kubernetes.kubeconfig, site="shed")


def test_a_pod_that_is_deleted_in_the_site_fails(lab):
    lab.pod("lost")
    lab.ready("lost")
    lab.run("kubectl", "-n", "k8s-default", "delete", "pod", "lost", site="shed")
    lab.until("its failure", lambda: lab.get("lost")["status"].get("reason") == "SitePodLost")


def test_a_site_is_removed_by_its_label(lab):
    kinds = "node,serviceaccount,role,rolebinding,clusterrole,clusterrolebinding"
    lab.account("retired")
    assert "kube32-bridge-retired" in lab.run("kubectl", "get", kinds, "-A", "-o", "name")
    lab.run("kubectl", "delete", kinds, "-A", "-l", "kube32.io/site=retired")
    remaining = lab.run("kubectl", "get", kinds, "-A", "-o", "name")
    assert "kube32-bridge-retired" not in remaining
    assert "kube32-bridge-shed" in remaining
