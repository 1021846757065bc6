"""`kube32-build render board`: a project for PlatformIO and ESP-IDF, the same each time, that never loses what is not
its own.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result
from hypothesis import example, given, settings
from hypothesis import strategies as st
from kube32_build.generate import firmware, project, tcp
from kube32_build.main import app
from tests.lane import examples

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.formats import yaml_io

pytestmark = pytest.mark.tier("slow")

HOSTILE = [
    '"',
    "\\",
    "a\\",
    "${HOME}",
    "%s%d",
    "??!",
    "??/",
    "' ; #",
    "{{ board }}",
    "{% raw %}",
    "*/ //",
    "]]",
    "ü 😀 ",
]
ESP_BOARDS = [name for name in catalog.names() if catalog.board(name).is_esp]


def render(board: str, folder: Path, *flags: str) -> Result:
    return CliRunner().invoke(app, ["render", "board", board, "-o", str(folder), *flags])


def tree(folder: Path) -> dict[str, bytes]:
    return {
        path.relative_to(folder).as_posix(): path.read_bytes() for path in folder.rglob("*") if path.is_file()
    }


@pytest.fixture(scope="module")
def devkit(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A rendered project that tests read and do not change."""
    folder = tmp_path_factory.mktemp("project") / "devkit"
    assert render("devkit", folder).exit_code == 0
    return folder


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", ESP_BOARDS)
def test_the_same_board_gives_the_same_project(name: str, tmp_path: Path) -> None:
    done = render(name, tmp_path / "one")
    assert done.exit_code == 0 and done.output == f"{tmp_path / 'one'}\n"
    assert render(name, tmp_path / "two").exit_code == 0
    assert tree(tmp_path / "one") == tree(tmp_path / "two")
    assert {"platformio.ini", "sdkconfig.defaults", "partitions.csv", "main/main.cpp"} <= set(
        tree(tmp_path / "one")
    )


def test_each_option_has_its_reason(devkit: Path) -> None:
    """A comment stands above each group; a blank line never separates an option from it."""
    lines = (devkit / "sdkconfig.defaults").read_text().splitlines()
    assert "CONFIG_SPIRAM_MODE_QUAD=y" in lines and "CONFIG_SPIRAM_IGNORE_NOTFOUND=y" in lines
    assert all(lines[number - 1] for number, line in enumerate(lines) if line.startswith("CONFIG_"))


def test_an_image_does_not_depend_on_the_psram_size() -> None:
    """A board finds out about its PSRAM when it boots, so a devkit image also starts on a Cardputer."""
    devkit = catalog.board("devkit")
    without, octal = replace(devkit, psram_bytes=0), replace(devkit, psram_mode="octal")
    assert project.files(without) == project.files(devkit) != project.files(octal)


@pytest.mark.parametrize(
    ("name", "is_listed"), [("devkit", True), ("devkit-octal", True), ("cardputer", False)]
)
def test_an_image_has_only_the_listed_components(name, is_listed, monkeypatch) -> None:
    sources = [project.SOURCES / path for path in ("src/api/verbs/get.cpp", "src/kubelet/pod.cpp")]
    monkeypatch.setattr(project, "_all_sources", lambda: sources)
    files = project.files(catalog.board(name), with_sources=False)
    compiled = files["components/kube32/CMakeLists.txt"]
    assert b"src/kubelet/pod.cpp" in compiled and (b"src/api/verbs/get.cpp" in compiled) == is_listed
    assert (b"CONFIG_LWIP_MAX_SOCKETS=80" in files["sdkconfig.defaults"]) == is_listed
    assert (b"FD_SETSIZE=88" in files["CMakeLists.txt"]) == is_listed
    header = files["components/kube32/generated/kube32/generated/board.hpp"]
    assert f"has_control_plane = {str(is_listed).lower()};".encode() in header


