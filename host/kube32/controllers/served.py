"""Which kinds the API serves now, custom ones too. Read by discovery, and again when definitions change."""

import asyncio
import logging
from collections.abc import Callable

from kube32.client.api import ApiClient, ApiError
from kube32.client.discovery import served
from kube32.client.informer import Informer
from kube32.client.tasks import Backoff
from kube32.contract import Resource
from kube32.model.objects import Obj

_LOG = logging.getLogger(__name__)
# Definitions that are applied together are read together.
_SETTLE_S = 0.1
_RETRY_FIRST_S = 1.0
_RETRY_MAX_S = 30.0


class ServedKinds:
    """The kinds, each once. `definitions` watches CustomResourceDefinitions; None if they are not offered."""

    def __init__(self, client: ApiClient, definitions: Informer | None = None) -> None:
        self.resources: tuple[Resource, ...] = ()
        self.failure = ""
        self.known = asyncio.Event()
        self._client = client
        self._definitions = definitions
        self._listeners: list[Callable[[], None]] = []
        self._changed = asyncio.Event()
        if definitions is not None:
            definitions.subscribe(self._on_definition, replay=False)

    def subscribe(self, listener: Callable[[], None]) -> None:
        """Calls `listener` whenever other kinds are served, or definitions have changed."""
        self._listeners.append(listener)

    def with_verbs(self, *verbs: str) -> list[Resource]:
        """Returns the kinds that have all these verbs."""
        return [r for r in self.resources if set(verbs) <= set(r.verbs)]

    def of_owner(self, api_version: str, kind: str) -> Resource | None:
        """Returns the kind that an owner reference names, whatever its version; None if it is not served."""
        group = api_version.rpartition("/")[0]
        return next((r for r in self.resources if (r.group, r.kind) == (group, kind)), None)

    def is_defined(self, resource: Resource) -> bool:
        """Whether a custom kind still has its definition, though it may not be served now."""
        name = f"{resource.plural}.{resource.group}"
        return self._definitions is not None and self._definitions.get("", name) is not None

    def _on_definition(self, kind: str, definition: Obj, old: Obj | None) -> None:
        self._changed.set()

    async def refresh(self) -> None:
        """Reads the kinds now. If that fails, they stay as they are, and `failure` says why."""
        try:
            found = tuple(await served(self._client))
        except Exception as error:
            self.failure = str(error) or type(error).__name__
            expected = isinstance(error, (ApiError, OSError, ValueError))
            _LOG.info("API discovery failed: %s", self.failure, exc_info=None if expected else error)
            return
        self.failure = ""
        self.known.set()
        if found != self.resources:
            self.resources = found
            self._tell()

    def _tell(self) -> None:
        for listener in self._listeners:
            listener()

    async def run(self) -> None:
        """Keeps `resources` up to date until cancelled. The server serves a kind before it reports the definition."""
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        while True:
            await self.refresh()
            if not self.failure:
                backoff.reset()
            try:
                async with asyncio.timeout(backoff.pause_s() if self.failure else None):
                    await self._changed.wait()
            except TimeoutError:
                continue
            await asyncio.sleep(_SETTLE_S)
            self._changed.clear()
            await self.refresh()
            self._tell()
