"""Runs modules built for the first release's pod ABI (see formats/wasm_module/legacy_abi.py).

Exports have no parameters: the pod copies the request or event out through host functions. There are no grants.
This ABI is frozen. It has the released limits, except for events, which have today's size limits.
"""

from kube32.wasm.abi.legacy.common import CallState
from kube32.wasm.abi.legacy.pod import LegacyAbi, host_functions

__all__ = ["CallState", "LegacyAbi", "host_functions"]
