"""The part of the kubelet API that `kubectl logs` needs. It admits only the API server's client certificate."""

import datetime
import ssl
import tempfile
from collections.abc import Collection
from pathlib import Path

from aiohttp import web
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.bridge.clusters import Clusters
from kube32.bridge.relay import relay
from kube32.client.api import ApiClient, ApiError
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.formats.text_files import TextError, read_text
from kube32.model.objects import key_of

_OPTIONS = ("follow", "limitBytes", "previous", "sinceSeconds", "sinceTime", "tailLines", "timestamps")
_PEM_BYTES = 1 << 20
# For exec and attach, the API server passes on only a Status.
_LOGS_ONLY = {
    "apiVersion": "v1",
    "kind": "Status",
    "status": "Failure",
    "reason": "BadRequest",
    "code": 400,
    "message": "a Kube32 site serves logs only: no exec, attach, port-forward or metrics",
}


async def tls_context(
    upstream: ApiClient, certificate: Path | None, client_ca: Path | None
) -> ssl.SSLContext:
    """Returns a server context that requires a client certificate. Raises UserError or ApiError."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.verify_mode = ssl.CERT_REQUIRED
    published = (
        {}
        if client_ca
        else await upstream.get("ConfigMap", "extension-apiserver-authentication", "kube-system")
    )
    try:
        ca = read_text(client_ca, _PEM_BYTES) if client_ca else published["data"]["client-ca-file"]
        context.load_verify_locations(cadata=ca.encode("ascii", "ignore").decode())
    except KeyError:
        raise UserError(
            "Kubernetes does not publish its client CA: pass the CA file with --client-ca", 1
        ) from None
    except (OSError, TextError, ValueError) as error:
        raise UserError(
            f"cannot load {client_ca or 'the client CA'} as a PEM certificate: {error}", 1
        ) from None
    with tempfile.TemporaryDirectory() as folder:  # ssl reads keys only from files
        pem = Path(folder) / "serving.pem"
        try:
            pem.write_bytes(read_text(certificate, _PEM_BYTES).encode() if certificate else _self_signed())
            context.load_cert_chain(pem, password="")
        except (OSError, TextError) as error:
            raise UserError(
                f"{certificate} must hold a PEM certificate and its unencrypted key: {error}", 1
            ) from None
    return context


def _self_signed() -> bytes:
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.UTC)
    name = x509.Name.from_rfc4514_string("CN=kube32-bridge")
    certificate = x509.CertificateBuilder(
        name, name, key.public_key(), x509.random_serial_number(), now, now + datetime.timedelta(days=3650)
    ).sign(key, hashes.SHA256())
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return private + certificate.public_bytes(pem)


class Logs:
    """The request handler. The same CA signs users and kubelets, so the common name must be among `callers`."""

    def __init__(self, clusters: Clusters, callers: Collection[str]) -> None:
        self._clusters = clusters
        self._callers = callers

    async def handle(self, request: web.BaseRequest) -> web.StreamResponse:
        """Serves /containerLogs/NAMESPACE/POD/CONTAINER."""
        subject = (request.get_extra_info("peercert") or {}).get("subject", ())
        caller = ",".join(value for part in subject for key, value in part if key == "commonName")
        if caller not in self._callers:
            raise web.HTTPForbidden(
                text=f'"{caller}" is not a known API server; if it is one, add it to the bridge\'s --apiserver-name'
            )
        parts = request.path.split("/")
        if request.method != "GET" or len(parts) != 5 or parts[1] != "containerLogs":
            return web.json_response(_LOGS_ONLY, status=400)
        copy = self._clusters.copy_of((parts[2], parts[3]))
        if copy is None:
            raise web.HTTPBadRequest(
                text=f'pod "{parts[3]}" does not exist in the Kube32 site; see kubectl describe pod'
            )
        query = {name: request.query[name] for name in _OPTIONS if name in request.query} | {
            "container": parts[4]
        }
        site, path = self._clusters.site, resource_of("Pod").object_path(*key_of(copy), "log")
        try:
            async with await site.raw("GET", path, query=query, timeout_s=None) as response:
                await site.check(response)
                return await relay(request, response)
        except ApiError as error:
            return web.Response(status=error.code, text=str(error))
        except OSError as error:
            raise web.HTTPBadGateway(text=f"the site's API server is not responding: {error}") from None
