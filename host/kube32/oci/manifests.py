"""Finds the module in the manifests and indexes that OCI tools write. Malformed ones raise built-in exceptions."""

import re

from kube32.model.objects import Obj
from kube32.oci.reference import DIGEST, OciError

LAYER_TYPE = "application/wasm"
TITLE = "org.opencontainers.image.title"
# The second is that of wasm-to-oci.
_WASM_TYPES = (
    LAYER_TYPE,
    "application/vnd.wasm.content.layer.v1+wasm",
    "application/vnd.module.wasm.content.layer.v1+wasm",
)
# `oras push` gives this type to a plain file.
_DEFAULT_TYPE = "application/vnd.oci.image.layer.v1.tar"
_NO_MODULE = "it is a container image or another non-Wasm artifact"


def digest_of(descriptor: Obj, what: str) -> str:
    """Returns a descriptor's digest, which is safe in a URL. Raises OciError."""
    if not re.fullmatch(DIGEST, descriptor["digest"]):
        raise OciError(f"its {what} has no SHA-256 digest")
    return str(descriptor["digest"])


def wasm_layer(manifest: Obj) -> Obj:
    """Returns the descriptor of the only layer. Raises OciError unless that is a module."""
    layers: list[Obj] = manifest.get("layers") or []
    if not any(map(_is_wasm, layers)):
        raise OciError(f"{_NO_MODULE}: it has no layer of type {LAYER_TYPE}")
    if len(layers) > 1:
        raise OciError(f"a Wasm artifact must have exactly one layer, of type {LAYER_TYPE}")
    return layers[0]


def _is_wasm(layer: Obj) -> bool:
    title = (layer.get("annotations") or {}).get(TITLE, "")
    return layer["mediaType"] in _WASM_TYPES or (
        layer["mediaType"] == _DEFAULT_TYPE and title.endswith(".wasm")
    )


def wasm_entry(index: Obj) -> Obj:
    """Returns the index's entry for Wasm, or else its entry without a platform. Raises OciError."""
    entries: list[Obj] = index["manifests"]
    wasm = [row for row in entries if (row.get("platform") or {}).get("architecture") in ("wasm", "wasm32")]
    # wasip2 means a component, which cannot run here.
    modules = [row for row in wasm if row["platform"].get("os") != "wasip2"]
    found = modules or wasm or [row for row in entries if not row.get("platform")]
    if not found:
        raise OciError(f"{_NO_MODULE}: its index has no entry for Wasm")
    if len(found) > 1:
        raise OciError(
            f"its index has {len(found)} manifests that may hold the module: select one with @sha256:DIGEST"
        )
    return found[0]
