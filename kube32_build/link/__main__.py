"""The link's background process. Its argument is the folder of a linked board."""

import sys
from pathlib import Path

from kube32_build.device.errors import DeviceError
from kube32_build.link._process import run

if __name__ == "__main__":
    try:
        run(Path(sys.argv[1]))
    except DeviceError as error:
        sys.exit(str(error))
