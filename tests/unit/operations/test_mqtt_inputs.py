"""The password and the CA of kube32-cli mqtt connect, as editors and shells save them."""

import io

import pytest

from kube32.console.errors import UserError
from kube32.operations import mqtt

CERTIFICATE = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
encodings = pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])


@encodings
@pytest.mark.parametrize("rest", ["", "\n", "\r\nanother line\r\n"])
def test_the_password_is_the_first_line(monkeypatch, encoding, rest):
    password = " K\xfcche\u010a "
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO((password + rest).encode(encoding))))
    assert mqtt._password("user", from_stdin=True) == password


@encodings
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_the_ca_is_read(tmp_path, encoding, line_end):
    file = tmp_path / "ca.pem"
    file.write_bytes(f"Z\xfcrich\n{CERTIFICATE}".replace("\n", line_end).encode(encoding))
    assert mqtt._read_ca(file) == CERTIFICATE


def test_utf_16_is_refused(monkeypatch, tmp_path):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO("secret".encode("utf-16"))))
    with pytest.raises(UserError, match="the password is not UTF-8"):
        mqtt._password("user", from_stdin=True)
    (tmp_path / "ca.pem").write_text(CERTIFICATE, "utf-16")
    with pytest.raises(UserError, match=r"ca\.pem:1: invalid UTF-8; save the file as UTF-8"):
        mqtt._read_ca(tmp_path / "ca.pem")
