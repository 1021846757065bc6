"""`python -m tests.e2e.durability.record` adds the latest release's stored data and requests to releases/."""

import hashlib
import json
import lzma
import shutil
import struct
import tarfile
import zipfile
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

from kube32.contract import K32L
from kube32.operations.journal import Image
from tests.conftest import SimCluster
from tests.e2e.durability import record_projects, record_requests
from tests.e2e.durability.stored import RELEASES
from tests.plugins.control_planes import KINDS
from tests.support.releases import LATEST, latest, python_runtime

# A node makes these again, or they contain the compiled runtime.
LEFT_OUT = (
    "*kubeconfig",
    "log.txt",
    "ready*",
    "lock",
    "*.lock",
    "*.tty",
    "home",
    "cache",
    "compiled",
    "*.cwasm",
)
ERASED = b"\xff"


def remove_runtime(folder, runtime):
    """Writes runtime.json, from which stored.py puts the runtime back."""
    missing = {"sha256": hashlib.sha256(runtime).hexdigest(), "places": [], "backups": []}
    for file in sorted(path for path in folder.rglob("*") if path.is_file()):
        name, content = str(file.relative_to(folder)), file.read_bytes()
        if file.suffix == ".backup":
            remove_member(file, f"modules/{missing['sha256']}.wasm")
            missing["backups"].append(name)
        elif file.match(f"code/{missing['sha256']}.*"):  # the translation of a node without flash
            file.unlink()
        elif content == runtime:
            file.unlink()
            missing["places"].append([name, 0])
        elif runtime in content:
            file.write_bytes(content.replace(runtime, ERASED * len(runtime), 1))
            missing["places"].append([name, content.index(runtime)])
    for modules in folder.rglob("modules.img"):
        erase_translation(modules, missing["sha256"])
    (folder / "runtime.json").write_text(json.dumps(missing))


def erase_translation(modules, sha256):
    """Erases the code that a board has translated from a module. The board notices that, and translates it again."""
    journal = Image(modules.with_name("journal.img"))
    for key, record in journal.says.live.items():
        if key.startswith(f"/files/code/{sha256}.".encode()):
            first_sector, size = struct.unpack_from("<xII", journal.scan.value(record))
            with modules.open("r+b") as file:
                file.seek(first_sector * K32L.sector_bytes)
                file.write(ERASED * size)


def remove_member(file, name):
    with zipfile.ZipFile(file) as backup:
        members = {info: backup.read(info) for info in backup.infolist()}
        del members[backup.getinfo(name)]
    with zipfile.ZipFile(file, "w") as backup:
        for info, content in members.items():
            backup.writestr(info, content)


def run(scenario, release, kind, target, runtime=None):
    """Copies the stopped cluster of a scenario to `target`."""
    with TemporaryDirectory() as folder:
        with closing(SimCluster(Path(folder), control_plane_kind=kind)) as cluster:
            scenario(cluster, release)
        shutil.copytree(folder, target, ignore=shutil.ignore_patterns(*LEFT_OUT))
    if runtime:
        remove_runtime(target, runtime)


def pack(folder, file):
    def anonymous(member):
        return member.replace(uid=0, gid=0, uname="", gname="", deep=False)

    with tarfile.open(file, "x:xz", preset=9) as archive:
        for path in sorted(folder.iterdir()):
            archive.add(path, path.name, filter=anonymous)


def record_clusters(file, scenario, release, runtime, kinds=KINDS):
    with TemporaryDirectory() as folder:
        for kind in kinds:
            run(scenario, release, kind, Path(folder, kind), runtime)
        pack(Path(folder), file)


def record_wall(commit, release, runtime):
    with TemporaryDirectory() as folder:
        target = Path(folder, "wall")
        run(record_projects.wall, release, "simulator", target)
        shutil.rmtree(target / "control")
        remove_runtime(target, runtime)
        pack(target, RELEASES / f"{commit}-wall.tar.xz")


def record_exchanges(target, release):
    recording = {}
    for role, kind in (("worker", "simulator"), ("control_plane", "firmware")):
        with (
            TemporaryDirectory() as folder,
            closing(SimCluster(Path(folder), control_plane_kind=kind)) as cluster,
        ):
            recording[role] = getattr(record_requests, role)(cluster, release)
    with lzma.open(target, "xt") as file:
        json.dump(recording, file, indent=1)


def main():
    release, runtime = latest(), python_runtime(LATEST)
    for scenario in (
        record_projects.files,
        record_projects.home,
        record_projects.page,
        record_projects.python,
    ):
        record_clusters(RELEASES / f"{LATEST}-{scenario.__name__}.tar.xz", scenario, release, runtime)
    record_wall(LATEST, release, runtime)
    record_exchanges(RELEASES / f"{LATEST}-requests.json.xz", release)


if __name__ == "__main__":
    main()
