"""A board's firmware as a whole project, for PlatformIO and for ESP-IDF's own `idf.py`: templates/project, the
generated headers, and the sources.

The same board gives the same bytes. What somebody has changed in a rendered file is kept beside the project's files.
"""

import hashlib
import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

from kube32 import __version__, caches
from kube32.boards.catalog import Board
from kube32.boards.components import CONTROL_PLANE, all_components, is_selected
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.formats.firmware_image import DATA_FILE, DATA_SLOT_OFFSET
from kube32.system.disk import write_atomic
from kube32_build import folders
from kube32_build.generate import board_conflicts, firmware, link_order, partitions, pins, tcp
from kube32_build.generate.templating import environment

SOURCES = paths.FIRMWARE
COMPONENT = PurePosixPath("components", "kube32")
# What was rendered, with its digests: says whose folder it is, what is stale, and what somebody has changed.
RECORD = "kube32-project.json"
CHANGED = "changed-by-you"
UNDER_WAY = ""  # a digest in the record while the file is being written
TEMPLATES = (
    "CMakeLists.txt",
    "platformio.ini",
    "sdkconfig.defaults",
    "main/CMakeLists.txt",
    "main/main.cpp",
    "main/tls_parts.h",
    "components/kube32/CMakeLists.txt",
    "components/kube32/order.lf",
)
_DATA_SCRIPT = "flash_data.py"
# What the firmware's sources are in: compiled, or only included.
FOLDERS = ("include", "src", "node", "platform/common", "platform/mbedtls", "platform/esp32s3")
PLATFORMIO_BOARDS = {"esp32s3": "esp32-s3-devkitc-1", "esp32": "esp32dev"}
# Components of ESP-IDF that the sources include headers of.
COMPONENTS = (
    "app_update",
    "bootloader_support",
    "esp_app_format",
    "esp_event",
    "esp_hw_support",
    "esp_netif",
    "esp_partition",
    "esp_psram",
    "esp_system",
    "esp_timer",
    "freertos",
    "hal",
    "heap",
    "lwip",
    "mbedtls",
    "nvs_flash",
    "soc",
    "spi_flash",
    "vfs",
)
COMPONENTS_OF_NETWORK = {"wifi": ("esp_wifi",), "ethernet": ("esp_eth",)}
COMPONENTS_OF_CHIP = {
    "esp32s3": ("esp_driver_tsens", "esp_driver_uart", "esp_driver_usb_serial_jtag"),
    "esp32": ("esp_driver_uart",),
}
OTHER_NETWORK = {"wifi": "ethernet.cpp", "ethernet": "wifi.cpp"}
QEMU_S3_SOURCE = "platform/esp32s3/qemu_flash.cpp"
COMPILED_ALONE = ("platform/", "src/wasm/interpreter.cpp")
ALWAYS_INTERNAL_BYTES = 256
# Their wrappers are in flash_clock.cpp.
_PSRAM_PROBE = (
    "esp_psram_impl_enable",
    "mspi_timing_enter_low_speed_mode",
    "mspi_timing_enter_high_speed_mode",
    "mspi_timing_psram_tuning",
)
# These libraries of ESP-IDF return their errors to the firmware, which reports them. The libraries of the flash, the
# PSRAM, the radio and the boot are not listed, because only their log explains a board that does not start.
_QUIET_LIBRARIES = (
    "mbedcrypto",
    *(
        f"__idf_{name}"
        for name in (
            "app_update",
            "bootloader_support",
            "esp_driver_gpio",
            "esp_driver_i2c",
            "esp_driver_ledc",
            "esp_driver_rmt",
            "esp_driver_tsens",
            "esp_driver_uart",
            "esp_driver_usb_serial_jtag",
            "esp_event",
            "esp_hw_support",
            "esp_netif",
            "esp_partition",
            "esp_timer",
            "lwip",
        )
    ),
)


def default_folder(board: Board) -> Path:
    """Where a board's project is built and looked for: one rendered in the current folder, else the build folder.

    If PlatformIO cannot build in that path, another folder takes its place. Raises UserError.
    """
    rendered = render_folder(board)
    usual = rendered if (rendered / RECORD).is_file() else paths.build_dir() / "firmware" / board.id
    if folders.is_safe(usual) or os.environ.get(paths.BUILD_VARIABLE) or os.environ.get("IDF_PATH"):
        return usual
    if (usual / "build" / "kube32.bin").is_file() or (usual / "image").is_dir():
        return usual
    return folders.safe_root() / _digest(bytes(usual.parent))[:8] / board.id


