"""Compresses the firmware's constants. firmware/src/base/delta.cpp decodes them.

The format is raw DEFLATE (RFC 1951), whose matches may reach back into a base that precedes the data. The built-in
drivers share most of their code, and the discovery documents most of their keys.
"""

import zlib


def encode(base: bytes, data: bytes, *, is_last: bool = True) -> bytes:
    """Unless `is_last`, the result ends on a byte boundary, and a stream can continue after it."""
    compressor = zlib.compressobj(9, zlib.DEFLATED, -zlib.MAX_WBITS, 9, zlib.Z_DEFAULT_STRATEGY, base)
    return compressor.compress(data) + compressor.flush(zlib.Z_FINISH if is_last else zlib.Z_SYNC_FLUSH)
