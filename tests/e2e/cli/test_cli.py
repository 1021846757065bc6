"""kube32-cli as a user types it: what works, and one clear line for what does not."""

import asyncio
import json
from pathlib import Path

import pytest
import wasmtime

from kube32.client.api import ApiClient
from kube32.client.cluster import Target, connected
from kube32.deploy import workflow
from kube32.deploy.plan import Options
from kube32.project import folder
from kube32.project.manifests import PodFlags
from tests.conftest import ROOT, SimCluster
from tests.patience import PATIENCE

COUNTER = "examples/counter/counter.wasm"
ECHO = "examples/echo/echo.wasm"
SICK = """(module (memory 1) (func (export "k32_init") (result i32) (i32.const 7))
  (func (export "k32_tick") (param i32) (result i32) (i32.const 0)))"""


def test_push_stores_a_module_and_says_what_it_is(cluster: SimCluster) -> None:
    assert "module/echo pushed" in cluster.cli("push", ECHO)
    module = json.loads(cluster.cli("push", ECHO, "--name", "echo-two", "-o", "json"))
    assert module["status"]["podKind"] == "request" and "k32_handle" in module["status"]["exports"]
    status, headers, data = cluster.http("GET", "/apis/kube32.io/v1/modules/echo-two/data")
    assert (status, data) == (200, Path(ECHO).read_bytes())
    assert headers["X-Kube32-Image-Sha256"] == module["status"]["sha256"]


def test_deploy_passes_its_options_into_the_pod(cluster: SimCluster) -> None:
    options = ["--env", "GREETING=hello=you", "--topics", "a,b", "--tick", "750ms", "--memory", "64Ki"]
    pod = json.loads(cluster.cli("deploy", ECHO, "--name", "opted", *options, "--embed", "-o", "json"))
    container = pod["spec"]["containers"][0]
    assert container["image"] == "wasm://inline/opted"
    assert container["env"] == [{"name": "GREETING", "value": "hello=you"}]
    assert container["resources"]["limits"]["memory"] == "64Ki"
    assert "volumes" not in pod["spec"], "kubectl drain would refuse an emptyDir"
    annotations = pod["metadata"]["annotations"]
    assert (
        annotations["kube32.io/event-topics"] == "a,b" and annotations["kube32.io/tick-interval"] == "750ms"
    )
    cluster.kubectl("wait", "--for=condition=Ready", "pod/opted", PATIENCE)
    cluster.kubectl("delete", "pod", "opted")


def test_deploy_ends_a_pod_of_the_same_name_only_when_told(cluster: SimCluster) -> None:
    cluster.cli("deploy", ECHO, "--name", "twice")
    first = cluster.get("pod", "twice")["metadata"]["uid"]
    refused = cluster.cli("deploy", ECHO, "--name", "twice", code=1)
    assert 'pods "twice" already exists' in refused and "--replace" in refused
    cluster.kubectl("create", "service", "nodeport", "other", "--tcp=80")
    taken = str(cluster.get("service", "other")["spec"]["ports"][0]["nodePort"])
    for flags, cause in (
        (("--port", taken), "already allocated"),
        (("--node", "nope"), "node nope not found"),
    ):
        assert cause in cluster.cli("deploy", COUNTER, "--name", "twice", "--replace", *flags, code=1)
    assert cluster.get("pod", "twice")["metadata"]["uid"] == first
    cluster.cli("deploy", COUNTER, "--name", "twice", "--replace")
    assert cluster.get("pod", "twice")["metadata"]["uid"] != first
    cluster.kubectl("delete", "pod/twice", "service/other")


def test_deploy_gives_a_deployment_a_new_version(cluster: SimCluster) -> None:
    cluster.cli("push", ECHO, "--name", "web")
    cluster.kubectl("create", "deployment", "web", "--image=wasm://web")
    said = cluster.cli("deploy", COUNTER, "--name", "web", "--port", "8080")
    assert "deployment.apps/web configured" in said and "service/web created" in said
    status, _, body = cluster.http("GET", "/api/v1/namespaces/default/services/web/proxy/")
    assert (status, json.loads(body)["count"]) == (200, 1)
    cluster.kubectl("delete", "deployment,service", "web")


