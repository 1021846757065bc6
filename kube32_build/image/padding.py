"""The padding of an image that is built for signed updates.

ESP-IDF appends a segment of zeros that ends the image on a 64 KiB page, so that no unsigned bytes are mapped. The
signature then begins a new page, and the slot's last page could hold no code.
"""

import hashlib

from kube32_build.image import firmware_signature

SIGNATURE_BYTES = 4096
_MAGIC = b"\xe9"
_HEADER_BYTES, _SEGMENTS_AT, _HAS_DIGEST_AT = 24, 1, 23
_SEGMENT_HEADER_BYTES = 8
_DIGEST_BYTES = 32


def _padding(image: bytes) -> range:
    """The offsets of the zeros in the last segment; empty if that is not padding."""
    if len(image) < _HEADER_BYTES or not image.startswith(_MAGIC):
        return range(0)
    data, address = range(_HEADER_BYTES, _HEADER_BYTES), 0
    for _ in range(image[_SEGMENTS_AT]):
        start = data.stop + _SEGMENT_HEADER_BYTES
        address = int.from_bytes(image[start - 8 : start - 4], "little")
        data = range(start, start + int.from_bytes(image[start - 4 : start], "little"))
    is_padding = address == 0 and image.count(0, data.start, data.stop) == len(data)
    return data if is_padding else range(0)


def padding_bytes(image: bytes) -> int:
    """By how much an image can grow before its file does."""
    return len(_padding(image))


def fitted(image: bytes, slot_bytes: int) -> bytes:
    """An unsigned image that fills its slot, with one sector less of padding for its signature.

    Any other image is returned unchanged, and so is a damaged one.
    """
    zeros = _padding(image)
    needs_room = len(image) == slot_bytes and not firmware_signature.key_digest(image)
    if not needs_room or len(zeros) < SIGNATURE_BYTES or not _has_valid_digest(image):
        return image
    length = len(zeros) - SIGNATURE_BYTES
    before = image[: zeros.start - 4] + length.to_bytes(4, "little")
    body = (
        before + bytes(length) + image[zeros.stop : -_DIGEST_BYTES]
    )  # zeros do not change the checksum byte
    return body + hashlib.sha256(body).digest()


def _has_valid_digest(image: bytes) -> bool:
    body, digest = image[:-_DIGEST_BYTES], image[-_DIGEST_BYTES:]
    return image[_HAS_DIGEST_AT] == 1 and hashlib.sha256(body).digest() == digest
