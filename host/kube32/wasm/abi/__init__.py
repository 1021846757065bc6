"""The pod ABI (contract/abi.yaml). Pointers are checked before anything else; errors are the contract's."""

from kube32.wasm.abi.callbacks import callback
from kube32.wasm.abi.pod import PodAbi
from kube32.wasm.abi.state import Interrupted, NotOffered

__all__ = ["Interrupted", "NotOffered", "PodAbi", "callback"]
