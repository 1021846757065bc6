"""The forms in which other tools publish a module."""

import hashlib
import json

import pytest
from tests.unit.oci.mock_registry import LAYER, MANIFEST, MODULE, mock

from kube32.oci.reference import OciError

pytestmark = pytest.mark.tier("medium")


__all__ = ["mock"]
TAR = "application/vnd.oci.image.layer.v1.tar"
TITLE = "org.opencontainers.image.title"
IMAGE = {
    "config": {"mediaType": "application/vnd.oci.image.config.v1+json"},
    "layers": [LAYER | {"mediaType": TAR}],
}


def entry(mock, manifest, platform=""):
    digest = f"sha256:{hashlib.sha256(json.dumps(manifest).encode()).hexdigest()}"
    mock.children[digest] = manifest
    os, _, architecture = platform.partition("/")
    return {"digest": digest, **({"platform": {"os": os, "architecture": architecture}} if platform else {})}


@pytest.mark.parametrize(
    "layer",
    [
        {},
        {"mediaType": "application/vnd.wasm.content.layer.v1+wasm"},
        {"mediaType": TAR, "annotations": {TITLE: "app.wasm"}},
    ],
)
async def test_a_single_wasm_layer_is_accepted_with_any_config(mock, layer):
    mock.manifest = {"config": {"mediaType": "application/vnd.oci.empty.v1+json"}, "layers": [LAYER | layer]}
    assert await mock.pull() == MODULE


@pytest.mark.parametrize(
    "platforms",
    [
        [""],
        ["linux/amd64", "wasi/wasm", "unknown/unknown"],
        ["wasip2/wasm", "wasip1/wasm"],
        ["", "wasi/wasm32"],
    ],
)
async def test_an_index_leads_to_its_wasm_manifest(mock, platforms):
    wanted = platforms[min(1, len(platforms) - 1)]
    entries = [entry(mock, MANIFEST if name == wanted else IMAGE, name) for name in platforms]
    mock.manifest = {"manifests": [entry(mock, {"manifests": entries})]}
    assert await mock.pull() == MODULE


async def test_an_unusable_index_names_its_cause(mock):
    wasm, image = entry(mock, MANIFEST, "wasip1/wasm"), entry(mock, IMAGE, "wasip1/wasm")
    mock.children[forged := f"sha256:{'0' * 64}"] = MANIFEST
    deep = wasm
    for _ in range(9):
        deep = entry(mock, {"manifests": [deep]})
    for entries, cause in (
        ([entry(mock, IMAGE, "linux/amd64")], "container image"),
        ([image], "container image"),
        ([wasm, image], "2 manifests"),
        ([{"digest": forged}], "digest mismatch"),
        ([{"digest": "../../x"}], "no SHA-256"),
        ([deep], "nested"),
    ):
        mock.manifest = {"manifests": entries}
        with pytest.raises(OciError, match=cause):
            await mock.pull()
