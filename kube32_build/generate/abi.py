"""k32_app_abi.h: the pod ABI as a C header."""

from kube32.sdk.rendering import bindings


def render() -> str:
    """The whole text of the header."""
    return bindings("k32_app_abi.h")
