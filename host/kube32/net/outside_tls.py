"""The simulator's TLS client for servers outside the cluster.

A simulated board gives the firmware's verdict (net/server_check.cpp). Any other node also trusts the system's
roots, enforces name constraints, and takes every key and TLS version that OpenSSL takes.
"""

import ssl
from collections.abc import Callable
from contextlib import suppress
from enum import IntFlag
from ipaddress import ip_address
from typing import Any, cast

from kube32.contract import Limits, text
from kube32.net.certificates import Certificate, public_roots, split

_BOARD_SUITES = "ECDHE+AES:!AESCCM:@SECLEVEL=2"


class Fault(IntFlag):
    """The verification flags of mbedTLS, which a pod can read."""

    EXPIRED = 0x1
    OTHER_NAME = 0x4
    NOT_TRUSTED = 0x8
    OTHER = 0x100
    FUTURE = 0x200
    KEY_USAGE = 0x800
    PURPOSE = 0x1000
    BAD_HASH = 0x4000
    BAD_KEY = 0x10000


# By OpenSSL's X509_V_ERR_*. It stops at the first fault, whereas mbedTLS sets a flag for each.
_FAULTS = {
    9: Fault.FUTURE,
    10: Fault.EXPIRED,
    26: Fault.PURPOSE,
    68: Fault.BAD_HASH,
    **dict.fromkeys((66, 67), Fault.BAD_KEY),
    **dict.fromkeys((2, 7, 18, 19, 20, 21, 24, 25, 32, 79), Fault.NOT_TRUSTED),
}
_NAME_CONSTRAINT_ERRORS = (47, 48, 49, 51, 52, 53)


class Refusal(ssl.SSLCertVerificationError):
    """The server's certificate is not trusted. The text names the cause and the remedy."""

    fault: Fault


class NoUsableRoot(ValueError):
    pass


def is_board(limits: Limits) -> bool:
    """Whether a simulated node with these limits stands in for a board."""
    return limits.board is not None


class _CheckedObject(ssl.SSLObject):
    def do_handshake(self) -> None:
        cast(OutsideContext, self.context).check(self, super().do_handshake)


class _CheckedSocket(ssl.SSLSocket):
    def do_handshake(self, block: bool = False) -> None:
        cast(OutsideContext, self.context).check(self, super().do_handshake)


