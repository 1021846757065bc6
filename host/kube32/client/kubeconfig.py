"""Kubeconfig files: found, merged and read as kubectl does it, and written for users of a cluster."""

import base64
import json
import os
import ssl
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from yaml import ScalarNode

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.formats import yaml_io
from kube32.formats.text_files import TextError, read_bounded, read_text
from kube32.formats.yaml_io.nodes import LOADER
from kube32.formats.yaml_io.writer import Dumper
from kube32.model.objects import Obj
from kube32.system.files import open_fd

_DEFAULT = Path("~/.kube/config")
# Public names; this module uses them through yaml_io.
YAML_LOADER: Any = LOADER
YAML_DUMPER: Any = Dumper
# A name such as y or 1e3 is text, also without quotes.
_NAME_KEYS = ("name", "current-context", "cluster", "user", "namespace")


class KubeconfigError(UserError):
    """The kubeconfig cannot be used. str() is one line with the file, what is wrong, and what to do."""


class NoCurrentContext(KubeconfigError):
    """There is no kubeconfig at the default location, or it selects no cluster."""


@dataclass(frozen=True, slots=True)
class ClusterAccess:
    """How to reach a cluster: the arguments of HttpTransport, and the namespace of the context, or ""."""

    server: str
    ssl_context: ssl.SSLContext | None
    token: str | None
    namespace: str
    context: str = ""
    user: str = ""
    server_hostname: str | None = None
    client_key: bytes = field(default=b"", repr=False)


@dataclass(frozen=True, slots=True)
class _Entry:
    """A named cluster, context or user. Its relative paths begin at `file`, in which it was found."""

    name: str
    kind: str
    data: Obj
    file: Path

    def text(self, field: str) -> str:
        value = self.data.get(field)
        if value is None:
            return ""
        if not isinstance(value, str):
            raise KubeconfigError(
                f"{field} of {self.kind} {self.name!r} is not a string; correct it", file=self.file
            )
        return value

    def content(self, field: str) -> bytes | None:
        """Returns what `<field>-data` holds in base64, else the content of the file that `<field>` names, else None."""
        if encoded := self.text(f"{field}-data"):
            try:
                return base64.b64decode("".join(encoded.splitlines()), validate=True)
            except ValueError:
                where = f"{field}-data of {self.kind} {self.name!r}"
                raise KubeconfigError(f"{where} is not base64; correct it", file=self.file) from None
        return self.file_content(field)

    def file_content(self, field: str) -> bytes | None:
        """Returns the content of the file that `field` names, without a BOM. None if missing."""
        if not (named := self.text(field)):
            return None
        path = self.file.parent / named
        try:
            return read_text(path, yaml_io.FILE_BYTES).encode()
        except (OSError, ValueError) as error:
            where = f"{field} of {self.kind} {self.name!r}"
            cause = error.strerror if isinstance(error, OSError) else error
            raise KubeconfigError(f"{where}: {path}: {cause}; correct the path", file=self.file) from None


class _Merged:
    """Several files read as one. Of each name, and of current-context, the first one counts."""

    def __init__(self) -> None:
        self.current = ""
        self.entries: dict[tuple[str, str], _Entry] = {}
        self.files: list[Path] = []

    def add(self, path: Path) -> None:
        content = _read(path)
        self.files.append(path)
        self.current = self.current or str(content.get("current-context") or "")
        for kind in ("cluster", "context", "user"):
            rows = content.get(f"{kind}s") or []
            if not isinstance(rows, list):
                raise KubeconfigError(f"{kind}s is not a list; correct it", file=path)
            for row in rows:
                if not isinstance(row, dict) or not isinstance(row.get("name"), str):
                    raise KubeconfigError(f"an entry of {kind}s has no name; correct it", file=path)
                data = row.get(kind) or {}
                if not isinstance(data, dict):
                    raise KubeconfigError(f"{kind} {row['name']!r} is not a mapping; correct it", file=path)
                self.entries.setdefault((kind, row["name"]), _Entry(row["name"], kind, data, path))

    @property
    def where(self) -> str:
        return ":".join(str(f) for f in self.files)

    def find(self, kind: str, name: str, needed_by: str) -> _Entry:
        entry = self.entries.get((kind, name))
        if entry is None:
            known = ", ".join(sorted(n for k, n in self.entries if k == kind)) or "none"
            raise KubeconfigError(f"{self.where}: no {kind} {name!r}{needed_by}; available {kind}s: {known}")
        return entry


