"""The types of unquoted scalars in Kubernetes' YAML.

Unlike in PyYAML, dates, `12:30` and `=` are strings, `y` and `n` are booleans, and `1e3`, `08` and `0o17` are numbers.
"""

import math
import re

Scalar = str | bool | int | float | None

PREFIX = "tag:yaml.org,2002:"
STR, NULL, BOOL, INT, FLOAT, MERGE = (
    PREFIX + name for name in ("str", "null", "bool", "int", "float", "merge")
)
_TAGS = {str: STR, type(None): NULL, bool: BOOL, int: INT, float: FLOAT}
_WORDS: dict[str, Scalar] = {
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys((".nan", ".NaN", ".NAN"), math.nan),
    **{f"{sign}.{word}": float(f"{sign}inf") for sign in ("", "+", "-") for word in ("inf", "Inf", "INF")},
}
_INTEGER = re.compile(r"[-+]?(?:0x[0-9a-f]+|0o[0-7]+|0b[01]+|(?P<octal>0[0-7]*)|[1-9][0-9]{0,19})", re.I)
_FLOAT = re.compile(r"[-+]?(?:[0-9]++\.?[0-9]*+|\.[0-9]++)(?:[eE][-+]?[0-9]++)?")


def resolve(text: str) -> Scalar:
    """Returns the value of an unquoted scalar."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "0123456789+-.":
        return text
    digits = text.replace("_", "")
    if digits.startswith(("0b-", "0b+")):  # Go accepts a sign after this prefix
        digits = f"{digits[2]}0b{digits[3:]}"
    if match := _INTEGER.fullmatch(digits):
        integer = int(digits, 8 if match["octal"] else 0)
        if -(2**63) <= integer < (2**63 if text[0] == "+" else 2**64):
            return integer
    if not _FLOAT.fullmatch(digits):
        return text
    try:
        # After a leading dot, an underscore is valid only between digits.
        number = float(text if text[0] == "." else digits)
    except ValueError:
        return text
    return number if math.isfinite(number) else text


def tag_of(text: str) -> str:
    """Returns the tag of an unquoted scalar."""
    return MERGE if text == "<<" else _TAGS[type(resolve(text))]