class OutsideContext(ssl.SSLContext):
    """Its handshakes raise Refusal. `client_context` makes one."""

    sslobject_class = _CheckedObject
    sslsocket_class = _CheckedSocket
    is_board = False
    uses_public_roots = False
    has_skipped_roots = False
    remedy = ""
    roots: frozenset[bytes] = frozenset()

    def add_root(self, der: bytes) -> bool:
        """Returns whether it is usable."""
        with suppress(ValueError, ssl.SSLError):
            if Certificate.read(der).suits_board or not self.is_board:
                self.load_verify_locations(cadata=der)
                self.roots |= {der}
                return True
        self.has_skipped_roots = True
        return False

    def check(self, session: ssl.SSLObject | ssl.SSLSocket, handshake: Callable[[], None]) -> None:
        """Continues the handshake, and adds the firmware's checks before any data can pass."""
        fault, cause = Fault(0), ""
        try:
            handshake()
        except ssl.SSLCertVerificationError as error:
            fault = _FAULTS.get(error.verify_code, Fault.OTHER)
            if error.verify_code in _NAME_CONSTRAINT_ERRORS:
                cause = text.tls.unenforced() if self.is_board else text.tls.constrained()
        verifies = self.verify_mode != ssl.CERT_NONE
        sent = [*map(Certificate.read, session.get_unverified_chain())] if self.is_board else []
        if not all(certificate.suits_board for certificate in sent):
            if not (verifies and sent[0].has_board_key):
                raise _handshake_failure()
            has_board_keys = all(certificate.has_board_key for certificate in sent)
            fault, cause = (Fault.OTHER, text.tls.unenforced()) if has_board_keys else (Fault.BAD_KEY, "")
        if verifies and self.is_board and not fault:
            fault = self._fault_on_board(session.get_verified_chain())
            cause = text.tls.unenforced() if fault == Fault.OTHER else ""
        if verifies and not fault:
            fault = self._fault_of_name(session)
        if fault:
            cause = cause or self._cause(fault, session.server_hostname)
            refusal = Refusal(1, text.tls.refused(cause=cause))
            refusal.fault = fault
            raise refusal

    def chain_of(self, session: ssl.SSLObject) -> list[bytes]:
        """The chain that OpenSSL has built, without a public root, of which a board keeps only the name and key."""
        omitted = public_roots().values() if self.is_board and self.uses_public_roots else ()
        return [der for der in session.get_verified_chain() if der not in omitted]

    def _fault_on_board(self, verified: list[bytes]) -> Fault:
        """Returns why the firmware refuses a chain that OpenSSL has accepted, or no fault."""
        own, *issuers = chain = [*map(Certificate.read, verified)]
        # mbedTLS takes a server's certificate as a root only if it is self-signed.
        has_root = verified[-1] in self.roots and (bool(issuers) or own.issuer == own.subject)
        if not has_root or not all(issuer.may_issue for issuer in issuers):
            return Fault.NOT_TRUSTED
        if any(certificate.has_name_constraints for certificate in chain):
            return Fault.OTHER
        if not all(certificate.may_serve_tls for certificate in chain):
            return Fault.PURPOSE
        return Fault(0) if own.may_sign_handshakes else Fault.KEY_USAGE

    def _fault_of_name(self, session: ssl.SSLObject | ssl.SSLSocket) -> Fault:
        own: dict[str, Any] = session.getpeercert() or {}
        names = self._names_in(own)
        return Fault.OTHER_NAME if names.isdisjoint(_names_for(session.server_hostname or "")) else Fault(0)

    def _names_in(self, certificate: dict[str, Any]) -> set[str]:
        """The common name counts only without alternative names, or for OpenSSL without DNS names among them."""
        alternatives = certificate.get("subjectAltName", ())
        names = [value for kind, value in alternatives if kind in ("DNS", "IP Address")]
        if not any(self.is_board or kind == "DNS" for kind, _ in alternatives):
            subject = [field for part in certificate.get("subject", ()) for field in part]
            names += [value for kind, value in subject if kind == "commonName"]
        return {_address(name) or name.lower() for name in names if name.isascii()}

    def _cause(self, fault: Fault, host: str | None) -> str:
        match fault:
            case Fault.NOT_TRUSTED:
                unknown = text.tls.unknown_root(remedy=self.remedy)
                return text.tls.skipped_roots(cause=unknown) if self.has_skipped_roots else unknown
            case Fault.BAD_KEY | Fault.BAD_HASH:
                return text.tls.unsupported()
            case Fault.EXPIRED:
                return text.tls.expired()
            case Fault.FUTURE:
                return text.tls.premature()
            case Fault.OTHER_NAME:
                return text.tls.other_name(host=host)
        return text.tls.invalid()


def client_context(
    roots: bytes = b"",
    *,
    is_board: bool,
    uses_public_roots: bool = False,
    remedy: str = "",
    verifies: bool = True,
) -> OutsideContext:
    """`roots` is PEM or joined DER, and `remedy` is for an unknown root. It may read files. Raises NoUsableRoot."""
    context = OutsideContext(ssl.PROTOCOL_TLS_CLIENT)
    context.is_board = is_board
    context.uses_public_roots = uses_public_roots
    context.remedy = remedy
    context.check_hostname = False  # `check` does it, because only mbedTLS lets *.lan stand for broker.lan
    context.verify_mode = ssl.CERT_REQUIRED if verifies else ssl.CERT_NONE
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # an intermediate CA may serve as a root
    if is_board:
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(_BOARD_SUITES)
    usable = [der for der in split(roots) if context.add_root(der)]
    if uses_public_roots:
        context.load_verify_locations(cadata=b"".join(public_roots().values()))
        context.roots |= {*public_roots().values()}
        if not is_board:
            context.load_default_certs()
    elif roots and not usable:
        raise NoUsableRoot(text.tls.no_usable_root())
    return context


def _handshake_failure() -> ssl.SSLError:
    """What a server tells a board, which does not offer the curve of its key."""
    error = ssl.SSLError(1, text.egress.no_tls())
    error.reason = "SSLV3_ALERT_HANDSHAKE_FAILURE"
    return error


def _address(name: str) -> str:
    """The canonical form of an IP address, or "" for another name."""
    with suppress(ValueError):
        return str(ip_address(name))
    return ""


def _names_for(host: str) -> set[str]:
    """The names in a certificate that stand for a host."""
    if address := _address(host):
        return {address}
    _, dot, domain = host.lower().partition(".")
    return {host.lower(), f"*.{domain}" if dot and domain else ""} - {""}
