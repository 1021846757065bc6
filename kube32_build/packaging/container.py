"""Makes the container image without a container engine: Python, Kube32's wheel, and a small shell.

The archive is an OCI layout that `docker load` and `podman load` take too. Its layers change as seldom as they can:
Debian with Python, the libraries, Kube32.
"""

import gzip
import hashlib
import io
import os
import platform
import shutil
import sys
import tarfile
import tempfile
from collections.abc import Callable, Iterable
from configparser import ConfigParser
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path, PurePosixPath
from typing import Any
from zipfile import ZipFile

import orjson

from kube32 import caches
from kube32.console.errors import UserError
from kube32_build.packaging import container_python
from kube32_build.steps import run
from kube32_build.system_packages import MissingPackages

SUITE = "bookworm"
PACKAGES = ("busybox", "netbase")
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
DATA = "/data"
USER = 1000
# What `docker exec` and `kubectl exec` are used for most. busybox has more: `busybox ls`.
_APPLETS = ("cat", "cp", "env", "grep", "ls", "ps", "sh", "tail", "tar")
# Of the packages, what nobody in a container reads; the licences in usr/share/doc stay.
_LEFT_OUT = (
    "usr/share/man",
    "usr/share/locale",
    "usr/share/info",
    "usr/share/lintian",
    "var/cache",
    "var/lib/apt",
)
_NEVER_USED = r"/(pygments/(lexers|styles|formatters)|ensurepip|pydoc_data|turtledemo|wsgiref)/"
_PACKAGES_AT = f"{container_python.LIBRARY}/site-packages"
_GLIBC = 36  # of Debian 12: 2.36
_LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"
_MANIFEST = "application/vnd.oci.image.manifest.v1+json"
_CONFIG = "application/vnd.oci.image.config.v1+json"


# Fills the cache of the parsed contract.
_LOADED = "import kube32.cli.command, kube32.sim.command, kube32.sim.control_plane, kube32.sim.worker"


def make(wheel: Path, folder: Path, epoch: int) -> Path:
    """Makes the image of a wheel and returns the archive in `folder`. Raises UserError."""
    machine = platform.machine()
    if sys.platform != "linux" or machine not in ARCHITECTURES:
        raise UserError(
            f"the container image must be built on Linux for {' or '.join(ARCHITECTURES)}, "
            f"not on {sys.platform} {machine}"
        )
    if shutil.which("mmdebstrap") is None:
        raise MissingPackages(["mmdebstrap"])
    version = wheel.name.split("-")[1]
    target = folder / f"kube32-{version}-image-{ARCHITECTURES[machine]}.tar"
    with tempfile.TemporaryDirectory() as temporary:
        root = Path(temporary, "root")
        _debian(root, epoch)
        container_python.install(root)
        _install(root, wheel)
        _compile(root, epoch)
        parts: list[Callable[[str], bool]] = [
            lambda path: not path.startswith((_PACKAGES_AT, "usr/local/bin/")),
            lambda path: path.startswith(_PACKAGES_AT) and not _is_kube32(path),
            _is_kube32,
        ]
        layers = [_layer(root, part, epoch, Path(temporary, f"layer-{n}")) for n, part in enumerate(parts)]
        _write(target, layers, version, ARCHITECTURES[machine], epoch)
    return target


def _is_kube32(path: str) -> bool:
    return path.startswith((f"{_PACKAGES_AT}/kube32", "usr/local/bin/"))


# --- the file system ---


def _debian(root: Path, epoch: int) -> None:
    """Debian's packages, extracted and not configured: the image starts one program, and needs no package manager."""
    environment = {**os.environ, "SOURCE_DATE_EPOCH": str(epoch)}
    command = ["mmdebstrap", "--quiet", "--variant=extract", f"--include={','.join(PACKAGES)}"]
    if os.geteuid() != 0:  # extraction runs no package scripts, so it needs no chroot
        command.append("--mode=chrootless")
    run([*command, SUITE, str(root)], environment)
    for name in _LEFT_OUT:
        shutil.rmtree(root / name, ignore_errors=True)
    for applet in _APPLETS:
        if not (root / "bin" / applet).exists():
            (root / "bin" / applet).symlink_to("busybox")
    (root / "usr/bin").mkdir(exist_ok=True)
    (root / "usr/bin/python3").symlink_to(f"/{container_python.PROGRAM}")
    (root / "etc/passwd").write_text(
        f"root:x:0:0:root:/root:/bin/sh\nkube32:x:{USER}:{USER}::{DATA}:/bin/sh\n"
    )
    (root / "etc/group").write_text(f"root:x:0:\nkube32:x:{USER}:\n")
    for name in ("dev", "tmp"):
        (root / name).mkdir(exist_ok=True)
    (root / DATA.lstrip("/")).mkdir()