@pytest.mark.parametrize("is_on", [True, False])
def test_only_an_image_with_native_code_has_the_compiler(is_on, tmp_path) -> None:
    path = tmp_path / "mine.yaml"
    path.write_text(f"extends: devkit\nnative_code: {str(is_on).lower()}\n")
    files = project.files(catalog.read(path), with_sources=False)
    sources = files["components/kube32/CMakeLists.txt"]
    for source in (b"src/wasm/native/compiler.cpp", b"src/kubelet/native/", b"esp32s3/native_code.cpp"):
        assert (source in sources) == is_on


@pytest.mark.parametrize("line", ["native_code: true", "components: [native-code]"])
def test_native_code_needs_an_esp32_s3(line, tmp_path) -> None:
    path = tmp_path / "mine.yaml"
    path.write_text(f"extends: esp32-ethernet\n{line}\n")
    with pytest.raises(UserError, match=":2: native code is supported only for the chip esp32s3"):
        catalog.read(path)


def test_the_mqtt_component_needs_the_control_plane(tmp_path) -> None:
    path = tmp_path / "mine.yaml"
    path.write_text("extends: devkit\ncomponents: [mqtt]\n")
    with pytest.raises(UserError, match="mqtt needs control-plane"):
        catalog.read(path)


def test_a_board_file_without_components_is_a_worker_and_unknown_ones_are_refused(tmp_path) -> None:
    path = tmp_path / "attic.yaml"
    text = "name: a\nchip: esp32s3\nnetwork: wifi\nflash_bytes: 8388608\n"
    text += "psram_bytes: 0\nheap_bytes: 9\ninterpreter: flash\n"
    path.write_text(text)
    assert catalog.read(path).components == ()
    for value, message in (
        ("[toaster]", ":8: unknown component 'toaster'"),
        ("[[]]", "not a list of component"),
    ):
        path.write_text(f"{text}components: {value}\n")
        with pytest.raises(UserError, match=message):
            catalog.read(path)


def test_limits_follow_the_ram_that_is_found() -> None:
    limits = firmware.render(catalog.board("devkit"))["limits.hpp"]
    larger, smaller = limits_for("board-psram"), limits_for("board")
    assert f"node_pods{{{{{larger.node_pods}, {smaller.node_pods}}}}};" in limits
    assert "ByRam" not in firmware.render(catalog.board("native"))["limits.hpp"]


def test_options_of_the_boards_file_come_last(tmp_path: Path) -> None:
    text = (catalog.FOLDER / "devkit.yaml").read_text()
    (tmp_path / "mine.yaml").write_text(
        f"{text}sdkconfig: {{CONFIG_FREERTOS_HZ: 500, CONFIG_LWIP_IPV6: true, CONFIG_LWIP_LOCAL_HOSTNAME: attic}}\n"
    )
    done = CliRunner().invoke(
        app, ["--boards", str(tmp_path), "render", "board", "mine", "-o", str(tmp_path / "project")]
    )
    assert done.exit_code == 0, done.output
    assert (tmp_path / "project/sdkconfig.defaults").read_text().splitlines()[-3:] == [
        "CONFIG_FREERTOS_HZ=500",
        "CONFIG_LWIP_IPV6=y",
        'CONFIG_LWIP_LOCAL_HOSTNAME="attic"',
    ]


