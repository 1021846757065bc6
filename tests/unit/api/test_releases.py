"""Admission names the release that a pod's module needs, and the successors of renamed annotations."""

import base64
from dataclasses import replace

import pytest
import wasmtime

from kube32.contract import ABI, NAMES

pytestmark = pytest.mark.tier("medium")


PODS = "/api/v1/namespaces/default/pods"


def pod(imports="", **annotations):
    wasm = wasmtime.wat2wasm(
        f'(module {imports} (memory (export "memory") 1) (func (export "k32_tick") (param i32)))'
    )
    annotations[NAMES.ann_wasm_base64] = base64.b64encode(wasm).decode()
    return {
        "metadata": {"name": "a", "annotations": annotations},
        "spec": {"containers": [{"name": "a", "image": "wasm://inline/a"}]},
    }


@pytest.mark.parametrize(("old", "new"), NAMES.renamed_annotations.items())
async def test_a_renamed_annotation_is_refused_with_its_successor(api, old, new):
    response = await api.send("POST", PODS, pod(**{old: "1s"}))
    assert response.status == 422 and f"[{old}]: Forbidden: rename it to {new}" in response.message


@pytest.mark.parametrize(
    ("is_imported", "given", "expected"),
    [(False, None, None), (True, None, "0.10"), (True, "0.9", "0.10"), (True, "0.11", "0.11")],
)
async def test_a_pod_gets_the_release_of_its_newest_import(api, monkeypatch, is_imported, given, expected):
    for name, since in (("k32_resp_end", "0.10"), ("k32_time_ms", "0.9")):
        monkeypatch.setitem(ABI.functions, name, replace(ABI.functions[name], since=since))
    imports = '(import "env" "k32_resp_end" (func)) (import "env" "k32_time_ms" (func (result i64)))'
    created = await api.create(
        PODS, pod(imports * is_imported, **({NAMES.ann_min_release: given} if given else {}))
    )
    assert created["metadata"]["annotations"].get(NAMES.ann_min_release) == expected