def _install(root: Path, wheel: Path) -> None:
    """The wheel and what it needs, for the image's Python, whichever runs here."""
    target = root / _PACKAGES_AT
    machine = platform.machine()
    platforms = [f"manylinux_2_{minor}_{machine}" for minor in range(_GLIBC, 4, -1)] + [
        f"manylinux2014_{machine}"
    ]
    command = [
        sys.executable,
        "-m",
        "pip",
        "install",
        "--quiet",
        "--disable-pip-version-check",
        "--no-compile",
    ]
    command += [
        "--target",
        str(target),
        "--only-binary=:all:",
        f"--python-version={container_python.VERSION}",
        "--implementation=cp",
    ]
    command += [f"--platform={name}" for name in platforms]
    run([*command, str(wheel)])
    shutil.rmtree(target / "bin", ignore_errors=True)  # they name the Python that runs here
    for file in target.glob("*.dist-info/direct_url.json"):
        file.unlink()  # where the wheel lay
    scripts = root / "usr/local/bin"
    scripts.mkdir(parents=True, exist_ok=True)
    for name, place in _entry_points(wheel).items():
        module, _, function = place.partition(":")
        script = scripts / name
        script.write_text(
            f"#!/usr/bin/python3 -P\nimport sys\n\nfrom {module} import {function}\n\nsys.exit({function}())\n"
        )
        script.chmod(0o755)


def _entry_points(wheel: Path) -> dict[str, str]:
    with ZipFile(wheel) as opened:
        name = next(name for name in opened.namelist() if name.endswith(".dist-info/entry_points.txt"))
        parsed = ConfigParser()
        parsed.read_string(opened.read(name).decode())
    return dict(parsed["console_scripts"])


def _compile(root: Path, epoch: int) -> None:
    """Compiles all modules, loads them once and reads the contract. The user in the container cannot keep what comes of
    that, and would wait at each start.

    The image's own Python does it, so that this needs neither root nor the same Python here.
    """
    python = [str(root / container_python.PROGRAM), "-P", "-s", "-S"]
    packages = root / _PACKAGES_AT
    (packages / "kube32" / caches.PRECOMPILED).touch()
    environment = {
        "PYTHONPATH": str(packages),
        "PYTHONHASHSEED": "0",
        "LC_ALL": "C.UTF-8",
    }
    contract = sorted(packages.glob("kube32/contract/**/*.yaml"))
    for file in contract:
        os.utime(file, (epoch, epoch))  # what is kept of them counts while they have this time
    read = "import sys\nfrom pathlib import Path\nfrom kube32.contract.data import load_file\n"
    run(
        [*python, "-c", f"{read}for name in sys.argv[1:]: load_file(Path(name))", *map(str, contract)],
        environment,
    )
    run([*python, "-c", _LOADED], environment)
    command = [
        *python,
        "-m",
        "compileall",
        "-q",
        "-f",
        "-j0",
        "-x",
        _NEVER_USED,
        "--invalidation-mode",
        "unchecked-hash",
    ]
    run(
        [*command, "-s", str(root), "-p", "/", str(root / container_python.LIBRARY)],
        environment,
    )


# --- the archive ---


@dataclass(frozen=True, slots=True)
class Layer:
    """A compressed tar. `diff` is the digest of the tar itself."""

    file: Path
    digest: str
    diff: str


def _layer(root: Path, belongs: Callable[[str], bool], epoch: int, file: Path) -> Layer:
    """What `belongs` picks of the file system, in an order and with owners that do not depend on this machine."""
    with file.open("wb") as raw, gzip.GzipFile("", "wb", 6, raw, mtime=0) as packed:
        digested = _Digested(packed)
        with tarfile.open(fileobj=digested, mode="w|", format=tarfile.PAX_FORMAT) as tar:
            for path in sorted(root.rglob("*")):
                name = path.relative_to(root).as_posix()
                if belongs(name) and (path.is_symlink() or path.is_dir() or path.is_file()):
                    _add(tar, path, name, epoch)
    return Layer(file, _sha256(file), digested.digest.hexdigest())