@settings(max_examples=examples(20))
@given(st.text(min_size=1, max_size=60) | st.sampled_from(HOSTILE))
@example("x\nproject(mine)")
def test_texts_of_a_boards_file_stay_texts(text: str) -> None:
    """Whatever they have in them; or the file is refused."""
    known = yaml.safe_load((catalog.FOLDER / "devkit.yaml").read_text())
    with tempfile.TemporaryDirectory() as folder:

        def rendered(value: str) -> dict[str, bytes]:
            path = Path(folder, "mine.yaml")
            options = {"CONFIG_MINE": value}
            path.write_text(yaml_io.dump(known | {"name": value, "sdkconfig": options}), encoding="utf-8")
            return project.files(catalog.read(path), with_sources=False)

        try:
            made = rendered(text)
        except UserError as refused:
            assert not text.isprintable() and re.search("single lines? of text", str(refused))
            return
        for name, plain in rendered("plain").items():
            lines, expected = (
                content.decode(errors="surrogateescape").split("\n") for content in (made[name], plain)
            )
            assert len(lines) == len(expected)
            for line, before in zip(lines, expected, strict=True):
                if before == 'CONFIG_MINE="plain"':
                    found = line.removeprefix('CONFIG_MINE="').removesuffix('"')
                    assert re.sub(r"\\(.)", r"\1", found) == text  # as Kconfig reads it
                else:
                    assert line == before or line.startswith(("# ", "; "))


