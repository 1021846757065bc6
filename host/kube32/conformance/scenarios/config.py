"""Variables and volumes from ConfigMaps, Secrets and the downward API."""

import base64
from typing import Any

from kube32.conformance import agent, containers, pods
from kube32.conformance.agent import Errors, Out
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.objects import Obj, condition


async def _create_sources(s: Session) -> None:
    binary = {"raw": base64.b64encode(b"\0\xff").decode()}
    await s.create("ConfigMap", "settings", data={"mode": "slow", "size": "3"}, binaryData=binary)
    await s.create("Secret", "keys", stringData={"key": "s3cret"})


def _field(path: str) -> Obj:
    return {"fieldRef": {"fieldPath": path}}


def _resource(name: str, **more: str) -> Obj:
    return {"resourceFieldRef": {"resource": name, **more}}


def _mounted(**sources: Obj) -> tuple[Obj, list[Obj]]:
    """A container that mounts each volume at /NAME, and the volumes."""
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in sources]
    return {"volumeMounts": mounts}, [{"name": name, **source} for name, source in sources.items()]


@scenario("Service", on_node=True, pods=2)
async def variables(s: Session) -> None:
    await _create_sources(s)
    ports = [{"name": "web-ui", "port": 80}, {"name": "other", "port": 81}]
    address = (await s.create("Service", "my-db", spec={"ports": ports}))["spec"]["clusterIP"]
    first = await agent.start(s, "first", grants=["SERVICE_CALL"])
    await s.create("Service", "first", spec={"selector": {"app": "first"}, "ports": [{"port": 80}]})
    await s.until("the routes", lambda: first.ask("http://first/"), lambda got: got.result == Errors.LOOP)

    sources: dict[str, tuple[Any, str | None]] = {
        "MODE": ({"configMapKeyRef": {"name": "settings", "key": "mode"}}, "slow"),
        "KEY": ({"secretKeyRef": {"name": "keys", "key": "key"}}, "s3cret"),
        "NO_KEY": ({"configMapKeyRef": {"name": "settings", "key": "raw", "optional": True}}, None),
        "NO_SECRET": ({"secretKeyRef": {"name": "absent", "key": "a", "optional": True}}, None),
        "NAME": (_field("metadata.name"), "agent"),
        "SPACE": (_field("metadata.namespace"), s.namespace),
        "NODE": (_field("spec.nodeName"), s.nodes[0]),
        "ACCOUNT": (_field("spec.serviceAccountName"), "default"),
        "APP": (_field("metadata.labels['app']"), "agent"),
        "NOTE": (_field("metadata.annotations['note']"), "hello"),
        "NO_LABEL": (_field("metadata.labels['absent']"), ""),
        "BYTES": (_resource("limits.memory"), "8192"),
        "KIB": (_resource("limits.memory", divisor="1k", containerName="main"), "9"),
        "MILLIS": (_resource("requests.cpu", divisor="1m"), "30"),
        "DISK": (_resource("requests.ephemeral-storage"), "0"),
    }
    later = {"UID": "metadata.uid", "HOST_IP": "status.hostIP", "POD_IP": "status.podIP"}
    container = {
        "resources": {"limits": {"memory": "8Ki"}, "requests": {"cpu": "30m"}},
        "envFrom": [
            {"configMapRef": {"name": "settings"}},
            {"secretRef": {"name": "keys"}, "prefix": "S_"},
            {"configMapRef": {"name": "absent", "optional": True}},
        ],
        "env": [
            *({"name": name, "valueFrom": source} for name, (source, _) in sources.items()),
            *({"name": name, "valueFrom": _field(path)} for name, path in later.items()),
            {"name": "CPUS", "valueFrom": _resource("limits.cpu")},
            {"name": "TEXT", "value": "$(MODE) $$(MODE) $(LATER) $5 $(size"},
            {"name": "LATER", "value": "1"},
            {"name": "size", "value": "$(size)0"},
        ],
    }
    pod = await agent.start(s, "agent", container, {"note": "hello"}, hostname="host")
    found = await s.get("Pod", "agent")
    expected = {name: value for name, (_, value) in sources.items()} | {
        "UID": found["metadata"]["uid"],
        "HOST_IP": found["status"]["hostIP"],
        "POD_IP": found["status"]["podIP"],
        "TEXT": "slow $(MODE) $(LATER) $5 $(size",
        "size": "30",
        "mode": "slow",
        "raw": None,
        "S_key": "s3cret",
        "key": None,
        "HOSTNAME": "host",
        "KUBERNETES_SERVICE_PORT": "443",
        "MY_DB_SERVICE_HOST": address,
        "MY_DB_SERVICE_PORT": "80",
        "MY_DB_SERVICE_PORT_WEB_UI": "80",
        "MY_DB_PORT": f"tcp://{address}:80",
        "MY_DB_PORT_81_TCP_ADDR": address,
        "FIRST_SERVICE_PORT_": None,
    }
    for name, value in expected.items():
        s.expect(f"variable {name}", await pod.variable(name), value)
    s.expect("without a CPU limit, the node's counts", int(await pod.variable("CPUS") or 0) > 0)
    s.observe("qosClass", found["status"]["qosClass"])
    await s.delete("Pod", "agent")
    pod = await agent.start(s, "unlinked", enableServiceLinks=False)
    s.expect("variable of a Service without links", await pod.variable("MY_DB_SERVICE_HOST"), None)


