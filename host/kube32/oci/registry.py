"""Pulls and publishes Wasm OCI artifacts with ORAS. Every call blocks; downloads are bounded and verified."""

import functools
import hashlib
import json
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http import HTTPStatus
from http.cookiejar import DefaultCookiePolicy
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from oras.auth.utils import get_basic_auth, parse_auth_header
from oras.container import Container
from oras.provider import Registry
from requests.adapters import HTTPAdapter

import requests
from kube32.model.objects import Obj
from kube32.oci import manifests
from kube32.oci.credentials import Login
from kube32.oci.docker_config import docker_login
from kube32.oci.reference import OciError, Reference

CONFIG_TYPE = "application/vnd.wasm.config.v0+json"
LAYER_TYPE = manifests.LAYER_TYPE
MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"
# A registry answers 404 for a type that is not accepted, which would hide that the image is a container image.
_ACCEPTED = (
    MANIFEST_TYPE,
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
)
_MANIFEST_BYTES = 256 * 1024
_INDEX_DEPTH = 4
# Fixed, so that the same module always has the same digest. Some clients require the field.
_CREATED = "1970-01-01T00:00:00Z"
_IDLE_S = 20
_DOWNLOAD_S = 300


@dataclass(frozen=True, slots=True)
class Layer:
    """The module of an artifact."""

    sha256: str
    size: int


class _Adapter(HTTPAdapter):
    """ORAS sets no timeouts."""

    def send(self, request: requests.PreparedRequest, *args: Any, **options: Any) -> requests.Response:
        return super().send(request, *args, **{**options, "timeout": _IDLE_S})


class _Session(requests.Session):
    """Never reads ~/.netrc, because a pod's image decides which hosts are contacted."""

    def __init__(self) -> None:
        super().__init__()
        self.auth = lambda request: request
        self.cookies.set_policy(DefaultCookiePolicy(allowed_domains=[]))  # Harbor takes cookies for a browser
        for scheme in ("http://", "https://"):
            self.mount(scheme, _Adapter())

    def rebuild_auth(self, prepared_request: requests.PreparedRequest, response: requests.Response) -> None:
        if not self.is_same_host(response.url, prepared_request.url or ""):
            prepared_request.headers.pop("Authorization", None)

    def is_same_host(self, trusted: str, url: str) -> bool:
        """Whether `url` may receive the credentials of `trusted`."""
        return not self.should_strip_auth(trusted, url)


class _Client(Registry):  # type: ignore[misc]
    """A client for one repository. Unlike its base, it takes either authentication scheme and does not retry."""

    def __init__(self, reference: Reference, login: Callable[[], Login | None]) -> None:
        super().__init__()
        self.container = Container(f"registry.invalid/{reference.repository}:{reference.tag}")
        self.container.registry, self.container.digest = reference.registry, reference.digest
        self.session = self.auth.session = _Session()
        # Not called before a challenge, because a credential helper may be slow, interactive or broken.
        self._login = functools.cache(login)

    def do_request(
        self, url: str, method: str = "GET", headers: dict[str, str] | None = None, **options: Any
    ) -> requests.Response:
        headers = {**(headers or {}), **(self.auth.get_auth_header() if self._is_registry(url) else {})}
        response: requests.Response = self.session.request(method, url, headers=headers, **options)
        if response.status_code == HTTPStatus.UNAUTHORIZED and self._authenticate(response, headers):
            response.close()
            response = self.session.request(method, url, headers=headers, **options)
        if not response.ok and method != "HEAD":
            response.close()
            if response.status_code == HTTPStatus.NOT_FOUND and "/manifests/" in url:
                raise OciError(f"the repository has no manifest {url.rpartition('/')[2]}")
            host = (
                self.container.registry if self._is_registry(response.url) else urlsplit(response.url).netloc
            )
            raise OciError(f"{host} returned HTTP {response.status_code} {response.reason[:80]}")
        return response

    def _is_registry(self, url: str) -> bool:
        """Redirects and uploads may lead to other hosts, which get no credentials."""
        return self.session.is_same_host(f"{self.prefix}://{self.container.registry}", url)

    def _authenticate(self, challenge: requests.Response, headers: dict[str, str]) -> bool:
        if not all(self._is_registry(step.url) for step in (*challenge.history, challenge)):
            return False
        login, scheme = self._login(), challenge.headers.get("WWW-Authenticate", "")
        if not scheme.lower().startswith("bearer "):
            if login is not None:
                headers["Authorization"] = f"Basic {get_basic_auth(login.user, login.password)}"
            return login is not None
        if login is not None and (login.bearer_token or login.identity_token):
            self.auth.set_token_auth(login.bearer_token or self._exchange(scheme, login.identity_token))
        else:
            if login is not None:
                self.auth.set_basic_auth(login.user, login.password)
            self.auth.authenticate_request(challenge, {}, refresh=True)
        headers |= self.auth.get_auth_header()
        return bool(self.auth.token)

    def _exchange(self, challenge: str, identity_token: str) -> str:
        """Returns the access token for an OAuth refresh token, "" if it is refused. ORAS lacks this flow."""
        asked = parse_auth_header(challenge)
        form = {
            "grant_type": "refresh_token",
            "refresh_token": identity_token,
            "client_id": "kube32",
            "service": asked.service,
            "scope": asked.scope,
        }
        response = self.session.post(asked.realm, data=form, allow_redirects=False)
        return str(response.json()["access_token"]) if response.status_code == HTTPStatus.OK else ""


