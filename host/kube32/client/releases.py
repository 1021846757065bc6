"""The version window for clients of the API, including those that may import only this package."""

from kube32.formats.releases import is_behind, is_outside_window, plain_version

__all__ = ["is_behind", "is_outside_window", "plain_version"]
