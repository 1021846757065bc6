"""Runs modules built for the first release's pod ABI (see formats/wasm_module/legacy_abi.py).

Exports have no parameters: the pod copies the request or event out through host functions. There are no grants.
This ABI is frozen, and its limits are those that the release had on kube32-sim.
"""

from kube32.wasm.abi.legacy.common import CallState
from kube32.wasm.abi.legacy.pod import LegacyAbi, host_functions

__all__ = ["CallState", "LegacyAbi", "host_functions"]