def render_folder(board: Board) -> Path:
    """Where `render board` writes by default. The user wants to open the project, so that is never the cache."""
    in_cache = paths.INSTALLED and paths.build_dir() == caches.user_dir()
    return (Path.cwd() / "build" if in_cache else paths.build_dir()) / "firmware" / board.id


def files(board: Board, with_sources: bool = True) -> dict[str, bytes]:
    """All files of the project by their paths. Raises UserError if ESP-IDF does not build for this board."""
    if not board.is_esp:
        raise UserError(f"{board.id} has no ESP chip; build it with kube32-build build {board.id}")
    partitions.of_board(board)
    if fatal := [str(conflict) for conflict in board_conflicts.find(board) if conflict.is_fatal]:
        raise UserError("; ".join(fatal))
    jinja, facts = environment(), _facts(board)
    found = {name: jinja.get_template(f"project/{name}.j2").render(**facts).encode() for name in TEMPLATES}
    found["partitions.csv"] = partitions.for_esp_idf(board.partition_table)
    if CONTROL_PLANE in board.components:
        from kube32_build.generate import image_data  # slow to import, and most commands render nothing

        found[DATA_FILE] = image_data.build().content
        found[_DATA_SCRIPT] = jinja.get_template(f"project/{_DATA_SCRIPT}.j2").render(**facts).encode()
    found[f"{COMPONENT}/flags.cmake"] = (SOURCES / "flags.cmake").read_bytes()
    for name, sources in _unity_files(board).items():
        includes = "".join(f'#include "../{source}"\n' for source in sources)
        anchor = f'extern "C" const char {link_order.anchor(name)} = 0;\n'
        found[f"{COMPONENT}/{name}"] = (includes + anchor).encode()
    # PlatformIO runs CMake again when the top file changes, but does not watch a component's files.
    component = _digest(found[f"{COMPONENT}/CMakeLists.txt"] + found[f"{COMPONENT}/flags.cmake"])
    found["CMakeLists.txt"] += f"# Digest of the component's CMake files: {component}\n".encode()
    for name, text in firmware.render(board).items():
        if name in firmware.OF_THIS_MACHINE:
            continue
        found[f"{COMPONENT}/generated/kube32/generated/{name}"] = text.encode()
    if with_sources:
        for path in _all_sources():
            found[f"{COMPONENT}/{path.relative_to(SOURCES).as_posix()}"] = path.read_bytes()
    return dict(sorted(found.items()))


def write(board: Board, folder: Path, link: bool = False) -> list[str]:
    """Writes the project, and returns what the user should know. Files that would not change keep their time: a build
    goes on where it was. With `link` the sources are links to those of this clone. Raises UserError, OSError.
    """
    before = _record(folder)
    wanted = files(board, with_sources=not link)
    notes = [*map(str, board_conflicts.find(board)), *_keep_changed(folder, before, wanted)]
    # Whoever is killed from here on leaves files of which none is the user's.
    _put_record(folder, board, before | dict.fromkeys(wanted, UNDER_WAY))
    for name in before.keys() - wanted.keys():
        (folder / name).unlink(missing_ok=True)
    for name in FOLDERS:
        place = folder / COMPONENT / name
        if place.is_symlink():  # else its files would be written through it
            place.unlink()
    notes += _forget_options(folder, wanted)
    for name, content in wanted.items():
        _put(folder / name, content)
    if link:
        for name in FOLDERS:
            _link(folder / COMPONENT / name, SOURCES / name)
    _put_record(folder, board, {name: _digest(content) for name, content in wanted.items()})
    return notes


def is_current(board: Board, folder: Path) -> bool:
    """Whether `write` would change no file. Raises UserError, OSError."""
    wanted = files(board)
    if _record(folder).keys() != wanted.keys():
        return False
    return all((folder / name).is_file() and (folder / name).read_bytes() == wanted[name] for name in wanted)


def last_change(folder: Path) -> float:
    """The modification time of the newest rendered file. Raises UserError, OSError."""
    return max((folder / name).stat().st_mtime for name in _record(folder))


