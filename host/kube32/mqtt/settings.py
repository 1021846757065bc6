"""The broker's settings, from the Secret kube-system/kube32-mqtt."""

import base64
import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from kube32.contract import text
from kube32.contract.mqtt import BOUNDS, WORDS
from kube32.model.objects import Obj
from kube32.net.outside_tls import NoUsableRoot, client_context

_URL = re.compile(r"mqtt(s?)://(?:([\w.-]{1,253})|\[([0-9A-Fa-f:.]{2,45})\])(?::(\d{1,5}))?/?", re.ASCII)
_NAME = re.compile(rf"[A-Za-z0-9-]{{1,{BOUNDS['name_bytes']}}}")
_PREFIX = re.compile(rf"[A-Za-z0-9_/-]{{1,{BOUNDS['name_bytes']}}}")
_KEYS = ("url", "username", "password", "ca.crt", "cluster", "discovery-prefix", "keepalive")


def data_of(secret: Obj) -> dict[str, str]:
    """The values of a Secret that are not empty."""
    decoded = {key: base64.b64decode(value or "") for key, value in (secret.get("data") or {}).items()}
    return {key: value.decode(errors="replace") for key, value in decoded.items() if value}


@dataclass(frozen=True, slots=True)
class Settings:
    """`fault` says why they are invalid, and is "" if they are not."""

    url: str = ""
    host: str = ""
    port: int = 0
    is_secure: bool = False
    username: str = ""
    password: str = field(default="", repr=False)
    ca: str = ""
    cluster: str = ""
    discovery_prefix: str = ""
    keepalive_s: int = 0
    fault: str = ""

    @classmethod
    def read(cls, data: Mapping[str, str]) -> "Settings":
        cluster = data.get("cluster") or WORDS["default_cluster"]
        url = _URL.fullmatch(data.get("url", ""))
        port = int(url[4] or BOUNDS["tls_port" if url[1] else "port"]) if url else 0
        if url is None or not 0 < port < 65536:  # it is not shown, because it may contain a password
            return cls(cluster=cluster, fault=text.mqtt.bad_url())
        keepalive = data.get("keepalive") or str(BOUNDS["keepalive_s"])
        prefix = data.get("discovery-prefix") or WORDS["default_discovery_prefix"]
        keepalive_s = int(keepalive) if re.fullmatch("[0-9]{1,9}", keepalive) else 0
        return cls(
            url=url[0],
            host=url[2] or url[3],
            port=port,
            is_secure=bool(url[1]),
            username=data.get("username", ""),
            password=data.get("password", ""),
            ca=data.get("ca.crt", ""),
            cluster=cluster,
            discovery_prefix=prefix,
            keepalive_s=keepalive_s,
            fault=_fault({**data, "cluster": cluster, "discovery-prefix": prefix}, keepalive_s, bool(url[1])),
        )

    @property
    def base(self) -> str:
        """The start of the cluster's topics: "kube32/CLUSTER/"."""
        return f"{WORDS['root']}/{self.cluster}/"


def _fault(data: Mapping[str, str], keepalive_s: int, is_secure: bool) -> str:
    for key in data:
        if key not in _KEYS:
            return text.mqtt.unknown_key(key=key)
    if not _NAME.fullmatch(data["cluster"]):
        return text.mqtt.bad_name(key="cluster", limit=BOUNDS["name_bytes"])
    if not _PREFIX.fullmatch(data["discovery-prefix"]):
        return text.mqtt.bad_prefix(limit=BOUNDS["name_bytes"])
    if not 0 < keepalive_s <= BOUNDS["keepalive_max_s"]:
        return text.mqtt.bad_keepalive(limit=BOUNDS["keepalive_max_s"])
    username, password = (data.get(key, "").encode(errors="replace") for key in ("username", "password"))
    if max(len(username), len(password)) > BOUNDS["credential_bytes"] or (password and not username):
        return text.mqtt.bad_credentials(limit=BOUNDS["credential_bytes"])
    if not data.get("ca.crt"):
        return ""
    if not is_secure:
        return text.mqtt.ca_without_tls()
    try:
        client_context(data["ca.crt"].encode(errors="replace"), is_board=False)
    except NoUsableRoot as error:
        return str(error)
    return ""
