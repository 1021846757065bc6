"""Which Module an image means."""

import re

from kube32.contract import NAMES
from kube32.model.names import is_dns_subdomain

_DIGEST = re.compile(r".+@sha256:([0-9a-f]{64})")


def digest_in(image: str) -> str:
    """Returns the digest that an image names (echo@sha256:...), "" if it names none."""
    found = _DIGEST.fullmatch(image)
    return "" if found is None or image.startswith(NAMES.image_oci) else found[1]


def module_of(image: str) -> str:
    """Returns the name of the Module that an image means, "" if it can mean none.

    wasm://counter is the Module counter, and so are wasm://shop/counter:v1 and wasm://sd/counter. Without a scheme
    it is also the last part of the path, without tag: registry.example.com/shop/counter:v2 runs here too, once counter
    is pushed.
    """
    if image.startswith(NAMES.image_prefix):
        name = image.removeprefix(NAMES.image_prefix).partition("@")[0]
        place, slash, named = name.partition("/")
        name = (named if slash and place in NAMES.image_places else name.rpartition("/")[2]).partition(":")[0]
    elif image.startswith(NAMES.image_oci):
        return NAMES.module_oci
    elif "://" in image:
        return ""
    else:
        name = image.rpartition("/")[2].partition("@")[0].partition(":")[0].lower()
    return name if is_dns_subdomain(name) else ""
