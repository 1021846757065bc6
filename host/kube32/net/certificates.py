"""Root certificates for servers outside the cluster, read as the firmware reads them (net/server_check.cpp).

The package cryptography cannot serve here: it rejects the serial number 0, which several public roots have.
"""

import base64
import binascii
import re
from dataclasses import dataclass
from functools import cache

import certifi

from kube32.contract.data import load

_BEGIN = b"-----BEGIN CERTIFICATE-----"
_END = b"-----END CERTIFICATE-----"
_SEQUENCE, _VERSION, _EXTENSIONS = 0x30, 0xA0, 0xA3
_TRUE = bytes.fromhex("0101ff")
# The AlgorithmIdentifiers of RSA, P-256 and P-384.
_BOARD_KEYS = (
    bytes.fromhex("300d 06092a864886f70d010101 0500"),
    bytes.fromhex("3013 06072a8648ce3d0201 06082a8648ce3d030107"),
    bytes.fromhex("3010 06072a8648ce3d0201 06052b81040022"),
)
_KEY_USAGE, _NAMES, _BASIC_CONSTRAINTS, _NAME_CONSTRAINTS, _POLICIES, _EXTENDED_USAGE = (
    bytes.fromhex(f"0603551d{number}") for number in ("0f", "11", "13", "1e", "20", "25")
)
_BOARD_EXTENSIONS = (_KEY_USAGE, _NAMES, _BASIC_CONSTRAINTS, _POLICIES, _EXTENDED_USAGE)
_ANY_POLICY = bytes.fromhex("0604551d2000")
_SERVER_AUTH = bytes.fromhex("06082b06010505070301")
_DIGITAL_SIGNATURE = 0x80


@dataclass(frozen=True, slots=True)
class Certificate:
    """Some fields of an X.509 certificate, each in DER."""

    issuer: bytes
    validity: bytes
    subject: bytes
    public_key: bytes
    extensions: tuple[bytes, ...]

    @classmethod
    def read(cls, der: bytes) -> "Certificate":
        """Raises ValueError."""
        body, _, _ = members(der)
        fields = [field for field in members(body) if field[0] != _VERSION]
        _, _, issuer, validity, subject, public_key, *optional = fields
        lists = [each for field in optional if field[0] == _EXTENSIONS for each in members(field)]
        return cls(
            issuer, validity, subject, public_key, tuple(one for each in lists for one in members(each))
        )

    @property
    def has_board_key(self) -> bool:
        return self.public_key[_header_bytes(self.public_key) :].startswith(_BOARD_KEYS)

    @property
    def suits_board(self) -> bool:
        """Whether a chip's mbedTLS can parse it."""
        critical = [parts[0] for parts in map(members, self.extensions) if _TRUE in parts]
        if _POLICIES in critical:
            policies = members(self._extension(_POLICIES))
            if any(members(policy)[:1] != [_ANY_POLICY] for policy in policies):
                return False
        return self.has_board_key and all(name in _BOARD_EXTENSIONS for name in critical)

    @property
    def has_name_constraints(self) -> bool:
        return bool(self._extension(_NAME_CONSTRAINTS))

    @property
    def may_issue(self) -> bool:
        """Whether it has the CA flag. A root of version 1 has no extensions, and needs no flag."""
        constraints = self._extension(_BASIC_CONSTRAINTS)
        return _TRUE in members(constraints) if constraints else not self.extensions

    @property
    def may_serve_tls(self) -> bool:
        usages = self._extension(_EXTENDED_USAGE)
        return not usages or _SERVER_AUTH in members(usages)

    @property
    def may_sign_handshakes(self) -> bool:
        bits = self._extension(_KEY_USAGE)
        return not bits or any(first & _DIGITAL_SIGNATURE for first in bits[3:4])

    def _extension(self, name: bytes) -> bytes:
        """Returns the value of an extension in DER, or b"" if the certificate lacks it."""
        for parts in map(members, self.extensions):
            if parts[:1] == [name]:
                return parts[-1][_header_bytes(parts[-1]) :]
        return b""


def members(der: bytes) -> list[bytes]:
    """The values inside a constructed value. Raises ValueError."""
    rest = der[_header_bytes(der) :]
    found = []
    while rest:
        found.append(_first_value(rest))
        rest = rest[len(found[-1]) :]
    return found


def _header_bytes(der: bytes) -> int:
    if len(der) < 2:
        raise ValueError("a DER value is cut short")
    return 2 + (der[1] - 0x80 if der[1] >= 0x80 else 0)


def _first_value(der: bytes) -> bytes:
    start = _header_bytes(der)
    end = start + (der[1] if der[1] < 0x80 else int.from_bytes(der[2:start], "big"))
    if end > len(der):
        raise ValueError("a DER value is cut short")
    return der[:end]


def split(roots: bytes) -> list[bytes]:
    """Each certificate of a PEM text or of joined DER, in DER. A damaged one is empty."""
    if _BEGIN in roots:
        return [_decoded(block) for block in roots.split(_BEGIN)[1:]]
    found: list[bytes] = []
    while roots and roots[0] == _SEQUENCE:
        try:
            found.append(_first_value(roots))
        except ValueError:
            return [*found, b""]
        roots = roots[len(found[-1]) :]
    return found


def _decoded(block: bytes) -> bytes:
    digits, end, _ = block.partition(_END)
    try:
        return base64.b64decode(b"".join(digits.split()), validate=True) if end else b""
    except binascii.Error:
        return b""


@cache
def public_roots() -> dict[str, bytes]:
    """The roots of public_roots.yaml that certifi has, in DER, by their labels."""
    wanted = {label for labels in load("public_roots.yaml").values() for label in labels}
    entries = re.findall(r'^# Label: "(.*?)"(.*?-----END CERTIFICATE-----)', certifi.contents(), re.M | re.S)
    return {label: split(entry.encode())[0] for label, entry in entries if label in wanted}
