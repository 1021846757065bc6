"""kube32-cli mqtt: writes the broker's Secret, and reads the control plane's status."""

import asyncio
import base64
import getpass
import re
import secrets
import signal
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError, about_file
from kube32.console.output import print_json
from kube32.contract import NAMES
from kube32.contract.mqtt import BOUNDS, STATUS_PATH, WORDS
from kube32.formats.text_files import read_text
from kube32.model.objects import Obj, metadata_of, name_of
from kube32.mqtt.settings import Settings, data_of
from kube32.operations.users import ask

_SECRET = ("Secret", WORDS["secret_name"], WORDS["secret_namespace"])
# It changes the Secret even if the settings are the same, so that the control plane tries again at once.
_ATTEMPT = "cli.kube32.io/attempt"
_WAIT_S = 60
_SUFFIX_DIGITS = 6
_CA_BYTES = 1 << 20


@dataclass(frozen=True, slots=True)
class ConnectFlags:
    url: str
    username: str
    password_stdin: bool
    ca: Path | None
    cluster: str
    discovery_prefix: str
    keepalive_s: int
    waits: bool


async def set_broker(cluster: Cluster, flags: ConnectFlags) -> int:
    """Settings that fail do not replace a working connection. Raises UserError, ApiError."""
    if flags.password_stdin and not flags.username:
        raise UserError("--password-stdin requires --username")
    data = {
        "url": flags.url,
        "username": flags.username,
        "ca.crt": _read_ca(flags.ca) if flags.ca else "",
        "cluster": flags.cluster,
        "discovery-prefix": flags.discovery_prefix,
        "keepalive": str(flags.keepalive_s),
    }
    _check(data)
    was_connected = (await _status(cluster)).get("connected")
    before = data_of(await cluster.client.find(*_SECRET) or {})
    data["cluster"] = flags.cluster or (Settings.read(before).cluster if before else await _new_name(cluster))
    data["discovery-prefix"] = flags.discovery_prefix or before.get("discovery-prefix", "")
    if flags.username:
        data["password"] = _password(flags.username, from_stdin=flags.password_stdin)
    revision = await _store(cluster, data)
    if not flags.waits:
        print(f"MQTT broker set to {flags.url}; see kube32-cli mqtt status")
        return 0
    status = await _outcome(cluster, revision)
    if _needs_login(status) and not flags.username and sys.stdin.isatty():
        data["username"] = _prompt(input, f"User name at {flags.url}: ")
        data["password"] = _password(data["username"], from_stdin=False)
        status = await _outcome(cluster, await _store(cluster, data))
    if not status["connected"]:
        error = status["lastError"]
        hint = "; log in with --username" if _needs_login(status) and not data["username"] else ""
        retries = "" if error["reason"] == "InvalidSettings" else " (the control plane keeps trying)"
        if was_connected:
            await _outcome(cluster, await _store(cluster, before))
            retries = f" (the control plane returns to its previous settings, for {before['url']})"
        raise UserError(f"{flags.url}: {error['message']}{hint}{retries}", 1)
    print(f"connected to {flags.url}; Devices publish under {WORDS['root']}/{data['cluster']}/")
    return 0


def _needs_login(status: Obj) -> bool:
    return not status["connected"] and status["lastError"]["reason"] == "NotAuthorized"


def _check(data: dict[str, str]) -> None:
    if fault := Settings.read(data).fault:
        raise UserError(fault.replace("ca.crt", "--ca"))


def _read_ca(path: Path) -> str:
    """Only the certificates, so that a private key in the same file does not reach the cluster."""
    with about_file(path):
        text = re.sub("\r\n?", "\n", read_text(path, _CA_BYTES))
    found = re.findall(r"-----BEGIN CERTIFICATE-----[\w+/=\s]+-----END CERTIFICATE-----", text, re.ASCII)
    if not found:
        raise UserError(f"{path} contains no PEM certificate")
    return "\n".join(found) + "\n"


def _password(username: str, *, from_stdin: bool) -> str:
    if from_stdin:
        line = sys.stdin.buffer.readline(8 * BOUNDS["credential_bytes"])
        try:
            return line.decode("utf-8-sig").rstrip("\r\n")
        except UnicodeDecodeError:
            raise UserError("the password is not UTF-8") from None
    if not sys.stdin.isatty():
        raise UserError("cannot prompt for the password without a terminal; use --password-stdin")
    return _prompt(getpass.getpass, f"Password of {username}: ")


