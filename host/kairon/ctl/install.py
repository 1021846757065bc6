"""kaironctl install and doctor: what the cluster needs, and whether it is there."""

import asyncio
import base64
import secrets
import sys
from collections.abc import Sequence
from pathlib import Path
from urllib.parse import urlsplit

from kairon.ctl import agent_accounts
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.findings import BROKEN, findings
from kairon.kinds import certificates, files
from kairon.kinds.certificates import Pair
from kairon.kinds.machine import machine_of, ready_reason
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, definitions, phase_of, read, words
from kube32.client.api import ApiError
from kube32.client.kinds import custom
from kube32.client.kubeconfig import render_kubeconfig
from kube32.client.objects import (
    Obj,
    annotation,
    is_true,
    labels_of,
    name_of,
    namespace_of,
    seconds_since,
    spec_of,
    status_of,
)

_DEFINITION = custom(
    "apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions", namespaced=False
)
_AUTHORITY = "kairon-ca"
_SERVED_S = 30


async def install(cluster: Cluster, storage: bool = False, cilium: bool = False) -> None:
    """Makes or updates the kinds, the namespace and the accounts. It may be repeated.

    With `storage` the kind of a CSI snapshot controller is made too, if there is none.
    """
    found = definitions()
    there = {name_of(definition) for definition in (await cluster.client.list(_DEFINITION)).items}
    found += [
        definition for definition in read("storage.yaml") if storage and name_of(definition) not in there
    ]
    for definition in found:
        await cluster.client.apply(_DEFINITION, definition, manager=agent_accounts.MANAGER)
        print(f"{definition['metadata']['name']} installed")
    manifests = ["install.yaml", *["storage_rbac.yaml"] * storage, *["cilium_rbac.yaml"] * cilium]
    for obj in (obj for name in manifests for obj in read(name)):
        meta = obj["metadata"]
        await cluster.client.apply(
            obj["kind"], obj, meta.get("namespace", ""), manager=agent_accounts.MANAGER
        )
        print(f"{obj['kind']} {meta['name']} installed")
    if await agent_accounts.install_rules(cluster):
        print("ValidatingAdmissionPolicy kairon-agent installed")
        await agent_accounts.revoke_shared_tokens(cluster)
    print("ClusterRole kairon-agent installed")
    await _authority(cluster)
    await _create_uefi_key(cluster)
    try:
        async with asyncio.timeout(_SERVED_S):
            while True:
                if await _all_served(cluster, found):
                    return
                await asyncio.sleep(0.1)
    except TimeoutError:
        raise CtlError(
            f"Kairon's CRDs did not become Established within {_SERVED_S} s: "
            "kubectl describe crds shows their conditions"
        ) from None


async def _create_uefi_key(cluster: Cluster) -> None:
    """It is never replaced, because a cold migration in progress may need it."""
    name, namespace = NAMES.secret_uefi_key, NAMES.system_namespace
    if await cluster.client.find("Secret", name, namespace) is None:
        data = {"key": base64.b64encode(secrets.token_bytes(32)).decode()}
        body = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data}
        await cluster.client.create("Secret", body, namespace)
        print(f"Secret {name} created: it encrypts UEFI variables during cold migrations")


async def _authority(cluster: Cluster) -> Pair:
    """Returns what signs the certificates of nodes: a Secret, which is made once."""
    try:
        secret = await cluster.client.get("Secret", _AUTHORITY, NAMES.system_namespace)
    except ApiError as error:
        if not error.is_not_found:
            raise
        pair = certificates.authority()
        names = ("tls.crt", "tls.key")
        data = {name: base64.b64encode(part).decode() for name, part in zip(names, pair, strict=True)}
        meta = {"name": _AUTHORITY, "namespace": NAMES.system_namespace}
        body = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": meta,
            "type": "kubernetes.io/tls",
            "data": data,
        }
        await cluster.client.create("Secret", body, NAMES.system_namespace)
        print(f"Secret {_AUTHORITY} created: it holds the CA for node certificates")
        return pair
    return base64.b64decode(secret["data"]["tls.crt"]), base64.b64decode(secret["data"]["tls.key"])