def test_deploy_keeps_a_change_made_between_its_read_and_its_write(cluster, monkeypatch):
    cluster.cli("push", ECHO, "--name", "busy")
    cluster.kubectl("create", "deployment", "busy", "--image=wasm://busy", "--replicas=0")
    update, rivals = ApiClient.update, ["first=1", "second=2"]

    async def overtaken(*arguments, dry_run=False):
        if dry_run:
            return await update(*arguments, dry_run=True)
        if rivals:
            cluster.kubectl("label", "deployment", "busy", rivals.pop())
        return await update(*arguments)

    monkeypatch.setattr(ApiClient, "update", overtaken)
    wanted = folder.read(ROOT / COUNTER, "busy", PodFlags())
    target = Target(cluster.kubeconfig, "", "")
    asyncio.run(connected(target, lambda it: workflow.run(it, wanted, Options(), quiet=True)))
    found = cluster.get("deployment", "busy")
    assert found["metadata"]["labels"] == {"app": "busy", "first": "1", "second": "2"}
    assert found["spec"]["template"]["spec"]["containers"][0]["image"] == "wasm://inline/busy"
    cluster.kubectl("delete", "deployment", "busy")


def test_deploy_tells_when_a_pod_will_get_no_events(cluster: SimCluster) -> None:
    events = "examples/events/events.wasm"
    deaf = cluster.cli("deploy", events, "--name", "deaf", code=None)
    assert "pod/deaf created" in deaf and "exports k32_event, but the pod gets no events" in deaf
    keen = cluster.cli("deploy", events, "--name", "keen", "--topics", "news", code=None)
    assert "pod/keen created" in keen and "no events" not in keen
    again = cluster.cli("deploy", events, "--name", "pod/keen", "--replace", "-n", "default", code=None)
    assert "reusing earlier options: --topics news" in again and "no events" not in again
    cluster.kubectl("delete", "pod", "deaf", "keen")


@pytest.mark.parametrize("kind", ["pod", "deployment", "project"])
def test_deploy_removes_an_environment_variable(cluster: SimCluster, tmp_path: Path, kind: str) -> None:
    name = f"env-{kind}"
    source = [COUNTER, "--name", name, "--replace"]
    if kind == "deployment":
        cluster.kubectl("create", "deployment", name, "--image=wasm://none")
    elif kind == "project":
        cluster.cli("new", str(tmp_path / name), "--lang", "c")
        source = [str(tmp_path / name)]
    resource = "pod" if kind == "pod" else "deployment"

    def deployed(*flags):
        cluster.cli("deploy", *source, *flags)
        spec = cluster.get(resource, name)["spec"]
        container = (spec if kind == "pod" else spec["template"]["spec"])["containers"][0]
        found = {entry["name"]: entry.get("value", "") for entry in container.get("env", [])}
        assert found.pop("GREETING", None) == ("Hello!" if kind == "project" else None)  # from pod.yaml
        return found

    assert deployed("--env", "A=1", "--env", "B=2-", "--env", "C=") == {"A": "1", "B": "2-", "C": ""}
    assert deployed("--env", "A-") == {"B": "2-", "C": ""}
    assert deployed() == {"B": "2-", "C": ""}
    assert deployed("--env", "A-", "--env", "B-", "--env", "C-") == {}
    assert "both sets and removes A" in cluster.cli("deploy", *source, "--env", "A=1", "--env", "A-", code=2)
    if kind == "project":
        cluster.kubectl("set", "env", f"deployment/{name}", "D=1")
        refusal = cluster.cli("deploy", *source, "--env", "D-", code=1)
        cluster.kubectl(*refusal.partition("To remove it: kubectl ")[2].splitlines()[0].split())
        assert deployed() == {}
    cluster.kubectl("delete", resource, name)


def test_deploy_refuses_a_new_pod_that_fits_no_node(cluster: SimCluster) -> None:
    output = cluster.cli("deploy", COUNTER, "--name", "huge", "--memory", "4Gi", code=1)
    assert "nothing was changed: the pod" in output
    assert "can run with --memory" in output
    assert "huge" not in cluster.kubectl("get", "pods")


