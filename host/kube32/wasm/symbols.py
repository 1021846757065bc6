"""Readable names for Rust symbols, legacy (_ZN) and v0 (_R): the path, without generic arguments and hashes.

firmware/src/wasm/symbols.cpp gives the same names.
"""

import re
import string
from typing import Literal

from kube32.contract import ABI

_CHARACTERS = ABI.limits["symbol_characters"]
_LENGTH = re.compile("0|[0-9]{1,4}")
_BASE62 = string.digits + string.ascii_lowercase + string.ascii_uppercase
_HASH_CHARACTERS = 17
_ESCAPES = {
    "..": "::",
    "$LT$": "<",
    "$GT$": ">",
    "$RF$": "&",
    "$C$": ",",
    "$u20$": " ",
    "$u5b$": "[",
    "$u5d$": "]",
    "$u7b$$u7b$": "{",
    "$u7d$$u7d$": "}",
}
_ESCAPE = re.compile("|".join(map(re.escape, _ESCAPES)))
# What to do with a path or type: pass over it, remember its last name, or print it.
_Mode = Literal["skip", "name", "print"]


def demangled(symbol: str) -> str:
    """The readable name, cut to length. Other and malformed symbols stay as they are."""
    parser = _Parser(symbol[2:])
    try:
        if symbol.startswith("_ZN"):
            parser.legacy()
        elif symbol.startswith("_R"):
            parser.item("print", 0)
    except ValueError:
        parser.parts.clear()
    return ("::".join(parser.parts) or symbol)[:_CHARACTERS]


class _Parser:
    """Collects the `parts` of a path. Raises ValueError for a malformed symbol."""

    def __init__(self, text: str) -> None:
        self.parts: list[str] = []
        self._text = text
        self._at = 0
        self._steps = 0
        self._last = ""

    def legacy(self) -> None:
        """Reads names with their lengths, up to the hash."""
        self._next()
        while _LENGTH.match(self._text, self._at):
            part = self._take(self._length())
            if len(part) == _HASH_CHARACTERS and part[0] == "h" and self._eat("E"):
                return
            part = part[1:] if part.startswith("_$") else part
            self._emit("print", part)

    def item(self, mode: _Mode, depth: int) -> None:
        """Reads a v0 path, type or generic argument."""
        self._steps += 1
        if depth > ABI.limits["symbol_depth"] or self._steps > ABI.limits["symbol_steps"]:
            raise ValueError("too complex")
        depth += 1
        match tag := self._next():
            case "C":
                self._emit(mode, self._identifier())
            case "N":
                namespace = self._next()
                self.item(mode, depth)
                name = self._identifier()
                self._emit(mode, "{closure}" if namespace == "C" else name)
            case "M" | "X":  # an impl is shown as its module and its type
                self._optional("s")
                self.item(mode, depth)
                if mode == "print":
                    self._last = ""
                self.item("name" if mode == "print" else "skip", depth)
                self._emit(mode, self._last)
                if tag == "X":
                    self.item("skip", depth)
            case "Y":
                self.item("skip", depth)
                self.item(mode, depth)
            case "I":
                self.item(mode, depth)
                self._list(depth)
            case "B":
                target = self._number()
                if mode != "skip":
                    after, self._at = self._at, target
                    self.item(mode, depth)
                    self._at = after
            case "R" | "Q" | "P" | "O" | "S":
                self._optional("L")
                self.item(mode, depth)
            case _:
                self._unnamed(tag, depth)

    def _unnamed(self, tag: str, depth: int) -> None:
        match tag:
            case "A" | "K":  # array, constant
                if tag == "A":
                    self.item("skip", depth)
                if self._next() != "p":
                    self._number()
            case "T":
                self._list(depth)
            case "L":
                self._number()
            case "F":
                self._optional("G")
                self._eat("U")
                if self._eat("K") and not self._eat("C"):
                    self._identifier()
                self._list(depth)
                self.item("skip", depth)
            case "D":
                self._optional("G")
                while not self._eat("E"):
                    if self._eat("p"):
                        self._identifier()
                    self.item("skip", depth)
                self._optional("L")
            case _ if not "a" <= tag <= "z":
                raise ValueError(tag)

    def _list(self, depth: int) -> None:
        while not self._eat("E"):
            self.item("skip", depth)

    def _emit(self, mode: _Mode, name: str) -> None:
        if mode == "name":
            self._last = name
        elif mode == "print" and name:
            self.parts.append(_ESCAPE.sub(lambda found: _ESCAPES[found[0]], name))

    def _identifier(self) -> str:
        self._optional("s")
        self._eat("u")
        length = self._length()
        self._eat("_")
        return self._take(length)

    def _length(self) -> int:
        found = _LENGTH.match(self._text, self._at)
        if found is None:
            raise ValueError("no length")
        self._at = found.end()
        return int(found[0])

    def _optional(self, tag: str) -> None:
        if self._eat(tag):
            self._number()

    def _number(self) -> int:
        if self._eat("_"):
            return 0
        value = 0
        while not self._eat("_"):
            value = (62 * value + _BASE62.index(self._next())) % 2**32
        return (value + 1) % 2**32

    def _eat(self, wanted: str) -> bool:
        found = self._text.startswith(wanted, self._at)
        self._at += found
        return found

    def _next(self) -> str:
        return self._take(1)

    def _take(self, count: int) -> str:
        self._at += count
        if self._at > len(self._text):
            raise ValueError("truncated")
        return self._text[self._at - count : self._at]
