"""Packs the page into one HTML file, because a board serves few connections.

A file that the folder web lacks is the web UI's, so both pages draw a project with the same code.
"""

import base64
import hashlib
import html
import re
from pathlib import Path
from string import Template
from urllib.parse import quote

from kube32.page.format import CONTENT_TYPE

_FOLDERS = (Path(__file__).with_name("web"), Path(__file__).parents[1] / "ui" / "page")
_STYLES = ("style.css", "readings.css", "projects.css", "phone.css")
_IMPORT = re.compile(r'^import \{[^}]*\} from "\./(\w+\.js)";\n', re.MULTILINE)
# A section of a style sheet runs from its comment to the next one.
_UNUSED_STYLE = re.compile(r"^/\*.*\(web UI only\) \*/\n(?:(?!/\*).*\n)*|^/\*.*\*/\n", re.MULTILINE)
_STYLE_SPACE = re.compile(r";?\s*(\})\s*|\s*([{;,])\s*|(:) ")
_EXPORT = re.compile(r"^export ((?:async )?(?:function|const) ([\w$]+))", re.MULTILINE)


def html_of(project: str) -> str:
    """The page, which shows only the project's name before a login."""
    script = _script()
    style = "\n".join(_UNUSED_STYLE.sub("", _read(name)) for name in _STYLES)
    style = _STYLE_SPACE.sub(r"\1\2\3", style)
    return Template(_read("phone.html")).substitute(
        project=html.escape(project),
        content_type=CONTENT_TYPE,
        signer=base64.b64encode(signer()).decode(),
        icon=f"data:image/svg+xml,{quote(_read('icon.svg'))}",
        script=script,
        script_hash=_hash(script),
        style=style,
        style_hash=_hash(style),
    )


def signer() -> bytes:
    """The module that signs requests in the browser, compiled from firmware/modules/page/signer.c."""
    return Path(__file__).with_name("signer.wasm").read_bytes()


def script_hash() -> str:
    """As the page's Content-Security-Policy names it. An open page with another script reloads."""
    return _hash(_script())


def _script() -> str:
    modules: dict[str, str] = {}
    _add_module(modules, "phone.js")
    return "\n".join(modules.values())


def _read(name: str) -> str:
    """Without indentation and comment lines."""
    file = next(folder / name for folder in _FOLDERS if (folder / name).exists())
    lines = map(str.strip, file.read_text(encoding="utf-8").splitlines())
    return "\n".join(line for line in lines if line and not line.startswith("//"))


def _add_module(modules: dict[str, str], name: str) -> None:
    """Adds an ES module after those that it imports. Exports share one scope, so their names must be unique."""
    source = _read(name)
    for imported in _IMPORT.findall(source):
        if imported not in modules:
            _add_module(modules, imported)
    exported = ", ".join(export for _, export in _EXPORT.findall(source))
    source = _IMPORT.sub("", _EXPORT.sub(r"\1", source))
    modules[name] = f"const {{ {exported} }} = (() => {{\n{source}\nreturn {{ {exported} }};\n}})();"


def _hash(text: str) -> str:
    return "sha256-" + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()
