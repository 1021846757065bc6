"""A mosquitto child process on loopback, and a client that records its messages."""

import asyncio
import base64
import getpass
import hashlib
import itertools
import secrets
import shutil
import signal
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from typing import TYPE_CHECKING

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from kube32.conformance.errors import Unmet
from kube32.contract import paths
from kube32.system import processes
from kube32.system.sockets import free_port
from kube32.system.tether import tether

if TYPE_CHECKING:
    import aiomqtt

HOST = "127.0.0.1"
USERNAME = "kube32"
_START_S = 60
# Below the ephemeral range, so that no other socket is assigned one before mosquitto starts or while it restarts.
_PORTS = range(2_000, 5_000)
# The rotation keeps the brokers of one process apart, and the random start those of different processes.
_candidates = itertools.islice(itertools.cycle(_PORTS), secrets.randbelow(len(_PORTS)), None)


def find_mosquitto() -> str | None:
    """Debian installs it outside a user's PATH, and `make deps` unpacks it into the build folder."""
    others = f"/usr/sbin:{paths.build_dir()}/toolchain/servers/usr/sbin"
    return shutil.which("mosquitto") or shutil.which("mosquitto", path=others)


def self_signed(name: str) -> tuple[str, str]:
    """A certificate for a host name or an address, which is its own CA, and its key."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    times = now - timedelta(days=1), now + timedelta(days=1)
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), x509.random_serial_number(), *times)
    names: list[x509.GeneralName] = [x509.DNSName(name)]
    with suppress(ValueError):
        names = [x509.IPAddress(ip_address(name))]
    builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return builder.sign(key, hashes.SHA256()).public_bytes(pem).decode(), private.decode()


def _free_port() -> int:
    return free_port(HOST, itertools.islice(_candidates, len(_PORTS)))


class Broker:
    """It requires a password and keeps no message over a restart. Its TLS port has the name localhost."""

    def __init__(self, folder: Path) -> None:
        self.password = f"pass wörd {secrets.token_hex(8)}"
        self.ca, key = self_signed("localhost")
        self.port, self.tls_port = _free_port(), _free_port()
        self.url, self.tls_url = f"mqtt://{HOST}:{self.port}", f"mqtts://localhost:{self.tls_port}"
        self._folder = folder
        self._process: asyncio.subprocess.Process | None = None
        salt = secrets.token_bytes(12)
        digest = hashlib.pbkdf2_hmac("sha512", self.password.encode(), salt, 101)
        files = {
            "passwords": f"{USERNAME}:$7$101${base64.b64encode(salt).decode()}${base64.b64encode(digest).decode()}",
            "server.pem": self.ca + key,
            "mosquitto.conf": f"user {getpass.getuser()}\nset_tcp_nodelay true\npassword_file passwords\n"
            f"listener {self.port} {HOST}\nlistener {self.tls_port} {HOST}\n"
            "cafile server.pem\ncertfile server.pem\nkeyfile server.pem",
        }
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        for name, content in files.items():
            (folder / name).touch(0o600)
            (folder / name).write_text(f"{content}\n")

    @property
    def log(self) -> str:
        return (self._folder / "log.txt").read_text(errors="replace")

    async def start(self) -> None:
        """Returns when it listens. Raises Unmet."""
        with (self._folder / "log.txt").open("wb") as log:
            self._process = await asyncio.create_subprocess_exec(
                *(find_mosquitto() or "mosquitto", "-c", "mosquitto.conf"),
                cwd=self._folder,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        tether(self._process)
        deadline = asyncio.get_running_loop().time() + _START_S
        while " running" not in self.log:
            if self._process.returncode is not None or asyncio.get_running_loop().time() > deadline:
                raise Unmet(f"mosquitto did not start: {self.log[-300:]}")
            await asyncio.sleep(0.02)

    def send_signal(self, number: signal.Signals) -> None:
        if self._process is not None:
            processes.signal_child(self._process, number)

    async def stop(self) -> None:
        self.send_signal(processes.KILL)
        if self._process is not None:
            await self._process.wait()

    @asynccontextmanager
    async def client(self, pattern: str = "#") -> AsyncIterator["Recorder"]:
        """A client that has subscribed, and has got the retained messages."""
        import aiomqtt

        options = [(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)]
        async with aiomqtt.Client(
            HOST,
            self.port,
            username=USERNAME,
            password=self.password,
            timeout=_START_S,
            socket_options=options,
        ) as client:
            recorder = Recorder(client)
            task = asyncio.create_task(recorder.record())
            try:
                await client.subscribe([(pattern, 0), (recorder.marker, 0)])
                await recorder.flush()
                yield recorder
            finally:
                task.cancel()
                await asyncio.gather(task, return_exceptions=True)


class Recorder:
    """`messages` are all that it got, and `latest` the last payload of each topic, unless that was empty."""

    def __init__(self, client: "aiomqtt.Client") -> None:
        self.marker = f"marker/{secrets.token_hex(4)}"
        self.messages: list[tuple[str, str]] = []
        self.latest: dict[str, str] = {}
        self.arrived = asyncio.Event()
        self._client = client
        self._flushed = asyncio.Event()

    async def record(self) -> None:
        async for message in self._client.messages:
            topic, payload = message.topic.value, bytes(message.payload).decode(errors="replace")
            if topic == self.marker:
                self._flushed.set()
            elif not topic.startswith("marker/"):
                self.messages.append((topic, payload))
                self.latest[topic] = payload
                if not payload:
                    del self.latest[topic]
                self.arrived.set()

    async def flush(self) -> None:
        """Waits for all messages that the broker has sent so far."""
        self._flushed.clear()
        await self.publish(self.marker, "")
        await asyncio.wait_for(self._flushed.wait(), _START_S)

    async def publish(self, topic: str, payload: str, *, retain: bool = False) -> None:
        await self._client.publish(topic, payload, retain=retain)

    def payloads(self, topic: str) -> list[str]:
        return [payload for one, payload in self.messages if one == topic]
