"""What a pod can choose for its TLS handshake, and learn about it. The peers are those of `_sockets`."""

import struct

from kube32.conformance import _peers, agent
from kube32.conformance._certificates import authority, server
from kube32.conformance.agent import Agent, Errors, Out
from kube32.conformance.broker import self_signed
from kube32.conformance.scenarios._socket_errors import _NAME, _needs_tls
from kube32.conformance.scenarios._sockets import (
    _ACCEPT,
    _CLOSE,
    _CONNECT,
    _TLS,
    _VERIFY,
    _WRITABLE,
    _becomes,
    _client,
    _connected,
    _read,
    _with_peers,
)
from kube32.conformance.session import Session

_CIPHER, _FAILURE, _CERTIFICATES, _SUITES = 0x100, 0x200, 0x400, 0x800
_CBC, _CBC_NAME = b"\xc0\x23", b"TLS-ECDHE-ECDSA-WITH-AES-128-CBC-SHA256"
_END = b"\0\0"
_INVALID_RECORD, _FATAL_ALERT, _VERIFY_FAILED = -0x7200, -0x7780, -0x2700
_NAME_MISMATCH, _NOT_TRUSTED = 4, 8
_HANDSHAKE_FAILURE_ALERT = bytes.fromhex("15 0303 0002 02 28")
_REPORT_BYTES = 1024


async def _report(pod: Agent, kind: int, index: int = 0) -> bytes:
    """That of socket 1."""
    (returned,) = await pod.run((_ACCEPT, 1, index, kind, Out(_REPORT_BYTES)))
    pod.s.expect("the report is there", returned.result >= 0)
    return returned.buffers[0].ljust(returned.result, agent._FILL)


@_with_peers
async def session(s: Session) -> None:
    """The reported chain is the one that leads to the root, whatever else the server sends."""
    _needs_tls(s)
    pod, address = await _client(s, 1)
    issuer = authority("ca.example")
    served = server(_NAME, issuer)
    peer = await _peers.tcp(s, served.pair(authority("other.example")))
    own, root = served.der, issuer.der
    for roots, flags, chain in (
        (root, _VERIFY | _CERTIFICATES, [own, root]),
        (root, _CERTIFICATES, [own, root]),
        (b"", _CERTIFICATES, [own]),
        (root, _VERIFY, []),
    ):
        start = _TLS, 1, _NAME, _CBC + _END + roots, flags | _SUITES
        await pod.expect("start", ((_CONNECT, 1, address, peer.port, 0), 0), (start, 0))
        await _becomes(pod, 1, _WRITABLE)
        _, writer = await peer.accept()
        s.expect("the server's cipher", writer.get_extra_info("cipher")[0], "ECDHE-ECDSA-AES128-SHA256")
        cipher = _CBC_NAME + b" TLSv1.2"
        s.expect("the cipher", await _report(pod, _CIPHER), cipher)
        found = [await _report(pod, _CERTIFICATES, depth) for depth in range(len(chain) + 1)]
        s.expect(f"the chain has these {len(chain)} certificates", found == [*chain, b""])
        await pod.expect(
            "the other reports",
            ((_ACCEPT, 1, 0, _CIPHER, Out(3)), len(cipher), b"TLS"),
            ((_ACCEPT, 1, -1, _CERTIFICATES, Out(3)), 0, b""),
            ((_ACCEPT, 1, 0, _FAILURE, Out(8)), 0, b""),
            ((_CLOSE, 1), 0),
            ((_ACCEPT, 1, 0, _CIPHER, Out(3)), Errors.CONNRESET),
        )


@_with_peers
async def suites(s: Session) -> None:
    _needs_tls(s)
    pod, _ = await _client(s, 1)
    offered: list[bytes] = []
    while suite := await _report(pod, _SUITES, len(offered)):
        offered.append(suite)
    s.expect("a suite of every node is listed", _CBC + _CBC_NAME in offered)
    await _connected(pod, 1, await _peers.tcp(s))
    await pod.expect(
        "invalid arguments",
        *(((_TLS, 1, "", data, _SUITES), Errors.INVAL) for data in (b"", _END, _CBC, _CBC + b"\0")),
        ((_ACCEPT, 1, 0, _CIPHER | _FAILURE, Out(8)), Errors.INVAL),
    )
    await pod.expect("a socket without TLS", ((_ACCEPT, 1, 0, _CIPHER, Out(8)), 0, b""))


@_with_peers
async def failures(s: Session) -> None:
    _needs_tls(s)
    pod, address = await _client(s, 1)

    async def fails(error: int, code: int, flags: int) -> None:
        await _becomes(pod, 1, error)
        s.expect("the cause", struct.unpack("<iI", await _report(pod, _FAILURE)), (code, flags))
        await pod.expect("no session", ((_ACCEPT, 1, 0, _CERTIFICATES, Out(8)), error), ((_CLOSE, 1), 0))

    issuer = authority("ca.example")
    peer = await _peers.tcp(s, server(_NAME, issuer).pair())
    for name, root, flags in (
        ("other.example", issuer.pem, _NAME_MISMATCH),
        ("an.other.example", issuer.pem, _NAME_MISMATCH),
        (_NAME, self_signed("other.example")[0], _NOT_TRUSTED),
    ):
        start = _TLS, 1, name, root, _VERIFY | _CERTIFICATES
        await pod.expect("start", ((_CONNECT, 1, address, peer.port, 0), 0), (start, 0))
        await fails(Errors.CERT, _VERIFY_FAILED, flags)
    plain = await _peers.tcp(s)
    for reply, code in (
        (b"HTTP/1.1 400 Bad Request\r\n\r\n", _INVALID_RECORD),
        (_HANDSHAKE_FAILURE_ALERT, _FATAL_ALERT),
    ):
        reader, writer = await _connected(pod, 1, plain)
        await pod.expect(
            "start", ((_TLS, 1, "", "", 0), 0), ((_ACCEPT, 1, 0, _FAILURE, Out(8)), Errors.AGAIN)
        )
        await _read(s, reader, 1)
        writer.write(reply)
        await fails(Errors.TLS, code, 0)
