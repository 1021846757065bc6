"""The measured parts of firmware/src, each as the prefixes of its paths."""

_FOLDERS = ("api", "controllers", "kubelet", "proxy", "mqtt", "hardware", "wasm/abi")
# A feature spans several folders, so a file can count both for its folder and for a feature.
_FEATURES = {
    "sockets": (
        "kubelet/sockets/",
        "api/egress/",
        "api/formats/sockets.",
        "wasm/abi/sockets.",
    ),
    "files": (
        "kubelet/storage/",
        "hardware/card",
        "hardware/flash_",
        "wasm/abi/files.",
        "wasm/file_tree.",
        "wasm/files.",
        "wasm/memory_volume.",
    ),
    "devices": (
        "api/formats/devices.",
        "controllers/devices/",
        "controllers/routes/",
        "proxy/forwarder.",
        "proxy/service_calls.",
        "proxy/table.",
    ),
    "usb-link": ("net/link_", "net/serial_link.", "net/socket_calls."),
    "shrinking-pool": ("base/shrinking_pool.", "kubelet/pool_demand.", "api/heap_margin."),
}
PARTS = {folder: (f"{folder}/",) for folder in _FOLDERS} | _FEATURES
PREFIXES = tuple(prefix for prefixes in PARTS.values() for prefix in prefixes)
# k32node is built without this folder, so none of its conditions can be mutated.
_CHIP_ONLY = "kubelet/native/"


def is_measured(path: str) -> bool:
    """Whether any part has this path within firmware/src."""
    return path.startswith(PREFIXES) and not path.startswith(_CHIP_ONLY)
