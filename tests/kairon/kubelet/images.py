"""The container tools and images of the kubelet tests. They need Debian and PyPI, but no image registry."""

import hashlib
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from kube32_build import debian
from kube32_build.packaging import container, container_python, release
from kube32_build.steps import alone

from kube32.contract import paths

KAIRON = "localhost/kairon:test"
PAUSE = "localhost/pause:test"
CONTAINERFILE = paths.ROOT / "host/kairon/deploy/Containerfile"
# Only unpacked, because installing containerd would start it. `make deps` installs their libraries.
PACKAGES = ("containerd", "crun", "containernetworking-plugins", "buildah")
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
PAUSE_SOURCE = "#include <unistd.h>\n#include <signal.h>\nint main(void) { signal(SIGTERM, _exit); pause(); }"


def tools():
    """The directory in which the packages are unpacked."""
    folder = paths.build_dir() / "toolchain" / "containers"
    with alone(folder.with_name("containers-lock")):
        if not (folder / "complete").exists():
            debian.unpack(PACKAGES, "bookworm", folder)
            (folder / "complete").touch()
    return folder / "root"


def environment():
    return os.environ | {"PATH": f"{tools()}/usr/bin:{os.environ['PATH']}"}


def archives():
    """The images of Kairon, Kube32 and pause. They are built again when a source has changed."""
    folder = paths.build_dir() / "kubelet-images"
    stamp = folder / sources_digest()
    with alone(folder.with_name("kubelet-images-lock")):
        if not stamp.exists():
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            with tempfile.TemporaryDirectory(dir=folder) as work:
                builder = Buildah(Path(work))
                builder.pause(folder / "pause.tar")
                builder.kairon(folder / "kairon.tar")
            container.make(release.make_wheel(folder), folder, release.epoch())
            stamp.touch()
    return sorted(folder.glob("*.tar"))


def sources_digest():
    files = [Path(__file__), paths.ROOT / "pyproject.toml", paths.ROOT / "constraints.txt"]
    files += sorted([*(paths.ROOT / "host").rglob("*"), *(paths.ROOT / "kube32_build").rglob("*")])
    digest = hashlib.sha256()
    for file in files:
        if file.is_file() and "__pycache__" not in file.parts:
            digest.update(file.read_bytes())
    return digest.hexdigest()


class Buildah:
    """buildah with a storage of its own."""

    def __init__(self, work):
        self.work = work
        (work / "policy.json").write_text('{"default": [{"type": "insecureAcceptAnything"}]}')

    def run(self, verb, *arguments):
        storage = [f"--root={self.work}/storage", f"--runroot={self.work}/run", "--storage-driver=vfs"]
        command = ["buildah", *storage, verb, f"--signature-policy={self.work}/policy.json", *arguments]
        subprocess.run(["unshare", "--mount", *command], env=environment(), check=True)

    def build(self, tag, *arguments):
        self.run("bud", "--isolation=chroot", "--pull-never", "--tag", tag, *arguments)

    def from_scratch(self, tag, instructions):
        (self.work / "Containerfile").write_text(f"FROM scratch\n{instructions}\n")
        self.build(tag, self.work)

    def pause(self, archive):
        compiler = ["gcc", "-static", "-xc", "-", "-o", self.work / "pause"]
        subprocess.run(compiler, input=PAUSE_SOURCE, text=True, check=True)
        self.from_scratch(PAUSE, 'COPY pause /\nUSER 65535\nENTRYPOINT ["/pause"]')
        self.run("push", PAUSE, f"docker-archive:{archive}:{PAUSE}")

    def kairon(self, archive):
        """Debian with conda-forge's Python stands in for the Containerfile's base image."""
        options = ["--variant=essential", "--dpkgopt=force-unsafe-io"]
        container_python.install(self.work / "python")
        subprocess.run(["mmdebstrap", "--quiet", *options, "bookworm", self.work / "base.tar"], check=True)
        base = re.search(r"^FROM (\S+)", CONTAINERFILE.read_text(), re.MULTILINE)[1]
        path = f"/{container_python.PREFIX}/bin:/usr/bin:/bin"
        self.from_scratch(base, f"ADD base.tar /\nCOPY python /\nENV PATH={path} PIP_CERT={CERTIFICATES}")
        # pip trusts what this computer trusts, such as a company's proxy.
        self.build(KAIRON, f"--volume={CERTIFICATES}:{CERTIFICATES}:ro", "--file", CONTAINERFILE, paths.ROOT)
        self.run("push", KAIRON, f"docker-archive:{archive}:{KAIRON}")
