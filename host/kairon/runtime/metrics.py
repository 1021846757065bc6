"""The daemon's metrics, counted at each scrape."""

from collections import Counter

from prometheus_client import CollectorRegistry, Gauge, generate_latest

from kairon.runtime.machines import Machines

TYPE = "text/plain; version=0.0.4; charset=utf-8"
_STATES = ("creating", "running", "paused", "stopped", "failed", "receiving")


def text(machines: Machines) -> bytes:
    """All of them."""
    registry = CollectorRegistry()
    count = Gauge("kairon_runtime_machines", "Machines by status.", ["status"], registry=registry)
    memory = Gauge(
        "kairon_runtime_memory_mib",
        "Guest memory, in MiB, of the machines that have a VMM process.",
        registry=registry,
    )
    found = Counter(held.status for held in machines)
    for state in _STATES:
        count.labels(state).set(found[state])
    memory.set(sum(held.record.hardware.memory_mib for held in machines if held.guest))
    return generate_latest(registry)
