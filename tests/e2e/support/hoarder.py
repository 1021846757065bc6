"""A counting pod that takes memory, files and channels on request, and verifies all of them on every request."""

import struct

import wasmtime

from tests.e2e.support.world import Obj, World
from tests.wat import serves

# Addresses: 0 life, 8 count, 16 and 20 file sizes, 24 last channel, 28 what polling it returns, 32 pages, 40 scratch.
HOARDER = f"""
(module
  (import "env" "k32_random" (func $random (result i32)))
  (import "env" "k32_fs_open" (func $open (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_write" (func $put (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_read" (func $get (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_close" (func $close (param i32) (result i32)))
  (import "env" "kube32_channel_open" (func $channel (param i32 i32) (result i32)))
  (import "env" "kube32_channel_recv" (func $recv (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_resp_asset" (func (param i32 i32 i32) (result i32)))
  {serves("1", room=0x1C00)}
  (data (i32.const 116) "/a/f/b/f" "c\\00")
  (func $last (result i32)
    (i32.add (i32.shl (i32.sub (memory.size) (i32.const 1)) (i32.const 16)) (i32.const 200)))
  (func $mark (i32.store (i32.const 32) (memory.size)) (i32.store (call $last) (i32.load (i32.const 0))))
  (func (export "k32_init")
    (i32.store (i32.const 0) (call $random))
    (memory.fill (i32.const 2048) (i32.or (call $random) (i32.const 1)) (i32.const 4096))
    (call $mark))
  (func $fill (param $file i32) (param $size i32) (result i32)
    (local $fd i32) (local $done i32) (local $step i32)
    (local.set $fd (call $open (i32.add (local.get $file) (i32.const 100)) (i32.const 4) (i32.const 0x241)))
    (local.set $step (i32.const 4096))
    (loop $more
      (if (i32.le_u (i32.add (local.get $done) (local.get $step)) (local.get $size)) (then
        (if (i32.gt_s (call $put (local.get $fd) (i32.const 2048) (local.get $step)) (i32.const 0)) (then
          (local.set $done (i32.add (local.get $done) (local.get $step)))
          (br $more)))))
      (br_if $more (local.tee $step (i32.shr_u (local.get $step) (i32.const 1)))))
    (drop (call $close (local.get $fd)))
    (i32.store (local.get $file) (local.get $done))
    (local.get $done))
  (func $expect (param i32 i32)
    (if (i32.ne (local.get 0) (local.get 1)) (then (i32.store (i32.const 4) (i32.const 0xBAD)))))
  (func $verify (param $file i32) (local $fd i32) (local $got i32) (local $size i32)
    (local.set $fd (call $open (i32.add (local.get $file) (i32.const 100)) (i32.const 4) (i32.const 0)))
    (loop $more
      (local.set $got (call $get (local.get $fd) (i32.const 2049) (i32.const 4095)))
      (if (i32.gt_s (local.get $got) (i32.const 0)) (then
        (call $expect (i32.load8_u offset=2048 (local.get $got)) (i32.load8_u (i32.const 2048)))
        (local.set $size (i32.add (local.get $size) (local.get $got)))
        (br $more))))
    (drop (call $close (local.get $fd)))
    (call $expect (local.get $size) (i32.load (local.get $file))))
  (func $poll (result i32) (call $recv (i32.load (i32.const 24)) (i32.const 40) (i32.const 4) (i32.const 0)))
  (func $take (param $what i32) (param $amount i32) (result i32) (local $handle i32)
    (if (i32.eq (local.get $what) (i32.const 97)) (then (return (call $fill (i32.const 16) (local.get $amount)))))
    (if (i32.eq (local.get $what) (i32.const 98)) (then (return (call $fill (i32.const 20) (local.get $amount)))))
    (if (i32.eq (local.get $what) (i32.const 112)) (then
      (loop $more (if (i32.lt_u (memory.size) (local.get $amount))
        (then (br_if $more (i32.ge_s (memory.grow (i32.const 1)) (i32.const 0))))))
      (call $mark)
      (return (memory.size))))
    (loop $more (if (i32.lt_u (i32.load (i32.const 24)) (local.get $amount)) (then
      (if (i32.gt_s (local.tee $handle (call $channel (i32.const 124) (i32.const 0))) (i32.const 0))
        (then (i32.store (i32.const 24) (local.get $handle)) (br $more))))))
    (i32.store (i32.const 28) (call $poll))
    (i32.load (i32.const 24)))
  (func (export "k32_handle") (param $at i32) (param $size i32)
    (call $verify (i32.const 16))
    (call $verify (i32.const 20))
    (call $expect (memory.size) (i32.load (i32.const 32)))
    (call $expect (i32.load (call $last)) (i32.load (i32.const 0)))
    (if (i32.load (i32.const 24)) (then (call $expect (call $poll) (i32.load (i32.const 28)))))
    (if (i32.gt_u (call $path (i32.const 40) (i32.const 2)) (i32.const 1)) (then
      (i32.store (i32.const 40) (call $take (i32.load8_u (i32.const 41))
        (i32.load (i32.sub (i32.add (local.get $at) (local.get $size)) (i32.const 4)))))
      (call $status (i32.const 200))
      (drop (call $write (i32.const 40) (i32.const 4)))
      (return)))
    (i32.store (i32.const 8) (i32.add (i32.load (i32.const 8)) (i32.const 1)))
    (call $status (i32.const 200))
    (drop (call $write (i32.const 0) (i32.const 12)))))
"""
PODS = "/api/v1/namespaces/default/pods"


def create(world: World, name: str, node: str, *, memory="", config=0, image="hoarder", saved=False) -> None:
    """Creates such a pod with the emptyDirs a and b, and a mounted ConfigMap of `config` bytes."""
    world.push(image, bytes(wasmtime.wat2wasm(HOARDER)))
    volumes: list[Obj] = [{"name": volume, "emptyDir": {}} for volume in "ab"]
    if config:
        data = {"metadata": {"name": name}, "data": {"k": "x" * config}}
        world.json("POST", "/api/v1/namespaces/default/configmaps", data)
        volumes.append({"name": "c", "configMap": {"name": name}})
    container = {
        "name": "main",
        "image": image,
        "resources": {"limits": {"hardware.kube32.io/ipc": "1", **({"memory": memory} if memory else {})}},
        "volumeMounts": [{"name": v["name"], "mountPath": f"/{v['name']}"} for v in volumes],
    }
    metadata = {"name": name, "annotations": {"kube32.io/checkpoint-interval": "10s"} if saved else {}}
    # One page puts a Cardputer under pressure, and the taint outlasts the pod by some seconds.
    tolerations = [{"key": "node.kubernetes.io/memory-pressure", "operator": "Exists"}]
    spec = {"nodeName": node, "volumes": volumes, "tolerations": tolerations, "containers": [container]}
    world.json("POST", PODS, {"metadata": metadata, "spec": spec})


def take(world: World, pod: str, what: str, amount: int) -> int:
    """Has the pod hold this many "pages", "channels", or bytes in volume "a" or "b". Returns what its node allows."""
    status, _, body = world.cluster.http("POST", f"{PODS}/{pod}/proxy/{what}", struct.pack("<I", amount))
    assert status == 200, body
    return int.from_bytes(body, "little")


def count(world: World, pod: str) -> int:
    """One counted request, once the pod is Ready. It must still hold all that it has taken."""
    world.ready(pod)
    _, damaged, requests = struct.unpack("<III", world.ask(pod))
    assert not damaged
    return int(requests)
