"""URLs on their way to pods."""

import pytest

from kube32.net.urls import exact_url, path_fault


@pytest.mark.parametrize("target", ["/x?", "/x", "/x?a=%20&b", "//a//", "/a%2Fb", "/?/?", "/"])
def test_a_target_is_sent_as_it_is_written(target: str) -> None:
    for base, before in (("https://[::1]:6443", ""), ("https://rancher.example/k8s/c", "/k8s/c")):
        assert exact_url(base, target).raw_path_qs == before + target


@pytest.mark.parametrize(
    "path", ["/..", "/a/./b", "/%2E%2e/b", "/a%2f..%2fb", "/a\\..\\b", "/a%00", "/\0", "/%c3"]
)
def test_a_path_that_leads_elsewhere_is_refused(path: str) -> None:
    assert path_fault(path)


@pytest.mark.parametrize("path", ["/", "/..a/.b/...", "/a%2Fb", "/%c3%a4", "/a b"])
def test_any_other_path_is_taken(path: str) -> None:
    assert path_fault(path) == ""
