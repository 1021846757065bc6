"""The limits of a control plane on a board with PSRAM, from the cluster_* constants of limits.yaml."""

from kube32.contract import Limits

PROFILE = "board-psram"
_LARGE = "cluster_large_"


def control_plane_limits(limits: Limits, psram_bytes: int = 0) -> Limits:
    """The profile with a control plane's watches and connections, and with `psram_bytes` that board's capacity."""
    if limits.profile != PROFILE:
        return limits
    connections = limits.cluster_node_connections + limits.cluster_user_connections
    limits = limits.replace(
        watch_streams=limits.cluster_watches,
        watch_ring_events=limits.cluster_watch_events,
        watch_ring_bytes=limits.cluster_watch_bytes,
        api_connections=connections,
    )
    if psram_bytes >= limits.cluster_large_psram_bytes:
        names = ("pods", "objects", "events", "volatile_bytes")
        larger = {f"cluster_{name}": limits[_LARGE + name] for name in names}
        limits = limits.replace(**larger, snapshot_pool_bytes=limits.cluster_large_snapshot_pool_bytes)
    return limits.replace(event_objects=limits.cluster_events) if psram_bytes else limits
