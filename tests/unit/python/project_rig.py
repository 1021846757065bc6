"""Runs a project's program as deploy packs it, with the simulator's files and screen."""

import struct

from tests.e2e.python.cluster import write
from tests.unit.python.rig import AGAIN, Pod

from kube32.contract import LIMITS
from kube32.model.hardware.screen import Screen
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags, pod_of
from kube32.project.python import programs
from kube32.wasm.abi.files import FileFunctions
from kube32.wasm.files import FileTable
from kube32.wasm.mounts import Mount


def project(folder, main, settings="", files=None):
    files = {"main.py": main} | ({"devices.yaml": settings} if settings else {}) | (files or {})
    for name in files:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
    write(folder, files)
    return project_folder.read(folder, "app", PodFlags())


def has_claim(wanted):
    return "persistentVolumeClaim" in str(pod_of(wanted.program.main)["spec"]["volumes"])


class App(Pod):
    """`node` is the folder of its volumes. `quota` is the size of its PVC."""

    def __init__(self, wanted, node, *, screen=None, code=None, quota=None, **options):
        for name in ("python", "files", "tmp"):
            (node / name).mkdir(parents=True, exist_ok=True)
        (node / "python/code").write_text(code or programs.program_of(wanted.program.main))
        claim = [Mount("/volumes/files", node / "files", False, quota, claim=True)] * has_claim(wanted)
        temporary = Mount("/tmp", node / "tmp", False)
        self.table = FileTable(LIMITS, [Mount("/python", node / "python", True), temporary, *claim])
        self.screen, self.keys = screen or Screen(240, 135), []
        for name, function in FileFunctions(self.table, self).functions().items():
            if name != "k32_fs_read":
                setattr(self, name, function)
        super().__init__("", **options)

    def holds(self, pointer, length):
        return pointer + length <= self.memory

    def view(self, pointer, length):
        return memoryview(self.read(pointer, length))

    def k32_fs_read(self, descriptor, out, length):
        buffer = bytearray(length)
        count = self.table.read(descriptor, memoryview(buffer))
        self.write(out, bytes(buffer[: max(count, 0)]))
        return count

    def k32_key_event(self):
        return ord(self.keys.pop()) if self.keys else AGAIN

    def k32_display_info(self, width, height, _):
        self.write(width, struct.pack("<i", self.screen.width))
        self.write(height, struct.pack("<i", self.screen.height))
        return 0

    def k32_display_rect(self, *arguments):
        self.screen.fill(*arguments)
        return 0

    def k32_display_text(self, x, y, pointer, length, *colors):
        self.screen.text(x, y, self.read(pointer, length), *colors)
        return 0

    def k32_display_blit(self, x, y, width, height, pointer):
        self.screen.blit(x, y, width, self.read(pointer, 2 * width * height))
        return 0
