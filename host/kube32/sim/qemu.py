"""Nodes that run a chip's image in QEMU: `kube32-sim up --qemu`. Their process is `kube32_build.qemu`."""

import asyncio
import re
import subprocess
import sys
from collections.abc import Mapping
from random import SystemRandom
from urllib.parse import urlsplit

import orjson

from kube32 import system
from kube32.boards.catalog import VARIABLE as BOARDS_VARIABLE
from kube32.client.api import ApiClient, ApiError
from kube32.client.kubeconfig import load_kubeconfig
from kube32.console.errors import UserError
from kube32.contract import JOIN_PATH
from kube32.model.objects import Obj
from kube32.net.hosts import is_loopback
from kube32.sim import boards, plaintext
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.options import parse_listen
from kube32.sim.process import DataDirLock
from kube32.sim.spawn import Process
from kube32.system.sockets import free_port, is_free

_COMMAND = (sys.executable, "-P", "-m", "kube32_build.qemu")
_LOOPBACK = "127.0.0.1"
_KUBELET_PORTS = range(20_000, 30_000)  # below NodePorts and the ports of outgoing connections
_REQUEST_S = 120


def build(board: str) -> str:
    """Checks that QEMU can run the board, builds its image, and returns that folder. Raises UserError."""
    if refusal := system.needs_linux("--qemu"):
        raise UserError(refusal)
    done = subprocess.run(
        [*_COMMAND, "prepare", board], stdout=subprocess.PIPE, text=True, errors="replace", check=False
    )
    if done.returncode != 0:
        raise UserError(
            done.stdout.strip() or f"the firmware build for {board} exited with code {done.returncode}"
        )
    return done.stdout.splitlines()[-1]


def check_same_control_plane(cluster: ClusterFolder, board: str, is_emulated: bool) -> None:
    """Raises UserError if `up --control-plane` would replace the storage of an existing cluster."""
    record = cluster.record
    if record is None or not record.control_plane:
        return
    if (is_emulated and not record.qemu_image) or (record.qemu_image and board != record.control_plane):
        where = "in QEMU" if record.qemu_image else "without QEMU"
        raise UserError(
            f"cluster {cluster.name} runs its control plane on board type {record.control_plane} {where}, "
            "and its data cannot be converted: choose another name, or delete the cluster with "
            f"kube32-sim rm {cluster.name}"
        )


def check_control_plane(record: Record) -> None:
    """Raises UserError for options that a control plane in QEMU cannot follow."""
    if record.options:
        raise UserError(f"{record.options[0]} does not apply to a control plane in QEMU")
    if record.network:
        raise UserError("--network does not apply to a control plane in QEMU, which listens on loopback only")
    for flag, address in (("--listen", record.listen), ("--plain", plaintext.address(record))):
        if address and (parse_listen(address)[0] != _LOOPBACK or not parse_listen(address)[1]):
            raise UserError(
                f"{flag} {address}: a control plane in QEMU must listen on {_LOOPBACK} "
                "and a port other than 0"
            )


def _is_plaintext_token(token: str) -> bool:
    """A join token for TLS starts with the CA's fingerprint."""
    return re.match(r"[0-9a-f]{64}\.", token) is None


def _server_for(worker: Record, is_plaintext: bool) -> str:
    """The URL at which an emulated worker reaches its cluster. Raises UserError."""
    owner = ClusterFolder(worker.cluster)
    url, record = owner.server, owner.record
    if is_plaintext:
        if not (address := plaintext.address(record) if record else ""):
            raise UserError(
                f"this {worker.board} was provisioned for the plaintext listener, which is disabled: run "
                f"kube32-sim stop {owner.name}, then kube32-sim up {owner.name} --plain. "
                "To switch the board to TLS, delete it with kube32-sim rm and add it again"
            )
        url = f"http://{address.replace('0.0.0.0', _LOOPBACK)}"
    host = urlsplit(url).hostname or ""
    if ":" in host or (is_loopback(host) and host not in (_LOOPBACK, "localhost")):
        raise UserError(
            f"a board in QEMU cannot reach {url}: give the cluster an address on {_LOOPBACK} with --listen or --plain"
        )
    return url


def give_token(name: str, worker: Record, plain: bool = False) -> None:
    """Gives a cluster's worker a token where `worker.kubeconfig` does not serve. Raises UserError.

    A board in QEMU is provisioned once: with `plain` and without PSRAM, for the plaintext listener. A control plane
    in QEMU issues only tokens that expire.
    """
    owner = ClusterFolder(worker.cluster)
    if worker.qemu_image:
        if worker.token:
            return
        plain = plain and not boards.read(worker.board, worker.boards_folder).psram_bytes
        kind = "plain" if _server_for(worker, plain).startswith("http:") else "invite"
    elif (owner.record or Record(1)).qemu_image:
        kind = "invite"
    else:
        return
    worker.token = _join(owner, {"nodeName": name, kind: True})["token"]


def _join(cluster: ClusterFolder, spec: Obj) -> Obj:
    from kube32.client.http import HttpTransport  # slow to import, and most commands send no request

    async def request() -> Obj:
        access = load_kubeconfig(cluster.path / "kubeconfig")
        transport = HttpTransport(
            access.server,
            ssl_context=access.ssl_context,
            token=access.token,
            server_hostname=access.server_hostname,
        )
        client = ApiClient(transport)
        body = orjson.dumps({"apiVersion": "kube32.io/v1", "kind": "Join", "spec": spec})
        headers = {"Content-Type": "application/json"}
        try:
            async with await client.raw("POST", JOIN_PATH, headers=headers, body=body) as response:
                await client.check(response)
                status: Obj = orjson.loads(await response.read())["status"]
                return status
        finally:
            await transport.close()

    try:
        return asyncio.run(asyncio.wait_for(request(), _REQUEST_S))
    except (ApiError, OSError) as error:
        cause = str(error) or f"no response within {_REQUEST_S:g} s"
        raise UserError(
            f"cluster {cluster.name} did not issue a token for node {spec['nodeName']}: {cause}"
        ) from None


def spawn(node: ClusterFolder, record: Record, log: int, environment: Mapping[str, str]) -> Process:
    """Runs a control plane or a worker. It writes to the open file `log`, and outlives this process.

    Raises UserError.
    """
    if not record.kubelet_port or not is_free(_LOOPBACK, record.kubelet_port):
        record.kubelet_port = free_port(_LOOPBACK, SystemRandom().sample(_KUBELET_PORTS, 100))
        node.write(record)
    options = ["--name", node.name, "--image", record.qemu_image, "--kubelet-port", str(record.kubelet_port)]
    options += (
        ["--join", _server_for(record, _is_plaintext_token(record.token))]
        if record.board
        else _listeners(record)
    )
    print(f"Booting {node.name} in QEMU; kube32-sim logs {node.name} -f shows its progress.", flush=True)
    with DataDirLock(node.path) as lock:
        process = subprocess.Popen(
            [*_COMMAND, "run", record.board or record.control_plane, *options, "--lock-fd", str(lock.fd)],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=node.path,
            env={**environment, BOARDS_VARIABLE: record.boards_folder},
            start_new_session=True,
            pass_fds=[lock.fd],
        )
        lock.name_holder(process.pid)
    return process


def _listeners(record: Record) -> list[str]:
    options = []
    for name, address in (
        ("api", record.listen),
        ("ingress", record.ingress),
        ("plain", plaintext.address(record)),
    ):
        if address:
            host, port = parse_listen(address)
            if not is_free(host, port):
                raise UserError(f"{address} is in use by another program")
            options += [f"--{name}-port", str(port)]
    return options
