"""/healthz, /readyz and /metrics of controller and agents, and the measures that both keep."""

import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager

from aiohttp import web
from prometheus_client import CollectorRegistry, Counter, Histogram, generate_latest
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from kairon.kinds.tables import read
from kube32.client.transport import Body, ClientResponse, Query, Transport

_TABLE = read("metrics.yaml")
_TYPE = "text/plain; version=0.0.4; charset=utf-8"
Values = Iterable[tuple[Sequence[str], float]]


def gauge(name: str, values: Values) -> Metric:
    """Returns a gauge of metrics.yaml with a value for each tuple of its labels."""
    row = _TABLE["families"][name]
    found = GaugeMetricFamily(name, row["help"], labels=row.get("labels") or ())
    for labels, value in values:
        found.add_metric(labels, value)
    return found


class _Asked(Collector):
    """Gauges that are computed at each scrape, so that nothing is left of what is over."""

    def __init__(self, ask: Callable[[], Iterable[Metric]]) -> None:
        self._ask = ask

    def collect(self) -> Iterable[Metric]:
        return self._ask()


class Health:
    """The measures of one process, and the port that tells of them. `ready` says whether it works."""

    def __init__(
        self, ready: Callable[[], Awaitable[bool]], ask: Callable[[], Iterable[Metric]] = lambda: ()
    ) -> None:
        self._registry = CollectorRegistry()
        self._registry.register(_Asked(ask))
        self._ready = ready
        self._runner: web.AppRunner | None = None
        self.reconciles = self.histogram("kairon_reconcile_duration_seconds")
        self.errors = self.counter("kairon_reconcile_item_errors_total")
        self.requests = self.histogram("kairon_apiserver_request_duration_seconds")

    def counter(self, name: str) -> Counter:
        """Makes a counter of metrics.yaml."""
        row = _TABLE["families"][name]
        return Counter(name, row["help"], row.get("labels") or (), registry=self._registry)

    def histogram(self, name: str) -> Histogram:
        """Makes a histogram of metrics.yaml."""
        row = _TABLE["families"][name]
        buckets = _TABLE[row.get("buckets", "buckets_s")]
        return Histogram(name, row["help"], row.get("labels") or (), buckets=buckets, registry=self._registry)

    @contextmanager
    def look(self, kind: str) -> Iterator[None]:
        """Measures one look at an object, and counts it if it fails."""
        with self.reconciles.time():
            try:
                yield
            except Exception:
                self.errors.labels(kind).inc()
                raise

    async def serve(self, host: str, port: int) -> None:
        """Listens. Raises OSError."""
        app = web.Application()
        app.add_routes(
            [
                web.get("/healthz", self._healthz),
                web.get("/readyz", self._readyz),
                web.get("/metrics", self._metrics),
            ]
        )
        self._runner = web.AppRunner(app, access_log=None, shutdown_timeout=1)
        await self._runner.setup()
        try:
            await web.TCPSite(self._runner, host, port).start()
        except OSError as error:
            raise OSError(
                f"cannot serve /healthz and /metrics on port {port} of {host}: {error.strerror}; "
                "check the address, or choose another --health-port (0 disables them)"
            ) from None

    async def close(self) -> None:
        """Ends the listener."""
        if self._runner is not None:
            await self._runner.cleanup()

    async def _healthz(self, request: web.Request) -> web.Response:
        return web.Response(text="ok\n")

    async def _readyz(self, request: web.Request) -> web.Response:
        good = await self._ready()
        return web.Response(text="ok\n" if good else "not ready\n", status=200 if good else 503)

    async def _metrics(self, request: web.Request) -> web.Response:
        return web.Response(body=self.text(), headers={"Content-Type": _TYPE})

    def text(self) -> bytes:
        """Returns all metrics, as Prometheus reads them."""
        return generate_latest(self._registry)


class Measured(Transport):
    """A way to the API server that measures how long it takes to answer."""

    def __init__(self, inner: Transport, health: Health) -> None:
        self._inner = inner
        self._health = health

    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        body: Body | None = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        """As Transport.send."""
        began, outcome = time.monotonic(), "error"
        try:
            response = await self._inner.send(
                method, path, query=query, headers=headers, body=body, timeout_s=timeout_s
            )
            outcome = "ok" if response.status < 500 else "error"
            return response
        finally:
            self._health.requests.labels(method, outcome).observe(time.monotonic() - began)

    async def renew(self) -> None:
        """As Transport.renew."""
        await self._inner.renew()

    async def close(self) -> None:
        """As Transport.close."""
        await self._inner.close()
