"""A local copy of all objects of one kind, kept true by list and watch. It never gives up."""

import asyncio
import logging
from collections.abc import Callable
from contextlib import aclosing
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Backoff
from kube32.contract import Resource
from kube32.model.objects import Key, Obj, former_uids, key_of, uid_of, version_of

Handler = Callable[[str, Obj, Obj | None], None]

_LOG = logging.getLogger(__name__)
_BACKOFF_FIRST_S = 0.25
_BACKOFF_MAX_S = 15.0


class Informer:
    """Objects of one kind by (namespace, name), in `items`. Handlers are called once for each change, in order.

    With `metadata_only` objects have apiVersion, kind and metadata. `transform` returns what is to be kept of an
    object; name, namespace, uid and resourceVersion must stay.

    A handler is called with type (ADDED, MODIFIED or DELETED), object and former object. Objects are shared: do not
    change them. If the server has forgotten what came after the last event, everything is listed again, and handlers
    hear of the differences as if they had been watched. `on_list` is called after each list.

    With `poll_s`, it lists at that interval while the server has no watch stream left (429).
    """

    def __init__(
        self,
        client: ApiClient,
        kind: str | Resource,
        *,
        namespace: str = "",
        label_selector: str = "",
        field_selector: str = "",
        metadata_only: bool = False,
        transform: Callable[[Obj], Obj] | None = None,
        poll_s: float | None = None,
    ) -> None:
        self._poll_s = poll_s
        self.kind = kind if isinstance(kind, str) else kind.kind
        self._resource = kind
        self._metadata_only = metadata_only
        self._transform = transform
        self.items: dict[Key, Obj] = {}
        self.synced = asyncio.Event()
        self._client = client
        self._namespace = namespace
        self._label_selector = label_selector
        self._field_selector = field_selector
        self._handlers: list[Handler] = []
        self.on_list: Callable[[], None] = lambda: None
        self._version = ""
        self._backoff = Backoff(_BACKOFF_FIRST_S, _BACKOFF_MAX_S)
        self._relisted = False
        self._patience: asyncio.Timeout | None = None

    @property
    def version(self) -> int:
        """The resourceVersion up to which handlers know every change; 0 before the first list."""
        return int(self._version) if self._version.isdigit() else 0

    def get(self, namespace: str, name: str) -> Obj | None:
        """Returns the object as last seen, None if there is none."""
        return self.items.get((namespace, name))

    @property
    def client(self) -> ApiClient:
        """The client that it lists and watches with."""
        return self._client

    def subscribe(self, handler: Handler, *, replay: bool = True) -> Callable[[], None]:
        """Calls `handler` for each change from now on. Returns the function that ends this.

        With `replay` the handler first hears of every known object, as ADDED.
        """
        for obj in list(self.items.values()) if replay else ():
            self._tell(handler, "ADDED", obj, None)
        self._handlers.append(handler)

        def end() -> None:
            if handler in self._handlers:
                self._handlers.remove(handler)

        return end

    async def run(self) -> None:
        """Lists, then watches, until cancelled. After a failure it tries again, with growing pauses."""
        loop = asyncio.get_running_loop()
        while True:
            began, least_s = loop.time(), 0.0
            try:
                if not self._version:
                    await self._list()
                await self._watch()
                if loop.time() - began >= _BACKOFF_MAX_S:
                    self._backoff.reset()
                    continue
            except ApiError as error:
                if self._lists_at_once(error):
                    continue
                if self._poll_s and self._version and error.code == HTTPStatus.TOO_MANY_REQUESTS:
                    self._version = ""
                    await asyncio.sleep(self._poll_s)
                    continue
                least_s = error.retry_after_s
                _LOG.info("watch of %s failed; retrying: %s", self.kind, error)
            except (OSError, ValueError, LookupError) as error:
                _LOG.info("watch of %s failed; retrying: %s", self.kind, str(error) or type(error).__name__)
            except Exception:
                self._version = ""
                _LOG.exception("watch of %s failed", self.kind)
            # Also after a stream that ended well, but early: some servers do so every time.
            await self._backoff.wait(least_s)

    def reopen(self) -> None:
        """Ends the stream, which may be dead without a sign of it. The next one goes on after the last event."""
        if self._patience is not None:
            self._patience.reschedule(asyncio.get_running_loop().time())

    def _lists_at_once(self, error: ApiError) -> bool:
        """Whether to list again at once: the server has forgotten our version, for the first time in a row."""
        if error.code != HTTPStatus.GONE:
            return False
        first, self._version, self._relisted = not self._relisted, "", True
        return first

    async def _list(self) -> None:
        found = await self._client.list(
            self._resource,
            self._namespace,
            label_selector=self._label_selector,
            field_selector=self._field_selector,
            metadata_only=self._metadata_only,
        )
        fresh = {key_of(o): self._kept(o) for o in found.items}
        for key in [k for k in self.items if k not in fresh]:
            old = self.items.pop(key)
            self._tell_all("DELETED", old, old)
        for key, obj in fresh.items():
            self._replace(key, obj)
        self._version = found.resource_version or "0"
        self.synced.set()
        self.on_list()

    def _replace(self, key: Key, obj: Obj) -> None:
        old = self.items.get(key)
        # A pod that has moved meanwhile has another uid, and is the same pod still.
        if old is not None and uid_of(old) not in (uid_of(obj), *former_uids(obj)):
            del self.items[key]
            self._tell_all("DELETED", old, old)
            old = None
        if old is None or old["metadata"].get("resourceVersion") != obj["metadata"].get("resourceVersion"):
            self.items[key] = obj
            self._tell_all("ADDED" if old is None else "MODIFIED", obj, old)

    async def _watch(self) -> None:
        stream = self._client.watch(
            self._resource,
            self._namespace,
            resource_version=self._version,
            label_selector=self._label_selector,
            field_selector=self._field_selector,
            metadata_only=self._metadata_only,
        )
        try:
            async with asyncio.timeout(None) as self._patience, aclosing(stream) as events:
                async for kind, obj in events:
                    self._backoff.reset()
                    self._relisted = False
                    self._take(kind, obj)
        finally:
            self._patience = None

    def _take(self, kind: str, obj: Obj) -> None:
        version = str(obj["metadata"].get("resourceVersion", ""))
        if kind != "BOOKMARK":
            self._apply(kind, self._kept(obj))
        if version:
            self._version = version

    def _kept(self, obj: Obj) -> Obj:
        return obj if self._transform is None else self._transform(obj)

    def _apply(self, kind: str, obj: Obj) -> None:
        key = key_of(obj)
        old = self.items.get(key)
        if kind == "DELETED":
            if old is not None and version_of(obj) >= version_of(old):
                del self.items[key]
                self._tell_all("DELETED", obj, old)
            return
        if old is not None and version_of(obj) <= version_of(old) and version_of(old):
            return
        self.items[key] = obj
        self._tell_all("ADDED" if old is None else "MODIFIED", obj, old)

    def _tell_all(self, kind: str, obj: Obj, old: Obj | None) -> None:
        for handler in tuple(self._handlers):
            self._tell(handler, kind, obj, old)

    def _tell(self, handler: Handler, kind: str, obj: Obj, old: Obj | None) -> None:
        try:
            handler(kind, obj, old)
        except Exception:
            _LOG.exception("a handler of %s failed on the %s event for %s", self.kind, kind, key_of(obj))
