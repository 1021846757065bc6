"""The password and the CA of kube32-cli mqtt connect, as editors and shells save them."""

import io

import pytest

from kube32.operations import mqtt

CERTIFICATE = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
encodings = pytest.mark.parametrize(
    ("mark", "encoding"),
    [("", "utf-8"), *(("\ufeff", name) for name in ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le"))],
)


@encodings
@pytest.mark.parametrize("rest", ["", "\n", "\r\nanother line\r\n"])
def test_the_password_is_the_first_line(monkeypatch, mark, encoding, rest):
    password = " K\xfcche\u010a "
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO((mark + password + rest).encode(encoding))))
    assert mqtt._password("user", from_stdin=True) == password


@encodings
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_the_ca_is_read(tmp_path, mark, encoding, line_end):
    file = tmp_path / "ca.pem"
    file.write_bytes(f"{mark}Z\xfcrich\n{CERTIFICATE}".replace("\n", line_end).encode(encoding))
    assert mqtt._read_ca(file) == CERTIFICATE