@contextmanager
def _connected(reference: Reference, login: Callable[[], Login | None]) -> Iterator[_Client]:
    client = _Client(reference, login)
    try:
        if reference.is_loopback and not _has_tls(client.session, reference.registry):
            client.prefix = "http"
        yield client
    except requests.RequestException as error:
        raise OciError(f"cannot reach {reference.registry}: {_root_cause(error)}") from None
    except (ArithmeticError, AttributeError, LookupError, RecursionError, TypeError, ValueError) as error:
        raise OciError(f"{reference.registry} sent a malformed response ({type(error).__name__})") from None
    finally:
        client.session.close()


def _has_tls(session: requests.Session, registry: str) -> bool:
    try:
        session.head(f"https://{registry}/v2/")
    except requests.exceptions.SSLError as error:
        return "CERTIFICATE" in str(error).upper()
    return True


def _root_cause(error: BaseException) -> str:
    while (cause := error.__cause__ or error.__context__) is not None:
        error = cause
    return getattr(error, "strerror", None) or type(error).__name__


def _digest(data: bytes) -> str:
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


def _read(response: requests.Response, what: str, limit: int, expected: str) -> bytes:
    data, deadline = bytearray(), time.monotonic() + _DOWNLOAD_S
    with response:
        for chunk in response.iter_content(16384):
            data += chunk
            if len(data) > limit:
                raise OciError(f"the {what} is larger than {limit} bytes")
            if time.monotonic() > deadline:
                raise OciError(f"the {what} was not downloaded within {_DOWNLOAD_S} s")
    if expected and (found := _digest(bytes(data))) != expected:
        raise OciError(f"digest mismatch: the {what} is {found}, expected {expected}")
    return bytes(data)


def resolve(reference: Reference, login: Login | None, limit: int) -> Layer:
    """Returns the module that a reference names now, if it has at most `limit` bytes. Raises OciError."""
    with _connected(reference, lambda: login) as client:
        layer = manifests.wasm_layer(_manifest(client))
        digest, size = manifests.digest_of(layer, "layer"), int(layer["size"])
    if size > limit:
        raise OciError(f"the module ({size} bytes) exceeds the limit of {limit} bytes")
    return Layer(digest.removeprefix("sha256:"), size)


def _manifest(client: _Client) -> Obj:
    """Follows indexes, and verifies each document against the digest that led to it."""
    for _ in range(_INDEX_DEPTH):
        url = f"{client.prefix}://{client.container.manifest_url()}"
        response = client.do_request(url, headers={"Accept": ", ".join(_ACCEPTED)}, stream=True)
        found: Obj = json.loads(_read(response, "manifest", _MANIFEST_BYTES, client.container.digest))
        if "manifests" not in found:
            return found
        client.container.digest = manifests.digest_of(manifests.wasm_entry(found), "index entry")
    raise OciError("its indexes are nested too deeply")


def download(reference: Reference, login: Login | None, layer: Layer) -> bytes:
    """Returns the module. Raises OciError."""
    digest = f"sha256:{layer.sha256}"
    with _connected(reference, lambda: login) as client:
        return _read(client.get_blob(client.container, digest, stream=True), "module", layer.size, digest)


def publish(reference: Reference, module: bytes, login: Login | None = None) -> str:
    """Pushes a module and returns its manifest's digest. The default login is Docker's. Raises OciError."""
    if reference.digest:
        raise OciError("a push needs a tag, not a digest")
    config = {"created": _CREATED, "architecture": "wasm", "os": "wasip1", "layerDigests": [_digest(module)]}
    # `oras pull` saves only layers that have a title.
    titled = {"annotations": {manifests.TITLE: f"{reference.repository.rpartition('/')[2]}.wasm"}}
    with _connected(reference, lambda: login or docker_login(reference)) as client:
        manifest = {
            "schemaVersion": 2,
            "mediaType": MANIFEST_TYPE,
            "config": _upload(client, json.dumps(config).encode(), CONFIG_TYPE),
            "layers": [_upload(client, module, LAYER_TYPE) | titled],
        }
        return _digest(client.upload_manifest(manifest, client.container).request.body)


def _upload(client: _Client, data: bytes, media_type: str) -> Obj:
    descriptor = {"mediaType": media_type, "digest": _digest(data), "size": len(data)}
    with tempfile.TemporaryDirectory() as folder:
        blob = Path(folder) / "blob"
        blob.write_bytes(data)
        client.upload_blob(str(blob), client.container, descriptor)
    return descriptor
