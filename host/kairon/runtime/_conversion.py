"""Turns a compressed or foreign image into a raw or qcow2 base image, once for all machines that use it.

The result waits in ROOT/conversions until a machine has started on it, so that a creation that fails for another
reason, and is retried, does not convert it again.
"""

import asyncio
import json
import os
import shutil
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from kairon.kinds import image_formats as formats
from kairon.runtime import _image_checks, bases, disks, space
from kairon.runtime.errors import BadRequest, Conflict, NoRoom, NotOffered, VmmFault, disk_faults
from kube32.system.disk import commit_file

# Ends `Disk.base`, after the digest of the original file. Without it, `base` names that file itself.
SUFFIX = ".converted"
_NATIVE = ("raw", "qcow2")
_BLOCK = 1 << 20
_UNUSED_S = 600
# The most that zstd --long needs.
_MEMORY_LIMITS = {"xz": ["--memlimit=2048MiB"], "zstd": ["--memory=2048MB"]}


class Conversions:
    """The conversions of one runtime. No result is larger than `limit_bytes`."""

    def __init__(self, limit_bytes: int) -> None:
        self._limit_bytes = limit_bytes
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._unused: dict[str, tuple[Path, asyncio.TimerHandle]] = {}
        # The agent retries for ever, so a conversion that cannot succeed must fail at once the next time.
        self._refusals: dict[str, str] = {}
        self._needed_bytes: dict[str, int] = {}
        self._damage: dict[str, str] = {}

    async def damage(self, image: Path, base: str) -> str:
        """What is wrong with a result of `base`, or "". The image must be self-contained."""
        if base not in self._damage:
            self._damage[base] = await _image_checks.damage(image, disks._format(image))
        return self._damage[base]

    async def base(self, image: Path, name: str, folder: Path) -> tuple[Path, str]:
        """Returns the file that a disk in `folder` can overlay, and that disk's `base`. Raises RuntimeFault."""
        with disk_faults(image):
            version = disks.version(image)
            digest = await asyncio.to_thread(disks.digest, image)
            if formats.format_of(image) in _NATIVE:
                return image, digest
        base = digest + SUFFIX
        async with self._locks[base]:
            if base in self._refusals:
                raise BadRequest(f"image {name} {self._refusals[base]}")
            if copy := await asyncio.to_thread(bases.keep, base, folder):
                return copy, base
            try:
                with disk_faults(folder):
                    result = await self._convert(image, folder, base)
                    if disks.version(image) != version:
                        raise Conflict(f"image {name} changed while it was converted")
                    copy = folder / f"base-{base}"
                    result.chmod(0o400)
                    await asyncio.to_thread(commit_file, result, copy)
            except BadRequest as error:
                self._refusals[base] = str(error)
                raise BadRequest(f"image {name} {error}") from None
            self._retain(base, copy)
            return copy, base

    def _retain(self, base: str, copy: Path) -> None:
        self.release(base)
        place = copy.parents[2] / "conversions" / base
        timer = asyncio.get_running_loop().call_later(_UNUSED_S, self.release, base)
        self._unused[base] = (place, timer)
        with suppress(OSError):  # it only saves time
            place.mkdir(parents=True, mode=0o700)
            (place / copy.name).hardlink_to(copy)

    def release(self, base: str) -> None:
        """From now on, the converted image lasts only as long as its machines."""
        if base in self._unused:
            place, timer = self._unused.pop(base)
            timer.cancel()
            shutil.rmtree(place, ignore_errors=True)

    async def _convert(self, image: Path, folder: Path, base: str) -> Path:
        """The drafts lie in the folder of a new machine, which is deleted after a failure or a crash."""
        with space.reserved(folder, self._needed_bytes.get(base, 0), "the converted image"):
            free_bytes = shutil.disk_usage(folder).free
        unpacked = folder / "unpacked.part"
        converted = folder / "converted.part"
        try:
            kind = formats.format_of(image)
            if kind in formats.COMPRESSED:
                await self._decompress(kind, image, unpacked)
                image = unpacked
                kind = formats.format_of(image)
            _check_format(kind)
            await _check_self_contained(image, kind)
            if kind in _NATIVE:
                return image
            if damage := await _image_checks.damage(image, kind):
                raise BadRequest(damage)
            await self._to_qcow2(image, kind, converted)
        except NoRoom:
            self._needed_bytes[base] = free_bytes
            raise
        unpacked.unlink(missing_ok=True)
        return converted

    async def _decompress(self, program: str, image: Path, result: Path) -> None:
        if shutil.which(program) is None:
            package = "xz-utils" if program == "xz" else program
            raise NotOffered(
                f"{program} is not installed on this node (Debian, Ubuntu: apt install {package})"
            )
        options = ["-dc", *_MEMORY_LIMITS.get(program, ())]
        pipe = asyncio.subprocess.PIPE
        with image.open("rb") as source, result.open("wb") as target:
            process = await asyncio.create_subprocess_exec(
                program, *options, stdin=source, stdout=pipe, stderr=pipe, limit=_BLOCK
            )
            assert process.stdout is not None
            try:
                while block := await _next_block(process.stdout):
                    self._check_size(target.tell() + len(block))
                    await asyncio.to_thread(_append, target, block, result.parent)
                target.truncate()
            except BaseException:
                with suppress(ProcessLookupError):
                    process.kill()
                raise
            finally:
                _, errors = await process.communicate()
        status = await process.wait()
        if status < 0:
            raise VmmFault(f"{program} was ended by signal {-status}")
        # gzip warns of trailing data, such as the signature that OpenWrt appends.
        if status != 0 and (program, status) != ("gzip", 2):
            raise BadRequest(f"cannot be decompressed: {' '.join(errors.decode(errors='replace').split())}")

    async def _to_qcow2(self, image: Path, kind: str, result: Path) -> None:
        """The result is never raw, because the content of a raw file could pass for a qcow2 header."""
        arguments = ("-f", kind, "-O", "qcow2", str(image))
        size = json.loads(await _read_image("measure", "--output=json", *arguments))["required"]
        self._check_size(size)
        with space.reserved(result.parent, size, "the converted image"):
            await _read_image("convert", *arguments, str(result))

    def _check_size(self, size: int) -> None:
        if size > self._limit_bytes:
            raise BadRequest(
                f"is larger than {self._limit_bytes / (1 << 30):g} GiB when converted: "
                "raise kairon-runtime --max-image-gib, or convert it to qcow2 yourself"
            )


