"""MicroPython's tests of files, sockets, `select` and TLS, from the pinned archive, and which of them apply.

A test of multi_net has two instances, a server (0) and a client (1). It is one case for each role of the pod.
"""

import re
from dataclasses import dataclass
from functools import cache

from kube32.python.builder import source

_PREFIXES = (
    *("io/", "multi_net/", "net_hosted/", "net_inet/"),
    *(f"extmod/{module}_" for module in ("select", "socket", "ssl", "tls")),
)
_TLS_SERVER = re.compile(r"multi_net/(asyncio_tls|ssl|tls).*:0")
NOT_APPLYING = {
    "it is for a computer, with its descriptors, signals or SO_LINGER": (
        *("io/argv", "io/file_stdio", "io/file_stdio2", "extmod/select_poll_eintr", "extmod/select_poll_fd"),
        *("multi_net/asyncio_tcp_client_rst:1", "multi_net/tcp_client_rst:1"),
    ),
    "it needs unittest, which the archive lacks": ("extmod/ssl_noleak", "net_hosted/connect_nonblock_xfer"),
    "it needs a public name server": ("net_inet/getaddrinfo",),
}
_CLIENTS_ONLY = "a pod's TLS is for TCP clients"
_NO_CERTIFICATE = "a pod's TLS has no certificate of its own"
# By reason. Each case has a text that the pod prints instead of the expected output.
DIFFERING = {
    "the node does TLS only as the client of a TCP socket, and without a certificate": {
        "extmod/ssl_basic": _CLIENTS_ONLY,
        "extmod/ssl_ioctl": _CLIENTS_ONLY,
        "extmod/ssl_poll": _CLIENTS_ONLY,
        "extmod/ssl_keycert": _NO_CERTIFICATE,
        "extmod/ssl_keycert_pkcs8": _NO_CERTIFICATE,
        "extmod/tls_dtls": "SKIP",
        "multi_net/tls_dtls_server_client:1": "no attribute 'PROTOCOL_DTLS_CLIENT'",
    },
    "it expects cipher suites with RSA key exchange, which neither a chip nor the simulator has": {
        "extmod/tls_sslcontext_ciphers": "isn't a tuple or list(-24192, 'MBEDTLS_ERR_SSL_BAD_CONFIG')",
    },
    "TLS verifies by default, and for the name of the connected host unless it gets another": {
        "extmod/ssl_sslcontext_verify_mode": "FalseTrue",
        "multi_net/sslcontext_check_hostname_error:1": "does not match with the expected CN",
    },
    "a socket is written in Python, and allocates": {"net_inet/tls_num_errors": "heap is locked"},
    "it expects the poll events of Linux after a reset; the ESP32 port gives only the requested ones": {
        "multi_net/tcp_client_rst:0": "ECONNRESET",
    },
}
# Of the differing ones. Linux's Mbed TLS has more suites than a chip's.
AGREEING_ON_K32NODE = ("extmod/tls_sslcontext_ciphers",)


@dataclass(frozen=True)
class Case:
    test: str
    instance: int | None = None

    def __str__(self):
        return self.test if self.instance is None else f"{self.test}:{self.instance}"

    @property
    def source(self):
        return files()[f"{self.test}.py"].decode()

    @property
    def data_files(self):
        """Those of its folder that it names, by their paths from there."""
        folder = self.test.partition("/")[0] + "/"
        found = {path.removeprefix(folder): data for path, data in files().items() if path.startswith(folder)}
        return {name: data for name, data in found.items() if f'"{name}"' in self.source}

    @property
    def stored_output(self):
        """None if CPython's output is the reference."""
        if (output := files().get(f"{self.test}.py.exp")) is None:
            return None
        if self.instance is None:
            return output.decode()
        return re.split(r"--- instance\d ---\n", output.decode())[1 + self.instance]


@cache
def files():
    found = source.files_of(source.archive(), [f"tests/{each}" for each in _PREFIXES])
    return {path.removeprefix("tests/"): data for path, data in found.items()}


def candidates():
    tests = [path.removesuffix(".py") for path in sorted(files()) if path.endswith(".py")]
    return [Case(test, role) for test in tests for role in ((0, 1) if "multi_net" in test else (None,))]


def applying():
    """All but those in NOT_APPLYING, and the servers of the TLS tests, because a pod is only a client."""
    left_out = {name for names in NOT_APPLYING.values() for name in names}
    return [case for case in candidates() if str(case) not in left_out and not _TLS_SERVER.match(str(case))]
