"""Tokens of a pod's ServiceAccount: for its volumes, and for what it asks the API server."""

import asyncio
import math
from dataclasses import dataclass

from kube32.client.api import ApiClient
from kube32.contract import CONSTANTS, NAMES
from kube32.model.objects import Obj, key_of, spec_of, uid_of

# As the kubelet renews tokens: after this part of their life, and after a day at the latest.
_LIFE_USED = 0.8
_LIFE_MOST_S = 24 * 3600


@dataclass(frozen=True, slots=True)
class _Token:
    """A token, and when to ask for another one, on the loop's clock."""

    value: str
    renew_at: float


class AccountTokens:
    """Asks for tokens that end with the pod, and keeps them until they are to be renewed. One for each pod."""

    def __init__(self, client: ApiClient) -> None:
        self._client = client
        self._known: dict[tuple[str, int], _Token] = {}

    def forget(self) -> None:
        """The pod has another uid: tokens of before have ended with the old one."""
        self._known.clear()

    @property
    def renew_at(self) -> float:
        """The loop's time at which the first token is due for renewal, or infinity without tokens."""
        return min((token.renew_at for token in self._known.values()), default=math.inf)

    async def token(self, pod: Obj, audience: str = "", seconds: int = CONSTANTS.token_seconds) -> str:
        """A token for an audience, "" for the API server. Raises ApiError or OSError."""
        now = asyncio.get_running_loop().time()
        known = self._known.get((audience, seconds))
        if known is None or now >= known.renew_at:
            try:
                value = await self._ask(pod, audience, seconds)
            except OSError:
                if known is None:
                    raise
                return known.value  # it is renewed when the API server is back
            known = _Token(value, now + min(seconds * _LIFE_USED, _LIFE_MOST_S))
            self._known[audience, seconds] = known
        return known.value

    async def mounted(self, pod: Obj) -> str:
        """The token with which the pod asks the API server; "" if it or its ServiceAccount says that it has none."""
        wanted = spec_of(pod).get("automountServiceAccountToken")
        if wanted is None and ("", CONSTANTS.token_seconds) not in self._known:
            account = await self._client.get("ServiceAccount", _account(pod), key_of(pod)[0])
            wanted = account.get("automountServiceAccountToken")
        return "" if wanted is False else await self.token(pod)

    async def _ask(self, pod: Obj, audience: str, seconds: int) -> str:
        namespace, name = key_of(pod)
        asked: Obj = {
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": {
                "audiences": [audience] if audience else [],
                "expirationSeconds": seconds,
                "boundObjectRef": {"kind": "Pod", "apiVersion": "v1", "name": name, "uid": uid_of(pod)},
            },
        }
        made = await self._client.create(
            "ServiceAccount", asked, namespace, subresource="token", name=_account(pod)
        )
        return str(made["status"]["token"])


def _account(pod: Obj) -> str:
    return str(spec_of(pod).get("serviceAccountName") or NAMES.service_account)
