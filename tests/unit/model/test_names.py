"""The DNS rules of names."""

import pytest

from kube32.model.names import is_dns_label, is_dns_subdomain


@pytest.mark.parametrize("name", ["a", "7", "web-1", "a--b", "x" * 63])
def test_a_label_has_small_letters_digits_and_inner_hyphens(name: str) -> None:
    assert is_dns_label(name) and is_dns_subdomain(name)


@pytest.mark.parametrize("name", ["", "-a", "a-", "A", "a_b", "a b", "a\n", "é", "٣", "x" * 64])
def test_no_other_name_is_a_label(name: str) -> None:
    assert not is_dns_label(name)


def test_a_subdomain_is_labels_with_dots_between_them() -> None:
    assert is_dns_subdomain("node-1.lab.example") and not is_dns_label("node-1.lab.example")
    assert not any(is_dns_subdomain(name) for name in ("", ".", "a..b", ".a", "a.", "a.-b"))


def test_a_subdomain_has_253_characters_or_as_many_as_the_caller_allows() -> None:
    name = ".".join(["x" * 62] * 4)
    assert is_dns_subdomain(name) and not is_dns_subdomain(f"{name}.yz")
    assert not is_dns_subdomain(name, most=63)