async def certificate(
    cluster: Cluster,
    node: str,
    addresses: Sequence[str],
    folder: Path,
    server: str = "",
    kubeconfig: bool = True,
) -> None:
    """Writes the files with which a node proves its name to others, and a kubeconfig for its agent."""
    known = list(addresses)
    if not known:
        try:
            rows = status_of(await cluster.client.get("Node", node)).get("addresses") or []
        except ApiError as error:
            if not error.is_not_found:
                raise
            raise CtlError(
                f"node {node} is not registered yet: check the name, or pass its IP address with --address", 2
            ) from None
        known = [row["address"] for row in rows if row.get("type") == "InternalIP"]
    authority = await _authority(cluster)
    try:
        pair = certificates.node(node, known, authority)
    except ValueError as error:
        raise CtlError(f"--address: {error}", 2) from None
    certificates.write(pair, authority[0], folder)
    print(f"wrote {folder}/ca.crt, tls.crt and tls.key for node {node} (IP addresses: {', '.join(known)})")
    if not kubeconfig:
        return
    server = server or cluster.server
    await agent_accounts.install_rules(cluster)
    secret = await agent_accounts.issue(cluster, node)
    text = render_kubeconfig(
        server, base64.b64decode(secret["ca.crt"]), node, base64.b64decode(secret["token"]).decode(), "kairon"
    )
    files.write(folder / certificates.KUBECONFIG, text.encode())
    print(f"wrote {folder}/{certificates.KUBECONFIG} for kairon-node to connect to API server {server}")
    if _is_here(urlsplit(server).hostname or "") and not all(map(_is_here, known)):
        print(
            f"API server {server} is reachable only from this computer: "
            "if the node is another host, rerun with --server and a URL that the node can reach",
            file=sys.stderr,
        )


def _is_here(host: str) -> bool:
    return host in ("localhost", "::1") or host.startswith("127.")


async def _all_served(cluster: Cluster, wanted: list[Obj]) -> bool:
    there = {name_of(d): d for d in (await cluster.client.list(_DEFINITION)).items}
    return all(is_true(there[name_of(d)], "Established") for d in wanted)


async def doctor(cluster: Cluster) -> int:
    """Says of each part whether it works, and what to do if not. Returns 1 if something is missing."""
    faults = 0

    def say(good: bool, text: str, remedy: str = "") -> None:
        nonlocal faults
        faults += not good
        print(f"{'ok     ' if good else 'MISSING'}  {text}{'' if good else f': {remedy}'}")

    try:
        machines = (await cluster.client.list(MACHINE)).items
        say(True, f"CRDs are installed (machines: {len(machines)})")
    except ApiError as error:
        if not error.is_not_found:
            raise
        say(False, "CRDs are not installed", "run kaironctl install")
        return 1
    leases = {
        name_of(lease): lease for lease in (await cluster.client.list("Lease", NAMES.system_namespace)).items
    }
    holder = spec_of(leases.get(NAMES.lease_controller, {})).get("holderIdentity")
    alive = bool(holder) and is_fresh(leases[NAMES.lease_controller])
    say(
        alive,
        f"a controller is running ({holder})" if alive else "no controller is running",
        "start kairon-controller",
    )
    running: dict[str, Obj] = {}
    for node in (await cluster.client.list("Node")).items:
        if labels_of(node).get(NAMES.label_capable) != "true":
            continue
        lease = leases.get(f"{NAMES.lease_node_prefix}{name_of(node)}")
        fresh = lease is not None and is_fresh(lease)
        if lease is not None and fresh:
            running[name_of(node)] = lease
        say(
            fresh,
            f"node {name_of(node)} has {'a' if fresh else 'no'} running kairon-node agent",
            f"start kairon-node --name {name_of(node)} on that host (with --register if it has no kubelet)",
        )
        if lease is not None and fresh and not annotation(lease, NAMES.ann_relay):
            say(
                False,
                f"node {name_of(node)} has no relay for consoles and exec",
                "see the log of kairon-node on that host",
            )
    agents = len(running)
    say(
        agents > 0,
        f"{agents} node{'s' * (agents != 1)} can run machines",
        f"start kairon-node on a node labelled {NAMES.label_capable}=true, "
        "or kairon-node --register on a host without a kubelet",
    )
    for level, text in findings(running):
        faults += level == BROKEN
        print(f"{level:7}  {text}")
    # The exit code covers only Kairon's components, so a stalled guest or a blocked drain does not change it.
    for machine in machines:
        if ready_reason(machine) == "Stalled":
            print(
                f"STALLED  machine {namespace_of(machine)}/{name_of(machine)}: {status_of(machine).get('message')}"
            )
    for migration in (await cluster.client.list(MIGRATION)).items:
        if (emptied := annotation(migration, NAMES.ann_evacuate)) and phase_of(migration).name == "Blocked":
            about = {"machine": "/".join(machine_of(migration)), "why": status_of(migration).get("message")}
            print(f"BLOCKED  {words('evacuation_blocked', node=emptied, **about)}")
    return 1 if faults else 0


def is_fresh(lease: Obj) -> bool:
    """Whether the Lease was renewed lately, as far as the clocks agree."""
    age = seconds_since(spec_of(lease).get("renewTime"))
    return age is not None and age < NAMES.agent_lease_s