def test_platformio_finds_nothing_wrong(devkit: Path) -> None:
    pytest.importorskip("platformio", reason="PlatformIO is not installed")
    done = subprocess.run(
        [sys.executable, "-m", "platformio", "project", "config", "--lint"],
        cwd=devkit, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert "free from linting errors" in done.stdout, done.stdout + done.stderr


@pytest.mark.skipif(shutil.which("cmake") is None or shutil.which("c++") is None, reason="no CMake here")
def test_cmake_takes_the_lists_and_finds_all_sources(devkit: Path, tmp_path: Path) -> None:
    idf = Path(__file__).parent / "idf"
    done = subprocess.run(
        ["cmake", "-S", str(devkit), "-B", str(tmp_path)],
        env={**os.environ, "IDF_PATH": str(idf)}, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    assert "COMPILE_OPTIONS: -Werror becomes -Wno-error" in done.stdout
    assert "-Werror" not in (devkit / "components/kube32/CMakeLists.txt").read_text()


def test_a_second_render_touches_only_what_has_changed(tmp_path: Path) -> None:
    """A build goes on where it was; files of sources that are gone would be stale."""
    render("devkit", tmp_path)
    stale = tmp_path / "components/kube32/src/json/json.cpp"
    before = {path: path.stat().st_mtime_ns for path in tmp_path.rglob("*") if path.is_file()}
    render("cardputer", tmp_path)
    kept = [path for path, time in before.items() if path.is_file() and path.stat().st_mtime_ns == time]
    assert stale in kept and tmp_path / "main/main.cpp" in kept
    assert tmp_path / "platformio.ini" not in kept


def test_changes_of_the_user_are_kept_beside_it(tmp_path: Path) -> None:
    render("devkit", tmp_path)
    (tmp_path / "platformio.ini").write_text("[env:mine]\n")
    (tmp_path / "notes.txt").write_text("mine")
    done = render("devkit", tmp_path)
    assert "platformio.ini had local changes, which are saved in " in done.output
    assert (tmp_path / project.CHANGED / "platformio.ini").read_text() == "[env:mine]\n"
    assert "[env:devkit]" in (tmp_path / "platformio.ini").read_text()
    assert (tmp_path / "notes.txt").read_text() == "mine"


def test_options_from_older_defaults_do_not_win(tmp_path: Path) -> None:
    """ESP-IDF makes sdkconfig once and then believes it."""
    render("devkit", tmp_path)
    (tmp_path / "sdkconfig.devkit").write_text("CONFIG_SPIRAM_MODE_QUAD=y\n")
    assert (tmp_path / "sdkconfig.devkit").exists() and render("devkit", tmp_path).exit_code == 0
    assert (tmp_path / "sdkconfig.devkit").exists()  # nothing has changed
    done = render("devkit-octal", tmp_path)
    assert "sdkconfig.devkit was generated from an earlier sdkconfig.defaults" in done.output
    assert not (tmp_path / "sdkconfig.devkit").exists()
    assert (tmp_path / "sdkconfig.devkit.old").read_text() == "CONFIG_SPIRAM_MODE_QUAD=y\n"


def test_a_render_that_broke_off_is_done_again(tmp_path: Path) -> None:
    """A limit for files stands for a full disk: the largest cannot be written."""
    limit = 'ulimit -f 100; exec "$0" -m kube32_build.main render board devkit -o "$1"'
    done = subprocess.run(
        ["bash", "-c", limit, sys.executable, str(tmp_path)], capture_output=True, text=True, check=False
    )
    assert done.returncode == 2 and "cannot be written: File too large" in done.stderr
    partial = len(tree(tmp_path))
    again = render("devkit", tmp_path)
    assert 1 < partial < len(tree(tmp_path))
    assert again.exit_code == 0 and "local changes" not in again.output
    assert not (tmp_path / project.CHANGED).exists()


def test_a_folder_of_somebody_else_is_refused(tmp_path: Path) -> None:
    (tmp_path / "thesis.txt").write_text("chapter 1")
    done = render("devkit", tmp_path)
    assert done.exit_code == 2 and "is not empty, and is not a kube32-build project" in done.output
    assert tree(tmp_path) == {"thesis.txt": b"chapter 1"}


def test_linked_sources_are_never_written_through(tmp_path: Path) -> None:
    assert render("devkit", tmp_path, "--link").exit_code == 0
    linked = tmp_path / "components/kube32/src"
    assert linked.resolve() == project.SOURCES / "src"
    before = tree(project.SOURCES)
    assert render("devkit", tmp_path).exit_code == 0
    assert not linked.is_symlink() and tree(linked) == tree(project.SOURCES / "src")
    assert render("devkit", tmp_path, "--link").exit_code == 0
    assert linked.is_symlink() and tree(project.SOURCES) == before


def test_only_chips_of_espressif_have_a_project(tmp_path: Path) -> None:
    done = render("native", tmp_path)
    assert done.exit_code == 2 and "build it with kube32-build build native" in done.output


def test_a_flash_too_small_for_the_layout_is_named(tmp_path: Path) -> None:
    text = (
        (catalog.FOLDER / "devkit.yaml").read_text().replace("flash_bytes: 8388608", "flash_bytes: 4194304")
    )
    (tmp_path / "small.yaml").write_text(text)
    done = CliRunner().invoke(
        app, ["--boards", str(tmp_path), "render", "board", "small", "-o", str(tmp_path / "project")]
    )
    assert done.exit_code == 2 and "small.yaml:6: the control plane needs 8 MB of flash" in done.output
    assert not (tmp_path / "project").exists()


def test_a_build_without_platformios_packages_says_so_at_once(tmp_path: Path) -> None:
    """A closed port stands for a computer without internet."""
    shutil.copy(catalog.FOLDER / "devkit.yaml", tmp_path / "offline.yaml")
    nowhere = {
        "https_proxy": "http://127.0.0.1:9",
        "PLATFORMIO_CORE_DIR": str(tmp_path / "core"),
        "IDF_PATH": "",
    }
    try:
        done = CliRunner().invoke(app, ["--boards", str(tmp_path), "build", "offline"], env=nowhere)
        assert done.exit_code == 2
        assert "espressif32@9.0.0 is not installed, and its registry cannot be reached: " in done.output
        assert (project.default_folder(catalog.board("offline", tmp_path)) / "platformio.ini").is_file()
    finally:
        shutil.rmtree(project.default_folder(catalog.board("offline", tmp_path)), ignore_errors=True)


def _options(name):
    text = project.files(catalog.board(name), with_sources=False)["sdkconfig.defaults"].decode()
    return dict(line.split("=", 1) for line in text.splitlines() if line.startswith("CONFIG_"))


@pytest.mark.parametrize("name", [name for name in catalog.names() if catalog.board(name).is_esp])
def test_a_sockets_mailbox_holds_a_window_of_the_smallest_segments(name):
    options = _options(name)
    segments = int(options["CONFIG_LWIP_TCP_RECVMBOX_SIZE"])
    assert int(options["CONFIG_LWIP_TCP_WND_DEFAULT"]) <= segments * (tcp.SMALL_MTU - 40)


def test_esp_idf_lowers_the_transmit_power_after_a_brownout():
    assert _options("cardputer")["CONFIG_ESP_PHY_REDUCE_TX_POWER"] == "y"


@pytest.mark.parametrize(
    ("name", "large", "pod_kib"),
    [("devkit", ["INSTRUCTION", "DATA"], 90), ("generic-s3", ["DATA"], 134), ("cardputer", [], 134)],
)
def test_larger_caches_cost_no_pod_budget(name, large, pod_kib):
    assert re.findall(r"CONFIG_ESP32S3_(\w+)_CACHE_", " ".join(_options(name))) == large
    assert catalog.board(name).internal_pod_bytes >= pod_kib << 10


def test_the_event_task_has_a_kib_more_stack_than_by_default():
    assert int(_options("cardputer")["CONFIG_ESP_SYSTEM_EVENT_TASK_STACK_SIZE"]) >= 2304 + 1024


@pytest.mark.parametrize("name", ["devkit", "devkit-octal", "cardputer"])
def test_the_image_for_qemu_has_ethernet_a_uart_console_and_a_kind_of_its_own(name):
    physical, emulated = catalog.board(name), catalog.board(f"{name}-qemu")
    options = _options(emulated.id)
    assert options["CONFIG_ETH_USE_OPENETH"] == options["CONFIG_ESP_CONSOLE_UART_DEFAULT"] == "y"
    component = project.files(emulated, with_sources=False)["components/kube32/CMakeLists.txt"].decode()
    assert "ethernet.cpp" in component and "wifi.cpp" not in component and "driver_pins.cpp" not in component
    assert ("control-plane" in emulated.components) == ("control-plane" in physical.components)
    assert emulated.firmware_kind == f"{physical.firmware_kind}-qemu"


@pytest.mark.parametrize("name", ["devkit", "cardputer", "devkit-qemu"])
def test_each_wrapper_that_the_linker_is_told_of_is_compiled(name):
    files = project.files(catalog.board(name))
    component = files["components/kube32/CMakeLists.txt"].decode()
    compiled = b"".join(
        files[f"components/kube32/{source}"]
        for source in re.findall(r"^ +(platform/\S+\.cpp)$", component, re.M)
    )
    wrapped = re.findall(r"--wrap=(\w+)", component)
    assert "memmove" in wrapped
    assert [function for function in wrapped if f"__wrap_{function}(".encode() not in compiled] == []


def test_only_a_control_plane_without_log_options_silences_libraries():
    def lists(board):
        return project.files(board, with_sources=False)["CMakeLists.txt"].decode()

    devkit = catalog.board("devkit")
    assert "LOG_LOCAL_LEVEL=ESP_LOG_NONE" in lists(devkit)
    assert "__idf_esp_netif" in lists(devkit) and "__idf_esp_psram" not in lists(devkit)
    assert "LOG_LOCAL_LEVEL" not in lists(replace(devkit, sdkconfig={"CONFIG_LOG_DEFAULT_LEVEL_INFO": True}))
    assert "LOG_LOCAL_LEVEL" not in lists(catalog.board("cardputer"))


def test_a_chip_hashes_through_mbedtls_which_drives_its_sha_unit():
    component = project.files(catalog.board("cardputer"))["components/kube32/CMakeLists.txt"].decode()
    assert re.findall(r"\S+/sha256\.cpp", component) == ["platform/mbedtls/sha256.cpp"]


@pytest.mark.parametrize("name", ESP_BOARDS)
def test_every_image_drains_its_uarts_while_flash_is_written(name):
    options = _options(name)
    assert options["CONFIG_UART_ISR_IN_IRAM"] == "y"
    assert "CONFIG_RINGBUF_PLACE_ISR_FUNCTIONS_INTO_FLASH" not in options  # it would cancel that option


@pytest.mark.parametrize("name", [name for name in ESP_BOARDS if catalog.board(name).chip == "esp32s3"])
def test_the_heap_has_no_rtc_memory_which_dma_cannot_reach(name):
    assert _options(name)["CONFIG_ESP_SYSTEM_ALLOW_RTC_FAST_MEM_AS_HEAP"] == "n"


def test_only_a_chip_that_cannot_have_psram_is_built_without_its_driver():
    without = {name for name in ESP_BOARDS if "CONFIG_SPIRAM" not in _options(name)}
    assert without == {"cardputer", "atoms3-lite"}
    upgraded = replace(catalog.board("cardputer"), psram_bytes=2 << 20)
    assert b"CONFIG_SPIRAM=y" in project.files(upgraded, with_sources=False)["sdkconfig.defaults"]


def test_an_image_without_the_vfs_select_polls_lwip():
    component = project.files(catalog.board("devkit"), with_sources=False)["components/kube32/CMakeLists.txt"]
    assert b'--wrap=poll"' in component and _options("devkit")["CONFIG_VFS_SUPPORT_SELECT"] == "n"


@pytest.mark.parametrize("name", ["devkit-qemu", "cardputer-qemu", "devkit", "esp32-ethernet"])
def test_only_emulated_s3_images_have_the_workarounds_for_qemu(name):
    is_needed = name.endswith("-qemu")
    component = project.files(catalog.board(name), with_sources=False)["components/kube32/CMakeLists.txt"]
    for text in (b"qemu_flash.cpp", b"wrap=mmu_hal_unmap_region", b"wrap=spi_flash_check_and_flush_cache"):
        assert (text in component) == is_needed
    for unit in ("SHA", "AES"):
        assert _options(name).get(f"CONFIG_MBEDTLS_HARDWARE_{unit}") == ("n" if is_needed else None)


def test_shared_code_is_linked_in_the_middle(monkeypatch):
    monkeypatch.setattr(project.firmware, "render", lambda board: {})
    files = project.files(catalog.board("devkit"), with_sources=False)
    ordered = re.findall(r"(\S+) \(default\)", files["components/kube32/order.lf"].decode())
    units = {Path(name).stem for name in files if "/unity/" in name}
    assert units <= set(ordered) and ordered == sorted(set(ordered))
    folders = [re.sub(r"^\w-", "", name) for name in ordered]
    expected = ["src-controllers", "src-api", "src-kubelet", "src-base", "tasks", "src-net", "src-wasm"]
    assert [name for name in folders if name in expected] == expected


def test_the_linker_reads_the_units_in_the_middle_first(monkeypatch):
    monkeypatch.setattr(project.firmware, "render", lambda board: {})
    files = project.files(catalog.board("devkit"), with_sources=False)
    cmake = files["components/kube32/CMakeLists.txt"].decode()
    units = re.findall(r"(?m)^  (unity/\S+)$", cmake)
    places = [Path(unit).name[0] for unit in units]
    assert places[0] in "Ex" and places[-1] in "Az"
    for unit, anchor in zip(units, re.findall(r'INTERFACE "-u (\w+)"', cmake), strict=True):
        assert f'extern "C" const char {anchor} =' in files[f"components/kube32/{unit}"].decode()


def test_the_translator_is_compiled_for_the_same_cache_as_the_interpreter(monkeypatch):
    monkeypatch.setattr(project.firmware, "render", lambda board: {})
    files = project.files(catalog.board("cardputer"), with_sources=False)
    cmake = files["components/kube32/CMakeLists.txt"].decode()
    unit = re.search(r"SOURCE (\S+) src/wasm/interpreter.cpp .* KUBE32_SMALL_CACHE", cmake)[1]
    assert b"src/wasm/translat" in files[f"components/kube32/{unit}"]
