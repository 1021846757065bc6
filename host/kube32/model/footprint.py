"""A pod's footprint: what it holds, and so what a node must provide to restore it.

The fields are those of a Checkpoint's status.footprint. A field that is not known is absent.
"""

from kube32.contract import K32S, NAMES, Limits, limits_for
from kube32.formats.k32s import Reader
from kube32.model.needs import amounts
from kube32.model.objects import Obj

Footprint = Obj
# For reading snapshots in the control plane: a small one also stores those of larger nodes.
ANY_NODE = limits_for("laptop")
_FIRMWARE_PROFILES = ("board", "board-psram", "sim")


def ceilings(limits: Limits) -> dict[str, int]:
    """The largest footprint that a node restores. memoryBytes applies only to pods without limits.memory."""
    return {
        "memoryBytes": limits.pod_memory_default_max_bytes,
        "moduleBytes": limits.module_bytes,
        "filesBytes": limits.k32s_files_bytes,
        "volumeBytes": limits.pod_empty_dir_bytes,
        "volumeFiles": limits.pod_empty_dir_files,
        "configBytes": limits.k32s_config_bytes,
        "channels": limits.pod_channels,
        "tableElements": limits.pod_table_elements,
        "eventBytes": limits.pod_payload_bytes,
    }


def profiles_by_pods() -> dict[int, str]:
    """The firmware's profiles, by the number of pods that a node with each reports."""
    return {limits_for(name).node_pods: name for name in _FIRMWARE_PROFILES}


def of_snapshot(reader: Reader) -> Footprint:
    """What a completely read snapshot shows of the footprint."""
    assert reader.header is not None
    lengths = {section.type: section.length for section in reader.sections}
    return {
        "memoryBytes": reader.header.memory_bytes,
        "filesBytes": lengths.get(K32S.own_sections["FILES"], 0),
        "configBytes": lengths.get(K32S.own_sections["CONFIG"], 0),
        "channels": len(reader.channels),
        "tableElements": max((len(table.entries) for table in reader.tables), default=0),
        "eventBytes": max((len(event.payload) for event in reader.events), default=0),
    }


def memory_limit(container: Obj) -> int | None:
    """The container's limits.memory, or its esp32.io/psram if that is larger. None if it has no limit."""
    limits = amounts((container.get("resources") or {}).get("limits"))
    return max(limits["memory"], limits.get(NAMES.resource_psram, 0)) if "memory" in limits else None


def reserved_bytes(limit: int | None, max_pages: int | None) -> int:
    """What a node with a fixed pool reserves for a memory limit when the container starts."""
    if limit is None or limit < K32S.page_bytes:
        return -(-(limit or 0) // 8) * 8
    pages = limit // K32S.page_bytes
    return K32S.page_bytes * (pages if max_pages is None else min(pages, max_pages))


def pool_overhead(limits: Limits) -> int:
    """What a container takes from a pod budget besides its linear memory; 0 on nodes without one."""
    return 0 if limits.node_memory_virtual else limits.pod_pool_overhead_bytes


def allocatable_bytes(memory_bytes: int, limits: Limits) -> int:
    """The memory that a Node reports: of a pod budget, the whole KiB left for one container's linear memory."""
    overhead = pool_overhead(limits)
    return max(0, memory_bytes - overhead) // 1024 * 1024 if overhead else memory_bytes
