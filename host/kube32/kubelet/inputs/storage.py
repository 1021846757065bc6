"""The node's own storage, DIR/kube32: images/ with modules and their files, blobs/, and volumes/ with what claims hold.

Users reach it by nodes/<node>/proxy/storage/<path>. The layout is that of a board's card.
"""

import contextlib
import os
import re
import secrets
from pathlib import Path

from kube32.contract import ABI, NAMES
from kube32.system import files
from kube32.system.disk import commit_file
from kube32.system.names import child, join, long_path, shown

_PART = re.compile(r"[A-Za-z0-9._-]+")
_PATH_BYTES = ABI.limits["file_path_bytes"]
# The folders of PVCs, and of the files that deploy sets aside. Their paths have any name that a pod can create.
_FOR_VOLUMES = ("volumes/", "replaced/")
_OLDER_CLAIMS = "claims"
# No path from outside can have it, so that nobody sees or names what is not complete.
_INCOMPLETE = "~"
_RANDOM_BYTES = 8
_LEFT = re.compile(rf"{_INCOMPLETE}[0-9a-f]{{{2 * _RANDOM_BYTES}}}")


class NodeStorage:
    """The files below `directory`. Its methods block: call them on a thread. All may raise OSError."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.root = long_path(directory) / "kube32"
        self.volumes = self.root / "volumes"
        self.images = self.root / "images"
        self.blobs = self.root / "blobs"

    def open(self) -> None:
        """Makes the directories, and removes what was not complete when the node stopped."""
        files.make_private_folder(self.root)
        older = self.directory / _OLDER_CLAIMS
        if older.is_dir() and not self.volumes.exists():
            older.rename(self.volumes)
        for folder, _, names in os.walk(self.root):
            for name in names:
                if _LEFT.fullmatch(name):  # an editor's page.html~ is not ours
                    Path(folder, name).unlink(missing_ok=True)

    def place(self, path: str) -> Path | None:
        """The file or folder that a path means, None if it cannot be one. "" is the root. Links do not lead outside."""
        parts = path.strip("/").split("/") if path.strip("/") else []
        if is_for_volumes(path):
            is_valid = len(os.fsencode(path.strip("/"))) <= ABI.limits["storage_path_bytes"]
            is_valid = is_valid and all(map(_is_volume_name, parts))
        else:
            is_valid = len(path.encode()) <= _PATH_BYTES and all(map(_is_plain_name, parts))
        if not is_valid:
            return None
        found = join(self.root, parts)
        return found if found.resolve().is_relative_to(self.root.resolve()) else None

    def is_own(self, place: Path) -> bool:
        """Whether the node itself needs a folder at this place, so that no file may lie there."""
        return place in (self.root, self.volumes, self.images, self.blobs)

    def entries(self, place: Path) -> list[dict[str, object]]:
        """What is in a folder, by name."""
        found: list[dict[str, object]] = []
        for entry in sorted(os.scandir(place), key=lambda e: shown(e.name)):
            if not self._can_address(place, name := shown(entry.name)):
                continue
            if entry.is_dir():
                found.append({"name": name, "dir": True})
            else:
                with contextlib.suppress(FileNotFoundError):
                    found.append({"name": name, "size": entry.stat().st_size})
        return found

    def omitted(self, place: Path) -> int:
        """How many names of a folder below the root `entries` leaves out, because no path can address them."""
        names = [] if place == self.root else [shown(entry.name) for entry in place.iterdir()]
        return sum(not (self._can_address(place, name) or _LEFT.fullmatch(name)) for name in names)

    def _can_address(self, folder: Path, name: str) -> bool:
        if any(folder.is_relative_to(self.root / top) for top in _FOR_VOLUMES):
            return _is_volume_name(name)
        return _is_plain_name(name)

    def beside(self, place: Path) -> Path:
        """A name for a file that will be moved to `place` when it is complete. Makes the folders on the way."""
        place.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        return place.with_name(f"{_INCOMPLETE}{secrets.token_hex(_RANDOM_BYTES)}")

    def settle(self, complete: Path, place: Path) -> bool:
        """Puts a complete file in its place, durably. Returns whether there was none before."""
        new = not place.exists()
        commit_file(complete, place)
        return new

    def module(self, image: str, most: int) -> bytes | None:
        """The first `most` bytes of the module that wasm://sd/NAME[:TAG] means here.

        None if there is none, or the image is another one.
        """
        name = stored_name(image)
        if not name:
            return None
        try:
            with files.open_shared(child(self.images, f"{name}.wasm")) as file:
                return file.read(most)
        except FileNotFoundError, IsADirectoryError:
            return None

    def bundle(self, image: str) -> Path:
        """The folder with the files of an image, there or not: images/NAME, by the last part of the image's name."""
        name = image.partition("@")[0].rpartition("/")[2].partition(":")[0]
        return child(self.images, name if _PART.fullmatch(name) and name not in (".", "..") else _INCOMPLETE)


def is_for_volumes(path: str) -> bool:
    """Whether a path of the storage API may have other than plain names."""
    return path.strip("/").startswith(_FOR_VOLUMES)


def _is_plain_name(name: str) -> bool:
    return name not in (".", "..") and bool(_PART.fullmatch(name))


def _is_volume_name(name: str) -> bool:
    is_text = not any(letter == "\0" or "\ud800" <= letter <= "\udfff" for letter in name)
    return is_text and name not in ("", ".", "..") and not _LEFT.fullmatch(name)


def stored_name(image: str) -> str:
    """The name of the file of wasm://sd/NAME[:TAG], without its ending: NAME or NAME-TAG. "" for other images."""
    if not image.startswith(NAMES.image_stored):
        return ""
    name = image.removeprefix(NAMES.image_stored).replace(":", "-", 1)
    return name if _PART.fullmatch(name) else ""
