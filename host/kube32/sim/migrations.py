"""Keeps the meaning of the options that earlier releases stored in a cluster's record."""

from collections.abc import Sequence
from itertools import pairwise


def stays_relative(flag: str, path: str, stored: Sequence[str]) -> bool:
    """Whether the record has this --snapshot-dir as it was typed. Its snapshots are then in the cluster's folder."""
    is_stored = f"{flag}={path}" in stored or (flag, path) in pairwise(stored)
    return flag == "--snapshot-dir" and is_stored
