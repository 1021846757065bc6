"""Modules at admission: pods are pinned to the digest that their image means; inline modules have to be there."""

import copy
from collections.abc import Callable
from typing import Any

import pytest
from tests.unit.api.server import Modules

from kube32.api.admission.modules import pin_changed, pin_module

pytestmark = pytest.mark.tier("medium")


Refusals = Callable[[dict[str, Any]], list[str]]
INLINE, SHA = "kube32.io/wasm-base64", "kube32.io/wasm-sha256"
PATH = f"metadata.annotations[{INLINE}]: "
DIGEST, OTHER = "d" * 64, "e" * 64


def bring(pod: dict[str, Any], digest: str = DIGEST, image: str = "wasm://inline/echo") -> dict[str, Any]:
    """A pod whose module came with it."""
    pod["metadata"]["annotations"] = {INLINE: f"sha256:{digest}"}
    pod["spec"]["containers"][0]["image"] = image
    return pod


def test_an_inline_module_is_taken_and_pinned(pod: dict[str, Any], admit: Callable) -> None:
    admit(bring(pod))
    pin_module(pod, Modules(echo="a" * 64))
    assert pod["metadata"]["annotations"][SHA] == DIGEST


@pytest.mark.parametrize("image", ["echo:v1", "wasm://echo", "wasm://embedded/echo"])
def test_a_module_of_the_images_name_comes_before_the_inline_one(pod: dict[str, Any], image: str) -> None:
    other = copy.deepcopy(pod)
    pin_module(bring(pod, image=image), Modules(echo="a" * 64))
    assert pod["metadata"]["annotations"][SHA] == "a" * 64
    pin_module(bring(other, image=image), Modules())
    assert other["metadata"]["annotations"][SHA] == DIGEST


def test_an_inline_image_needs_its_module(pod: dict[str, Any], refusals: Refusals) -> None:
    pod["spec"]["containers"][0]["image"] = "wasm://inline/echo"
    assert refusals(pod) == [
        f"{PATH}Required value: image wasm://inline/echo needs its module in this annotation, in base64; "
        "kube32-cli deploy puts it there",
    ]


def test_a_named_module_is_pinned_to_what_its_name_means_now(pod: dict[str, Any]) -> None:
    pin_module(pod, Modules(echo="a" * 64))
    assert pod["metadata"]["annotations"][SHA] == "a" * 64


def test_a_digest_of_another_time_counts_only_for_a_pod_that_is_restored(pod: dict[str, Any]) -> None:
    pod["metadata"]["annotations"][SHA] = "c" * 64
    restored = copy.deepcopy(pod)
    pin_module(pod, Modules(echo="a" * 64))
    assert pod["metadata"]["annotations"][SHA] == "a" * 64
    restored["metadata"]["annotations"]["kube32.io/restore-from"] = "saved"
    pin_module(restored, Modules(echo="a" * 64))
    assert restored["metadata"]["annotations"][SHA] == "c" * 64


@pytest.mark.parametrize("image", ["wasm://missing", "nginx:latest", ""])
def test_a_pod_whose_module_is_not_there_is_left_unpinned(pod: dict[str, Any], image: str) -> None:
    pod["spec"]["containers"][0]["image"] = image
    pin_module(pod, Modules(echo="a" * 64))
    assert SHA not in pod["metadata"]["annotations"]


def test_a_pod_without_annotations_gets_them(pod: dict[str, Any]) -> None:
    del pod["metadata"]["annotations"]
    pin_module(pod, Modules(echo="a" * 64))
    assert pod["metadata"]["annotations"] == {SHA: "a" * 64}


def test_another_inline_module_gets_its_digest(pod: dict[str, Any]) -> None:
    pin_module(bring(pod), Modules())
    new = copy.deepcopy(pod)
    new["metadata"]["annotations"][INLINE] = f"sha256:{OTHER}"
    pin_changed(pod, new, Modules())
    assert new["metadata"]["annotations"][SHA] == OTHER