def test_deploy_tells_why_a_pod_does_not_start(cluster: SimCluster, tmp_path: Path) -> None:
    (tmp_path / "sick.wasm").write_bytes(wasmtime.wat2wasm(SICK))
    cluster.kubectl("create", "deployment", "sick", "--image=wasm://sick")
    output = cluster.cli("deploy", str(tmp_path / "sick.wasm"), code=1)
    assert "k32_init returned 7" in output and "deployment sick failed to start" in output
    cluster.kubectl("delete", "deployment", "sick")


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"", "not a WebAssembly module"),
        (b"\0asm\1\0\0\0\1\xff", "unexpected end of section"),
        (b"#!/bin/sh\n", "not a Web"),
    ],
    ids=["empty", "cut", "script"],
)
def test_push_of_a_file_that_is_no_module_names_the_cause(
    cluster: SimCluster, tmp_path: Path, content: bytes, cause: str
) -> None:
    file = tmp_path / "x.wasm"
    file.write_bytes(content)
    output = cluster.cli("push", str(file), code=2)
    assert cause in output and str(file) in output and len(output.splitlines()) == 1


def test_wrong_calls_end_with_2_and_one_line(cluster: SimCluster, tmp_path: Path) -> None:
    for arguments in (
        ["push", str(tmp_path / "none.wasm")],
        ["push", ECHO, "--name", "Not A Name"],
        ["deploy", ECHO, "--name", "x", "--env", "NOVALUE"],
        ["move", "x", "--to", "a", "--selector", "b=c"],
        ["inspect", str(tmp_path / "none.k32s")],
        ["--kubeconfig", str(tmp_path / "none"), "move", "x"],
        ["--context", "nowhere", "move", "x"],
        ["push", ECHO, "-o", "yaml"],
    ):
        output = cluster.cli(*arguments, code=2)
        assert len(output.splitlines()) == 1 and output.startswith("kube32-cli: "), output


def test_a_cluster_that_does_not_answer_is_named(cluster: SimCluster, tmp_path: Path) -> None:
    host, port, *_ = cluster.access
    broken = tmp_path / "kubeconfig"
    broken.write_text(cluster.kubeconfig.read_text().replace(f"{host}:{port}", "127.0.0.1:9"))
    output = cluster.cli("--kubeconfig", str(broken), "checkpoint", "x", code=2)
    assert "127.0.0.1:9 is not responding" in output and len(output.splitlines()) == 1


def test_a_snapshot_file_that_cannot_be_written_leaves_nothing_behind(
    cluster: SimCluster, tmp_path: Path
) -> None:
    cluster.cli("deploy", COUNTER, "--name", "unsaved", "--memory", "64Ki")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/unsaved", PATIENCE)
    target = tmp_path / "missing" / "x.k32s"
    assert "No such file" in cluster.cli("checkpoint", "unsaved", "-o", str(target), code=2)
    assert list(tmp_path.iterdir()) == []
    cluster.kubectl("delete", "pod", "unsaved")


def test_move_speaks_json(cluster: SimCluster) -> None:
    cluster.cli("deploy", COUNTER, "--name", "spoken", "--memory", "64Ki", "--node", "node-a")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/spoken", PATIENCE)
    done = json.loads(cluster.cli("move", "spoken", "--to", "node-b", "-o", "json"))
    assert done["status"]["phase"] == "Completed" and done["status"]["targetNode"] == "node-b"
    refused = json.loads(cluster.cli("move", "spoken", "--to", "node-b", "-o", "json", code=1))
    assert refused["status"]["phase"] == "Failed"
    cluster.kubectl("delete", "pod", "spoken")


def test_a_pod_may_be_named_by_its_deployment(cluster: SimCluster) -> None:
    cluster.cli("push", COUNTER)
    cluster.kubectl("create", "deployment", "solo", "--image=wasm://counter")
    cluster.kubectl("rollout", "status", "deployment/solo", PATIENCE)
    assert "Migrated from" in cluster.cli("move", "solo")
    assert "saved" in cluster.cli("checkpoint", "deploy/solo")
    cluster.kubectl("scale", "deployment", "solo", "--replicas=2")
    cluster.kubectl("rollout", "status", "deployment/solo", PATIENCE)
    assert "deployment solo has 2 pods; specify one: solo-" in cluster.cli("move", "solo", code=1)
    cluster.kubectl("delete", "deployment", "solo")
    assert 'deployments "solo" not found' in cluster.cli("move", "deployment/solo", code=1)
    assert "pod solo not found" in cluster.cli("move", "solo", code=1)
    assert "give the name of a pod" in cluster.cli("move", "service/solo", code=2)


@pytest.mark.parametrize("verb", ["push", "deploy", "checkpoint", "move", "inspect"])
def test_every_verb_has_help(cluster: SimCluster, verb: str) -> None:
    output = cluster.cli(verb, "--help")
    assert "Usage: kube32-cli" in output and verb in output