def _prompt(read: Callable[[str], str], question: str) -> str:
    """asyncio's handler would defer Ctrl-C until the line has been entered."""
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        return read(question)
    except EOFError:
        raise UserError("standard input ended before the prompt was answered") from None
    finally:
        signal.signal(signal.SIGINT, handler)


async def _new_name(cluster: Cluster) -> str:
    """Node names repeat, and clusters with one name would remove each other's entities and share their commands."""
    nodes = (await cluster.client.list("Node", label_selector=NAMES.label_control_plane)).items
    node = name_of(nodes[0]).replace(".", "-") if nodes else WORDS["default_cluster"]
    suffix = f"-{(await cluster.identity())[:_SUFFIX_DIGITS]}"
    return node[: BOUNDS["name_bytes"] - len(suffix)] + suffix


async def _store(cluster: Cluster, data: dict[str, str]) -> str:
    """Returns the Secret's resourceVersion."""
    _check(data)
    kind, name, namespace = _SECRET
    found = await cluster.client.find(*_SECRET)
    metadata: Obj = metadata_of(found) if found else {"name": name, "namespace": namespace}
    metadata["annotations"] = {**metadata.get("annotations", {}), _ATTEMPT: secrets.token_hex(4)}
    encoded = {
        key: base64.b64encode(value.encode(errors="replace")).decode() for key, value in data.items() if value
    }
    secret = {"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": encoded}
    stored = await (
        cluster.client.update(kind, secret) if found else cluster.client.create(kind, secret, namespace)
    )
    return str(stored["metadata"]["resourceVersion"])


async def _status(cluster: Cluster) -> Obj:
    try:
        return await ask(cluster, "GET", STATUS_PATH)
    except ApiError as error:
        if error.is_not_found:
            raise UserError(
                "the control plane has no MQTT client; update it (a board's firmware needs the component mqtt)",
                1,
            ) from None
        raise


async def _until(cluster: Cluster, holds: Callable[[Obj], bool]) -> Obj:
    deadline = asyncio.get_running_loop().time() + _WAIT_S
    while not holds(status := await _status(cluster)):
        if asyncio.get_running_loop().time() > deadline:
            raise UserError(f"the change was not applied within {_WAIT_S} s; see kube32-cli mqtt status", 1)
        await asyncio.sleep(0.1)
    return status


async def _outcome(cluster: Cluster, revision: str) -> Obj:
    """The status after the first attempt with these settings."""
    return await _until(
        cluster, lambda now: now.get("revision") == revision and (now["connected"] or "lastError" in now)
    )


async def remove_broker(cluster: Cluster) -> int:
    status = await _status(cluster)
    if await cluster.client.find(*_SECRET) is None:
        print("no MQTT broker is set")
        return 0
    await cluster.client.delete(*_SECRET)
    await _until(cluster, lambda now: not now["configured"])
    if status.get("connected"):
        print(f"disconnected from {status['url']}; the Devices are removed from Home Assistant")
    else:
        print(
            "MQTT settings deleted; the control plane was not connected, so the retained messages remain "
            "on the broker. To remove them, connect with the same --cluster and disconnect again"
        )
    return 0


async def show(cluster: Cluster, *, as_json: bool) -> int:
    status = await _status(cluster)
    if as_json:
        print_json(status)
    elif not status["configured"]:
        print("no MQTT broker is set; set one with kube32-cli mqtt connect mqtt://HOST")
    else:
        for title, value in _rows(status):
            print(f"{title + ':':15}{value}".replace("\n", " "))
    return 0 if status.get("connected") else 1


def _rows(status: Obj) -> list[tuple[str, object]]:
    if status["connected"]:
        state = "Connected"
    elif status["retryMs"]:
        state = f"Disconnected; retrying after {status['retryMs'] / 1000:g} s"
    else:
        state = "Disconnected" if "lastError" in status else "Connecting"
    rows: list[tuple[str, object]] = [
        ("Broker", status["url"] or "<invalid>"),
        ("State", state),
        ("Topics", f"{WORDS['root']}/{status['cluster']}/"),
        ("Devices", status["devices"]),
        ("Messages", f"{status['published']} published, {status['received']} received"),
        ("Connections", f"{status['connections']} made, {status['failures']} failed or lost"),
    ]
    for title, key in (("Last error", "lastError"), ("Last warning", "lastWarning")):
        if problem := status.get(key):
            rows.append((title, f"{problem['reason']}, {problem['secondsAgo']} s ago: {problem['message']}"))
    return rows
