"""The verbs user add, list and remove: people with a kubeconfig of their own. Private keys never leave this machine.

A role is given by a binding named kube32:user:NAME. Clusters without role objects (boards) know the groups
kube32:view and system:masters instead.
"""

from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

import orjson
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from kube32.backup import revocation_log
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.kubeconfig import parse_kubeconfig, render_kubeconfig
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES, Resource, resource_of, text
from kube32.contract.rbac import API_VERSION as RBAC_VERSION
from kube32.contract.rbac import GROUP as RBAC
from kube32.formats.text_files import TextError
from kube32.model.join_secrets import ca_fingerprint
from kube32.model.objects import Obj
from kube32.net.hosts import https_url, is_loopback
from kube32.system import shell
from kube32.system.disk import write_atomic

PATH = "/apis/kube32.io/v1/users"
_GROUPS_OF: dict[str, str] = {"view": NAMES.group_view, "cluster-admin": NAMES.group_masters}
_CONTEXT = "kube32"


@dataclass(slots=True)
class UserFlags:
    """The options of `user add`. With `namespace` "" the role is for the whole cluster."""

    name: str
    role: str = ""
    groups: tuple[str, ...] = ()
    namespace: str = ""
    output: str = ""
    token: bool = False


async def add(cluster: Cluster, flags: UserFlags) -> list[str]:
    """Issues the credential, gives the role and writes the kubeconfig. Returns lines that say what was done."""
    path = Path(flags.output or f"{flags.name}.kubeconfig")
    if flags.output != "-":
        _check_own(path, flags.name)
    groups, binding = list(flags.groups), None
    if flags.role:
        if await _has_roles(cluster):
            binding = await _checked_binding(cluster, flags)
        else:
            groups.append(_group_of(flags))
    key = ec.generate_private_key(ec.SECP256R1())
    spec: Obj = {"groups": groups}
    if not flags.token:
        spec["request"] = _certificate_request(key, flags.name, groups)
    body = {
        "apiVersion": "kube32.io/v1",
        "kind": "User",
        "metadata": {"name": flags.name},
        "spec": spec,
    }
    issued = (await ask(cluster, "POST", PATH, body))["status"]
    if issued.get("replaced"):
        revocation_log.add(ca_fingerprint(issued["ca"]), f"user/{flags.name}", cluster.findings)
    if binding is not None:
        await _bind(cluster, flags.name, binding)
    config = _kubeconfig(await server_for_others(cluster), flags, key, issued)
    if flags.output == "-":
        print(config, end="")
        return []
    _write(path, config)
    replaced = issued.get("replaced")
    done = "replaced (the old one no longer works)" if replaced else "issued"
    return [f"user {flags.name}: credential {done}; {_rights(flags)}", shell.set_variable("KUBECONFIG", path)]


async def listed(cluster: Cluster) -> list[Obj]:
    """Returns name, groups, credential, creation time and roles of every user."""
    users = (await ask(cluster, "GET", PATH))["items"]
    roles: dict[str, list[str]] = {}
    for kind, binding in await _bindings(cluster, ""):
        name = binding["metadata"]["name"].removeprefix(NAMES.binding_user_prefix)
        where = f" in {binding['metadata']['namespace']}" if kind == "RoleBinding" else ""
        roles.setdefault(name, []).append(f"{binding['roleRef']['name']}{where}")
    return [
        {
            "name": user["metadata"]["name"],
            "roles": roles.get(user["metadata"]["name"], []),
            "groups": user["spec"]["groups"],
            "credential": user["status"]["credential"],
            "created": user["metadata"].get("creationTimestamp"),
        }
        for user in users
    ]


async def remove(cluster: Cluster, name: str) -> None:
    """Revokes the user's credential and the role from `user add`. Raises ApiError if there is no such user."""
    identity = await cluster.identity()  # first, because users can remove themselves
    await ask(cluster, "DELETE", f"{PATH}/{name}")
    revocation_log.add(identity, f"user/{name}", cluster.findings)
    await _unbind(cluster, name)


# --- roles ---


async def _has_roles(cluster: Cluster) -> bool:
    """Whether the cluster has role objects."""
    try:
        await ask(cluster, "GET", f"/apis/{RBAC}/v1")
    except ApiError as error:
        if not error.is_not_found:
            raise
        return False
    return True


def _group_of(flags: UserFlags) -> str:
    """Returns the group that stands for the role in clusters without role objects."""
    group = _GROUPS_OF.get(flags.role)
    if group is None:
        known = " or ".join(_GROUPS_OF)
        raise UserError(
            f"this cluster does not support RBAC objects, so --role must be {known}, not {flags.role}"
        )
    if flags.namespace:
        raise UserError(
            "this cluster does not support RBAC objects, so roles are cluster-wide; omit --namespace"
        )
    return group


