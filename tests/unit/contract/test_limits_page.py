"""docs/reference/limits.md has the contract's numbers. KUBE32_WRITE_DOCS=1 writes its tables anew."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kube32.boards.cluster_limits import control_plane_limits
from kube32.contract import ABI, PROFILES, limits_for
from kube32.contract.data import load

PAGE = Path(__file__).parents[3] / "docs" / "reference" / "limits.md"
TABLES = "<!-- The tables below are generated from contract/limits.yaml. -->\n"
SHOWN = {
    "Cluster": (
        "store_value_bytes",
        "journal_bytes",
        "journal_live_bytes",
        "module_bytes",
        "snapshot_pool_bytes",
        "watch_streams",
        "watch_ring_events",
        "watch_ring_bytes",
        "api_connections",
        "event_objects",
        "users",
    ),
    "Node": (
        "node_pods",
        "node_memory_bytes",
        "node_followed_logs",
        "node_cpu_millis",
        "storage_file_bytes",
        "ingress_connections",
        "ingress_body_bytes",
        "node_viewers",
    ),
    "Pod": (
        "pod_memory_default_max_bytes",
        "pod_stack_bytes",
        "pod_call_timeout_ms",
        "pod_request_body_bytes",
        "pod_request_headers",
        "pod_request_queue",
        "pod_log_ring_bytes",
        "pod_log_lines_per_s",
        "pod_topics",
        "pod_payload_bytes",
        "pod_publish_per_s",
        "pod_held_events",
        "pod_channels",
        "pod_empty_dir_bytes",
        "pod_empty_dir_files",
        "node_saved_states",
        "k32s_files_bytes",
        "pod_backoff_max_ms",
    ),
    "Migration and node loss": (
        "proxy_hold_ms",
        "proxy_held_requests",
        "proxy_held_requests_in_all",
        "pod_freeze_timeout_ms",
        "pod_call_wait_ms",
        "move_timeout_ms",
        "node_lease_renew_ms",
        "node_fence_ms",
        "node_lost_ms",
    ),
}
BOARD_CLUSTER = (
    "nodes",
    "pods",
    "own_pods",
    "objects",
    "events",
    "module_bytes",
    "node_ports",
    "watches",
    "user_connections",
)


def shown(name: str, number: int) -> str:
    """A number as people read it."""
    if name.endswith("_bytes"):
        for unit, size in (("MiB", 1 << 20), ("KiB", 1 << 10)):
            if number >= size and number % size == 0:
                return f"{number // size:,} {unit}"
        return f"{number:,} bytes"
    if name.endswith("_ms"):
        return f"{number / 1000:g} s"
    return f"{number / 1000:g}" if name.endswith("_millis") else f"{number:,}"


def effective(profile: str, name: str) -> int:
    """The limit that kube32-sim applies with this profile."""
    value = control_plane_limits(limits_for(profile))[name]
    return min(value, ABI.limits["channels"]) if name == "pod_channels" else value


def tables() -> Iterator[str]:
    notes: dict[str, Any] = load("limits.yaml")["limits"] | load("limits.yaml")["constants"]
    for title, names in SHOWN.items():
        yield f"\n## {title}\n\n| Limit | {' | '.join(f'`{profile}`' for profile in PROFILES)} |\n"
        yield f"|---|{'--:|' * len(PROFILES)}\n"
        for name in names:
            numbers = [shown(name, effective(profile, name)) for profile in PROFILES]
            yield f"| {notes[name]['note']} | {' | '.join(numbers)} |\n"
    constants = load("limits.yaml")["constants"]
    pool = {**notes["snapshot_pool_bytes"], "value": limits_for("board-psram").snapshot_pool_bytes}
    rows = {name: constants[f"cluster_{name}"] for name in BOARD_CLUSTER} | {"snapshot_pool_bytes": pool}
    yield "\n## Control plane on a board\n\nThese add to, or replace, the limits of `board-psram`.\n\n"
    yield "| Limit | 2 MB of PSRAM | 8 MB |\n|---|--:|--:|\n"
    for name, row in rows.items():
        large = constants.get(f"cluster_large_{name}", row)
        yield f"| {row['note']} | {shown(name, row['value'])} | {shown(name, large['value'])} |\n"


def test_the_page_has_the_numbers_of_the_contract() -> None:
    page = PAGE.read_text(encoding="utf-8")
    head, found, said = page.partition(TABLES)
    assert found
    made = "".join(tables())
    if os.environ.get("KUBE32_WRITE_DOCS"):
        PAGE.write_text(head + TABLES + made, encoding="utf-8")
    else:
        assert said == made, (
            "write them anew: KUBE32_WRITE_DOCS=1 pytest tests/unit/contract/test_limits_page.py"
        )
