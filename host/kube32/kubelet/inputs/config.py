"""ConfigMaps and Secrets for one start of a container, and its environment. Errors are worded as the kubelet's.

A container that goes on from a snapshot gets what it had (`SavedSource`): nobody needs the objects for that.
"""

import base64
import binascii
import re
from dataclasses import dataclass, field
from http import HTTPStatus
from ipaddress import ip_network
from typing import Any

from kube32.client.api import ApiClient, ApiError
from kube32.contract import NAMES, text
from kube32.kubelet.inputs.downward import (
    ConfigError,
    InputMissing,
    NodeFacts,
    field_value,
    resource_value,
)
from kube32.model.luggage import Config, Files
from kube32.model.objects import Obj, metadata_of, spec_of

_API_PORT = 443
_KEY_REFS = {"configMapKeyRef": "ConfigMap", "secretKeyRef": "Secret"}
_REFERENCE = re.compile(r"\$(?:\$|\(([^()]*)\))")


@dataclass(frozen=True, slots=True)
class Keys:
    """What a ConfigMap or Secret holds. `binary` becomes files, not variables; `fixed`: it never changes."""

    data: dict[str, bytes] = field(default_factory=dict)
    binary: dict[str, bytes] = field(default_factory=dict)
    fixed: bool = False


class ConfigSource:
    """Reads ConfigMaps and Secrets of one namespace, each once for one start.

    `fixed` holds those that are immutable, for the next source: they need not be read again. `given` is what the
    container got, which moves with it.
    """

    def __init__(
        self, client: ApiClient, namespace: str, fixed: dict[tuple[str, str], Keys] | None = None
    ) -> None:
        self._client = client
        self.namespace = namespace
        self.given = Config()
        self.claims: dict[str, str] = {}
        self.fixed: dict[tuple[str, str], Keys] = dict(fixed or {})
        self._seen: dict[tuple[str, str], Keys | None] = dict(self.fixed)

    @property
    def has_asked(self) -> bool:
        """Whether it has read a ConfigMap or Secret from the API server, or found one missing."""
        return bool(self._seen)

    @property
    def mutable(self) -> set[tuple[str, str]]:
        """The kind and name of each object that it has read or found missing, unless the object is immutable."""
        return self._seen.keys() - self.fixed.keys()

    async def env_from(self, entry: Obj) -> dict[str, str]:
        """The variables of an entry of envFrom."""
        found: dict[str, str] = {}
        for kind, part in (("ConfigMap", "configMapRef"), ("Secret", "secretRef")):
            if ref := entry.get(part):
                keys = await self.keys(kind, str(ref.get("name", "")), bool(ref.get("optional")))
                found |= {
                    f"{entry.get('prefix', '')}{k}": v.decode("utf-8", "replace")
                    for k, v in keys.data.items()
                }
        self.given.env_from |= found
        return found

    async def env(self, variable: str, kind: str, selector: Obj) -> str | None:
        """The value of a variable that names a key; None if that is optional and missing."""
        data = await self.key(kind, selector)
        if data is None:
            return None
        value = self.given.env[variable] = data.decode("utf-8", "replace")
        return value

    def files(self, volume: str) -> Files | None:
        """What a volume holds of ConfigMaps and Secrets, if that is known without reading them."""
        return None

    async def keys(self, kind: str, name: str, optional: bool) -> Keys:
        """What a ConfigMap or Secret holds. If it is missing: nothing if `optional`, else ConfigError."""
        if (kind, name) not in self._seen:
            found = self._seen[kind, name] = await self._fetch(kind, name)
            if found is not None and found.fixed:
                self.fixed[kind, name] = found
        found = self._seen[kind, name]
        if found is None:
            if optional:
                return Keys()
            is_map = kind == "ConfigMap"
            words = text.statuses.configmap_missing if is_map else text.statuses.secret_missing
            raise InputMissing(words(name=name))
        return found

    async def key(self, kind: str, selector: Obj) -> bytes | None:
        """The value that a configMapKeyRef or secretKeyRef names; None if it is optional and missing."""
        name, key, optional = (
            str(selector.get("name", "")),
            str(selector.get("key", "")),
            bool(selector.get("optional")),
        )
        found = (await self.keys(kind, name, optional)).data.get(key)
        if found is None and not optional:
            words = text.statuses.configmap_key if kind == "ConfigMap" else text.statuses.secret_key
            raise InputMissing(words(key=key, namespace=self.namespace, name=name))
        return found

    async def volume_of(self, claim: str) -> str:
        """The volume that a claim is bound to. Raises ConfigError while it is missing or not bound."""
        if claim in self.claims:
            return self.claims[claim]
        try:
            found = await self._client.get("PersistentVolumeClaim", claim, self.namespace)
        except ApiError as error:
            if error.code != HTTPStatus.NOT_FOUND:
                raise
            raise ConfigError(text.statuses.claim_missing(name=claim)) from None
        volume = spec_of(found).get("volumeName")
        if not volume or (found.get("status") or {}).get("phase") != "Bound":
            raise ConfigError(text.statuses.claim_unbound(name=claim))
        self.claims[claim] = str(volume)
        return str(volume)

    async def _fetch(self, kind: str, name: str) -> Keys | None:
        try:
            obj = await self._client.get(kind, name, self.namespace)
        except ApiError as error:
            if error.code == HTTPStatus.NOT_FOUND:
                return None
            raise
        texts = obj.get("data" if kind == "ConfigMap" else "stringData") or {}
        encoded = obj.get("binaryData" if kind == "ConfigMap" else "data") or {}
        plain = {k: str(v).encode() for k, v in texts.items()}
        binary = {k: _decoded(v) for k, v in encoded.items()}
        if kind == "Secret":
            plain, binary = binary | plain, {}
        return Keys(plain, binary, obj.get("immutable") is True)