async def _read_image(*arguments: str) -> bytes:
    """Runs qemu-img. Raises BadRequest if the image is at fault, and not the result's disk or a signal."""
    try:
        return await disks._img(*arguments)
    except VmmFault as error:
        cause = " ".join(str(error).split())
        if not cause or "error while writing" in cause:
            raise VmmFault(f"the image's conversion failed: {cause or 'qemu-img was killed'}") from None
        raise BadRequest(f"cannot be converted, and may be truncated: {cause}") from None


async def _next_block(stream: asyncio.StreamReader) -> bytes:
    """A pipe delivers 64 KiB at a time, which is too little for a thread switch and a check of the free space."""
    try:
        return await stream.readexactly(_BLOCK)
    except asyncio.IncompleteReadError as end:
        return end.partial


def _append(target: BinaryIO, block: bytes, folder: Path) -> None:
    if block == bytes(len(block)):
        target.seek(len(block), os.SEEK_CUR)
        return
    with space.reserved(folder, len(block), "the converted image"):
        target.write(block)


def _check_format(kind: str) -> None:
    if kind in formats.ARCHIVES:
        raise BadRequest(f"is a {kind} archive: extract the disk image from it")
    if kind in formats.COMPRESSED:
        raise BadRequest("is compressed twice: decompress it")
    if kind == formats.VMDK_DESCRIPTOR:
        raise BadRequest(disks._not_self_contained("the files that its VMDK descriptor names"))
    if kind not in (*_NATIVE, *formats.CONVERTIBLE):
        raise BadRequest(f"has the unsupported format {kind}: convert it to raw or qcow2")


async def _check_self_contained(image: Path, kind: str) -> None:
    try:
        facts = await disks._facts(image, kind)
    except VmmFault as error:
        raise BadRequest(f"is not a valid, self-contained {kind} image: {error}") from None
    if other := disks._other_file(facts):
        raise BadRequest(disks._not_self_contained(other))
    if kind == "vpc" and _is_differencing_vhd(image):
        raise BadRequest(disks._not_self_contained("its parent VHD"))


def _is_differencing_vhd(image: Path) -> bool:
    """QEMU ignores the parent of disk type 4."""
    with image.open("rb") as file:
        return file.read(64)[60:] == b"\0\0\0\4"
