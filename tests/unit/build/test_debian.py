"""Debian's packages are downloaded once for all clones."""

import hashlib
import shutil
import subprocess

import pytest
from kube32_build import debian
from kube32_build.system_packages import MissingPackages

from kube32.contract import shared_cache

pytestmark = pytest.mark.tier("slow")


def publish(mirror, version):
    """Writes a mirror with one package, whose only file contains its version. Returns the package's path."""
    tree, package = mirror / "tree", mirror / f"tool_{version}_all.deb"
    control = f"Package: tool\nVersion: {version}\nArchitecture: all\nMaintainer: none\nDescription: test\n"
    (tree / "DEBIAN").mkdir(parents=True, exist_ok=True)
    (tree / "DEBIAN/control").write_text(control)
    (tree / "version").write_text(version)
    subprocess.run(["dpkg-deb", "--build", tree, package], capture_output=True, check=True)
    content = package.read_bytes()
    listed = (
        f"Filename: {package.name}\nSize: {len(content)}\nSHA256: {hashlib.sha256(content).hexdigest()}\n"
    )
    (mirror / "Packages").write_text(control + listed)
    return package


@pytest.fixture
def mirror(tmp_path, monkeypatch):
    if shutil.which("apt-get") is None:
        raise MissingPackages(["apt"])
    monkeypatch.setenv(shared_cache.VARIABLE, str(tmp_path / "cache"))
    run = debian.run

    def run_with_local_mirror(command, **options):
        if "update" in command:
            for sources in tmp_path.glob("*/sources.list"):
                sources.write_text(f"deb [trusted=yes] copy:{tmp_path / 'mirror'} ./\n")
        run(command, **options)

    monkeypatch.setattr(debian, "run", run_with_local_mirror)
    return tmp_path / "mirror"


def unpacked_version(folder):
    return (debian.unpack(["tool"], "bookworm", folder) / "version").read_text()


def test_a_package_is_downloaded_once(mirror, tmp_path):
    package = publish(mirror, "1")
    assert unpacked_version(tmp_path / "first") == "1"
    package.unlink()
    assert unpacked_version(tmp_path / "second") == "1"


def test_a_new_version_replaces_the_cached_one(mirror, tmp_path):
    publish(mirror, "1")
    assert unpacked_version(tmp_path / "first") == "1"
    publish(mirror, "2")
    assert unpacked_version(tmp_path / "second") == "2"
