"""What the server gives new Jobs, Ingresses and Pods because of their uid or of other objects."""

from typing import Any

import pytest
from tests.support import objects
from tests.unit.api.server import Api

JOBS = "/apis/batch/v1/namespaces/default/jobs"
INGRESSES = "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
CLASSES = "/apis/networking.k8s.io/v1/ingressclasses"
PODS = "/api/v1/namespaces/default/pods"


def job(labels: dict[str, str] | None = None, **spec: Any) -> dict[str, Any]:
    template: dict[str, Any] = {
        "spec": {"containers": [{"name": "c", "image": "wasm://hello"}], "restartPolicy": "Never"}
    }
    if labels:
        template["metadata"] = {"labels": labels}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": "once"},
        "spec": {"template": template, **spec},
    }


def ingress(name: str, **more: Any) -> dict[str, Any]:
    spec = {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}, **more.pop("spec", {})}
    metadata = {"name": name, **more}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": metadata, "spec": spec}


async def test_what_a_tutorial_wants_of_a_load_balancer_and_of_nginx_is_answered_with_a_warning(
    api: Api,
) -> None:
    rewrite = "nginx.ingress.kubernetes.io/rewrite-target"
    web = ingress(
        "web", annotations={rewrite: "/", "example.com/any": "x", "meta.helm.sh/release-name": "web"}
    )
    answer = await api.send("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", web)
    assert f"annotation {rewrite} has no effect" in answer.headers["Warning"]
    assert "annotation example.com/any has no effect" in answer.headers["Warning"]
    assert answer.headers["Warning"].count("299") == 2
    balanced = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "web"},
        "spec": {"type": "LoadBalancer", "ports": [{"name": "dns", "port": 53, "protocol": "UDP"}]},
    }
    answer = await api.send("POST", "/api/v1/namespaces/default/services", balanced)
    said = answer.headers["Warning"]
    assert "EXTERNAL-IP stays <pending>; use the Service's NodePort" in said
    assert "spec.ports[0].protocol has no effect: pods are reached only over TCP" in said


async def test_tls_of_an_ingress_and_a_name_outside_the_cluster_are_not_ignored_silently(api: Api) -> None:
    tls = ingress("shop", spec={"tls": [{"hosts": ["shop.example"], "secretName": "shop"}]})
    answer = await api.send("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", tls)
    assert answer.status == 422
    assert "spec.tls: Forbidden: Ingresses are served only over plain HTTP" in answer.json["message"]
    outside = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "db"},
        "spec": {"type": "ExternalName", "externalName": "db.example.com"},
    }
    answer = await api.send("POST", "/api/v1/namespaces/default/services", outside)
    assert answer.status == 201
    assert "spec.externalName has no effect" in answer.headers["Warning"]


async def test_a_job_gets_the_selector_of_its_own_pods(api: Api) -> None:
    made = await api.create(JOBS, job())
    uid = made["metadata"]["uid"]
    assert made["spec"]["selector"] == {"matchLabels": {"batch.kubernetes.io/controller-uid": uid}}
    labels = {
        "batch.kubernetes.io/controller-uid": uid,
        "batch.kubernetes.io/job-name": "once",
        "controller-uid": uid,
        "job-name": "once",
    }
    assert made["spec"]["template"]["metadata"]["labels"] == labels
    assert made["metadata"]["labels"] == labels


async def test_labels_of_the_template_stay_beside_the_generated_ones(api: Api) -> None:
    made = await api.create(JOBS, job({"app": "x"}))
    assert made["spec"]["template"]["metadata"]["labels"]["app"] == "x"
    assert len(made["spec"]["template"]["metadata"]["labels"]) == 5


async def test_a_selector_of_ones_own_needs_manual_selector(api: Api) -> None:
    own = {"matchLabels": {"app": "x"}}
    made = await api.create(JOBS, job({"app": "x"}, selector=own, manualSelector=True))
    assert made["spec"]["selector"] == own
    assert made["spec"]["template"]["metadata"]["labels"] == {"app": "x"}
    body = job({"batch.kubernetes.io/controller-uid": "another"})
    answer = await api.send("POST", JOBS, {**body, "metadata": {"name": "b"}})
    assert answer.status == 422
    assert (
        "spec.template.metadata.labels[batch.kubernetes.io/controller-uid]: Invalid value" in answer.message
    )