class SavedSource(ConfigSource):
    """What the container had when its snapshot was taken, whatever became of the objects since."""

    def __init__(self, client: ApiClient, namespace: str, saved: Config) -> None:
        super().__init__(client, namespace)
        self.given = saved

    async def env_from(self, entry: Obj) -> dict[str, str]:
        """The variables of all entries together, the later ones before the earlier."""
        return self.given.env_from

    async def env(self, variable: str, kind: str, selector: Obj) -> str | None:
        """See ConfigSource."""
        return self.given.env.get(variable)

    def files(self, volume: str) -> Files | None:
        """See ConfigSource."""
        return dict(self.given.files.get(volume, {}))


def _decoded(value: Any) -> bytes:
    try:
        return base64.b64decode(str(value), validate=True)
    except binascii.Error, ValueError:
        return b""


def links_of(pod: Obj, services: dict[str, str]) -> dict[str, str]:
    """The variables about Services: always the API server's, the others unless the pod does not want them."""
    address = str(next(ip_network(NAMES.service_cidr).hosts()))
    own = {"KUBERNETES_SERVICE_HOST": address, "KUBERNETES_SERVICE_PORT": str(_API_PORT)}
    return own if spec_of(pod).get("enableServiceLinks") is False else {**services, **own}


async def environment(
    pod: Obj,
    container: Obj,
    source: ConfigSource,
    node: NodeFacts,
    services: dict[str, str] | None = None,
) -> dict[str, str]:
    """The container's environment: the Services, envFrom, then env. $(NAME) is replaced by a variable that stands
    before it.
    """
    found: dict[str, str] = {
        **(links_of(pod, services) if services is not None else {}),
        "HOSTNAME": str(spec_of(pod).get("hostname") or metadata_of(pod).get("name") or ""),
    }
    for entry in container.get("envFrom") or []:
        found |= await source.env_from(entry)
    for entry in container.get("env") or []:
        value = await _value(pod, container, entry, source, node, found)
        if value is not None:
            found[str(entry.get("name", ""))] = value
    return found


async def _value(
    pod: Obj, container: Obj, entry: Obj, source: ConfigSource, node: NodeFacts, before: dict[str, str]
) -> str | None:
    origin = entry.get("valueFrom")
    if not origin:
        return expand(str(entry.get("value") or ""), before)
    if ref := origin.get("fieldRef"):
        return field_value(pod, str(ref.get("fieldPath", "")), node)
    if ref := origin.get("resourceFieldRef"):
        return resource_value(pod, ref, container, node)
    for part, kind in _KEY_REFS.items():
        if ref := origin.get(part):
            return await source.env(str(entry.get("name", "")), kind, ref)
    raise ConfigError(text.statuses.field_unknown(path=", ".join(origin)))


def arguments(container: Obj, variables: dict[str, str]) -> list[str]:
    """The container's argv: its command, or else its name, then its args. $(NAME) is replaced."""
    words = [*(container.get("command") or [container.get("name", "")]), *(container.get("args") or [])]
    return [expand(str(word or ""), variables) for word in words]


def expand(value: str, known: dict[str, str]) -> str:
    """Replaces $(NAME) by the variable, if there is one, and $$ by $."""

    def replaced(match: re.Match[str]) -> str:
        if match.group(1) is None:
            return "$"
        return known.get(match.group(1), match.group(0))

    return _REFERENCE.sub(replaced, value)
