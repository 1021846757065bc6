"""Converts what a program of 0.6.0 or earlier has left in the PVC. The port runs it before boot.py, as `__main__`.

Such a program stored logs/a.csv under the name logs-.-a.csv, and marked the folder with an empty file logs-.-.
It renamed a file by copying it, and kept the two paths in .renaming meanwhile.
Each step is atomic, so the next start completes a conversion that a power cut has interrupted.
"""

from micropython import const

_ROOT = const(b"")  # deploy inserts the PVC's path and a slash, if the PVC is the program's root folder
_EEXIST = const(17)
_ENOSPC = const(28)


def _migrate() -> None:
    import _k32

    def attempt(function: object, *arguments: object) -> int:
        """The error number, or 0."""
        try:
            function(*arguments)
        except OSError as error:
            return error.errno
        return 0

    def finish_renaming() -> None:
        with open(".renaming", "rb", -2) as intent:  # see streams.c
            lines = intent.read().split(b"\n")
        if len(lines) == 3:
            attempt(_k32.fs_rename, lines[0], lines[1])
        _k32.fs_unlink(".renaming")

    def convert(name: bytes) -> None:
        parts = name.split(b"-.-")
        if not all(part.strip(b".") for part in parts[:-1]):  # no folder has such a name
            return
        place, size = _ROOT, bytearray(4)
        for part in parts[:-1]:
            if attempt(_k32.fs_mkdir, place + part) == _ENOSPC:  # the program would miss its files
                raise OSError(
                    _ENOSPC, f"no space for the folder of {name.decode()}; delete a file of the PVC"
                )
            place += part + b"/"
        if not parts[-1]:
            is_unused_marker = not attempt(_k32.fs_list_after, place[:-1], b"", bytearray(100))
            error = attempt(_k32.fs_unlink, _ROOT + name) if is_unused_marker else _EEXIST
        elif attempt(_k32.fs_stat, place + parts[-1], size):
            error = attempt(_k32.fs_rename, _ROOT + name, place + parts[-1])
        else:
            error = _EEXIST
        if error:
            print("[python] cannot move", name.decode(), "into its folder: error", error)

    def convert_all() -> None:
        piece, name = bytearray(2048), b""
        while not attempt(_k32.fs_stat, _ROOT[:-1], piece):
            count = _k32.fs_list_after(_ROOT[:-1], name, piece)
            if not count:
                return
            start = 0
            while start < count:
                end = piece.find(b"\0", start)
                name, start = bytes(piece[start:end]), end + 1
                if b"-.-" in name and not name.endswith(b"/"):
                    convert(name)

    attempt(finish_renaming)
    if _ROOT:
        convert_all()


_migrate()
del _migrate
