"""firmware/platform/esp32s3, the layer on ESP-IDF: it compiles, and nobody else knows ESP-IDF.

Machines without ESP-IDF compile it against declarations of just what it uses (platform/esp32s3/idf/idf.h).
"""

import errno
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from kube32_build.generate import firmware, pins, project

from kube32.boards import catalog

pytestmark = pytest.mark.tier("slow")

ROOT = Path(__file__).resolve().parents[3]
FIRMWARE = ROOT / "firmware"
LAYER = FIRMWARE / "platform" / "esp32s3"
DECLARATIONS = LAYER / "idf" / "idf.h"
_INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.MULTILINE)
# What others have too: sockets of lwIP have the names of POSIX.
_OF_THE_CHIP = re.compile(r"(esp_|freertos/|driver/|nvs|lwip/|soc/|hal/|rom/|multi_heap|sdkconfig|spi_flash)")


def headers() -> list[str]:
    """The headers of ESP-IDF that are declared."""
    declared = "".join(path.read_text() for path in DECLARATIONS.parent.glob("*.h"))
    return re.findall(r"^// --- (\S+\.h)$", declared, re.MULTILINE)


def test_only_the_layer_knows_esp_idf() -> None:
    faults = [
        f"{path.relative_to(ROOT)}: {header}"
        for path in sorted(FIRMWARE.rglob("*.[ch]pp"))
        if LAYER not in path.parents
        for header in _INCLUDE.findall(path.read_text())
        if _OF_THE_CHIP.match(header)
    ]
    assert not faults, "\n".join(faults)


def test_what_is_declared_is_used() -> None:
    used = {header for path in LAYER.glob("*.?pp") for header in _INCLUDE.findall(path.read_text())}
    # esp_err.h comes with others.
    assert set(headers()) - {"esp_err.h"} <= used


@pytest.fixture(scope="module")
def folders() -> Iterator[list[str]]:
    """Where the compiler finds headers: a file for each of ESP-IDF's, which brings all declarations."""
    with tempfile.TemporaryDirectory() as made:
        place = Path(made)
        for header in headers():
            path = place / header
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("#include <idf.h>\n")
        firmware.write(catalog.board("devkit"), place)
        yield [f"-I{each}" for each in (place, DECLARATIONS.parent, FIRMWARE, FIRMWARE / "include")]


