"""The address of a pod. It tells pods apart and nothing routes it: pods are reached through their Services."""

from ipaddress import IPv4Network
from zlib import crc32

from kube32.contract import NAMES
from kube32.model.objects import Obj, uid_of

_RANGE = IPv4Network(NAMES.pod_cidr)


def pod_address(pod: Obj) -> str:
    """Returns the pod's own address, which it has as long as its uid."""
    return str(_RANGE[1 + crc32(uid_of(pod).encode()) % (_RANGE.num_addresses - 2)])
