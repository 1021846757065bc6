"""Writes the installer page: index.html, and one folder with everything that it loads.

That folder is named after its content and index.html is replaced last. So an interrupted run leaves the previous page
working, and a browser's cache cannot mix the parts of two firmware versions.
"""

import hashlib
import json
import re
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from kube32 import __version__
from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.system.disk import write_atomic
from kube32_build.device.firmware import Firmware
from kube32_build.generate import templating
from kube32_build.image import images
from kube32_build.installer import web_tools

INDEX = "index.html"
_GENERATOR = "kube32-build installer"
_ASSETS = re.compile(r"kube32-installer-[0-9a-f]{12}")
_PUBLIC = 0o644


@dataclass(frozen=True, slots=True)
class Offer:
    """A board and the firmware that its button installs."""

    board: Board
    firmware: Firmware

    @property
    def version(self) -> str:
        """The firmware's version."""
        return self.firmware.version or __version__


def write(offers: Sequence[Offer], folder: Path) -> Path:
    """Writes the page and returns its index.html. Other files in `folder` are kept. Raises UserError, OSError."""
    index = folder / INDEX
    if index.exists() and _GENERATOR.encode() not in index.read_bytes():
        raise UserError(f"{index} was not written by {_GENERATOR}: name another folder with -o")
    templates = templating.environment().overlay(autoescape=True)
    files = {f"esp-web-tools/{name}": content for name, content in web_tools.files().items()}
    for name in ("installer.js", "installer.css"):
        files[name] = templates.get_template(f"installer/{name}").render().encode()
    for offer in offers:
        files |= {f"{offer.board.id}/{name}": content for name, content in _firmware_files(offer).items()}
    assets = f"kube32-installer-{_fingerprint(files)}"
    for name, content in files.items():
        path = folder / assets / name
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomic(path, content, mode=_PUBLIC, durable=False)
    html = templates.get_template("installer/index.html.j2").render(
        offers=offers, assets=assets, generator=_GENERATOR, families=images.FAMILIES
    )
    write_atomic(index, html.encode(), mode=_PUBLIC)
    for old in folder.iterdir():
        if _ASSETS.fullmatch(old.name) and old.name != assets:
            shutil.rmtree(old)
    return index


def _firmware_files(offer: Offer) -> dict[str, bytes]:
    """The parts and their manifest. Parts are named by offset, which is unique and safe in a URL."""
    parts = {replace(part, name=f"{part.offset:#08x}"): content for part, content in offer.firmware.parts}
    manifest = json.dumps(images.manifest(offer.board, parts, offer.version), indent=2)
    return {f"{part.name}.bin": content for part, content in parts.items()} | {
        images.MANIFEST: manifest.encode()
    }


def _fingerprint(files: Mapping[str, bytes]) -> str:
    listing = "".join(f"{hashlib.sha256(files[name]).hexdigest()} {name}\n" for name in sorted(files))
    return hashlib.sha256(listing.encode()).hexdigest()[:12]
