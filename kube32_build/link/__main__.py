"""The link's background process. Its argument is the folder of a linked board."""

import sys
from pathlib import Path

from kube32.console.errors import UserError
from kube32_build.link.process import run

if __name__ == "__main__":
    try:
        run(Path(sys.argv[1]))
    except UserError as error:
        sys.exit(str(error))
