"""What the generator does not reach: documents, malformed bodies, and rules that involve other objects."""

import hashlib
import itertools

from kube32_build.generate import documents

from kube32.api.schema import protobuf
from kube32.contract import CONSTANTS, resource_of
from tests.contract.admission.generator import VALUES, merged, sample, to_protobuf
from tests.contract.admission.servers import TABLE

CORE = "/api/v1/namespaces/default"
MERGE = {"Content_Type": "application/merge-patch+json"}


async def create(servers, kind, changes=None, name="sample", status=201):
    resource = resource_of(kind)
    obj = merged(sample(kind, name), changes or {})
    reply = await servers.compare("POST", resource.collection_path("default"), obj)
    assert reply.status == status, reply.body
    path = resource.object_path("default", name)
    return path, servers.synchronize(resource.object_key("default", name), path)


async def test_documents_are_served_with_their_etags(servers):
    for document in documents.embedded(None):
        headers = {"Accept": document.content_type, "Accept_Encoding": "gzip"}
        reply = servers.firmware("GET", document.path, **headers)
        assert reply.headers["ETag"] == f'"{hashlib.sha256(reply.body).hexdigest().upper()}"'
        assert reply.headers["Content-Type"] == document.content_type
        assert (
            servers.firmware("GET", document.path, If_None_Match=reply.headers["ETag"], **headers).status
            == 304
        )
    for path in ("/version", "/api", "/apis/", "/api/v1", "/apis/apps/v1", "/openapi/v3/api/v1"):
        assert (
            servers.firmware("GET", path, Accept_Encoding="gzip").body
            == (await servers.simulator("GET", path)).body
        )


async def test_a_stale_openapi_hash_is_redirected(servers):
    current = servers.firmware("GET", "/openapi/v3").json["paths"]["api/v1"]["serverRelativeURL"]
    stale = servers.firmware("GET", "/openapi/v3/api/v1?hash=0", Accept_Encoding="gzip")
    assert (stale.status, stale.headers["Location"]) == (301, current)
    assert "immutable" in servers.firmware("GET", current, Accept_Encoding="gzip").headers["Cache-Control"]


async def test_formats_that_the_firmware_lacks_are_refused_with_the_remedy(servers):
    for reply, status, remedy in (
        (servers.firmware("GET", "/openapi/v3/api/v1", Accept_Encoding="gzip;q=0"), 406, "curl --compressed"),
        (servers.firmware("GET", "/openapi/v2", Accept_Encoding="gzip"), 406, "use /openapi/v3"),
        (
            servers.firmware("POST", f"{CORE}/pods", b"a: b", Content_Type="text/yaml"),
            415,
            "application/json",
        ),
    ):
        assert reply.status == status and remedy in reply.json["message"]


async def test_malformed_bodies_are_refused_alike(servers):
    for body in (b"", b" ", b"[1]", b"null", '{"kind":1,"a":"€€€€aa€€€€"}'.encode(), b'{"kind":"Node"}'):
        assert (await servers.compare("POST", f"{CORE}/pods", body)).status == 400
    twice = rb'{"metadata":{"name":"a","n\u0061me":"b"},"x":[{},{"a":":","a":"\"}"}],"data":{},"data":{}}'
    for mode, status in (("Strict", 400), ("Loud", 422), ("Warn", 201)):
        reply = await servers.compare("POST", f"{CORE}/configmaps?fieldValidation={mode}", twice)
        assert reply.status == status
    assert reply.warnings.count("duplicate field") == 3


async def test_an_applied_object_of_another_type_is_refused_alike(servers):
    path, media = f"{CORE}/secrets/a?fieldManager=a", "application/apply-patch+yaml"
    for field, value in itertools.product(
        ("kind", "apiVersion"), (*VALUES["wrong"], False, 0, "", "a/b", ["a/b"])
    ):
        body = {"apiVersion": "v1", "kind": "Secret", field: value}
        assert (await servers.compare("PATCH", path, body, Content_Type=media)).status == 400


async def test_truncated_protobuf_is_refused_alike(servers):
    whole = to_protobuf(resource_of("Pod"), sample("Pod"))
    for size in range(len(whole)):
        reply = await servers.compare("POST", f"{CORE}/pods", whole[:size], Content_Type=protobuf.MEDIA_TYPE)
        assert reply.status in (400, 422)


async def test_thousands_of_errors_give_a_bounded_answer(servers):
    pod = merged(sample("Pod"), {"metadata": {"finalizers": ["?"] * 3000}})
    reply = await servers.compare("POST", f"{CORE}/pods", pod)
    assert reply.status == 422 and len(reply.body) < 3 * CONSTANTS.cluster_diagnostic_bytes


async def test_addresses_and_ports_are_given_once(servers):
    taken = {
        "spec": {"type": "NodePort", "clusterIP": "10.96.0.9", "ports": [{"port": 80, "nodePort": 30080}]}
    }
    await create(servers, "Service", taken)
    await create(servers, "Service", taken, "second", 422)


async def test_node_ports_beyond_the_limit_are_refused(servers):
    for index in range(CONSTANTS.cluster_node_ports):
        path, _ = await create(servers, "Service", {"spec": {"type": "NodePort"}}, f"s{index}")
    await create(servers, "Service", {"spec": {"type": "NodePort"}}, "more", 403)
    assert (await servers.compare("PATCH", path, {"spec": {"type": "ClusterIP"}}, **MERGE)).status == 200
    await create(servers, "Service", {"spec": {"type": "NodePort"}}, "more")


