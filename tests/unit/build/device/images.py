"""A small firmware as ESP-IDF leaves it: flash_args and the files that it names."""

import hashlib
import random
import shutil
import struct
from pathlib import Path

from kube32_build.generate import partitions
from kube32_build.image import images

from kube32.boards import catalog

APP_BYTES = 300_000


def program(data: bytes, chip_id: int = 9) -> bytes:
    """An ESP-IDF image with one segment: header, data, checksum byte and SHA-256."""
    image = struct.pack("<BB10xH9xBII", 0xE9, 1, chip_id, 1, 0x3C000020, len(data)) + data
    image += bytes(16 - len(image) % 16)
    return image + hashlib.sha256(image).digest()


def padded(image: bytes) -> bytes:
    """The result of `program` with the segment of zeros that esptool adds for signed updates."""
    end = 32 + int.from_bytes(image[28:32], "little")
    zeros = -(end + 8 + 16 + 32) % 0x10000
    body = b"\xe9\x02" + image[2:end] + struct.pack("<II", 0, zeros) + bytes(zeros + 16)
    return body + hashlib.sha256(body).digest()


def data_mark(data: bytes) -> bytes:
    """What an image with this data file says of it."""
    return f"K32_DATA:sha256={hashlib.sha256(data).hexdigest()};".encode()


def write(
    folder: Path,
    seed: int = 1,
    app_bytes: int = APP_BYTES,
    kind: str = "esp32s3",
    board: str = "devkit",
    components: str = "",
    data: bytes = b"",
) -> Path:
    """Writes a firmware with other bytes for each seed, and returns its folder."""
    noise = random.Random(seed)
    chip_id, bootloader_at = (0, 0x1000) if kind == "esp32" else (9, 0x0)
    description = b"\x32\x54\xcd\xab" + f"K32_FIRMWARE:kind={kind};version=v0.1.0;".encode()
    if components:
        description += f"K32_IMAGE:board={board};components={components};".encode()
    if data:
        description += data_mark(data)
    app = program(description + noise.randbytes(app_bytes // 2), chip_id)
    table = partitions.of_board(catalog.board(board))
    files = {
        "bootloader/bootloader.bin": (bootloader_at, program(noise.randbytes(20_001), chip_id)),
        "partition_table/partition-table.bin": (0x8000, partitions.binary(table)),
        "ota_data_initial.bin": (0x11000, b"\xff" * 0x2000),
        "kube32.bin": (0x20000, app.ljust(app_bytes + 1, b"\0")),
    }
    if data:
        files["kube32-data.bin"] = (0x261000, data)
    lines = ["--flash_mode dio --flash_freq 80m --flash_size 8MB"]
    for name, (offset, content) in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        lines.append(f"{offset:#x} {name}")
    (folder / "flash_args").write_text("\n".join(lines) + "\n")
    return folder


def archive(
    folder: Path, board: str = "devkit", seed: int = 1, app_bytes: int = 6000, data: bytes = b""
) -> Path:
    """An image archive and its SHA256SUMS, as the release workflow writes them. Its files are in `folder`/unpacked."""
    facts, name = catalog.board(board), f"kube32-{board}"
    built = write(folder / "built" / board, seed, app_bytes, facts.firmware_kind, board, data=data)
    images.make(facts, built, folder / "unpacked" / name)
    return listed(Path(shutil.make_archive(str(folder / name), "zip", folder / "unpacked", name)))


def listed(file: Path) -> Path:
    """Writes the SHA256SUMS of all archives beside `file`, and returns `file`."""
    lines = [
        f"{hashlib.sha256(one.read_bytes()).hexdigest()}  {one.name}\n" for one in file.parent.glob("*.zip")
    ]
    file.with_name("SHA256SUMS").write_text("".join(lines))
    return file
