"""Bench "requests": what clients get from pods through a NodePort, beside aiohttp handlers that answer the same; what
pods get from each other.
"""

import asyncio
import statistics
import sys
import time
from pathlib import Path

import aiohttp
import wasmtime

from bench.cluster import BenchCluster
from bench.harness import ROOT, Report, sized
from bench.load import Load, Rate, drive, tool
from bench.programs import BenchFailed
from bench.same_answers import PIECE, PIECES
from kube32.client.api import ApiClient
from kube32.model.objects import Obj
from kube32.system.sockets import free_port

SPACE = "default"
ECHO_AIM, STREAM_AIM = 0.5, 0.9
MANY = 16
WARM_UPS, ROUNDS, ROUND_S = sized(1, 0), sized(5, 1), sized(2.0, 0.1)
CALLS, CALL_ROUNDS = sized(500, 3), sized(7, 1)
READY_S = 60.0

STREAMS = f"""(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 2 2)
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32) (local $n i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (loop $more
      (drop (call $write (i32.const 65536) (i32.const {PIECE})))
      (br_if $more (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const {PIECES}))))
    (i32.const 0)))"""
# Asks http://NAME/ a number of times for one request; answers the last result.
ASKS = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_http_call"
    (func $call (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 0) "GET{url}")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32) (local $n i32)
    (loop $more
      (i32.store (i32.const 512) (call $call (i32.const 0) (i32.const 3) (i32.const 3) (i32.const {length})
        (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)
        (i32.const 8192) (i32.const 1024) (i32.const 520) (i32.const 0)))
      (br_if $more (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const {count}))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (i32.const 512) (i32.const 4))))"""


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report(
        "requests", f"Requests to pods through a NodePort (load: {tool()}; medians of rounds in turn)"
    )
    with BenchCluster() as cluster:
        control = await cluster.control_plane()
        client = cluster.client()
        try:
            await _push(client, "echo", (ROOT / "examples" / "echo" / "echo.wasm").read_bytes())
            await _push(client, "streams", bytes(wasmtime.wat2wasm(STREAMS)))
            echo = await _serve(client, "echo", "echo", control.name)
            streams = await _serve(client, "streams", "streams", control.name)
            same = await _same_answers(cluster)
            await _compare(report, cluster.folder, "examples/echo", Load(echo), Load(same), ECHO_AIM)
            loads = Load(streams), Load(f"{same}stream")
            await _compare(report, cluster.folder, "1 MiB streamed", *loads, STREAM_AIM)
            # Now, so that the pods' own node has the NodePorts above: nodes on one machine share its ports.
            await cluster.worker("other")
            await _serve(client, "far", "echo", "other")
            await _calls(report, client, "two pods of a node", "echo")
            await _calls(report, client, "pods of two nodes", "far")
        finally:
            await client.transport.close()
    return report.finish()


async def _push(client: ApiClient, name: str, wasm: bytes) -> None:
    module = {"apiVersion": "kube32.io/v1", "kind": "Module", "metadata": {"name": name}}
    await client.create("Module", module)
    octets = {"Content-Type": "application/octet-stream"}
    path = f"/apis/kube32.io/v1/modules/{name}/data"
    async with await client.raw("PUT", path, body=wasm, headers=octets):
        pass


async def _serve(client: ApiClient, name: str, module: str, node: str) -> str:
    """A pod on a node and its Service; the URL of its NodePort, which answers."""
    container = {
        "name": "main",
        "image": f"wasm://{module}",
        "securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}},
    }
    metadata = {"name": name, "labels": {"app": name}}
    spec: Obj = {"nodeName": node, "containers": [container]}
    await client.create("Pod", {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}, SPACE)
    return await expose(client, name)


async def expose(client: ApiClient, name: str, address: str = "127.0.0.1") -> str:
    """Creates a Service for the pods labelled app=`name`. Returns its NodePort's URL at `address` once it responds."""
    metadata = {"name": name, "labels": {"app": name}}
    spec = {"type": "NodePort", "selector": {"app": name}, "ports": [{"port": 80}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}
    made = await client.create("Service", service, SPACE)
    url = f"http://{address}:{made['spec']['ports'][0]['nodePort']}/"
    await _answers(url)
    return url


async def _answers(url: str) -> None:
    """Returns when a URL answers 200."""
    until = time.monotonic() + READY_S
    async with aiohttp.ClientSession() as session:
        while time.monotonic() < until:
            try:
                async with session.get(url) as response:
                    if response.status == 200:
                        return
            except aiohttp.ClientError:
                pass
            await asyncio.sleep(0.05)
    raise BenchFailed(f"{url} does not answer")


async def _same_answers(cluster: BenchCluster) -> str:
    port = free_port()
    cluster.spawn("same-answers", sys.executable, "-m", "bench.same_answers", str(port))
    url = f"http://127.0.0.1:{port}/"
    await _answers(url)
    return url


async def _compare(report: Report, folder: Path, what: str, pod: Load, same: Load, aim: float) -> None:
    """Rates of both, whose rounds take turns, and their ratio."""
    for connections in (1, MANY):
        label = "1 connection" if connections == 1 else f"{connections} connections"
        loads = [Load(load.url, connections=connections) for load in (pod, same)]
        rates: list[list[Rate]] = [[], []]
        for load in loads * WARM_UPS:
            await drive(load, ROUND_S, folder)
        for _ in range(ROUNDS):
            for load, found in zip(loads, rates, strict=True):
                found.append(await drive(load, ROUND_S, folder))
        for name, found in ((what, rates[0]), (f"{what} by aiohttp", rates[1])):
            samples = [rate.per_second for rate in found]
            note = f"p50 {statistics.median(rate.p50_ms for rate in found):.2f} ms"
            report.add(f"{name}, {label}", statistics.median(samples), "/s", note=note, samples=samples)
        ratios = [a.per_second / b.per_second for a, b in zip(*rates, strict=True)]
        name = f"{what} to aiohttp, {label}"
        report.add(name, statistics.median(ratios), "ratio", aim=aim, more_is_better=True, samples=ratios)


async def _calls(report: Report, client: ApiClient, what: str, service: str) -> None:
    """The time of one k32_http_call, of many that a pod makes for one request."""
    url, name = f"http://{service}/", f"asks-{service}"
    await _push(client, name, bytes(wasmtime.wat2wasm(ASKS.format(url=url, length=len(url), count=CALLS))))
    port = await _serve(client, name, name, "control")
    samples = []
    async with aiohttp.ClientSession() as session:
        for _ in range(CALL_ROUNDS):
            begun = time.perf_counter()
            async with session.get(port) as response:
                result = int.from_bytes(await response.read(), "little", signed=True)
            samples.append((time.perf_counter() - begun) / CALLS * 1e6)
            if result != 200:
                raise BenchFailed(f"k32_http_call of {url} gave {result}")
    report.add(f"k32_http_call between {what}", statistics.median(samples), "us", samples=samples)
