"""The kubelet's cache of native code, without running that code: firmware/tests/native_cache."""

import subprocess

from tests.patience import PATIENCE_S
from tests.support.builds import build


def test_the_cache_passes_on_a_flash_in_memory():
    program = build("native", target="k32nativecache") / "k32nativecache"
    done = subprocess.run([program], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
