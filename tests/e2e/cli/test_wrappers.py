"""The SDK wrappers that no template uses, and unit tests on the computer. `make templates` runs every language."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from kube32.contract import LIMITS
from kube32.formats.wasm_module import parse_module
from kube32.model.hardware.screen import Screen
from kube32.project.build import build
from kube32.project.new import new_project
from kube32.project.source import TEMPLATES, Project
from kube32.sdk.languages import LANGUAGES
from kube32.wasm.minimum import minimum_memory
from tests.conftest import BIN
from tests.e2e.support.newcomer import ALL_TEMPLATES, need
from tests.patience import PATIENCE_S

SOURCES = Path(__file__).with_name("wrappers")


@pytest.mark.parametrize("language", LANGUAGES if ALL_TEMPLATES else ["c"])
def test_the_wrappers_reach_the_host_functions(tmp_path, monkeypatch, language):
    need(language, monkeypatch)
    app = tmp_path / "app"
    new_project(app, language)
    main = app / LANGUAGES[language].main
    shutil.copy(SOURCES / main.name, main)
    for file in SOURCES.glob("*.yaml"):
        shutil.copy(file, app)
    screen = Screen(240, 135)
    screen.text(0, 0, b"long line", 0xFFFF, 0)
    screen.blit(0, 20, 2, bytes.fromhex("00f8 e007 1f00 ffff"))
    (app / "expected.png").write_bytes(screen.png())
    done = subprocess.run([BIN / "kube32-cli", "test", app], capture_output=True, text=True)
    assert done.stdout.endswith("12 passed, 0 failed, 0 skipped\n"), done.stdout + done.stderr


@pytest.mark.parametrize("language", LANGUAGES if ALL_TEMPLATES else ["c"])
def test_the_socket_wrappers_reach_a_peer_and_serve_a_host_port(tmp_path, monkeypatch, language):
    need(language, monkeypatch)
    app = tmp_path / "app"
    new_project(app, language)
    main = app / LANGUAGES[language].main
    shutil.copy(SOURCES / "sockets" / main.name, main)
    for file in SOURCES.glob("sockets/*.yaml"):
        shutil.copy(file, app)
    command = [BIN / "kube32-cli", "test", app, f"--timeout={PATIENCE_S}"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.stdout.endswith("6 passed, 0 failed, 0 skipped\n"), done.stdout + done.stderr


@pytest.mark.parametrize("template", TEMPLATES if ALL_TEMPLATES else ["screen"])
def test_cargo_test_passes_in_a_new_project(tmp_path, monkeypatch, template):
    need("rust", monkeypatch)
    new_project(tmp_path / "app", "rust", template)
    done = subprocess.run(
        ["cargo", "test", "--offline"], cwd=tmp_path / "app", capture_output=True, text=True
    )
    assert "1 passed; 0 failed" in done.stdout and "warning" not in done.stderr, done.stderr


def test_a_c_project_compiles_into_a_unit_test(tmp_path):
    app = tmp_path / "app"
    new_project(app, "c", "screen")
    (app / "tests").mkdir()
    shutil.rmtree(app / "runtime")
    subprocess.run([BIN / "kube32-cli", "build", app], check=True, capture_output=True)
    (app / "tests/unit.c").write_text(
        '#include "../main.c"\nint main(void) { handle((Kube32Key){.code = K32_KEY_LEFT}); return x; }'
    )
    command = "cc -Ibuild/kube32/include -ffunction-sections -Wl,--gc-sections -o build/unit tests/unit.c && build/unit"
    done = subprocess.run(command, shell=True, cwd=app, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (23, "")


@pytest.mark.parametrize("language", ["rust", "zig"] if ALL_TEMPLATES else ["zig"])
def test_a_pod_without_handlers_has_no_request_buffer(tmp_path, monkeypatch, language):
    need(language, monkeypatch)
    new_project(tmp_path / "app", language, "screen")
    module = build(Project(tmp_path / "app")).read_bytes()
    stack = {"rust": 16384, "zig": 8192}[language]
    assert stack < minimum_memory(module, parse_module(module, LIMITS)).required < stack + 8192


@pytest.mark.tier("nightly")
def test_assemblyscript_fetches_4_kb_of_json_a_thousand_times_on_a_cardputer(tmp_path, monkeypatch):
    need("assemblyscript", monkeypatch)
    app = tmp_path / "app"
    new_project(app, "assemblyscript", "screen")
    shutil.copy(SOURCES / "forecast.ts", app / "assembly/index.ts")
    hours = range(168)
    times = [f"2026-12-{1 + hour // 24:02}T{hour % 24:02}:00" for hour in hours]
    body = json.dumps({"time": times, "temperature": [hour / 2 for hour in hours]})
    assert len(body) > 4096
    (app / "forecast.json").write_text(body)
    (app / "test.yaml").write_text(
        "timeout: 600\n"
        "setup: [{mock: {url: https://weather.example/forecast, file: forecast.json}}]\n"
        "steps: [{wait: {log: fetched 1000 times}}, {wait: {text: 83.5 °C}}]\n"
    )
    command = [BIN / "kube32-cli", "test", app, "--board", "cardputer"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.stdout.endswith("8 passed, 0 failed, 0 skipped\n"), done.stdout + done.stderr