def _facts(board: Board) -> dict[str, object]:
    selected = {name: all_components()[name] for name in board.components}
    components = {*COMPONENTS, *COMPONENTS_OF_NETWORK[board.network], *COMPONENTS_OF_CHIP[board.chip]}
    components.update(*(component.esp_idf for component in selected.values()))
    platform_sources = [source for source in _compiled(board) if source.startswith("platform/")]
    return {
        "board": board,
        "version": __version__,
        "sources": [source for source in _compiled(board) if source.startswith(COMPILED_ALONE)],
        "unity_files": _unity_files(board),
        "anchors": [link_order.anchor(name) for name in _unity_files(board)],
        "wasm_unity_file": link_order.unity_file("src/wasm/interpreter.cpp"),
        "ordered_objects": link_order.objects([*_unity_files(board), *platform_sources]),
        "components": sorted(components),
        "wrapped": _wrapped(board),
        "is_emulated_s3": _is_emulated_s3(board),
        "may_have_psram": _may_have_psram(board),
        "has_large_data_cache": _has_large_data_cache(board),
        "tcp": tcp.receive_limits(board),
        "descriptors": _descriptors(board),
        "pins": pins,
        "data": _data_facts(board),
        "quiet_libraries": quiet_libraries(board),
        "platformio_board": PLATFORMIO_BOARDS[board.chip],
        "flash_mb": board.flash_bytes >> 20,
        "always_internal_bytes": ALWAYS_INTERNAL_BYTES,
        "component_options": {
            name: {option: _option(value) for option, value in component.sdkconfig.items()}
            for name, component in selected.items()
            if component.sdkconfig
        },
        "options": {name: _option(value) for name, value in sorted(board.sdkconfig.items())},
    }


def quiet_libraries(board: Board) -> tuple[str, ...]:
    """The libraries that log nothing. Only the control plane needs the flash, and a board file may want the log."""
    has_own_log_option = any(name.startswith("CONFIG_LOG_") for name in board.sdkconfig)
    return _QUIET_LIBRARIES if CONTROL_PLANE in board.components and not has_own_log_option else ()


def _data_facts(board: Board) -> dict[str, str]:
    """How the build tools flash the image's data file; empty if the image has none."""
    if CONTROL_PLANE not in board.components:
        return {}
    slot = next(one for one in partitions.of_board(board) if one.kind == "app, ota_1")
    return {"file": DATA_FILE, "offset": hex(slot.offset + DATA_SLOT_OFFSET), "script": _DATA_SCRIPT}


def _descriptors(board: Board) -> int:
    """The FD_SETSIZE that lwIP's sockets need beside eight files, or 0 if the default of 64 is enough."""
    options = [*(all_components()[name].sdkconfig for name in board.components), board.sdkconfig]
    counts = [one.get("CONFIG_LWIP_MAX_SOCKETS") for one in options]
    needed = 8 + max((count for count in counts if isinstance(count, int)), default=0)
    return needed if needed > 64 else 0


def _may_have_psram(board: Board) -> bool:
    """Whether the image looks for PSRAM at boot. One for a module does, because modules of a kind differ in that."""
    return board.psram_bytes > 0 or (board.chip == "esp32s3" and not board.flash_in_package)


def _has_large_data_cache(board: Board) -> bool:
    """Whether data_cache.cpp sizes that cache at boot. A board file's own options take precedence."""
    has_own_choice = any(
        name.startswith(("CONFIG_ESP32S3_DATA_CACHE", "CONFIG_SPIRAM_BOOT")) or name == "CONFIG_SPIRAM"
        for name in board.sdkconfig
    )
    return board.chip == "esp32s3" and _may_have_psram(board) and not (board.is_emulated or has_own_choice)


def _is_emulated_s3(board: Board) -> bool:
    return board.is_emulated and board.chip == "esp32s3"


def _wrapped(board: Board) -> list[str]:
    """The functions of ESP-IDF that the linker replaces with wrappers of platform/esp32s3."""
    return [
        "memmove",
        "poll",
        "mbedtls_strerror",
        "esp_err_to_name",
        "strerror",
        "esp_reset_reason",
        "esp_panic_handler",
        "esp_flash_init_main",
        "_printf_float",
        "_scanf_float",
        *(_PSRAM_PROBE if board.chip == "esp32s3" and not board.is_emulated else ()),
        *(("esp_psram_init",) if _has_large_data_cache(board) else ()),
        *(("heap_caps_aligned_alloc", "sdmmc_init_spi_crc") if "sd" in board.components else ()),
        *(("lwip_connect",) if board.is_emulated else ()),
        *(("mmu_hal_unmap_region", "spi_flash_check_and_flush_cache") if _is_emulated_s3(board) else ()),
    ]


def _option(value: bool | int | str) -> str:
    """A value as sdkconfig has it."""
    if isinstance(value, bool):
        return "y" if value else "n"
    if isinstance(value, int):
        return str(value)
    escaped = value.replace("\\", "\\\\").replace('"', '\\"')  # Kconfig knows no other escapes
    return f'"{escaped}"'


def _all_sources() -> Iterator[Path]:
    for folder in FOLDERS:
        yield from (
            path for path in sorted((SOURCES / folder).rglob("*")) if path.suffix in (".cpp", ".hpp", ".inc")
        )


