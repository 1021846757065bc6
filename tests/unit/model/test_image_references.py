"""Which Module an image means."""

import pytest

from kube32.model.images import module_of


@pytest.mark.parametrize(
    ("image", "module"),
    [
        ("wasm://once:v1", "once"),
        ("wasm://security/once:v1", "once"),
        ("wasm://embedded/once:v1", "once"),
        ("wasm://sd/../once", ""),  # it would name a file outside the folder of images
        ("wasm://security/", ""),
    ],
)
def test_the_path_and_the_tag_of_a_wasm_image(image, module):
    assert module_of(image) == module
