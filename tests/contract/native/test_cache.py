"""The kubelet's cache of native code, without running that code: firmware/tests/native_cache.

cd77f52a-native-flash.tar.gz has the partitions that this program left in 0.7.0, after it had stored a file and
compiled a module. Never update it.
"""

import os
import subprocess

from tests.conftest import ROOT
from tests.patience import PATIENCE_S
from tests.support.builds import build

RELEASED = ROOT / "tests/e2e/durability/releases/cd77f52a-native-flash.tar.gz"


def test_the_cache_passes_on_a_flash_in_memory(tmp_path):
    subprocess.run(["tar", "xf", RELEASED], cwd=tmp_path, check=True)
    program = build("native", target="k32nativecache") / "k32nativecache"
    variables = os.environ | {"KUBE32_RELEASED_FLASH": str(tmp_path)}
    done = subprocess.run(
        [program], capture_output=True, text=True, env=variables, timeout=PATIENCE_S, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
