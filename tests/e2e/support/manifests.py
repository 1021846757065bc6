"""Modules and manifests that several tests deploy."""

import base64
import json
import random
from typing import Any

from tests.conftest import ROOT

DIVIDER = """(module (memory (export "memory") 1)
  (func (export "k32_alloc") (param i32) (result i32) i32.const 1024)
  (func $share (param i32) (result i32) (i32.div_s (i32.const 1) (local.get 0)))
  (func (export "k32_handle") (param i32 i32) (result i32) (call $share (i32.const 0))))"""
COUNTER = ROOT / "examples/counter/counter.wasm"


def apply(cluster, manifest, *flags):
    text = manifest if isinstance(manifest, str) else json.dumps(manifest)
    cluster.kubectl("apply", *flags, "-f", "-", stdin=text)


# Answers GET /PATH with that file of the image, or with 404 and no text. Its first request writes a file, if it may.
WEB = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_asset" (func $asset (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_open" (func $open (param i32 i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 0) "visited")
  (func $end (param $at i32) (result i32)
    (loop $next
      (local.set $at (i32.add (local.get $at) (i32.const 1)))
      (br_if $next (i32.gt_u (i32.load8_u (local.get $at)) (i32.const 32))))
    (local.get $at))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 4096))
  (func (export "k32_handle") (param $at i32) (param i32) (result i32)
    (drop (call $open (i32.const 0) (i32.const 7) (i32.const 0x41)))
    (local.set $at (i32.add (local.get $at) (i32.const 5)))
    (if (call $asset (local.get $at) (i32.sub (call $end (local.get $at)) (local.get $at)) (i32.const 0))
      (then (call $begin (i32.const 404) (i32.const 0) (i32.const 0))))
    (i32.const 0)))"""


def deployment(wasm: bytes, **volumes: Any) -> str:
    """A Deployment that brings its module along."""
    template = {
        "metadata": {
            "labels": {"app": "inline"},
            "annotations": {"kube32.io/wasm-base64": base64.encodebytes(wasm).decode()},
        },
        "spec": {"containers": [{"name": "main", "image": "wasm://inline/web"}], **volumes},
    }
    spec = {"selector": {"matchLabels": {"app": "inline"}}, "template": template}
    return json.dumps(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "inline"}, "spec": spec}
    )


MANIFEST = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: counter
          image: wasm://counter
          ports: [{containerPort: 80, name: http}]
          resources: {limits: {memory: 64Ki}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  rules:
    - host: web.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: web, port: {name: http}}}
    - host: only.example
      http:
        paths:
          - path: /count
            pathType: Prefix
            backend: {service: {name: web, port: {number: 80}}}
"""


def entry_job(name: str, beats: int = 1, **spec: Any) -> str:
    """The manifest of a Job whose pods end after some beats."""
    environment = [{"name": "BEATS", "value": str(beats)}]
    container = {"name": "main", "image": "wasm://entry", "env": environment}
    template = {"spec": {"restartPolicy": "Never", "containers": [container]}}
    return json.dumps(
        {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": name},
            "spec": {"template": template, **spec},
        }
    )


def padded(size, seed):
    """The counter with a custom section of `size` bytes."""
    length = bytes([size & 127 | 128, size >> 7 & 127 | 128, size >> 14])
    return COUNTER.read_bytes() + b"\0" + length + b"\1x" + random.Random(seed).randbytes(size - 2)
