"""Reads the bytes and the replies with which a test scripts a part or a network peer."""

from collections.abc import Mapping

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at

REPLIES_BYTES = 4096
"""The most that a board accepts as the result of `encode_replies`."""
_SHOWN_BYTES = 200


def is_text(given: Mapping[str, yaml.Node]) -> bool:
    """Whether the field `format` of a step selects text instead of hex. Raises TextError."""
    return "format" in given and fields.choice(given["format"], "format", ("hex", "text")) == "text"


def read_bytes(node: yaml.Node, given: Mapping[str, yaml.Node]) -> bytes:
    """`given` has the fields of the step. Raises TextError."""
    as_text = is_text(given)
    if not isinstance(node, yaml.ScalarNode):
        raise error_at(node, f"expected bytes as {'text' if as_text else 'hex'}")
    try:
        return str(node.value).encode() if as_text else bytes.fromhex(node.value)
    except ValueError:
        raise error_at(node, 'expected bytes in hex, such as "01 a4"; for text, add format: text') from None


def read_replies(given: Mapping[str, yaml.Node], request_bytes: int = 0) -> dict[bytes, bytes]:
    """The field `replies`. With `request_bytes`, a request has from one byte up to so many. Raises TextError."""
    node = given["replies"]
    if not isinstance(node, yaml.MappingNode):
        raise error_at(node, "replies must map each request to its reply")
    pairs = [(read_bytes(request, given), read_bytes(reply, given)) for request, reply in node.value]
    requests = [request for request, _ in pairs]
    for request, (key, _) in zip(requests, node.value, strict=True):
        if request_bytes and not 0 < len(request) <= request_bytes:
            raise error_at(key, f"a request must have 1 to {request_bytes} bytes")
        if requests.count(request) > 1:
            raise error_at(key, "this request has two replies")
    return dict(pairs)


def encode_replies(replies: Mapping[bytes, bytes]) -> bytes:
    """Returns the script of a simulated board's peer."""
    return "\n".join(f"{request.hex()}:{reply.hex()}" for request, reply in replies.items()).encode()


def show(data: bytes, as_text: bool) -> str:
    """The last bytes, in the format of the step."""
    tail = data[-_SHOWN_BYTES:]
    written = tail.decode(errors="backslashreplace") if as_text else tail.hex(" ")
    return f"{'...' * (len(data) > _SHOWN_BYTES)}{written!r}"
