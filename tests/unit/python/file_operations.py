"""Seeded file operations, run by a pod and by CPython in a real folder.

A pod differs from CPython only in these ways, which `expected` applies:

- A write, `mkdir` or `rename` creates the missing folders of its target.
- `remove` also deletes an empty folder.
- Looking up a path below a file gives ENOENT, not ENOTDIR, and so does listing a file.
- A rename of a folder into itself gives EINVAL, whatever else is wrong with the target.
- A folder in the place of a new file gives EISDIR, also with mode "x", or if the renamed file is in that folder.
"""

import errno
import random
import warnings
from contextlib import chdir

# Both sides run this.
OPERATIONS = """
import os

def text_of(seed, size):
    return ("%03d," % seed * (size // 4 + 1))[:size]

def save(path, mode, seed, size):
    with open(path, mode) as file:
        for at in range(0, size, 1000):
            file.write(text_of(seed, min(1000, size - at)))

def patch(path, seed):
    with open(path, "r+") as file:
        file.write(text_of(seed, min(4, os.stat(path)[6])))

def digest(path):
    size = total = 0
    file = open(path, "rb")  # it is never closed
    while chunk := file.read(500):
        size, total = size + len(chunk), (total * 31 + sum(chunk)) % 65521
    return [size, total]

def status(path):
    found = os.stat(path)
    return found[6] if found[0] & 0x8000 else "folder"

def tree(folder="."):
    found = {}
    for name in os.listdir(folder):
        path = folder + "/" + name
        found[name] = tree(path) if status(path) == "folder" else digest(path)
    return found

def listing(path):
    return sorted(os.listdir(path))

def apply(name, *arguments):
    function = globals().get(name) or getattr(os, name)
    try:
        return function(*arguments)
    except OSError as error:
        return {"errno": error.errno}
"""
SERVER = f"""{OPERATIONS}
import json, kube32

@kube32.route("/", methods=["POST"])
def index(request):
    return [apply(*operation) for operation in request.json()]
"""
NAMES = ("a", "b", "log 1.txt", "größe", "d")
FULL = {"errno": errno.ENOSPC}
_CREATED_ARGUMENT = {"save": 1, "mkdir": 1, "rename": 2}


def operations(seed, count):
    dice = random.Random(seed)

    def path():
        return "/".join(dice.choices(NAMES, k=dice.choice([1, 1, 1, 2, 2, 3])))

    def size():
        return dice.choice([0, 7, 512, 1000, 3000, 7000])

    makers = [
        *[lambda: ("save", path(), dice.choice("wwwaax"), dice.randrange(999), size())] * 5,
        *[lambda: ("rename", path(), path())] * 4,
        lambda: ("patch", path(), dice.randrange(999)),
        *[lambda name=name: (name, path()) for name in ("mkdir", "remove", "remove", "rmdir")],
        *[lambda name=name: (name, path()) for name in ("digest", "status", "listing")],
    ]
    return [dice.choice(makers)() for _ in range(count)]


class Model:
    def __init__(self, folder):
        folder.mkdir()
        self.folder, self.names = folder, {}
        exec(OPERATIONS, self.names)

    def run(self, *operation):
        with chdir(self.folder), warnings.catch_warnings(action="ignore", category=ResourceWarning):
            return self.names["apply"](*operation)

    def expected(self, operation):
        name, path = operation[:2]
        if name == "remove" and (self.folder / path).is_dir():
            return self.run("rmdir", path)
        if name == "rename" and (self.folder / path).is_file() and (self.folder / operation[2]).is_dir():
            return {"errno": errno.EISDIR}
        if name == "save" and (self.folder / path).is_dir():
            return {"errno": errno.EISDIR}
        if name == "rename" and (self.folder / path).is_dir() and operation[2].startswith(f"{path}/"):
            return {"errno": errno.EINVAL}
        if name == "rename" and not (self.folder / path).exists():
            return {"errno": errno.ENOENT}
        if name in _CREATED_ARGUMENT:
            return self._with_folders(operation, operation[_CREATED_ARGUMENT[name]])
        result = self.run(*operation)
        is_missing = name == "listing" or not (self.folder / path).exists()
        return {"errno": errno.ENOENT} if result == {"errno": errno.ENOTDIR} and is_missing else result

    def _with_folders(self, operation, target):
        missing = [parent for parent in (self.folder / target).parents if not parent.exists()]
        try:
            for parent in reversed(missing):
                parent.mkdir()
        except NotADirectoryError:
            return {"errno": errno.ENOTDIR}
        result = self.run(*operation)
        for parent in missing if result else ():
            parent.rmdir()
        return result

    def follow_full(self, operation, size):
        """After ENOSPC, the pod's file has this size. A rewrite changes nothing; other writes keep what fitted."""
        if operation[0] != "save" or not isinstance(size, int):
            return
        _, path, mode, seed, wanted = operation
        file = self.folder / path
        before = file.stat().st_size if file.is_file() else 0
        if mode == "a" or before == 0:
            assert before <= size < before + max(wanted, 1)
            file.parent.mkdir(parents=True, exist_ok=True)
            self.run("save", path, "a", seed, size - before)


def compare(pod, folder, seed, count):
    """`pod` takes a list of operations and returns their results. Returns how often the volume was full."""
    model, full = Model(folder), 0
    for step, operation in enumerate(operations(seed, count)):
        result, size, tree = pod([operation, ("status", operation[1]), ("tree",)])
        if result == FULL:
            assert operation[0] in ("save", "mkdir") or not (folder / operation[2]).parent.is_dir()
            model.follow_full(operation, size)
            full += 1
        else:
            expected = model.expected(operation)
            assert result == expected, (step, operation, result, expected)
        assert tree == model.run("tree"), (step, operation, result)
    return full
