"""Rollbacks, target ports, Ingress classes, claims and namespaces."""

from kube32.conformance import pods
from kube32.conformance._conditions import Needs
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.contract import NAMES, resource_of
from kube32.model.objects import annotation, is_true, name_of

_BACKEND = {"service": {"name": "web", "port": {"number": 80}}}
_WITH_LISTENER = Needs(
    "a node with an Ingress listener",
    lambda side: any(annotation(node.obj, NAMES.ann_ingress) for node in side.schedulable),
)


@scenario("Deployment", "ReplicaSet")
async def rollback(s: Session) -> None:
    await pods.run_deployment(s, "web", 0)
    async with s.watch(f"{s.path('ReplicaSet')}?watch=1") as events:
        for note in ('é😀\n\t\x01\x7f"\\/<', "third", None):  # the template hash covers all kinds of escapes
            template = {"metadata": {"annotations": note and {"example.com/note": note}}}
            await s.patch("Deployment", "web", spec={"template": template})
            await pods.rolled_out(s, "web")
        s.observe("ReplicaSets", await s.items("ReplicaSet"))
        await s.patch("Deployment", "web", spec={"revisionHistoryLimit": 1})
        while (event := await anext(events))["type"] != "DELETED":
            pass
    s.expect(
        "revision of the deleted ReplicaSet",
        annotation(event["object"], "deployment.kubernetes.io/revision"),
        "2",
    )
    s.observe("history", (await pods.rolled_out(s, "web"))["status"]["history"])


@scenario("Service", "Endpoints", "EndpointSlice")
async def target_ports(s: Session) -> None:
    for name, port in (("a", 9000), ("b", 800)):
        container = {"ports": [{"name": "http", "containerPort": port}]}
        await pods.run_pod(s, name, container=container, hostname=name, subdomain="web")
    ports = [
        {"name": "named", "port": 80, "targetPort": "http", "appProtocol": "http"},
        {"name": "absent", "port": 81, "targetPort": "other"},
        {"name": "datagram", "port": 82, "protocol": "UDP"},
    ]
    selector = {"conformance": s.namespace}
    await s.create("Service", "web", spec={"clusterIP": "None", "selector": selector, "ports": ports})
    await s.compare("Endpoints", 200, "GET", s.path("Endpoints", "web"))
    slices = sorted(await s.items("EndpointSlice"), key=lambda found: found["endpoints"][0]["hostname"])
    s.observe("slices", slices)
    await s.delete("Pod", "a")
    s.expect(
        "names of the remaining EndpointSlices",
        list(map(name_of, await s.items("EndpointSlice"))),
        [name_of(slices[1])],
    )


@scenario("Ingress")
async def unknown_ingress_class(s: Session) -> None:
    await s.create("Ingress", "web", spec={"ingressClassName": s.namespace, "defaultBackend": _BACKEND})
    await pods.observe_event(s, "web", "UnknownClass")


@scenario("Ingress", "IngressClass", only_if=_WITH_LISTENER)
async def late_ingress_class(s: Session) -> None:
    """The class alone makes the controller serve an Ingress that has waited for it."""
    http = {"paths": [{"path": "/", "pathType": "Prefix", "backend": _BACKEND}]}
    rules = [{"host": f"web.{s.namespace}", "http": http}]
    await s.create("Ingress", "web", spec={"ingressClassName": s.namespace, "rules": rules})
    await s.event("web", "UnknownClass")
    await s.create("IngressClass", s.namespace, spec={"controller": NAMES.ingress_controller})
    await s.wait(
        "Ingress", "web", "to get an address", lambda found: found["status"]["loadBalancer"]["ingress"]
    )


@scenario("PersistentVolumeClaim")
async def claims(s: Session) -> None:
    kind = "PersistentVolumeClaim"
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "64Ki"}}}  # fits in flash
    for name, storage_class, reason in (
        ("data", None, "WaitForFirstConsumer"),
        ("classless", "", "FailedBinding"),
        ("foreign", s.namespace, "ProvisioningFailed"),
    ):
        await s.create(kind, name, spec={**spec, "storageClassName": storage_class})
        await pods.observe_event(s, name, reason)
    await pods.create_pod(s, "user", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}])
    s.observe("bound", without(await pods.in_phase(s, kind, "data", "Bound"), "managedFields"))
    await s.call("DELETE", s.path(kind, "data"))
    await pods.observe_event(s, "data", "ClaimInUse")
    await s.delete("Pod", "user")
    await s.gone(kind, "data")


@scenario()
async def namespace_deletion(s: Session) -> None:
    await s.wait("ServiceAccount", NAMES.service_account, "to exist", bool)
    name = f"{s.namespace}-other"
    secrets = resource_of("Secret").collection_path(name)
    await s.create("Namespace", name)
    await s.call("POST", secrets, manifest("Secret", "held", metadata={"finalizers": ["example.com/hold"]}))
    s.undo_with("PATCH", f"{secrets}/held", {"metadata": {"finalizers": None}})
    await s.call("DELETE", s.path("Namespace", name))
    waiting = await s.wait(
        "Namespace",
        name,
        "to report NamespaceFinalizersRemaining",
        lambda obj: is_true(obj, "NamespaceFinalizersRemaining"),
    )
    s.observe("waiting", waiting["status"])
    await s.compare("create", 403, "POST", secrets, manifest("Secret", "late"))


@scenario("Service", disruptive=True)
async def api_server_service(s: Session) -> None:
    """The Service `kubernetes` is created again after its deletion."""
    path = f"/api/v1/namespaces/default/services/{NAMES.api_server_name}"
    before = await s.call("GET", path)
    await s.call("DELETE", path)
    after = await s.until("the Service", lambda: s.send("GET", path), lambda got: got.code == 200)
    s.expect("it is a new object", after.body["metadata"]["uid"] != before["metadata"]["uid"])
    s.expect("its spec", after.body["spec"], before["spec"])


@scenario()
async def namespace_deletion_without_failures(s: Session) -> None:
    """While its objects are deleted one by one, no condition reports a failure."""
    other = Session(s.side, s.settings, f"{s.namespace}-other")
    await s.create("Namespace", other.namespace)
    for name in "abc":
        await other.create("ConfigMap", name)
    failures = []
    async with s.watch(
        f"{s.path('Namespace')}?watch=1&fieldSelector=metadata.name={other.namespace}"
    ) as events:
        await anext(events)
        await s.call("DELETE", s.path("Namespace", other.namespace))
        while (event := await anext(events))["type"] != "DELETED":
            rows = event["object"]["status"].get("conditions", ())
            failures += [row for row in rows if row["type"].endswith("Failure") and row["status"] == "True"]
    s.expect("conditions that report a failure", failures, [])