@pytest.mark.parametrize("source", sorted(path.name for path in LAYER.glob("*.cpp")))
def test_the_layer_compiles(source: str, folders: list[str]) -> None:
    compiler = shutil.which("g++")
    if compiler is None:
        pytest.skip("there is no g++")
    flags = ["-std=gnu++20", "-fsyntax-only", "-fno-exceptions", "-fno-rtti", "-Wall", "-Wextra", "-Wshadow"]
    done = subprocess.run(
        [compiler, *flags, "-Werror", *folders, str(LAYER / source)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def test_no_call_through_a_member_pointer_is_inside_co_await() -> None:
    """Arm's build of GCC 14.2 crashes on one, and Espressif's compiler has the same version."""
    pattern = re.compile(r"co_await [^;\n]*(->\*|\w\.\*)")
    assert [path.name for path in FIRMWARE.rglob("*.[ch]pp") if pattern.search(path.read_text())] == []


def test_no_date_is_validated_by_chrono():
    """Espressif's GCC 14.2 can miscompile the comparison in `std::chrono::year::ok`; use `unix_days`."""
    sources = [path for folder in project.FOLDERS for path in (FIRMWARE / folder).rglob("*.[ch]pp")]
    with_chrono = [path for path in sources if "<chrono>" in path.read_text()]
    assert [path.name for path in with_chrono if ".ok()" in path.read_text()] == []


def compile_with(folders, *arguments):
    if shutil.which("g++") is None:
        pytest.skip("there is no g++")
    command = ["g++", "-std=gnu++20", "-fno-exceptions", *folders, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def model(name, tested, folders, tmp_path, libraries=()):
    """Builds a program of the folder `platform`, which defines only those functions of ESP-IDF that it calls."""
    source, program = Path(__file__).parent / "platform" / f"{name}.cpp", tmp_path / name
    sources = [source, *(LAYER / one for one in tested), *libraries]
    done = compile_with(folders, *sources, "-static", "-Wl,--unresolved-symbols=ignore-all", "-o", program)
    assert done.returncode == 0, done.stderr
    return lambda *arguments: subprocess.check_output([program, *map(str, arguments)], text=True).splitlines()


def test_an_error_of_esp_idf_has_its_name_or_its_code(folders, tmp_path):
    texts = model("error_names", ["error_names.cpp"], folders, tmp_path)("0x107", "0x6002", "-2")
    assert texts == ["ESP_ERR_TIMEOUT", "ESP-IDF error 0x6002", "ESP-IDF error 0xfffffffe"]


def test_an_error_of_the_c_library_has_its_text_or_its_number(folders, tmp_path):
    texts = model("error_texts", ["error_texts.cpp"], folders, tmp_path)(errno.ECONNREFUSED, errno.EDOM)
    assert texts == ["Connection refused", f"errno {errno.EDOM}"]


def test_a_uart_gets_its_format_and_reports_an_overflow_once(folders, tmp_path):
    reports = model("uart", ["driver_buses.cpp"], folders, tmp_path)()
    assert reports.pop() == "rts 6: mode 1, bits 2, parity 2, stop 3, inverted 4"
    assert reports == ["data: 0 0", "overflow: 1 0", "again: 0 0", "reopened: 0 0"]


def test_flash_work_waits_for_an_infrared_frame_that_needs_the_interrupt(folders, tmp_path):
    started_at = model("infrared", ["driver_pulses.cpp", "storage.cpp"], folders, tmp_path)
    assert started_at(94, 30) == ["0"]  # 47 symbols and the end mark fill the channel's memory
    assert started_at(96, 30) == started_at(512, 30) == ["30"]
    assert started_at(512, 10**6) == ["100"]  # a lost interrupt costs a second


def test_spi_without_a_free_controller_toggles_the_pins_in_each_mode(folders, tmp_path):
    *modes, lsb_first = model("spi", ["driver_spi.cpp"], folders, tmp_path)()
    assert modes == [f"c4 1d, 72, {idle}, 121" for idle in (0, 0, 1, 1)]
    assert lsb_first == "23 1d, 4e, 0, 121"


def test_the_transmit_power_stays_low_from_a_brownout_until_a_power_cut(folders, tmp_path):
    boots = model("brownout", ["reset.cpp"], folders, tmp_path)("power", "brownout", "restart", "power")
    assert boots == ["full", "low crash", "low", "full"]


def test_full_power_is_tried_once_if_the_lower_gives_no_link(folders, tmp_path):
    boots = model("brownout", ["reset.cpp"], folders, tmp_path)
    assert boots("power", "no-link", "brownout", "no-link", "restart") == [
        "full",
        "stays",
        "low crash",
        "full",
        "full",
    ]
    assert boots("brownout", "no-link", "brownout", "brownout", "no-link", "restart")[-2:] == ["stays", "low"]


def test_the_psram_probe_is_safe_and_its_techniques_can_be_disabled(folders, tmp_path):
    portable = [FIRMWARE / "node/techniques.cpp", FIRMWARE / "src/formats/strings.cpp"]
    boots = model(
        "early_boot", ["data_cache.cpp", "flash_clock.cpp", "switches.cpp", *portable], folders, tmp_path
    )
    resized = "cache 32768, heap 3fcf0000 3fcf8000"
    usual = f"{resized}, 80 MHz, disabled="
    assert boots("power", "power psram =fast-flash,wpa3") == [usual, "80 MHz, disabled=wpa3"]
    assert boots("power =fast-flash", "software =fast-flash") == [
        f"{resized}, 80 MHz, restarts",
        f"{resized}, 20 MHz, disabled=fast-flash",
    ]
    assert boots("power hang", "watchdog", "software")[1:] == [
        "20 MHz, disabled=cache-resize,fast-flash",
        usual,
    ]
    assert boots("watchdog psram safe") == ["80 MHz, disabled=rtc-buffers"]


def test_keys_depend_on_true_entropy_while_the_radio_is_off(folders, tmp_path):
    boot = model("random", ["random.cpp"], folders, tmp_path, ["-lmbedcrypto"])
    adc, *keys = boot("a")
    assert adc == "the ADC is free"
    assert len({*keys, *boot("b")[1:]}) == 4
    with pytest.raises(subprocess.CalledProcessError, match="SIGABRT"):
        boot()


def test_the_first_panic_of_a_boot_is_kept_for_the_next(folders, tmp_path):
    panic = model("crash", ["crash.cpp"], folders, tmp_path)
    places = "build ab01020304050607; backtrace 0x00000000 0x42000002 0x42000001"
    assert panic(2) == [f"InstrFetchProhibited; {places}", ""]
    cause, _, backtrace = panic(100, "a\n" * 100)[0].split("; ")
    assert cause == "a?" * 39 + "a" and backtrace.count("0x") == 16


def test_native_code_is_blamed_only_for_a_crash_of_its_core_and_build(folders, tmp_path):
    portable = [FIRMWARE / "src/base/error.cpp"]
    boots = model("native_crash", ["crash.cpp", "native_code.cpp", *portable], folders, tmp_path)
    assert boots("A0", "A") == ["on", "on"]
    for crash in ("A1", "Au", "Aw"):
        assert boots(crash, "A", "A", "B") == ["on", "off blames", "off", "on"]
    assert boots("B1", "A", "B") == ["on", "on blames", "off"]  # a rollback
    assert boots("A1", "A", "B1", "A") == ["on", "off blames", "on", "off blames"]


def test_a_flash_chip_without_quad_mode_starts_in_dual_mode(folders, tmp_path):
    start = model("flash_mode", ["flash_mode.cpp"], folders, tmp_path)
    assert start("quad") == ["qio", "qio"]
    assert start("dual") == ["aborts", "dio"]
    assert start("absent") == ["aborts", "aborts"]
    files = project.files(catalog.board("cardputer"), with_sources=False)
    assert b"--wrap=esp_flash_init_main" in files["components/kube32/CMakeLists.txt"]


def test_mapped_flash_stays_correct_on_qemus_mmu(folders, tmp_path):
    without, wrapped = model("qemu_flash", ["qemu_flash.cpp"], folders, tmp_path)()
    assert without == "image -1 -1, unmapped 1; data 14 15 16"
    assert wrapped == "image 11 12, unmapped 1; data 24 25 16"


@pytest.mark.parametrize("version", ["5.4.3", "5.5.2", *pins.IDF_VERSIONS, "5.5.8", "6.0.0"])
def test_only_the_supported_versions_of_esp_idf_compile(version, folders):
    defined = f"-DESP_IDF_VERSION=ESP_IDF_VERSION_VAL({version.replace('.', ',')})"
    done = compile_with(folders, "-fsyntax-only", defined, LAYER / "versions.cpp")
    assert (done.returncode == 0) == (version in pins.IDF_VERSIONS)
    assert (
        done.returncode == 0
        or f"needs ESP-IDF {pins.IDF_VERSIONS[0]} to {pins.IDF_VERSIONS[-1]}" in done.stderr
    )


@pytest.mark.parametrize(("major", "minor", "is_supported"), [(3, 5, False), (3, 6, True), (4, 6, False)])
def test_dynamic_tls_buffers_compile_only_with_the_known_mbedtls(
    major, minor, is_supported, folders, tmp_path
):
    (tmp_path / "mbedtls").mkdir()
    (tmp_path / "mbedtls/version.h").write_text(
        f"#define MBEDTLS_VERSION_MAJOR {major}\n#define MBEDTLS_VERSION_MINOR {minor}\n"
    )
    flags = ["-fsyntax-only", "-DCONFIG_MBEDTLS_DYNAMIC_BUFFER", f"-I{tmp_path}"]
    assert (compile_with(folders, *flags, LAYER / "versions.cpp").returncode == 0) == is_supported


def test_no_format_needs_the_full_printf():
    """An image has newlib's small printf, which misreads the formats of C99, and it omits floating point."""
    unsupported = re.compile(r"%[-+ #0-9.*]*(ll|hh|[zjt]|[lL]?[aAeEfFgG])")
    calls = [
        (path.name, call)
        for folder in project.FOLDERS
        for path in (FIRMWARE / folder).rglob("*.[ch]pp")
        for call in re.findall(r"(?:printf|scanf)\([^;]*;", path.read_text())
    ]
    assert calls and [(name, call) for name, call in calls if unsupported.search(call)] == []
