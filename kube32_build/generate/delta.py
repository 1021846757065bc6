"""Compresses the firmware's constants. firmware/src/base/delta.cpp decodes them.

The format is raw DEFLATE (RFC 1951), whose matches may reach back into a base that precedes the data. The built-in
drivers share most of their code, and the discovery documents most of their keys.
"""

import zlib
from collections.abc import Mapping


def encode(base: bytes, data: bytes, *, is_last: bool = True) -> bytes:
    """Unless `is_last`, the result ends on a byte boundary, and a stream can continue after it."""
    compressor = zlib.compressobj(9, zlib.DEFLATED, -zlib.MAX_WBITS, 9, zlib.Z_DEFAULT_STRATEGY, base)
    return compressor.compress(data) + compressor.flush(zlib.Z_FINISH if is_last else zlib.Z_SYNC_FLUSH)


def encode_as_tree(modules: Mapping[str, bytes]) -> list[tuple[str, int, bytes]]:
    """Encodes each module against the most similar one before it, in a greedy order.

    Returns the name, the index of the base (-1 for none) and the encoded data of each.
    """
    best = {name: (-1, encode(b"", data)) for name, data in modules.items()}
    tree: list[tuple[str, int, bytes]] = []
    while best:
        name = min(best, key=lambda name: len(best[name][1]))
        tree.append((name, *best.pop(name)))
        for other, (_, shortest) in best.items():
            if len(encoded := encode(modules[name], modules[other])) < len(shortest):
                best[other] = len(tree) - 1, encoded
    return tree
