"""The version window."""

import pytest

from kube32.model.releases import is_behind, is_outside_window, server_version


@pytest.mark.parametrize(
    ("older", "newer", "is_outside"),
    [
        ("0.9.0", "0.9.0", False),
        ("v0.8.0", "0.9.7", False),
        ("0.9.0", "v0.10.0-rc1", False),
        ("v0.7.9", "v0.9.0", True),
        ("0.8.0", "0.10.0", True),
        ("0.9.0", "1.0.0", True),
        ("v1.33.0+kube32.0.8.0", "0.9.0", False),
        ("v1.33.0+kube32.0.7.0", "0.9.0", True),
        ("", "0.9.0", False),
        ("v1", "0.9.0", False),
    ],
)
def test_the_window_is_one_minor_release_in_either_direction(older, newer, is_outside):
    assert is_outside_window(older, newer) is is_outside
    assert is_outside_window(newer, older) is is_outside
    assert is_behind(older, newer) is is_outside
    assert not is_behind(newer, older)


def test_another_kubernetes_has_no_kube32_version():
    assert server_version("v1.33.0+kube32.0.8.0") == "0.8.0"
    assert server_version("v1.33.0+k3s1") == ""
