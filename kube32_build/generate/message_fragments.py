"""Shortens the firmware's messages that have placeholders by about 40%: a byte above 127 stands for a common fragment.

The firmware expands them while it fills in the placeholders. A message without any stays as it is, because it is used
in place, also when memory is exhausted.
"""

# Chosen greedily, each for the most bytes saved in the contract's messages, and applied in that order. Any list is
# correct. It is fixed, so that rewording a message recompiles only the files that include it.
FRAGMENTS = (
    "e ", "s ", "t ", "th", "d ", "no", "in", "or", "er", "on", "re", "an", ": ", " byte", ", ", "st", "to ",
    "of ", "po", "at", " i", "kube32", "snapsho", "ec", "y ", "al", "le", "ar", "it", "de", "ha", "us", "a ",
    "ro", "un", "; ", "en", "ch", "modu", "nam", "ed", "wi", "es", "volum", "im", "la", " doe", "lo", "g ",
    "ic", "l ", " c", "ne", "ad", "ou", "ag", "ig", "ta", "firmw", " s", "be", " f", "ti", "te", "ac", "mem",
    "bu", " p", "supp", "whi", "(s) didn'", "qu", "wa", "obj", ' "', '" ', "od", "ai", "ex", "tr", " m", "se",
    "-cli", "si", "ke", "clu", "ce", "32_", ".io/", "ul", " d", "om", "op", "m ", "pl", "il", "ap", "iv", "ur",
    "ol", "fi", "ff", "s)", "ss", "typ", "bl", "GPIO ", "upd", "HOST:PORT", "is", "ge", "o ", "wn", "mo", "bo",
    "sav", " (", "sh", "ev", "um", "JSON", "kub", ". ", "NAME", "vi", "el", " a", "fo",
)  # fmt: skip
_FIRST_CODE = 0x80


def shortened(message: str) -> bytes:
    """The bytes that the firmware stores for an ASCII message."""
    data = message.encode()
    for code, fragment in enumerate(FRAGMENTS, _FIRST_CODE):
        data = data.replace(fragment.encode(), bytes([code]))
    return data