def _compiled(board: Board) -> Iterator[str]:
    """What is compiled: of two drivers for the network one, and the chip's and mbedTLS's files replace those of
    the same name in platform/common.
    """
    own = {
        path.name for name in ("esp32s3", "mbedtls") for path in (SOURCES / "platform" / name).glob("*.cpp")
    }
    for path in _all_sources():
        name = path.relative_to(SOURCES).as_posix()
        if path.suffix != ".cpp" or name == f"platform/esp32s3/{OTHER_NETWORK[board.network]}":
            continue
        if name == QEMU_S3_SOURCE and not _is_emulated_s3(board):
            continue
        if is_selected(name, board.components) and not (
            name.startswith("platform/common/") and path.name in own
        ):
            yield name


def _unity_files(board: Board) -> dict[str, list[str]]:
    """One translation unit per folder, which compiles several times faster. They are rendered, because PlatformIO
    takes only the list of sources from CMake.
    """
    found: dict[str, list[str]] = {}
    for source in _compiled(board):
        if not source.startswith(COMPILED_ALONE):
            found.setdefault(link_order.unity_file(source), []).append(source)
    return {name: found[name] for name in link_order.middle_first(found)}


# --- what is there already ---


def _record(folder: Path) -> dict[str, str]:
    """The files that were rendered there before, with their digests. Raises UserError if the folder is not ours."""
    try:
        found = json.loads((folder / RECORD).read_text(encoding="utf-8"))["files"]
        # Listed files are moved or deleted, so none may lie outside the project.
        if isinstance(found, dict) and not any(
            Path(name).anchor or ".." in Path(name).parts for name in found
        ):
            return found
    except FileNotFoundError:
        if not folder.exists() or not any(folder.iterdir()):
            return {}
    except ValueError, KeyError, TypeError, OSError:
        pass
    raise UserError(
        f"{folder} is not empty, and is not a kube32-build project: move its files elsewhere, "
        "or run kube32-build render board with -o and another directory"
    )


def _put_record(folder: Path, board: Board, rendered: dict[str, str]) -> None:
    """Whole or not at all: without it the folder is nobody's."""
    content = {"board": board.id, "version": __version__, "files": dict(sorted(rendered.items()))}
    folder.mkdir(parents=True, exist_ok=True)
    write_atomic(folder / RECORD, (json.dumps(content, indent=1) + "\n").encode(), mode=0o644)


def _keep_changed(folder: Path, before: dict[str, str], wanted: dict[str, bytes]) -> list[str]:
    """Moves files that somebody has changed out of the way."""
    notes = []
    for name, digest in before.items():
        path = folder / name
        if digest == UNDER_WAY or not path.is_file() or _digest(path.read_bytes()) == digest:
            continue
        if path.read_bytes() != wanted.get(name):
            kept = folder / CHANGED / name
            kept.parent.mkdir(parents=True, exist_ok=True)
            shutil.move(path, kept)
            notes.append(f"{name} had local changes, which are saved in {kept}")
    return notes


def _forget_options(folder: Path, wanted: dict[str, bytes]) -> list[str]:
    """ESP-IDF reads sdkconfig.defaults only where it has no sdkconfig yet: one from older defaults would win."""
    defaults = folder / "sdkconfig.defaults"
    if defaults.is_file() and defaults.read_bytes() == wanted[defaults.name]:
        return []
    notes = []
    for path in [folder / "sdkconfig", *folder.glob("sdkconfig.*")]:
        if path.is_file() and path != defaults and path.suffix != ".old":
            kept = path.with_name(f"{path.name}.old")
            path.replace(kept)
            notes.append(
                f"{path.name} was generated from an earlier sdkconfig.defaults; it was renamed to "
                f"{kept.name}, and ESP-IDF will generate a new one"
            )
    return notes


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def _put(path: Path, content: bytes) -> None:
    if not path.is_file() or path.read_bytes() != content:
        path.parent.mkdir(parents=True, exist_ok=True)
        try:
            path.write_bytes(content)
        except OSError as error:  # which names no file when the disk is full
            raise UserError(f"{path}: cannot be written: {error.strerror}") from None


def _link(place: Path, target: Path) -> None:
    if any(path.is_file() for path in place.rglob("*")):
        raise UserError(f"cannot replace {place} with a link to Kube32's sources: move its files elsewhere")
    if place.is_dir():
        shutil.rmtree(place)
    place.parent.mkdir(parents=True, exist_ok=True)
    place.symlink_to(target, target_is_directory=True)
