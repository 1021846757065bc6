"""Kube32: a small Kubernetes-compatible cluster whose WebAssembly pods move with their state."""

from kube32 import _compat

__version__ = "0.9.0"

_compat.install()
