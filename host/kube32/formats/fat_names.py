"""The rules for file names on a microSD card, as FatFs applies them."""

import re

ADVICE = 'avoid "*:<>?\\| and control characters'
_REFUSED = re.compile(r'["*:<>?\\|\x00-\x1f\x7f]')


def folded(name: str) -> bytes:
    """Equal for names that mean the same file."""
    return name.rstrip(". ").encode("utf-8", "surrogateescape").lower()


def is_valid(name: str) -> bool:
    """Whether a card can have a file of this name."""
    return bool(folded(name)) and not _REFUSED.search(name)
