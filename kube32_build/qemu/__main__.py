"""What `kube32-sim up --qemu` runs: `prepare` builds a board's image, and `run` is the node's process.

An error is the last line of the standard output.
"""

import argparse
import os
import sys
from pathlib import Path

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.system.shell import prepare_streams
from kube32_build.compile import esp
from kube32_build.image import signing
from kube32_build.qemu import machine


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m kube32_build.qemu")
    parser.add_argument("step", choices=("prepare", "run"))
    parser.add_argument("board")
    for text in ("--image", "--name", "--join"):
        parser.add_argument(text, default="")
    for number in ("--lock-fd", "--kubelet-port", "--api-port", "--ingress-port", "--plain-port"):
        parser.add_argument(number, type=int, default=0)
    return parser.parse_args()


def _main(given: argparse.Namespace) -> None:
    from kube32_build.device.provisioning import Settings  # these need the extra "boards"
    from kube32_build.qemu import node

    board = catalog.for_qemu(catalog.board(given.board, catalog.user_folder()))
    if given.step == "prepare":
        machine.check(board)
        machine.find(board.chip)  # before a build that takes minutes
        key_file = os.environ.get(signing.VARIABLE)
        print(esp.build(board, if_needed=True, key=signing.load_key(Path(key_file)) if key_file else None))
        return
    if given.join:
        settings = Settings(name=given.name, url=given.join, token=os.environ["KUBE32_TOKEN"])
    else:
        settings = Settings(name=given.name, control_plane=True, plain=given.plain_port)
    ports = given.kubelet_port, given.api_port, given.ingress_port
    node.run(node.Node(board, Path(given.image), settings, *ports), given.lock_fd)


if __name__ == "__main__":
    prepare_streams()
    try:
        _main(_arguments())
    except KeyboardInterrupt:
        sys.exit(130)
    except ModuleNotFoundError as error:
        print(f"--qemu needs {error.name}: {sys.executable} -m pip install 'kube32[boards]'")
        sys.exit(2)
    except (UserError, OSError) as error:
        print(error)
        sys.exit(2)
