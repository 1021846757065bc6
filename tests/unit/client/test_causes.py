"""Clients recognize a failure by its cause, whatever its message says."""

import ssl

import pytest

from kube32.client.api import ApiError
from kube32.client.transport import ConnectFailed, is_untrusted
from kube32.contract import text
from kube32.kubelet.node.lease import _cause_of


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ({"details": {"causes": [{"reason": "Other"}, {"reason": "NoListener"}]}}, True),
        ({"cause": "NoListener"}, True),
        ({"message": "NoListener"}, False),
        ({"details": {"causes": ["NoListener"]}}, False),
        ({"details": "NoListener"}, False),
    ],
)
def test_a_cause_is_in_a_status_or_in_the_refusal_of_a_kubelet(body, expected):
    assert ApiError.from_status(409, body).has_cause("NoListener") is expected


def test_a_node_explains_a_refusal_of_the_plaintext_listener():
    body = {"message": "reworded", "details": {"causes": [{"reason": "PlaintextRefused"}]}}
    assert _cause_of(ApiError.from_status(403, body)) == text.backup.revoked()


@pytest.mark.parametrize(("code", "expected"), [(20, True), (62, False), (64, False)])
def test_a_certificate_for_another_name_is_not_one_of_another_ca(code, expected):
    error = ConnectFailed("CERTIFICATE_VERIFY_FAILED")
    assert not is_untrusted(error)
    error.__cause__ = ssl.SSLCertVerificationError()
    error.__cause__.verify_code = code
    assert is_untrusted(error) is expected