def _add(tar: tarfile.TarFile, path: Path, name: str, epoch: int) -> None:
    info = tar.gettarinfo(path, name)
    if info.islnk():  # a second name of a file: a layer may not have the first one
        info = tarfile.TarInfo(name)
        info.size, info.mode = path.stat().st_size, path.stat().st_mode & 0o777
    info.mtime, info.uname, info.gname = epoch, "", ""
    info.uid = info.gid = USER if f"/{name}" == DATA else 0
    if info.isdir():
        info.mode = 0o1777 if name == "tmp" else 0o755
    if info.isreg():
        info.mode = 0o755 if info.mode & 0o111 else 0o644
        with path.open("rb") as content:
            tar.addfile(info, content)
    else:
        tar.addfile(info)


class _Digested(io.RawIOBase):
    """Passes on what is written, and digests it."""

    def __init__(self, target: gzip.GzipFile) -> None:
        self.digest = hashlib.sha256()
        self._target = target

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        self.digest.update(data)
        return self._target.write(data)


def _sha256(file: Path) -> str:
    with file.open("rb") as opened:
        return hashlib.file_digest(opened, "sha256").hexdigest()


def _write(target: Path, layers: Iterable[Layer], version: str, architecture: str, epoch: int) -> None:
    """Writes the archive: blobs by digest, an index for OCI, and the list that older versions of Docker look for."""
    layers = list(layers)
    created = datetime.fromtimestamp(epoch, UTC).isoformat().replace("+00:00", "Z")
    blobs: dict[str, bytes] = {}

    def blob(media_type: str, content: Any) -> dict[str, Any]:
        data = orjson.dumps(content, option=orjson.OPT_SORT_KEYS)
        digest = hashlib.sha256(data).hexdigest()
        blobs[digest] = data
        return {"mediaType": media_type, "digest": f"sha256:{digest}", "size": len(data)}

    config = blob(
        _CONFIG,
        {
            "architecture": architecture,
            "os": "linux",
            "created": created,
            "config": {
                "User": f"{USER}:{USER}",
                "Env": [
                    "PATH=/usr/local/bin:/usr/bin:/bin",
                    f"HOME={DATA}",
                    "LANG=C.UTF-8",
                    "KUBE32_NAME=kube32",
                    f"KUBE32_DATA_DIR={DATA}",
                    "KUBE32_NETWORK=1",
                ],
                "Entrypoint": ["kube32-sim"],
                "WorkingDir": DATA,
                "Volumes": {DATA: {}},
                "ExposedPorts": {"6443/tcp": {}},
                "Labels": {
                    "org.opencontainers.image.title": "kube32",
                    "org.opencontainers.image.version": version,
                    "org.opencontainers.image.licenses": "Apache-2.0",
                },
            },
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer.diff}" for layer in layers]},
            "history": [{"created": created, "created_by": "kube32-build release"} for _ in layers],
        },
    )
    described = [
        {"mediaType": _LAYER, "digest": f"sha256:{layer.digest}", "size": layer.file.stat().st_size}
        for layer in layers
    ]
    manifest = blob(
        _MANIFEST, {"schemaVersion": 2, "mediaType": _MANIFEST, "config": config, "layers": described}
    )
    name = f"kube32:{version}"
    manifest["annotations"] = {
        "io.containerd.image.name": f"docker.io/library/{name}",
        "org.opencontainers.image.ref.name": version,
    }
    files = {
        "oci-layout": {"imageLayoutVersion": "1.0.0"},
        "index.json": {"schemaVersion": 2, "manifests": [manifest]},
        "manifest.json": [
            {
                "Config": _blob_path(config["digest"].removeprefix("sha256:")),
                "RepoTags": [name],
                "Layers": [_blob_path(layer.digest) for layer in layers],
            }
        ],
    }
    with tarfile.open(target, "w", format=tarfile.PAX_FORMAT) as tar:

        def add(path: str, size: int, content: Any) -> None:
            info = tarfile.TarInfo(path)
            info.size, info.mtime, info.mode = size, epoch, 0o644
            tar.addfile(info, content)

        for path, content in files.items():
            data = orjson.dumps(content, option=orjson.OPT_SORT_KEYS)
            add(path, len(data), io.BytesIO(data))
        for digest, data in blobs.items():
            add(_blob_path(digest), len(data), io.BytesIO(data))
        for layer in layers:
            with layer.file.open("rb") as packed:
                add(_blob_path(layer.digest), layer.file.stat().st_size, packed)


def _blob_path(digest: str) -> str:
    return str(PurePosixPath("blobs", "sha256", digest))