def parse_kubeconfig(path: Path) -> Any:
    """Returns the content of a file without validating it. Raises TextError, OSError."""
    return yaml_io.load(yaml_io.decode(read_bounded(path, yaml_io.FILE_BYTES)), convert=_scalar)


def _scalar(key: str, node: ScalarNode) -> Any:
    return node.value if key in _NAME_KEYS else yaml_io.value_of(node)


def _read(path: Path) -> Obj:
    try:
        content = parse_kubeconfig(path)
    except OSError as error:
        raise KubeconfigError(
            f"{error.strerror}; name another file with --kubeconfig or KUBECONFIG", file=path
        ) from None
    except TextError as error:
        raise KubeconfigError(f"{yaml_io.not_yaml(error)}", file=path) from None
    if content is None:
        return {}
    if not isinstance(content, dict):
        raise KubeconfigError(
            "not a kubeconfig; name another file with --kubeconfig or KUBECONFIG", file=path
        )
    return content


def _merged(path: Path | None) -> _Merged:
    merged = _Merged()
    if path is not None:
        merged.add(path)
        return merged
    listed = [Path(p) for p in os.environ.get("KUBECONFIG", "").split(os.pathsep) if p]
    wanted = listed or [_DEFAULT.expanduser()]
    for file in wanted:
        if file.exists():
            merged.add(file)
    if not merged.files:
        named = ":".join(str(f) for f in wanted)
        raise NoCurrentContext(
            f"{named}: no such file; start a simulated cluster with kube32-sim up, "
            "set KUBECONFIG to the kubeconfig that kube32-sim wrote, "
            "or connect a control plane board by USB and run kube32-build kubeconfig"
        )
    return merged


def server_of(path: Path) -> str:
    """The URL of the API server in a kubeconfig that `render_kubeconfig` has written. Raises KubeconfigError."""
    merged = _merged(path)
    return _server(merged.find("cluster", merged.current, ""))


def cluster_entry(path: Path | None, context: str) -> tuple[Path, str]:
    """The file that defines a context's cluster, and the cluster's name. Raises KubeconfigError."""
    merged = _merged(path)
    cluster = merged.find("cluster", merged.find("context", context, "").text("cluster"), "")
    return cluster.file, cluster.name


def load_kubeconfig(path: Path | str | None = None, *, context: str | None = None) -> ClusterAccess:
    """Returns the cluster of a kubeconfig: `path`, else the files in KUBECONFIG merged, else ~/.kube/config.

    `context` overrides current-context. For a Kube32 CA, tls-server-name defaults to the API server's name.
    Raises KubeconfigError.
    """
    merged = _merged(Path(path) if path is not None else None)
    name = context or merged.current
    if not name:
        raise NoCurrentContext(
            f"{merged.where}: no current-context; start a simulated cluster with kube32-sim up, "
            "or choose one with kubectl config use-context or --context"
        )
    chosen = merged.find("context", name, "")
    needed_by = f" (required by context {name!r})"
    cluster = merged.find("cluster", chosen.text("cluster"), needed_by)
    user_name = chosen.text("user")
    user = merged.find("user", user_name, needed_by) if user_name else _Entry("", "user", {}, cluster.file)
    server = _server(cluster)
    ssl_context = _ssl_context(cluster, user) if server.startswith("https:") else None
    server_name = cluster.text("tls-server-name")
    if ssl_context is not None and not server_name:
        server_name = _default_server_name(cluster.content("certificate-authority") or b"")
    return ClusterAccess(
        server=server,
        ssl_context=ssl_context,
        token=_token(user),
        namespace=chosen.text("namespace"),
        context=name,
        user=user_name,
        server_hostname=server_name or None,
        client_key=user.content("client-key") or b"",
    )


