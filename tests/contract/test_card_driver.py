"""The chip's microSD driver, reset reasons, SNTP start and memmove on a model of ESP-IDF: firmware/tests/card, chip."""

import subprocess

from tests.patience import PATIENCE_S
from tests.support.builds import build


def test_the_card_driver_passes_on_the_model():
    program = build("native", target="k32card") / "k32card"
    done = subprocess.run([program], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stderr.count("the microSD card cannot be initialized (ESP_ERR_NOT_SUPPORTED)") == 1
