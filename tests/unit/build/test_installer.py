"""kube32-build installer: what it writes, replaces and refuses. tests/e2e/boards/test_installer.py uses the page."""

import json
import re
import shutil

import pytest
from click.testing import CliRunner
from kube32_build.generate import project
from kube32_build.installer import page, web_tools
from kube32_build.main import app
from kube32_build.system_packages import MissingPackages
from tests.unit.build.device import images
from tests.unit.build.device.web import served

from kube32.boards import catalog
from kube32.console.errors import UserError


@pytest.fixture
def installer(tmp_path, monkeypatch):
    """Runs the command without npm, and returns its output."""
    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path / "build"))
    monkeypatch.setattr(web_tools, "files", lambda: {"install-button.js": b""})

    def installer(*sources, code=0):
        done = CliRunner().invoke(app, ["installer", "-o", str(tmp_path / "site"), *map(str, sources)])
        assert done.exit_code == code, done.output
        return done.output

    return installer


def programs(site):
    """The program that each button of the page installs, by board."""
    found = {}
    for manifest in re.findall(r'manifest="(.+?)"', (site / "index.html").read_text()):
        path = site / manifest
        last = json.loads(path.read_text())["builds"][0]["parts"][-1]
        found[path.parent.name] = path.with_name(last["path"]).read_bytes()
    return found


def test_the_default_is_every_board_that_is_built(installer, tmp_path):
    assert "no firmware has been built" in installer(code=2)
    assert not (tmp_path / "site").exists()
    built = images.write(project.default_folder(catalog.board("devkit")) / "build", app_bytes=6000)
    assert re.search("not built: .*cardputer", installer())
    assert programs(tmp_path / "site") == {"devkit": (built / "kube32.bin").read_bytes()}


def test_a_second_run_replaces_only_its_own_files_and_only_when_complete(installer, tmp_path, monkeypatch):
    site = tmp_path / "site"
    installer(images.archive(tmp_path / "old"), images.archive(tmp_path / "old", "cardputer"))
    (site / "CNAME").write_text("mine")
    before, newer, write = programs(site), images.archive(tmp_path / "new", seed=2), page.write_atomic

    def interrupted(path, *arguments, **options):
        if path.name == "manifest.json":
            raise KeyboardInterrupt
        write(path, *arguments, **options)

    with monkeypatch.context() as patch:
        patch.setattr(page, "write_atomic", interrupted)
        installer(newer, code=1)
    assert programs(site) == before
    installer(newer)
    assert programs(site) == {"devkit": (tmp_path / "new/built/devkit/kube32.bin").read_bytes()}
    assert len(list(site.iterdir())) == 3 and (site / "CNAME").read_text() == "mine"


def test_refusals_write_nothing(installer, tmp_path):
    archive = images.archive(tmp_path)
    assert "are both for devkit" in installer(archive, tmp_path / "unpacked/kube32-devkit", code=2)
    assert "does not name its board" in installer(tmp_path / "built/devkit", code=2)
    assert "exists only in QEMU" in installer(images.archive(tmp_path, "esp32-ethernet"), code=2)
    (tmp_path / "SHA256SUMS").unlink()
    assert "has no checksum" in installer(archive, code=2)
    assert not (tmp_path / "site").exists()
    (tmp_path / "site").mkdir()
    (tmp_path / "site/index.html").write_text("my page")
    assert "was not written by" in installer(images.listed(archive), code=2)
    assert [path.read_text() for path in (tmp_path / "site").iterdir()] == ["my page"]


def test_npm_is_needed(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(UserError, match="apt install npm"):
        web_tools.files()


@pytest.mark.tier("slow")
def test_the_users_registry_is_asked_and_must_have_the_pinned_bytes(monkeypatch, tmp_path):
    if shutil.which("npm") is None:
        raise MissingPackages(["npm"])
    name, version = web_tools.PACKAGE.split("@")
    facts = {"name": name, "version": version}
    (tmp_path / "package").mkdir()
    (tmp_path / "package/package.json").write_text(json.dumps(facts))
    shutil.make_archive(tmp_path / "forged", "gztar", tmp_path, "package")
    monkeypatch.chdir(tmp_path)
    with served(tmp_path) as url:
        listed = {"name": name, "versions": {version: facts | {"dist": {"tarball": f"{url}/forged.tar.gz"}}}}
        (tmp_path / name).write_text(json.dumps(listed))
        settings = {
            "registry": url,
            "cache": tmp_path / "cache",
            "noproxy": "127.0.0.1",
            "update_notifier": "false",
        }
        for setting, value in settings.items():
            monkeypatch.delenv(f"NPM_CONFIG_{setting.upper()}", raising=False)
            monkeypatch.setenv(f"npm_config_{setting}", str(value))
        with pytest.raises(UserError, match="does not match its pinned checksum"):
            web_tools.files()
