"""Packages of a Debian release that this machine need not run: apt fetches them with lists of its own, and they are
unpacked into a folder. Nothing of the system changes, and nobody has to be root.
"""

import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import shared_cache
from kube32_build.steps import run

_MIRROR = "http://deb.debian.org/debian"
_SECURITY = "http://deb.debian.org/debian-security"
# A mirror that does not answer is given up soon: there is another way.
_PATIENCE = ("-o", "Acquire::http::Timeout=20", "-o", "Acquire::Retries=1")


def fetch_source(package: str, release: str, folder: Path) -> list[Path]:
    """The original archives of a source package, in `folder`, which is made anew. Raises UserError."""
    options = _lists(folder, "deb-src", release)
    run(["apt-get", "source", "--download-only", "-qq", *options, package], folder=folder)
    return sorted(folder.glob("*.orig.tar.*"))


def unpack(
    packages: Sequence[str], release: str, folder: Path, architectures: str = "", behind: Sequence[str] = ()
) -> Path:
    """Unpacks binary packages, which may need others, below `folder`/root and returns that. `architectures` are those
    to look for, if not only this machine's. Of packages in `behind`, which are empty and depend on the newest version
    of something, that is taken. Raises UserError.
    """
    options = _lists(folder, "deb", release, architectures)
    found = [name for package in behind for name in _needed(package, options)]
    _download([*options, *packages, *found], folder)
    root = folder / "root"
    for package in sorted(folder.glob("*.deb")):
        run(["dpkg", "-x", str(package), str(root)])
        package.unlink()
    return root


def use_own_libraries(root: Path, programs: Sequence[Path]) -> None:
    """Lets unpacked programs run with the C library and all others that were unpacked beside them."""
    loader = next(root.glob("usr/lib/*-linux-gnu*/ld-linux*.so.*"), None)
    if loader is None:
        raise UserError(f"{root} has no C library")
    for program in programs:
        run(["patchelf", "--set-interpreter", str(loader), str(program)])
        # RPATH, not RUNPATH: it holds for the libraries of libraries too.
        run(["patchelf", "--force-rpath", "--set-rpath", str(loader.parent), str(program)])


def _download(arguments: Sequence[str], folder: Path) -> None:
    """Puts packages into `folder`. Those that the shared cache has under the mirror's checksum are not downloaded."""
    command = ["apt-get", "download", "-qq", *arguments]
    listing: list[str] = []
    run([*command, "--print-uris"], folder=folder, on_line=listing.append)
    rows = [line.split() for line in listing if line.startswith("'")]
    absent = {}
    for _url, name, _size, checksum in rows:
        if content := shared_cache.load(checksum):
            (folder / name).write_bytes(content)
        else:
            absent[name] = checksum
    run(command, folder=folder)
    for name, checksum in absent.items():
        shared_cache.store(checksum, (folder / name).read_bytes())
    shared_cache.trim()


def _needed(package: str, options: Sequence[str]) -> list[str]:
    """What a package depends on."""
    command = ["apt-cache", "depends", "--important", *options, package]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    names = [line.split()[-1] for line in done.stdout.splitlines() if "Depends: " in line]
    if not names:
        raise UserError(f"apt-cache lists no dependencies of {package}: {done.stderr.strip()}")
    return names


def _lists(folder: Path, kind: str, release: str, architectures: str = "") -> list[str]:
    """Fetches the lists of a release into `folder`, which is made anew. The options that make apt use them."""
    if shutil.which("apt-get") is None:
        raise UserError(f"cannot download packages of Debian {release}: apt-get is not installed")
    shutil.rmtree(folder, ignore_errors=True)
    for below in ("lists/partial", "cache/archives/partial"):
        (folder / below).mkdir(parents=True)
    (folder / "status").touch()
    sources = f"{kind} {_MIRROR} {release} main\n"
    if not release.endswith("-backports"):  # backports have no security suite
        sources += f"{kind} {_SECURITY} {release}-security main\n"
    (folder / "sources.list").write_text(sources, encoding="utf-8")
    options = [
        "-o", f"Dir::Etc::sourcelist={folder / 'sources.list'}",
        "-o", "Dir::Etc::sourceparts=-",
        "-o", f"Dir::State::lists={folder / 'lists'}",
        "-o", f"Dir::State::status={folder / 'status'}",
        "-o", f"Dir::Cache={folder / 'cache'}",
        "-o", "APT::Sandbox::User=root",
        *_PATIENCE,
    ]  # fmt: skip
    if architectures:
        options += ["-o", f"APT::Architectures={architectures}"]
    run(["apt-get", "update", "-qq", *options])
    return options