@scenario(on_node=True, pods=1)
async def volumes(s: Session) -> None:
    """Files are read-only and follow their sources. Variables and subPath mounts do not."""
    await _create_sources(s)
    facts = [
        {"path": "labels", **_field("metadata.labels")},
        {"path": "memory", **_resource("limits.memory", containerName="main")},
        {"path": "node", **_resource("limits.memory", containerName="first", divisor="1Ki")},
    ]
    items = [{"key": "mode", "path": "deep/mode"}, {"key": "absent", "path": "absent"}]
    projected = [
        {"configMap": {"name": "settings", "items": items, "optional": True}},
        {"secret": {"name": "keys"}},
        {"downwardAPI": {"items": facts}},
    ]
    container, sources = _mounted(
        map={"configMap": {"name": "settings"}},
        secret={"secret": {"secretName": "keys"}},
        late={"configMap": {"name": "late", "optional": True}},
        all={"projected": {"sources": projected}},
    )
    container["volumeMounts"].append({"name": "map", "mountPath": "/etc/mode", "subPath": "mode"})
    container["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    first = {"name": "first", "image": await pods.image(s, "job")}
    pod = await agent.start(s, "agent", container, volumes=sources, initContainers=[first])

    async def read(expected: dict[str, Any]) -> dict[str, Any]:
        return {path: await pod.file(path) for path in expected}

    labels = f'app="agent"\nconformance="{s.namespace}"'.encode()
    files: dict[str, Any] = {
        **dict.fromkeys(("/map/mode", "/etc/mode", "/all/deep/mode"), b"slow"),
        **dict.fromkeys(("/secret/key", "/all/key"), b"s3cret"),
        **dict.fromkeys(("/all/absent", "/all/size", "/late/a"), Errors.NOENT),
        "/map/raw": b"\0\xff",
        "/map/size": b"3",
        "/all/labels": labels,
        "/all/memory": b"8192",
    }
    s.expect("files", await read(files), files)
    offered = parse_quantity(s.side.schedulable[0].obj["status"]["allocatable"]["memory"])
    s.expect(
        "without a memory limit, the node's counts",
        abs(int(await pod.file("/all/node")) - offered / 1024) <= 1,
    )
    await pod.expect(
        "changes",
        (("k32_fs_open", "/map/mode", 1), Errors.PERM),
        (("k32_fs_open", "/map/new", 0x41), Errors.PERM),
        (("k32_fs_remove", "/secret/key"), Errors.PERM),
        (("k32_fs_list", "/all", Out(64)), 29, b"deep/\nkey\nlabels\nmemory\nnode\n"),
    )

    await s.delete("Secret", "keys")  # first, because a node may follow the next change at once
    await s.patch("ConfigMap", "settings", data={"mode": "fast", "size": None})
    await s.create("ConfigMap", "late", data={"a": "b"})
    # A changed annotation makes the node read the sources at once. A volume with a missing one keeps its files.
    await s.patch("Pod", "agent", metadata={"annotations": {"changed": "true"}})
    files |= {"/map/mode": b"fast", "/map/size": Errors.NOENT, "/late/a": b"b"}
    await s.until("the files to follow", lambda: read(files), lambda found: found == files)
    s.expect("variable", await pod.variable("mode"), "slow")
    await s.patch("ConfigMap", "late", data={"a": "c"})
    await s.patch("Pod", "agent", metadata={"annotations": {"changed": "again"}})
    await s.until("a changed value", lambda: pod.file("/late/a"), lambda found: found == b"c")


@scenario(on_node=True, pods=1)
async def missing_inputs(s: Session) -> None:
    """The pod waits and names the cause, until the input exists."""
    await _create_sources(s)
    for name, source, message in (
        ("map", {"configMapKeyRef": {"name": "absent", "key": "a"}}, 'configmap "absent" not found'),
        ("secret", {"secretKeyRef": {"name": "absent", "key": "a"}}, 'secret "absent" not found'),
        ("map-key", {"configMapKeyRef": {"name": "settings", "key": "a"}}, "find key a in ConfigMap"),
        ("secret-key", {"secretKeyRef": {"name": "keys", "key": "a"}}, "find key a in Secret"),
    ):
        await pods.create_pod(s, name, container={"env": [{"name": "A", "valueFrom": source}]})
        await containers.waiting(s, name, "CreateContainerConfigError", message)
        await containers.event(s, name, "Failed", message)
        await s.delete("Pod", name)

    item = {"configMap": {"name": "settings", "items": [{"key": "a", "path": "a"}]}}
    cases: tuple[tuple[str, Obj, Obj, str], ...] = (
        ("variable", {"emptyDir": {}}, {"subPathExpr": "$(ABSENT)"}, "names a variable that is not set"),
        ("escape", {"emptyDir": {}}, {"subPathExpr": "$(UP)/a"}, "is outside the volume"),
        ("item", item, {}, "non-existent config key: a"),
        ("host-path", {"hostPath": {"path": "/"}}, {}, "unsupported type"),
        ("late", {"configMap": {"name": "late"}}, {}, 'volume "v" : configmap "late" not found'),
    )
    for name, source, mount, message in cases:
        container = {
            "volumeMounts": [{"name": "v", "mountPath": "/v", **mount}],
            **agent.environment(UP=".."),
        }
        await pods.create_pod(s, name, container=container, volumes=[{"name": "v", **source}])
        reason, event = (
            ("CreateContainerConfigError", "Failed") if mount else ("ContainerCreating", "FailedMount")
        )
        await containers.waiting(s, name, reason, message.rpartition(" : ")[2])
        await containers.event(s, name, event, message)
        if name != "late":
            await s.delete("Pod", name)

    def cause(pod: Obj) -> list[Any]:
        found = condition(pod, "PodReadyToStartContainers") or {}
        return [found["status"], found.get("reason")]

    s.expect("condition of the waiting pod", cause(await s.get("Pod", "late")), ["False", "InputMissing"])
    await s.create("ConfigMap", "late")
    await s.patch("Pod", "late", metadata={"annotations": {"changed": "true"}})
    s.expect("condition of the running pod", cause(await pods.ready(s, "late")), ["True", None])


@scenario(on_node=True, pods=1)
async def projected_token(s: Session) -> None:
    """It is the ServiceAccount's. A board's control plane issues none, so the pod waits there."""
    token = {"serviceAccountToken": {"path": "token", "audience": "vault", "expirationSeconds": 700}}
    container, sources = _mounted(v={"projected": {"sources": [token]}})
    pod = await agent.create(s, "agent", container, volumes=sources)
    if "ServiceAccount/token" not in s.side.served:
        await containers.event(s, "agent", "FailedMount", 'volume "v"')
        s.expect("phase", (await s.get("Pod", "agent"))["status"]["phase"], "Pending")
        return
    await pods.ready(s, "agent")
    found = await pod.file("/v/token")
    spec = {"token": found.decode() if isinstance(found, bytes) else "", "audiences": ["vault"]}
    user = (await s.call("POST", s.path("TokenReview"), {"spec": spec}))["status"]["user"]
    s.expect("user", user["username"], f"system:serviceaccount:{s.namespace}:default")


@scenario(on_node=True, pods=1)
async def service_variables(s: Session) -> None:
    """A pod's own variables can refer to those of a Service, and replace them."""
    own = agent.environment(PORT="$(KUBERNETES_SERVICE_PORT)", KUBERNETES_PORT="own")
    pod = await agent.start(s, "agent", own)
    s.expect("variables", [await pod.variable(name) for name in ("PORT", "KUBERNETES_PORT")], ["443", "own"])


@scenario(nodes=2, pods=1)
async def identity(s: Session) -> None:
    """The API server fills the empty variable, and a migration keeps its value."""
    cluster = (await s.call("GET", "/api/v1/namespaces/kube-system"))["metadata"]["uid"]
    pod = await agent.start(s, "agent", {"env": [{"name": NAMES.variable_identity}]})
    expected = f"{cluster}/{s.namespace}/Pod/agent"
    s.expect(
        "the identity names the cluster and the pod", await pod.variable(NAMES.variable_identity) == expected
    )
    node = (await s.get("Pod", "agent"))["spec"]["nodeName"]
    await pods.move(s, "move", "agent", next(name for name in s.nodes if name != node))
    s.expect("the identity after a migration", await pod.variable(NAMES.variable_identity) == expected)


@scenario(on_node=True, pods=1)
async def mqtt_grant(s: Session) -> None:
    """The node itself refuses a message outside the pod's grants, with or without a broker."""
    grants = {NAMES.ann_mqtt_publish: "hall lamp,\thome/+/alarm , #/a"}
    pod = await agent.start(s, "agent", annotations=grants, grants=["IPC"])
    for topic in ("hall", "home/alarm", "home/a/b/alarm", "home/+/alarm", "b/a"):
        await pod.expect(f"the topic {topic}", (("k32_publish", f"mqtt.{topic}", "abc"), Errors.PERM))
    for topic in ("hall lamp", "home/a/alarm"):
        s.expect(
            f"{topic} is granted", await pod.result("k32_publish", f"mqtt.{topic}", "abc") != Errors.PERM
        )
