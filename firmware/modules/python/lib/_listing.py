"""`ilistdir`, which skips the names that the program creates while it runs.

Each new name is appended to a chain. Only the running listings refer to its earlier links, so an abandoned
listing keeps no memory.
"""

import _volume

_last = []  # the chain's empty last link, once a listing has started. A full one is [folder, name, next link].


def entries(path: str, names: object, normal: object) -> object:
    """`names` has those of the folder, in order. `normal` gives each path one spelling, without a final slash."""
    import os

    if not _last:
        _watch(normal)
    link, folder, skipped = _last[0], normal(path), []
    for name in names:
        plain = name.rstrip("/")
        try:
            while link:
                if link[0] == folder:
                    skipped.append(link[1])
                link = link[2]
        except MemoryError:  # the loop then meets its own files
            link, skipped = None, []
        if plain in skipped:
            continue
        if skipped and skipped[0] < plain and not plain.startswith(skipped[0]):  # it cannot come any more
            skipped.pop(0)
        if name == plain:
            yield name, _volume.FILE, 0, os.stat((path and path.rstrip("/") + "/") + name)[6]
        else:
            yield plain, _volume.FOLDER, 0, 0


def _watch(normal: object) -> None:
    import builtins
    import os

    def note(path: str) -> None:
        """A write also creates the missing folders of its path."""
        path = normal(path)
        while path:
            try:
                os.stat(path)
                return
            except OSError:
                path, _, name = path.rpartition("/")
                following = []
                _last[0].extend((path, name, following))
                _last[0] = following

    def watched(file: str, mode: str = "r", buffering: int = -1, **options: object) -> object:
        if buffering == -2:  # the library's own call: see streams.c
            return unwatched(file, mode, buffering)
        if "r" not in mode:
            note(file)
        return unwatched(file, mode, **options)

    unwatched = open
    _last.append([])
    builtins.open, _volume.before_creating[0] = watched, note