async def test_an_existing_name_is_a_conflict_also_at_the_limit(servers):
    for index in range(CONSTANTS.cluster_nodes):
        await create(servers, "Node", name=f"n{index}")
    await create(servers, "Node", name="more", status=403)
    await create(servers, "Node", name="n0", status=409)


async def test_a_namespace_that_is_missing_or_terminating_takes_no_objects(servers):
    secrets = "/api/v1/namespaces/sample/secrets"
    assert (await servers.compare("POST", secrets, sample("Secret"))).status == 404
    path, _ = await create(servers, "Namespace")
    await servers.compare("DELETE", path)
    assert (await servers.compare("POST", secrets, sample("Secret"))).status == 403
    assert (await servers.compare("DELETE", CORE)).status == 403


async def test_a_pod_runs_the_module_that_its_workload_recorded(servers):
    first = await servers.push("echo")
    spec = {"containers": [{"name": "main", "image": "wasm://echo"}]}
    _, job = await create(servers, "Job", {"spec": {"template": {"spec": spec}}})
    second = await servers.push("echo", "counter")
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "sample", "controller": True}
    for name, uid, digest in (("owned", job["metadata"]["uid"], first), ("other", "other", second)):
        metadata = {"ownerReferences": [owner | {"uid": uid}]}
        _, pod = await create(servers, "Pod", {"metadata": metadata, "spec": spec}, name)
        assert pod["metadata"]["annotations"] == {"kube32.io/wasm-sha256": digest}


async def test_a_move_stays_open_while_its_pod_awaits_the_state(servers):
    move, _ = await create(servers, "Checkpoint", {"spec": {"action": "Move"}})
    pod, _ = await create(servers, "Pod", {"metadata": {"annotations": {"kube32.io/restore-from": "sample"}}})
    assert "restore-from was kept" in (await servers.compare("PUT", pod, sample("Pod"))).warnings
    for phase, status in (("Moving", 200), ("Saving", 409), ("Failed", 409)):
        reply = await servers.compare("PATCH", f"{move}/status", {"status": {"phase": phase}}, **MERGE)
        assert reply.status == status


async def test_events_can_be_read_in_the_newer_group(servers):
    await create(servers, "Event", {"count": 2, "involvedObject": {"fieldPath": "spec"}})
    events = "/apis/events.k8s.io/v1/namespaces/default/events"
    assert (await servers.compare("GET", f"{events}/sample")).json["note"] == "A message"
    for name, count in (("sample", 1), ("other", 0)):
        selected = f"{events}?fieldSelector=regarding.name={name}&includeObject=Object"
        assert len((await servers.compare("GET", selected)).json["items"]) == count
        assert len((await servers.compare("GET", selected, Accept=TABLE)).json["rows"]) == count
    assert servers.firmware("POST", events, b"{}").status == 405


async def test_every_annotation_is_judged_alike_with_every_value(servers):
    pods = f"{CORE}/pods?dryRun=All"
    for value in (*VALUES["strings"]["annotations"], "", "a" * 200):
        annotations = dict.fromkeys(VALUES["keys"]["annotations"], value)
        refused = await servers.compare(
            "POST", pods, merged(sample("Pod"), {"metadata": {"annotations": annotations}})
        )
        valid = {name: value for name in annotations if f"[{name}]" not in refused.json["message"]}
        await servers.compare("POST", pods, merged(sample("Pod"), {"metadata": {"annotations": valid}}))
    assert 201 in servers.statuses


async def test_a_changed_image_is_pinned_again_and_the_others_are_not(servers):
    first = await servers.push("echo")
    path, pod = await create(
        servers, "Pod", {"spec": {"initContainers": [{"name": "a", "image": "wasm://echo"}]}}
    )
    await servers.push("echo", "counter")
    for image in VALUES["strings"]["image"]:
        pod["spec"]["containers"][0]["image"] = image
        reply = await servers.compare("PUT", f"{path}?dryRun=All", pod)
        assert reply.status == 422 or first in reply.json["metadata"]["annotations"].values()
    repinned = {"metadata": {"annotations": {"sha256.kube32.io/a": "0" * 64}}}
    assert (await servers.compare("PATCH", path, repinned, **MERGE)).status == 422


async def test_a_deleted_checkpoint_stays_while_a_pod_awaits_its_data(servers):
    path, _ = await create(servers, "Checkpoint")
    await servers.compare("PATCH", f"{path}/status", {"status": {"phase": "Saved", "sizeBytes": 1}}, **MERGE)
    await create(servers, "Pod", {"metadata": {"annotations": {"kube32.io/restore-from": "sample"}}})
    assert (await servers.compare("DELETE", path)).json["metadata"]["finalizers"]


async def test_damaged_protobuf_gets_the_same_status(servers):
    """With several faults in one body, each decoder names the one that it meets first."""
    whole = to_protobuf(resource_of("Pod"), sample("Pod"))
    for at, flip in itertools.product(range(len(whole)), (2, 0x80)):
        request = "POST", f"{CORE}/pods?dryRun=All", whole[:at] + bytes([whole[at] ^ flip]) + whole[at + 1 :]
        expected = await servers.simulator(*request, Content_Type=protobuf.MEDIA_TYPE)
        assert servers.firmware(*request, Content_Type=protobuf.MEDIA_TYPE).status == expected.status, request
