"""Keeps MicroPython's error messages in a passive data segment, where they take none of a pod's memory.

The segment starts with frequent words, in slots of equal size. In the messages that follow, a byte from 128 on stands
for such a word. In memory, a message is only a marker and its position. port/messages.c reads both.
"""

import re
from collections import Counter
from collections.abc import Iterable

_SLOT_BYTES = 9
_HIGH_BIT = 0x80
_WORD = re.compile(r"\S+ ?")


def packed_messages(literals: Iterable[str]) -> tuple[str, bytes]:
    """The header compressed.data.h and the segment, for the contents of C string literals in ASCII."""
    texts = {literal: literal.encode().decode("unicode_escape") for literal in sorted(literals)}
    counts = Counter(word[:_SLOT_BYTES] for text in texts.values() for word in _WORD.findall(text))
    savings = Counter({word: count * (len(word) - 1) - _SLOT_BYTES for word, count in counts.items()})
    words = sorted((word for word, _ in (+savings).most_common(_HIGH_BIT)), key=len, reverse=True)
    segment = "".join(word.ljust(_SLOT_BYTES, "\0") for word in words)
    lines = [
        f"#define MP_MAX_UNCOMPRESSED_TEXT_LEN {max(map(len, texts.values())) + 1}",
        f"#define MESSAGE_SLOT_BYTES {_SLOT_BYTES}",
        'MP_COMPRESSED_DATA("")',
    ]
    for literal, text in texts.items():
        high, low = divmod(len(segment), _HIGH_BIT)
        lines.append(f'MP_MATCH_COMPRESSED("{literal}", "\\377\\{high | _HIGH_BIT:o}\\{low | _HIGH_BIT:o}")')
        segment += _shortened(text, words) + "\0"
    return "\n".join([*lines, ""]), segment.encode("latin-1")


def _shortened(text: str, words: list[str]) -> str:
    for code, word in enumerate(words, _HIGH_BIT):
        text = text.replace(word, chr(code))
    return text
