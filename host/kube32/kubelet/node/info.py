"""What the machine is, for a Node's status.nodeInfo. Where the system has no such id, one is derived from names."""

import platform
import uuid
from functools import cache
from importlib.metadata import version
from pathlib import Path

from kube32 import __version__, system

_ARCHITECTURES = {
    "x86_64": "amd64",
    "AMD64": "amd64",
    "aarch64": "arm64",
    "ARM64": "arm64",
    "armv7l": "arm",
    "i686": "386",
}


def node_info(node: str) -> dict[str, str]:
    """status.nodeInfo. Only the version of the proxy is empty: there is no proxy."""
    machine = _read("/etc/machine-id") or _derived(platform.node() or node).hex
    return {
        "machineID": machine,
        # The firmware's is often for root alone.
        "systemUUID": _read("/sys/class/dmi/id/product_uuid") or str(_derived(machine)),
        "bootID": _read("/proc/sys/kernel/random/boot_id") or str(_derived(f"{machine}.boot")),
        "kernelVersion": platform.release(),
        "osImage": _os_image(),
        "containerRuntimeVersion": f"wasmtime://{_engine_version()}",
        "kubeletVersion": f"v{__version__}",
        "kubeProxyVersion": "",
        "operatingSystem": system.NAME,
        "architecture": _ARCHITECTURES.get(platform.machine(), platform.machine()),
    }


@cache
def _engine_version() -> str:
    """It takes long to find out, and each node of a process says it."""
    return version("wasmtime")


def _derived(name: str) -> uuid.UUID:
    return uuid.uuid5(uuid.NAMESPACE_DNS, name)


def _os_image() -> str:
    try:
        return platform.freedesktop_os_release().get("PRETTY_NAME", platform.system())
    except OSError:
        return f"{platform.system()} {platform.release()}"


def _read(path: str) -> str:
    try:
        return Path(path).read_text(encoding="ascii").strip()
    except OSError, ValueError:
        return ""