async def _checked_binding(cluster: Cluster, flags: UserFlags) -> Obj:
    """Returns the binding for the role, after a dry run in which the server accepted it."""
    try:
        await cluster.client.get("ClusterRole", flags.role)
    except ApiError as error:
        if not error.is_not_found:
            raise
        raise UserError(
            f'--role: there is no ClusterRole "{flags.role}"; kubectl get clusterroles lists them'
        ) from None
    kind = "RoleBinding" if flags.namespace else "ClusterRoleBinding"
    metadata: Obj = {"name": f"{NAMES.binding_user_prefix}{flags.name}"}
    if flags.namespace:
        metadata["namespace"] = flags.namespace
    binding = {
        "apiVersion": RBAC_VERSION,
        "kind": kind,
        "metadata": metadata,
        "subjects": [{"kind": "User", "apiGroup": RBAC, "name": flags.name}],
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": flags.role},
    }
    try:
        await ask(cluster, "POST", _collection(kind, flags.namespace), binding, {"dryRun": "All"})
    except ApiError as error:
        if error.reason != "AlreadyExists":  # it will be replaced
            raise
    return binding


async def _bind(cluster: Cluster, name: str, binding: Obj) -> None:
    """Replaces the user's binding, since the role of a binding cannot be changed."""
    await _unbind(cluster, name)
    await cluster.client.create(binding["kind"], binding)


async def _unbind(cluster: Cluster, name: str) -> None:
    for kind, binding in await _bindings(cluster, name):
        metadata = binding["metadata"]
        await cluster.client.delete(kind, metadata["name"], metadata.get("namespace", ""))


async def _bindings(cluster: Cluster, name: str) -> list[tuple[str, Obj]]:
    """Returns the bindings that `user add` made, of one user or (name "") of all."""
    if not await _has_roles(cluster):
        return []
    selector = f"metadata.name={NAMES.binding_user_prefix}{name}" if name else ""
    found: list[tuple[str, Obj]] = []
    for kind in ("ClusterRoleBinding", "RoleBinding"):
        rows = (await cluster.client.list(kind, field_selector=selector)).items
        found.extend(
            (kind, row) for row in rows if row["metadata"]["name"].startswith(NAMES.binding_user_prefix)
        )
    return found


def _collection(kind: str, namespace: str) -> str:
    resource: Resource = resource_of(kind)
    return resource.collection_path(namespace)


# --- credentials ---


def _certificate_request(key: ec.EllipticCurvePrivateKey, name: str, groups: list[str]) -> str:
    subject = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in dict.fromkeys(groups)]
    try:
        subject.append(x509.NameAttribute(NameOID.COMMON_NAME, name))
    except ValueError:
        raise UserError(text.answers.user_name(name=name, limit=CONSTANTS.user_name_chars)) from None
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name(subject))
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


async def server_for_others(cluster: Cluster) -> str:
    """The URL of the API server, for a file that may go to another computer: ours may lead there from this one only."""
    if not is_loopback(urlsplit(cluster.server).hostname or ""):
        return cluster.server
    try:
        found = await cluster.client.get("Endpoints", "kubernetes", "default")
        subset = found["subsets"][0]
        address, port = str(subset["addresses"][0]["ip"]), int(subset["ports"][0]["port"])
    except ApiError, LookupError, TypeError, ValueError:
        return cluster.server
    return cluster.server if is_loopback(address) else https_url(address, port)


def _kubeconfig(server: str, flags: UserFlags, key: ec.EllipticCurvePrivateKey, issued: Obj) -> str:
    key_pem = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    certificate = issued.get("certificate", "")
    return render_kubeconfig(
        server,
        issued["ca"],
        user=flags.name,
        token=issued.get("token", ""),
        context=f"{flags.name}@{_CONTEXT}",
        certificate_pem=certificate,
        key_pem=key_pem.decode() if certificate else "",
        namespace=flags.namespace,
    )


def _check_own(path: Path, name: str) -> None:
    """Raises UserError unless `path` can be written and is free, or holds this user's own kubeconfig."""
    if not path.parent.is_dir():
        raise UserError(f"{path.parent} is not a directory", file=path)
    try:
        users = [row["name"] for row in parse_kubeconfig(path)["users"]]
    except FileNotFoundError:
        return
    except OSError as error:
        raise UserError(f"{error.strerror}; choose another file with --output", file=path) from None
    except TextError, TypeError, KeyError:
        users = []
    if users != [name]:
        raise UserError(
            f"exists and is not the kubeconfig of user {name}; choose another file with --output", file=path
        )


def _write(path: Path, content: str) -> None:
    """Writes the file in one step, readable by its owner only."""
    try:
        write_atomic(path, content.encode())
    except OSError as error:
        raise UserError(str(error.strerror), file=path) from None


def _rights(flags: UserFlags) -> str:
    if not flags.role and flags.groups:
        return f"it has the roles that are bound to its groups: {', '.join(flags.groups)}"
    if not flags.role:
        return "no role was granted (to grant one, repeat the command with --role)"
    where = f"namespace {flags.namespace}" if flags.namespace else "the whole cluster"
    return f"role {flags.role} in {where}"


async def ask(
    cluster: Cluster, method: str, path: str, body: Obj | None = None, query: dict[str, str] | None = None
) -> Obj:
    """Sends one request and returns the JSON of its response. Raises ApiError if it is refused."""
    headers = {"Accept": "application/json", "Content-Type": "application/json"}
    data = None if body is None else orjson.dumps(body)
    async with await cluster.client.raw(method, path, query=query, headers=headers, body=data) as response:
        await cluster.client.check(response)
        answer: Obj = orjson.loads(await response.read())
        return answer
