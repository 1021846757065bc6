"""The kubelet's endpoints against hostile clients and hostile pods: certificate, limits, headers, queues."""

import asyncio
import io
import ssl
from pathlib import Path
from typing import Any

import aiohttp
import pytest
from tests.patience import PATIENCE_S
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench
from tests.wat import SERVES

from kube32.api.identity.credentials import Credentials
from kube32.contract import LIMITS, Limits

SHOUTS = f"""
(module
  (import "env" "k32_resp_header" (func $header (param i32 i32 i32 i32)))
  {SERVES}
  (data (i32.const 0) "X-Kube32-Frozenabc")
  (data (i32.const 32) "X-Goodvalue\\0d\\0aSet-Cookie: evil")
  (func (export "k32_handle") (param i32 i32)
    (call $header (i32.const 0) (i32.const 15) (i32.const 15) (i32.const 3))
    (call $header (i32.const 32) (i32.const 6) (i32.const 38) (i32.const 5))
    (call $header (i32.const 32) (i32.const 6) (i32.const 38) (i32.const 24))
    (call $status (i32.const 503))
    (drop (call $write (i32.const 512) (call $method (i32.const 512) (i32.const 100))))
    (drop (call $write (i32.const 512) (call $path (i32.const 512) (i32.const 100))))
    (drop (call $write (i32.const 512) (call $query (i32.const 512) (i32.const 100))))))
"""
WAITS = f"""
(module (import "env" "k32_time_ms" (func $time (result i64)))
  {SERVES}
  (func (export "k32_handle") (param i32 i32) (local $end i64)
    (local.set $end (i64.add (call $time) (i64.const 300)))
    (loop (br_if 0 (i64.lt_u (call $time) (local.get $end))))
    (call $status (i32.const 200))))
"""
TAKES_MUCH = """
(module (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (memory 20)
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32)
    (call $delay (i32.const 300))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))))
"""


@pytest.fixture
def limits() -> Limits:
    return LIMITS.replace(pod_request_queue=2, pod_request_headers=10, api_read_stall_ms=200)