async def test_a_job_can_be_changed_where_kubernetes_lets_it(api: Api) -> None:
    made = await api.create(JOBS, job())
    for patch, status in (
        ({"spec": {"suspend": True}}, 200),
        ({"spec": {"parallelism": 3}}, 200),
        ({"spec": {"completions": 3}}, 422),
        ({"metadata": {"labels": {"a": "b"}}}, 200),
    ):
        assert (await api.patch(f"{JOBS}/once", patch)).status == status
    found = (await api.get(f"{JOBS}/once")).json
    assert found["spec"]["selector"] == made["spec"]["selector"]


async def test_an_ingress_without_a_class_gets_the_default_one(api: Api) -> None:
    made = await api.create(INGRESSES, ingress("a"))
    assert made["spec"]["ingressClassName"] == "kube32"
    other = await api.create(INGRESSES, ingress("b", spec={"ingressClassName": "other"}))
    assert other["spec"]["ingressClassName"] == "other"
    older = await api.create(INGRESSES, ingress("c", annotations={"kubernetes.io/ingress.class": "x"}))
    assert "ingressClassName" not in older["spec"]


async def test_without_a_default_class_an_ingress_stays_without(api: Api) -> None:
    await api.patch(
        f"{CLASSES}/kube32",
        {"metadata": {"annotations": {"ingressclass.kubernetes.io/is-default-class": "false"}}},
    )
    assert "ingressClassName" not in (await api.create(INGRESSES, ingress("a")))["spec"]


async def test_a_pod_of_an_account_that_is_not_there_is_refused(api: Api) -> None:
    answer = await api.send("POST", PODS, objects.pod("p", spec={"serviceAccountName": "robot"}))
    assert (answer.status, answer.message) == (
        403,
        'pods "p" is forbidden: error looking up service account default/robot: serviceaccount "robot" not found',
    )
    await api.create(
        "/api/v1/namespaces/default/serviceaccounts",
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "robot"}},
    )
    made = await api.create(PODS, objects.pod("p", spec={"serviceAccountName": "robot"}))
    assert made["spec"]["serviceAccount"] == "robot"


