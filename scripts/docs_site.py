"""Builds the manual as a site with search. Usage: scripts/docs_site.py [OUTPUT]   (default: build/site)

The pages are written to be read in the repository. This copies them and the files that they link to into one folder,
takes the navigation from docs/README.md, and runs Zensical, which fails on any broken link.
"""

import json
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CONTENTS = "docs/README.md"
MARKER = ".kube32-site"
_LINK = re.compile(r"^ *```.*?^ *```|\]\((?!\w+:)([^)#\s]+)", re.MULTILINE | re.DOTALL)
_CODE_SPAN = re.compile(r"(`+).+?\1")
_FENCE = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
_TITLED_LINK = re.compile(r"\[([^\]]+)\]\(([^)]+)\)")
_THEME = {
    "font": False,  # or each visit loads one from a third party
    "features": ["content.code.copy", "navigation.footer", "navigation.top", "search.highlight"],
    "palette": [
        {"media": "(prefers-color-scheme: light)", "scheme": "default"},
        {"media": "(prefers-color-scheme: dark)", "scheme": "slate"},
    ],
}
# On a narrow screen, a table scrolls instead of breaking names.
_STYLE = ".md-typeset table code { word-break: normal; }\n"
_MERMAID = {"name": "mermaid", "class": "mermaid", "format": "pymdownx.superfences.fence_code_format"}
_EXTENSIONS = [
    "sane_lists",
    "tables",
    {"toc": {"permalink": True}},
    {"pymdownx.superfences": {"custom_fences": [_MERMAID]}},
]


def site_path(source: str) -> str:
    """Where a file or directory of the repository is in the site's sources."""
    if source in ("README.md", CONTENTS):
        return "index.md" if source == "README.md" else "contents.md"
    if source.startswith("docs/"):
        return source.removeprefix("docs/")
    return source.lower() if source.endswith(".md") and "/" not in source else f"source/{source}.md"


def _resolved(page: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def _as_page(source: str) -> str:
    """A page that shows a source file, or links to the files of a directory."""
    path = ROOT / source
    if path.is_dir():
        names = sorted(each.name for each in path.iterdir() if each.is_file() and each.suffix != ".wasm")
        body = "\n".join(f"- [{name}]({path.name}/{name})" for name in names)
    else:
        body = f"````{path.suffix.removeprefix('.')}\n{path.read_text(encoding='utf-8')}````"
    return f"---\nsearch:\n  exclude: true\n---\n\n# `{source}`\n\n{body}\n"


def for_python_markdown(text: str) -> str:
    """Rewrites what GitHub reads differently: an escaped pipe in a table's code span, and a list item's continuation.

    Python-Markdown would show the backslash, and keeps a block in its list item only if it is indented by four spaces.
    """
    fences = [match.span() for match in _FENCE.finditer(text)]
    lines, offset, padding = [], 0, ""
    for line in text.splitlines(keepends=True):
        is_code = any(start < offset < end for start, end in fences)
        offset += len(line)
        if item := not is_code and re.match(r"(?:\d+\.|-) ", line):
            padding = " " * (4 - item.end())
        elif line.strip() and not line.startswith(" "):
            padding = ""
        if not is_code and line.lstrip().startswith("|"):
            lines.append(_CODE_SPAN.sub(lambda span: span[0].replace("\\|", "|"), line))
        else:
            lines.append(padding + line if line.startswith(" ") else line)
    return "".join(lines)


def stage(source: str, folder: Path) -> None:
    """Copies a file into `folder`, with everything that it links to."""
    place, path = site_path(source), ROOT / source
    if (folder / place).exists() or not path.exists():  # Zensical reports the link to a missing file
        return
    (folder / place).parent.mkdir(parents=True, exist_ok=True)
    if not place.endswith(".md"):
        shutil.copyfile(path, folder / place)
        return
    linked = []

    def rewritten(match: re.Match[str]) -> str:
        if match[1] is None:  # a code block
            return match[0]
        linked.append(_resolved(source, match[1]))
        return "](" + posixpath.relpath(site_path(linked[-1]), posixpath.dirname(place) or ".")

    text = path.read_text(encoding="utf-8") if source.endswith(".md") else _as_page(source)
    is_listing = path.is_file() and not source.endswith(".md")
    if not is_listing:
        text = for_python_markdown(_LINK.sub(rewritten, text))
    (folder / place).write_text(text, encoding="utf-8")
    for target in linked:
        stage(target, folder)


def navigation() -> list[dict[str, object]]:
    """A section for each heading of the contents, with the first link of each list item below it."""
    sections: list[dict[str, object]] = [{"Home": "index.md"}]
    for section in (ROOT / CONTENTS).read_text(encoding="utf-8").split("\n## ")[1:]:
        title, *lines = section.splitlines()
        links = (_TITLED_LINK.search(line) for line in lines if line.startswith("- "))
        sections.append(
            {title: [{link[1]: site_path(_resolved(CONTENTS, link[2]))} for link in links if link]}
        )
    return sections


def main(output: Path) -> int:
    """Returns the exit code."""
    if output.exists() and any(output.iterdir()) and not (output / MARKER).exists():
        print(f"{output} is not empty and is not an earlier site; choose another directory", file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        for source in ("README.md", CONTENTS):
            stage(source, folder / "docs")
        (folder / "docs/kube32.css").write_text(_STYLE, encoding="utf-8")
        config = {
            "site_name": "Kube32",
            "nav": navigation(),
            "theme": _THEME,
            "extra_css": ["kube32.css"],
            "markdown_extensions": _EXTENSIONS,
        }
        (folder / "mkdocs.yml").write_text(json.dumps(config), encoding="utf-8")
        if code := subprocess.run(
            [sys.executable, "-m", "zensical", "build", "--strict"], cwd=folder
        ).returncode:
            return code
        shutil.rmtree(output, ignore_errors=True)
        shutil.copytree(folder / "site", output)
    (output / MARKER).touch()
    print(f"To read it: python3 -m http.server --bind 127.0.0.1 --directory {output}")
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]) if len(sys.argv) > 1 else ROOT / "build/site"))