def _default_server_name(authority: bytes) -> str:
    """Returns the name that only the API server can prove under a Kube32 CA, or "" for any other CA.

    An address proves nothing there, because nodes may still hold certificates for addresses that they stated.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        context.load_verify_locations(cadata=authority.decode("ascii"))
    except ssl.SSLError, ValueError:
        return ""
    subjects: list[Any] = [certificate["subject"] for certificate in context.get_ca_certs()]
    is_kube32 = ((("commonName", NAMES.authority_name),),) in subjects
    return NAMES.api_server_name if is_kube32 else ""


def _server(cluster: _Entry) -> str:
    server = cluster.text("server")
    try:
        parts = urlsplit(server)
        good = parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0
    except ValueError:
        good = False
    if not good:
        raise KubeconfigError(
            f"server {server!r} of cluster {cluster.name!r} is not a URL such as https://127.0.0.1:6443",
            file=cluster.file,
        )
    return server.rstrip("/")


def _token(user: _Entry) -> str | None:
    for name in ("exec", "auth-provider", "username"):
        if user.data.get(name):
            raise KubeconfigError(
                f"user {user.name!r} has {name!r}, which is not supported; use a token or a "
                "client certificate",
                file=user.file,
            )
    token = user.text("token")
    if not token:
        content = user.file_content("tokenFile")
        token = content.decode("utf-8", "replace").strip() if content is not None else ""
    if not token.isprintable() or not token.isascii():
        raise KubeconfigError(
            f"the token of user {user.name!r} must be a single line of printable ASCII", file=user.file
        )
    return token or None


def _ssl_context(cluster: _Entry, user: _Entry) -> ssl.SSLContext:
    authority = cluster.content("certificate-authority")
    try:
        context = ssl.create_default_context(cadata=authority.decode("ascii") if authority else None)
    except ssl.SSLError, ValueError:
        raise KubeconfigError(
            f"the certificate-authority of cluster {cluster.name!r} is not PEM; replace it", file=cluster.file
        ) from None
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    if cluster.data.get("insecure-skip-tls-verify"):
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    certificate, key = user.content("client-certificate"), user.content("client-key")
    if certificate is None and key is None:
        return context
    if certificate is None or key is None:
        missing = "client-certificate" if certificate is None else "client-key"
        raise KubeconfigError(f"user {user.name!r} has no {missing}; add it", file=user.file)
    try:
        _load_pair(context, certificate, key)
    except ssl.SSLError, ValueError:
        raise KubeconfigError(
            f"client-certificate and client-key of user {user.name!r} are not a matching "
            "PEM pair; replace them",
            file=user.file,
        ) from None
    return context


def _load_pair(context: ssl.SSLContext, certificate: bytes, key: bytes) -> None:
    # ssl reads keys from files only. This one is readable by its owner alone, and deleted at once.
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "pair.pem")
        with open(path, "xb", opener=open_fd) as file:
            file.write(certificate.rstrip() + b"\n" + key)
        context.load_cert_chain(path, password="")


def render_kubeconfig(
    server: str,
    ca_pem: str | bytes,
    user: str,
    token: str,
    context: str,
    *,
    certificate_pem: str = "",
    key_pem: str = "",
    namespace: str = "",
    for_people: bool = True,
    server_name: str = "",
) -> str:
    """Returns a kubeconfig with one cluster, one context and one user: as YAML for people, else as JSON, which every
    reader of YAML takes and a board without one as well.

    The user has a bearer token, or a client certificate and its key if `token` is "". For a Kube32 CA,
    `server_name` defaults to the API server's name.
    """
    authority = ca_pem.encode() if isinstance(ca_pem, str) else ca_pem
    server_name = server_name or _default_server_name(authority)
    chosen = {"cluster": context, "user": user, **({"namespace": namespace} if namespace else {})}
    credential = (
        {"token": token}
        if token
        else {"client-certificate-data": _encoded(certificate_pem), "client-key-data": _encoded(key_pem)}
    )
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": context,
        "clusters": [
            {
                "name": context,
                "cluster": {
                    "server": server,
                    "certificate-authority-data": base64.b64encode(authority).decode("ascii"),
                    **({"tls-server-name": server_name} if server_name else {}),
                },
            }
        ],
        "contexts": [{"name": context, "context": chosen}],
        "users": [{"name": user, "user": credential}],
    }
    if not for_people:
        return json.dumps(config, indent=2) + "\n"
    return yaml_io.dump(config)


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode("ascii")