async def test_each_container_is_pinned_to_its_own_module(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    digests = {"echo": "1" * 64, "other": "2" * 64}
    monkeypatch.setattr(api.server.cluster.modules, "digest_of", digests.get)
    containers = [
        {"name": name, "image": image}
        for name, image in (("main", "wasm://echo"), ("same", "wasm://echo"), ("two", "wasm://other"))
    ]
    init = [{"name": "first", "image": "wasm://absent"}]
    made = await api.create(PODS, objects.pod("p", spec={"containers": containers, "initContainers": init}))
    pins = {"kube32.io/wasm-sha256": "1" * 64, "sha256.kube32.io/two": "2" * 64}
    assert made["metadata"]["annotations"] == pins
    answer = await api.patch(f"{PODS}/p", {"metadata": {"annotations": {"sha256.kube32.io/two": "1" * 64}}})
    assert answer.status == 422 and "may change only together with the pod's image" in answer.message
    # A client that writes its own annotations in place of all others knows nothing of these.
    made["metadata"]["annotations"] = {"team": "a"}
    answer = await api.send("PUT", f"{PODS}/p", made)
    assert answer.json["metadata"]["annotations"] == {"team": "a", **pins}


async def test_a_new_image_is_pinned_and_the_others_keep_their_module(
    api: Api, monkeypatch: pytest.MonkeyPatch
) -> None:
    digests = {"echo": "1" * 64, "other": "2" * 64, "third": "3" * 64}
    monkeypatch.setattr(api.server.cluster.modules, "digest_of", digests.get)
    containers = [{"name": "main", "image": "wasm://echo"}, {"name": "two", "image": "wasm://other"}]
    await api.create(PODS, objects.pod("p", spec={"containers": containers}))
    digests["echo"] = "4" * 64  # a newer version under the same name
    change = {"spec": {"containers": [{"name": "two", "image": "wasm://third"}]}}
    answer = await api.patch(f"{PODS}/p", change, "strategic")
    assert answer.status == 200, answer.body
    assert answer.json["metadata"]["annotations"] == {
        "kube32.io/wasm-sha256": "1" * 64,
        "sha256.kube32.io/two": "3" * 64,
    }
    assert "spec.containers[1].image changed: the container restarts" in answer.headers["Warning"]
    change = {"spec": {"containers": [{"name": "main", "image": "wasm://third"}]}}
    answer = await api.patch(f"{PODS}/p", change, "strategic")
    assert answer.json["metadata"]["annotations"] == {"kube32.io/wasm-sha256": "3" * 64}


async def test_an_interval_of_a_pod_that_is_never_saved_is_refused_and_other_policies_are_not(
    api: Api,
) -> None:
    saved = {"kube32.io/checkpoint-interval": "10s"}
    auto = {**saved, "kube32.io/migration": "Auto", "kube32.io/placement": "fastest"}
    spec = {"containers": [{"name": "main", "image": "wasm://echo"}]}
    answer = await api.send("POST", PODS, objects.pod("auto", metadata={"annotations": auto}, spec=spec))
    assert answer.status == 201 and "Warning" not in answer.headers
    never = {**saved, "kube32.io/migration": "Never"}
    answer = await api.send("POST", PODS, objects.pod("never", metadata={"annotations": never}, spec=spec))
    assert answer.status == 422 and "is never saved" in answer.json["message"]


async def test_what_is_accepted_in_vain_is_named(api: Api) -> None:
    container = {
        "name": "main",
        "image": "wasm://echo",
        "command": ["sh"],
        "tty": True,
        "stdin": False,
        "lifecycle": {"preStop": {"exec": {"command": ["ls"]}}},
        "readinessProbe": {"httpGet": {"port": 80, "scheme": "HTTPS"}},
        "startupProbe": {"httpGet": {"port": 80, "scheme": "HTTP"}},
    }
    spec = {"containers": [container], "hostNetwork": True, "dnsPolicy": "ClusterFirst"}
    annotations = {"kube32.io/topic": "a", "kube32.io/event-topics": "a", "example.com/any": "x"}
    pod = objects.pod("p", metadata={"annotations": annotations}, spec=spec)
    answer = await api.send("POST", PODS, pod)
    assert answer.status == 201
    said = answer.headers["Warning"]
    for words in (
        "spec.hostNetwork has no effect: use a Service, or a hostPort with the capability SOCKETS",
        "spec.containers[0].command has no effect: WebAssembly pods have no shell",
        "spec.containers[0].tty has no effect",
        "spec.containers[0].lifecycle.preStop.exec has no effect",
        "spec.containers[0].readinessProbe.httpGet.scheme has no effect",
        "annotation kube32.io/topic has no effect: Kube32 does not recognize it",
    ):
        assert words in said
    assert said.count("299") == 6
    template = {"metadata": {"labels": {"a": "b"}, "annotations": annotations}, "spec": spec}
    body = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "d"},
        "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": template},
    }
    answer = await api.send("POST", "/apis/apps/v1/namespaces/default/deployments", body)
    assert "spec.template.spec.hostNetwork has no effect" in answer.headers["Warning"]


@pytest.mark.parametrize("name", ["kube32.io/migration", "kube32.io/empty-dir", "kube32.io/restore-from"])
async def test_an_annotation_for_pods_that_stands_on_their_deployment_is_refused(api: Api, name: str) -> None:
    spec = {"containers": [{"name": "main", "image": "wasm://echo"}]}
    body = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "d", "annotations": {name: "Discard"}},
        "spec": {
            "selector": {"matchLabels": {"a": "b"}},
            "template": {"metadata": {"labels": {"a": "b"}}, "spec": spec},
        },
    }
    answer = await api.send("POST", "/apis/apps/v1/namespaces/default/deployments", body)
    assert answer.status == 422 and f"{name} applies only to pods" in answer.json["message"]


async def test_a_copy_with_another_image_runs_that_image(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(api.server.cluster.modules, "digest_of", {"echo": "1" * 64, "counter": "2" * 64}.get)
    original = await api.create(PODS, objects.pod("p"))
    pins = dict(original["metadata"]["annotations"])
    assert pins == {"kube32.io/wasm-sha256": "1" * 64}
    for image, digest in (("counter", "2" * 64), (f"echo@sha256:{'3' * 64}", "3" * 64)):
        spec = {"containers": [{"name": "main", "image": image}]}
        copy = objects.pod(f"copy-{digest[0]}", metadata={"annotations": pins}, spec=spec)
        assert (await api.create(PODS, copy))["metadata"]["annotations"] == {"kube32.io/wasm-sha256": digest}