async def test_health_and_pods_are_served(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    assert (await node.get("/healthz")).body == b"ok"
    pods = (await node.get("/pods")).json
    assert pods["kind"] == "PodList" and [p["metadata"]["name"] for p in pods["items"]] == ["echo"]


async def test_no_certificate_no_answer(bench: Bench, credentials: Credentials) -> None:
    node = await bench.node()
    context = ssl.create_default_context(cadata=credentials.ca_pem)
    with pytest.raises(aiohttp.ClientError):
        async with (
            aiohttp.ClientSession() as http,
            http.get(f"{node.url}/healthz", ssl=context, server_hostname="one.node.kube32") as response,
        ):
            await response.read()


async def test_a_nodes_certificate_is_not_the_api_servers(
    bench: Bench, credentials: Credentials, tmp_path: Path
) -> None:
    node = await bench.node()
    other = credentials.local_node_credentials("other")
    (tmp_path / "c.pem").write_text(other.cert_pem + other.key_pem)
    context = ssl.create_default_context(cadata=credentials.ca_pem)
    context.load_cert_chain(tmp_path / "c.pem")
    async with (
        aiohttp.ClientSession() as http,
        http.get(f"{node.url}/healthz", ssl=context, server_hostname="one.node.kube32") as response,
    ):
        assert response.status == 403


async def test_a_pods_marks_and_line_ends_in_headers_do_not_go_out(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("shout", SHOUTS)
    reply = await node.get("/proxy/default/shout/a%20b/../c?x=%31&y")
    assert reply.body == b"GET/a%20b/../cx=%31&y"
    assert reply.status == 503
    assert "X-Kube32-Frozen" not in reply.headers and "Set-Cookie" not in reply.headers
    assert reply.headers["X-Good"] == "value"


@pytest.mark.parametrize("method", ["POST", "PUT", "DELETE", "PATCH", "OPTIONS"])
async def test_every_method_reaches_the_pod(bench: Bench, method: str) -> None:
    node = await bench.node()
    await bench.running("shout", SHOUTS)
    reply = await node.request(method, "/proxy/default/shout/p", data=b"body")
    assert reply.body == f"{method}/p".encode()


async def test_a_body_that_is_too_large_is_a_413_whether_announced_or_not(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    big = LIMITS.pod_request_body_bytes + 1
    assert (await node.request("POST", "/proxy/default/echo/", data=io.BytesIO(b"x" * big))).status == 413

    async def stream() -> Any:
        for _ in range(big // 65536 + 1):
            yield b"x" * 65536

    assert (await node.request("POST", "/proxy/default/echo/", data=stream())).status == 413
    assert (await node.ask("echo")).status == 200


async def test_too_many_headers_are_a_431(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    headers = {f"X-{n}": "v" for n in range(11)}
    assert (await node.get("/proxy/default/echo/", headers=headers)).status == 431


async def test_a_body_that_stops_coming_is_given_up(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    reader, writer = await asyncio.open_connection("127.0.0.1", node.kubelet.port, ssl=bench.client_context())
    writer.write(b"POST /proxy/default/echo/ HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nxx")
    line = await asyncio.wait_for(reader.readline(), PATIENCE_S)
    assert line.startswith(b"HTTP/1.1 400")
    writer.close()


async def test_more_requests_than_the_queue_takes_are_busy(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("slow", WAITS)
    calls = [asyncio.create_task(node.ask("slow")) for _ in range(6)]
    replies = await asyncio.gather(*calls)
    busy = [r for r in replies if r.status == 503]
    assert len(busy) >= 3 and len([r for r in replies if r.status == 200]) >= 2
    assert all(r.headers["Retry-After"] == "1" and "X-Kube32-Frozen" not in r.headers for r in busy)
    assert busy[0].json == {
        "error": "unavailable",
        "message": "pod slow is busy: its queue of 2 requests is full",
    }


async def test_large_bodies_under_way_are_bounded(bench: Bench) -> None:
    node = await bench.node()
    much = {"kube32.io/request-bytes": str(LIMITS.pod_request_body_bytes)}
    await bench.running("slow", TAKES_MUCH, annotations=much)
    worker = node.kubelet.registry.worker("default", "slow")
    body = b"x" * (LIMITS.pod_request_body_bytes - 1000)
    calls = [node.request("POST", "/proxy/default/slow/", data=body) for _ in range(2)]
    running = [asyncio.create_task(call) for call in calls]
    await tools.until(lambda: worker.held_bytes == 2 * len(body))
    worker.held_bytes += LIMITS.pod_request_bytes_held
    assert (await node.ask("slow")).status == 503
    worker.held_bytes -= LIMITS.pod_request_bytes_held
    assert [r.status for r in await asyncio.gather(*running)] == [200, 200]
    await tools.until(lambda: worker.held_bytes == 0)


@pytest.mark.parametrize(
    ("method", "path", "status"),
    [
        ("GET", "/", 404),
        ("GET", "/exec/default/echo/main", 404),
        ("GET", "/checkpoint/default/echo/main", 405),
        ("POST", "/checkpoint/default/echo", 404),
        ("GET", "/proxy/default/nobody/", 404),
        ("GET", "/proxy", 404),
        ("POST", "/events/default/", 400),
    ],
)
async def test_other_paths_and_methods_are_refused(bench: Bench, method: str, path: str, status: int) -> None:
    node = await bench.node()
    reply = await node.request(method, path)
    assert reply.status == status and reply.json["message"]


async def test_a_pod_that_is_elsewhere_is_told_apart_from_a_pods_own_404(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("quiet", '(module (memory 1) (func (export "k32_tick") (param i32)))')
    assert (await node.ask("nobody")).headers["X-Kube32-Not-Here"] == "true"
    assert "X-Kube32-Not-Here" not in (await node.ask("quiet")).headers


async def test_a_pod_without_a_handler_takes_no_requests(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("quiet", '(module (memory 1) (func (export "k32_tick") (param i32)))')
    reply = await node.ask("quiet")
    assert (reply.status, reply.body) == (
        503,
        b'{"error":"unavailable","message":"no request-handling pod on this node"}',
    )
    assert (reply.headers["Retry-After"], reply.headers["Content-Type"]) == ("2", "application/json")


async def test_a_pod_that_serves_the_call_chain_already_is_a_loop(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    reply = await node.request(
        "GET", "/proxy/default/echo/", headers={"X-Kube32-Call-Chain": "default/a,default/echo"}
    )
    assert (reply.status, reply.body) == (
        508,
        b'{"error":"loop_detected","message":"the pod is already serving this call chain"}',
    )
    assert "Retry-After" not in reply.headers


@pytest.mark.parametrize(("code", "status"), [(0, 200), (-1, 200), (101, 502), (600, 502)])
async def test_a_status_that_is_none_does_not_break_the_answer(bench: Bench, code: int, status: int) -> None:
    node = await bench.node()
    answers = (
        f'(module {SERVES} (func (export "k32_handle") (param i32 i32) (call $status (i32.const {code}))))'
    )
    await bench.running("odd", answers)
    assert [(await node.ask("odd")).status for _ in range(2)] == [status, status]
