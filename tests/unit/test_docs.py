"""Links between the pages lead somewhere, and every page can be found."""

import re
import runpy
from pathlib import Path

import pytest

from kube32.contract import NAMES

ROOT = Path(__file__).parents[2]
PAGES = [*sorted(ROOT.glob("*.md")), *sorted((ROOT / "docs").rglob("*.md"))]
NOT_FOR_PEOPLE = {
    NAMES.ann_pull_error,
    NAMES.ann_wasm_sha256,
    NAMES.ann_wasm_stack,
    NAMES.ann_former_uids,
    NAMES.ann_guards,
    NAMES.ann_pinned_to,
    NAMES.ann_shared_with,
    NAMES.ann_timezone,
    NAMES.ann_default_name,
    NAMES.ann_secret_revision,
    NAMES.ann_stopped_for_deploy,
    NAMES.ann_uses_devices,
    NAMES.ann_away,
    NAMES.ann_newer_state_on,
    NAMES.ann_rules_program,
    NAMES.ann_rules_spec,
    NAMES.ann_interp_mops,
    NAMES.ann_memory_floor,
    NAMES.ann_cluster_pods,
    NAMES.ann_firmware_board,
    NAMES.ann_firmware_kind,
    NAMES.ann_firmware_slot,
    NAMES.ann_firmware_sha256,
    NAMES.ann_firmware_failed,
    NAMES.ann_left,
    NAMES.ann_left_cordoned,
    NAMES.ann_may_wait,
    NAMES.ann_drained,
    NAMES.ann_capabilities,
    NAMES.ann_storage,
    NAMES.ann_flash_storage,
    NAMES.ann_ingress,
    NAMES.ann_deployed_with,
    NAMES.ann_made_for,
}
"""Annotations that Kube32 writes, or that do nothing yet."""
_CODE = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
_LINK = re.compile(r"\]\(([^)\s]+)\)")
_CITED = re.compile(r'(docs/[\w/-]+\.md)(?:#([\w-]+)|, "([\w ]+)")?')
_HEADING = re.compile(r"^#+ +(.+)$", re.MULTILINE)


def prose(page: Path) -> str:
    """A page without its examples."""
    return _CODE.sub("", page.read_text(encoding="utf-8"))


def anchors(page: Path) -> set[str]:
    """Its headings, as GitHub names them in links."""
    plain = (re.sub(r"[^\w\- ]", "", heading.lower()) for heading in _HEADING.findall(prose(page)))
    explicit = re.findall(r'<a id="([\w-]+)">', prose(page))
    return {heading.strip().replace(" ", "-") for heading in plain} | set(explicit)


def leads_nowhere(page: Path, link: str) -> bool:
    path, _, heading = link.partition("#")
    target = (page.parent / path).resolve() if path else page
    return not target.exists() or bool(heading and heading not in anchors(target))


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_every_link_leads_to_a_page_and_a_heading(page: Path) -> None:
    links = [link for link in _LINK.findall(prose(page)) if "://" not in link]
    assert [link for link in links if leads_nowhere(page, link)] == []


def test_pages_and_sections_named_in_the_sources_exist() -> None:
    folders = ("host", "kube32_build", "firmware", "bench", "docs")
    suffixes = (".py", ".cpp", ".hpp", ".yaml", ".j2")
    links = {
        f"{page}#{anchor or title.lower().replace(' ', '-')}"
        for folder in folders
        for path in (ROOT / folder).rglob("*")
        if path.suffix in suffixes
        for page, anchor, title in _CITED.findall(path.read_text(encoding="utf-8"))
    }
    assert links
    assert {link for link in links if leads_nowhere(ROOT / "README.md", link)} == set()


def test_every_page_is_listed() -> None:
    listed = set(_LINK.findall(prose(ROOT / "docs" / "README.md")))
    pages = {f"{page.parent.name}/{page.name}" for page in PAGES if page.parent.parent == ROOT / "docs"}
    assert pages - listed == set()


def test_every_annotation_that_people_write_is_explained() -> None:
    """A new one belongs into the table, or into NOT_FOR_PEOPLE."""
    annotations = [name for key, name in vars(NAMES).items() if key.startswith("ann_")]
    names = {name for name in annotations if name.startswith("kube32.io/")}
    section = prose(ROOT / "docs/reference/pods.md").partition("## Annotations")[2].partition("\n## ")[0]
    assert {name for name in names - NOT_FOR_PEOPLE if f"`{name}" not in section} == set()


def test_the_site_has_every_page_in_its_navigation_and_no_link_that_leaves_it(tmp_path: Path) -> None:
    site = runpy.run_path(str(ROOT / "scripts" / "docs_site.py"))
    site["stage"]("README.md", tmp_path)
    listed = {
        path
        for section in site["navigation"]()[1:]
        for [pages] in [section.values()]
        for page in pages
        for path in page.values()
    }
    assert {site["site_path"](page.relative_to(ROOT).as_posix()) for page in PAGES} - listed == {
        "index.md",
        "contents.md",
    }
    for page in (tmp_path / path for path in (*listed, "index.md")):
        links = [link for link in _LINK.findall(prose(page)) if "://" not in link]
        assert [link for link in links if leads_nowhere(page, link)] == [], page
