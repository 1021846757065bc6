"""The part of the bench "hardware" for SPI, LED strips and timed edges."""

import asyncio
import shutil
import statistics
import struct
from pathlib import Path

import wasmtime

from bench.callgrind import Callgrind
from bench.cluster import BenchCluster
from bench.harness import OUTPUT, Report, percentile, sized
from bench.link import plaintext_token
from bench.move import SPACE, push, until_running
from kube32.client.api import ApiClient
from kube32.client.board import RemoteBoard
from kube32.client.temporary_node import TemporaryNode
from kube32.system.sockets import free_port

EDGES, FRAMES = sized(100, 2), sized(10, 2)
# A request ends with a kind (1 for SPI, 2 for the strip) and a count. The response has the delay of each edge.
_POD = """(module
  (import "env" "k32_spi_open" (func $open (param i32 i32 i32 i32 i32) (result i32)))
  (import "env" "k32_spi_transfer" (func $spi (param i32 i32 i32 i32 i32 i32) (result i32)))
  (import "env" "k32_strip_write" (func $strip (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_edges_watch" (func $watch (param i32 i32 i32) (result i32)))
  (import "env" "k32_edges_read" (func $read (param i32 i32 i32) (result i32)))
  (import "env" "esp32_get_time_us" (func $now (result i64)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 1)
  (global $size (mut i32) (i32.const 0))
  (func (export "k32_init") (result i32)
    (i32.or (call $open (i32.const 1) (i32.const 2) (i32.const -1) (i32.const 40000000) (i32.const 0))
            (call $watch (i32.const 0) (i32.const 2) (i32.const 0))))
  (func (export "k32_tick") (param i32) (result i32)
    (if (call $read (i32.const 0) (i32.const 12) (i32.const 0)) (then
      (i32.store offset=16 (global.get $size) (i32.sub (i32.wrap_i64 (call $now)) (i32.load (i32.const 0))))
      (global.set $size (i32.add (global.get $size) (i32.const 4)))))
    (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 4096))
  (func (export "k32_handle") (param i32) (param $length i32) (local $left i32)
    (local.set $left (i32.load8_u offset=4095 (local.get $length)))
    (loop $next (if (local.get $left) (then
      (drop (call $watch (i32.const 0) (i32.const 0) (i32.const 0)))
      (if (i32.ge_s (i32.const 0)
        (if (result i32) (i32.eq (i32.load8_u offset=4094 (local.get $length)) (i32.const 1))
          (then (call $spi (i32.const 1) (i32.const 0) (i32.const 64800) (i32.const 0) (i32.const 0) (i32.const 0)))
          (else (call $strip (i32.const 2) (i32.const 4096) (i32.const 900) (i32.const 0)))))
        (then unreachable))
      (local.set $left (i32.sub (local.get $left) (i32.const 1)))
      (br $next))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 16) (global.get $size)))))"""


async def _start(client: ApiClient, node: str) -> None:
    await push(client, f"signals-{node}", bytes(wasmtime.wat2wasm(_POD)))
    resources = ("gpio-input-0", "gpio-1", "gpio-2", "spi", "strip", "edges")
    limits = {"memory": "64Ki", **{f"esp32.io/{name}": "1" for name in resources}}
    container = {"name": "main", "image": f"wasm://signals-{node}", "resources": {"limits": limits}}
    metadata = {"name": f"signals-{node}", "annotations": {"kube32.io/tick-interval": "60s"}}
    await client.create(
        "Pod", {"metadata": metadata, "spec": {"nodeName": node, "containers": [container]}}, SPACE
    )
    await until_running(client, f"signals-{node}")


async def _request(client: ApiClient, node: str, kind: int = 0, count: int = 0) -> bytes:
    path = f"/api/v1/namespaces/{SPACE}/pods/signals-{node}/proxy/"
    async with await client.raw("POST", path, body=bytes([kind, count]), timeout_s=300) as response:
        await client.check(response)
        return await response.read()


async def edge_delay(report: Report, client: ApiClient, node: str) -> None:
    """Adds the time from an edge to the k32_tick that reads it, in an idle pod."""
    await _start(client, node)
    period_us = 23_300  # so that edges arrive at every phase of the node's polling
    await RemoteBoard(client, node).request("PUT", "pulses", "0", body=b"low %d 100 %d" % (EDGES, period_us))
    await asyncio.sleep(EDGES * period_us / 1e6)
    async with asyncio.timeout(120):
        delays = b""
        while len(delays) < 4 * EDGES:
            await asyncio.sleep(0.1)
            delays = await _request(client, node)
    times = [us / 1000 for (us,) in struct.iter_unpack("<i", delays)]
    note = f"95th percentile: {percentile(times, 0.95):.1f} ms"
    report.add(f"edge to handler, {node}", statistics.median(times), "ms", note=note, samples=times)
    await client.delete("Pod", f"signals-{node}", SPACE)


async def instructions(report: Report, program: Path) -> None:
    """Adds the firmware's x86-64 instructions for a frame, without the request and the models of the parts."""
    if shutil.which("valgrind") is None:
        print("no figures of valgrind: it is not installed; run `make deps`")
        return
    with BenchCluster() as cluster:
        plain = f"127.0.0.1:{free_port()}"  # a TLS handshake can time out under callgrind
        options = ("--control-plane", "--enable-flash", "--listen", "127.0.0.1:0", "--plain", plain)
        await cluster.sim("control", *options, "--no-ingress", program=program).until_ready()
        client = cluster.client()
        try:
            token = await plaintext_token(client, "counted")
            await _count(
                report, cluster, client, [str(program), "--join", f"http://{plain}", "--token", token]
            )
        finally:
            await client.transport.close()


async def _count(report: Report, cluster: BenchCluster, client: ApiClient, worker: list[str]) -> None:
    callgrind = Callgrind(cluster.folder)
    options = TemporaryNode(cluster.folder / "counted").prepare()
    process = cluster.spawn("counted", *callgrind.command, *worker, *options, "--hardware", "devkit")
    await process.until_ready()
    await _start(client, "counted")

    async def count(kind: int, frames: int) -> int:
        callgrind.until_quiet(process.popen.pid)
        callgrind.reset(process.popen.pid)
        await _request(client, "counted", kind, frames)
        found = callgrind.dump(process.popen.pid, OUTPUT / "hardware" / f"{kind}-{frames}.out")
        models = found.within(r"^kube32::hardware::models::SignalsModel::(exchange|send)\(")
        return found.total - models + found.within(r"StripFrame::encode\(")

    for kind, what in enumerate(("SPI frame of 240 by 135 pixels", "strip update of 300 pixels"), 1):
        await _request(client, "counted", kind, 1)
        # The node's heartbeats only ever add instructions.
        one, many = [min([await count(kind, n) for _ in range(sized(3, 1))]) for n in (1, 1 + FRAMES)]
        # A shortened run has too few samples for a difference.
        report.add(what, (many - sized(one, 0)) / FRAMES, "instructions")
