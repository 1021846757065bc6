"""python -m kube32.sim.janitor FOLDER: kills the nodes of a temporary cluster, and deletes its folder.

It first waits for a line on its input or for the input's end, so it also cleans up after an owner that was killed.
"""

import os
import sys
from contextlib import suppress
from pathlib import Path

from kube32.console.errors import UserError
from kube32.sim import background
from kube32.sim.clusters import all_clusters, changing
from kube32.system import files


def _main(folder: str) -> None:
    os.environ["KUBE32_HOME"] = folder
    sys.stdin.readline()
    with changing():  # a command may still be starting a node
        for cluster in all_clusters():
            with suppress(UserError):
                background.stop(cluster, lambda _: None, saves=False)
    files.remove_tree(Path(folder))


if __name__ == "__main__":
    _main(sys.argv[1])
