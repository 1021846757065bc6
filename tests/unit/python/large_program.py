"""A program of any size, with the mix of classes, names and texts that a library of widgets has."""

import random
import string

from tests.e2e.python.cluster import write

WIDGET_BYTES = 395
"""About what one class compiles to."""
_WIDGET = """
class {name}:
    KIND = "{text}"

    def __init__(self, {first}={a}, {second}=None):
        self.{first}, self.{second} = {first}, {second} or []

    def {update}(self, value):
        if value < {b}:
            raise ValueError("{message}: %d" % value)
        for step in range({c}):
            self.{second}.append((step * {d} + value) % {e})
        return sum(self.{second})

    def {draw}(self, screen, x, y):
        for row, item in enumerate(self.{second}):
            if item > self.{first}:
                screen.rect(x + {c}, y + row * {b}, item, {d})
        screen.text(self.KIND, x, y - {a})


KINDS.append({name}.KIND)
"""
_MAIN = """
import sys
from kube32 import on_restore, route
import {modules}

seen = {{"widgets": sum(len(each.KINDS) for each in ({modules},)), "restores": 0}}


@route("/")
def index(request):
    from version import NUMBER  # so that each request reads the end of the program's file

    del sys.modules["version"]
    return seen | {{"version": NUMBER}}


@on_restore
def restored():
    seen["restores"] += 1
"""


def _widget(rng):
    def word(least, most):
        return "".join(rng.choices(string.ascii_lowercase, k=rng.randint(least, most)))

    names = {key: word(9, 14) for key in ("name", "first", "second", "update", "draw")}
    texts = {key: " ".join(word(3, 8) for _ in range(5)) for key in ("text", "message")}
    return _WIDGET.format(**names, **texts, **{key: rng.randint(2, 900) for key in "abcde"})


def large_project(folder, widgets, modules=8, version=0, font_bytes=0):
    """Its route responds with the number of widgets that it has loaded, its version and its restores."""
    rng = random.Random(widgets)
    files = {f"part{number}.py": "KINDS = []\n" for number in range(modules)}
    for number in range(widgets):
        files[f"part{number % modules}.py"] += _widget(rng)
    files["part0.py"] += f"FONT = {rng.randbytes(font_bytes)!r}"
    main = _MAIN.format(modules=", ".join(name.removesuffix(".py") for name in files))
    return write(folder, files | {"main.py": main, "version.py": f"NUMBER = {version}"})
