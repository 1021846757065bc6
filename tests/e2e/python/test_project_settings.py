"""Files, local time and text on the simulator and on the firmware, through `kube32-cli test`."""

import random
import subprocess
import zlib

import pytest

from kube32.project.python.settings import DATA_BYTES
from tests.conftest import BIN
from tests.e2e.python.cluster import write
from tests.e2e.support.cardputer import cardputer
from tests.e2e.support.devkit import devkit_program
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.tier("nightly")

DIARY = """
    import json, os, time
    from kube32 import route

    @route("/")
    def index(request):
        return {"limit": json.load(open("/settings.json"))["limit"], "files": " ".join(os.listdir("logs"))}

    @route("/save")
    def save(request):
        with open("new", "w") as file:
            json.dump({"limit": 50}, file)
            file.flush()
        os.rename("new", "settings.json")
        with open(time.strftime("/logs/%F at %H.csv"), "a") as file:
            file.write("saved")
        return "ok"

    if not os.path.isdir("logs"):
        os.mkdir("logs")
"""
PANEL = """
    from kube32 import keyboard, screen

    screen.text(4, 4, "Straße, Tür, café: 21.5 °C")
    screen.text(4, 18, "Grüße ¿ÆØÅ?", screen.YELLOW, size=2)
    screen.text(4, 44, "21.5°C", screen.GREEN, size=6)
    keys = []

    @keyboard.on_key
    def press(key):
        keys.append(int(key))

    import time
    while not keys:
        time.sleep(0.1)
    1 / 0
"""


def passes(folder, *options):
    command = [BIN / "kube32-cli", "test", folder, "--timeout", str(PATIENCE_S), *options]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "firmware   ok     test.yaml" in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize("board", ["cardputer", "devkit"])
def test_stored_files_win_after_a_power_cut(tmp_path, board):
    files = {
        "main.py": DIARY,
        "settings.json": '{"limit": 45}',
        "devices.yaml": "timezone: America/Denver\nstorage: true\nfiles: [settings.json]",
        "test.yaml": """
            steps:
              - clock: 2027-06-02 21:00:00
              - request: {contains: '45', eventually: true}
              - request: /save
              - power-cut
              - request: {contains: ['50', 2027-06-02 at 21.csv], eventually: true}
        """,
    }
    {"cardputer": cardputer, "devkit": devkit_program}[board]()
    passes(write(tmp_path / "diary", files), "--board", board)


def test_text_and_crashes_show_on_a_cardputer(tmp_path):
    steps = """
        steps:
          - wait: {text: 21.5°C}
          - type: x
          - wait: {text: "main.py:11: ValueError"}
          - wait: {exception: ValueError}
          - screenshot: handler.png
          - type: "1"
          - wait: {exit: 1}
          - wait: {text: Grüße}
    """
    cardputer()
    passes(write(tmp_path / "panel", {"main.py": PANEL, "test.yaml": steps}), "--board", "cardputer")


def test_a_program_migrates_in_the_middle_of_the_largest_data_file(tmp_path):
    data, half = random.Random(1).randbytes(DATA_BYTES), DATA_BYTES // 2
    files = {
        "main.py": f"""
            import binascii, kube32
            table = open("table.bin", "rb")

            @kube32.route("/")
            def next_half(request):
                checksum = 0
                for _ in range({half // 1024}):
                    checksum = binascii.crc32(table.read(1024), checksum)
                return checksum
        """,
        "devices.yaml": "files: [table.bin]",
        "test.yaml": f"""
            steps:
              - request: {{contains: '{zlib.crc32(data[:half])}'}}
              - migrate
              - request: {{contains: '{zlib.crc32(data[half:])}'}}
        """,
    }
    folder = write(tmp_path / "reader", files)
    (tmp_path / "reader/table.bin").write_bytes(data)
    devkit_program()
    passes(folder, "--control-plane", "devkit")


def test_a_lamp_and_a_display_agree_on_the_sunset(tmp_path):
    files = {
        "devices.yaml": """
            timezone: Europe/Berlin
            devices:
              lamp: {driver: switch, pins: {pin: 4}}
              oled: {driver: ssd1306, config: {line1: "{time:%a %d.%m.%Y}", line2: "{time}", size2: 4}}
        """,
        "rules.yaml": "location: [52.52, 13.40]\nrules: [{while: between sunset and sunrise, then: lamp on}]",
        "test.yaml": """
            steps:
              - clock: 2027-06-21 21:30:00
              - wait: {text: "21:30"}
              - wait: {pin: 4=low}
              - clock: 2027-06-21 21:34:00
              - wait: {pin: 4=high}
              - wait: {text: "21:34"}
              - screenshot: {name: clock.png, compare: false}
        """,
    }
    devkit_program()
    passes(write(tmp_path / "porch", files), "--board", "devkit")
