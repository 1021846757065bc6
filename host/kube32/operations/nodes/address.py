"""Follows a control plane board to its new address."""

import ipaddress
import socket
import ssl
from contextlib import suppress
from urllib.parse import urlsplit

from kube32.client import mdns
from kube32.client.cluster import Target
from kube32.client.kubeconfig import cluster_entry, load_kubeconfig
from kube32.client.kubeconfig_file import set_server
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.model.names import is_dns_subdomain
from kube32.net.hosts import https_url

_HANDSHAKE_S = 30


def follow(target: Target, name: str) -> str:
    """Updates the kubeconfig, and returns a sentence with the result. Raises UserError."""
    access = load_kubeconfig(target.kubeconfig, context=target.context or None)
    tls = access.ssl_context
    if tls is None or tls.verify_mode != ssl.CERT_REQUIRED:
        raise UserError(
            f"context {access.context} does not verify the server's certificate, so no new address can be trusted; "
            "use a context with an https server and without insecure-skip-tls-verify"
        )
    file, cluster = cluster_entry(target.kubeconfig, access.context)
    port, failures = urlsplit(access.server).port or 443, []
    for address in _candidates(name or cluster.removeprefix("kube32-")):
        server = https_url(address, port)
        try:
            with socket.create_connection((address, port), _HANDSHAKE_S) as connection:
                tls.wrap_socket(connection, server_hostname=NAMES.api_server_name).close()
        except ssl.SSLCertVerificationError:
            failures.append(
                f"{server} is not the control plane of {access.context}: its certificate failed verification"
            )
        except OSError as error:
            failures.append(f"cannot connect to {server}: {error.strerror or error}")
        else:
            if server == access.server:
                return f"{access.context} is still at {server}."
            set_server(file, cluster, server)
            return f"{access.context} is now at {server}; updated {file}."
    raise UserError("; ".join(failures), 1)


def _candidates(name: str) -> list[str]:
    with suppress(ValueError):
        return [str(ipaddress.IPv4Address(name))]
    if not is_dns_subdomain(name):
        raise UserError(f'"{name}" is neither a node name nor an IPv4 address')
    host = mdns.host_of(name.removesuffix(".local"))
    try:
        found = mdns.look_up(host)
    except OSError as error:
        raise UserError(f"cannot look up {host}: {error.strerror or error}") from None
    if not found:
        raise UserError(
            f"{host} does not respond to mDNS. If the network blocks multicast, give the board's address, "
            "or connect it by USB and run kube32-build kubeconfig",
            1,
        )
    return found
