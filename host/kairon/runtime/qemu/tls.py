"""Checks the node's certificates before a live migration needs them. QEMU's own check is off: see `credentials`."""

import asyncio
import functools
import json
import ssl
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.x509.oid import NameOID

from kairon.kinds import files
from kairon.runtime.errors import NotOffered, RuntimeFault
from kairon.runtime.qemu.command import credentials
from kairon.runtime.qemu.host import PROGRAM, Certificates


def describe(certificates: Certificates) -> dict[str, Any]:
    """For the capabilities: the certificate's name and the trusted authorities, or the `problem` with them."""
    try:
        content = certificates.authority.read_bytes(), certificates.certificate.read_bytes()
        authorities, (own, *_) = map(x509.load_pem_x509_certificates, content)
        _shake_hands(certificates)
        _load_in_qemu(certificates, content)
    except ssl.SSLError as error:
        return {"problem": getattr(error, "verify_message", "") or _plain(error)}
    except (OSError, ValueError, RuntimeFault, subprocess.TimeoutExpired) as error:
        return {"problem": files.why(error)}
    names = own.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    return {
        "name": str(names[0].value) if names else "",
        "authorities": sorted(one.fingerprint(hashes.SHA256()).hex()[:16] for one in authorities),
    }


async def check(certificates: Certificates, end: str) -> None:
    """Raises NotOffered if this end of a migration cannot use its certificates."""
    if problem := (await asyncio.to_thread(describe, certificates)).get("problem"):
        raise NotOffered(f"the {end}'s migration certificates are unusable: {problem}; see kaironctl doctor")


def _plain(error: ssl.SSLError) -> str:
    return (
        "the key does not belong to the certificate" if error.reason == "KEY_VALUES_MISMATCH" else str(error)
    )


def _shake_hands(certificates: Certificates) -> None:
    """Connects the node to itself in memory, which verifies the chain, the dates, the key and both purposes."""
    ends, pipes = [], [ssl.MemoryBIO(), ssl.MemoryBIO()]
    for protocol in (ssl.PROTOCOL_TLS_CLIENT, ssl.PROTOCOL_TLS_SERVER):
        context = ssl.SSLContext(protocol)
        context.check_hostname, context.verify_mode = False, ssl.CERT_REQUIRED
        context.load_verify_locations(certificates.authority)
        context.load_cert_chain(certificates.certificate, certificates.key, password="")
        ends.append(context.wrap_bio(pipes[0], pipes[1], server_side=protocol == ssl.PROTOCOL_TLS_SERVER))
        pipes.reverse()
    for end in ends * 3:
        with suppress(ssl.SSLWantReadError):
            end.do_handshake()


@functools.lru_cache(maxsize=1)
def _load_in_qemu(certificates: Certificates, _content: tuple[bytes, bytes]) -> None:
    """Raises RuntimeFault if this QEMU cannot use them, as when it was built without TLS."""
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        loaded = json.dumps(credentials(certificates.lay_out(Path(folder)), "server"))
        command = [PROGRAM, "-nodefaults", "-no-user-config", "-display", "none", "-M", "none"]
        done = subprocess.run(
            [*command, "-object", loaded, "-monitor", "stdio"],
            input="quit\n",
            capture_output=True,
            text=True,
            check=False,
            timeout=60,
        )
    if done.returncode:
        raise RuntimeFault(f"QEMU cannot load them: {done.stderr.strip().replace(folder, '')}")
