"""A board for the commands that flash one: k32node behind the model of a serial port."""

import hashlib
import sys

from tests.conftest import node_program, own_port
from tests.support.ports import bus
from tests.support.ports.devices import Board, K32node
from tests.unit.build.device import images

# k32node reports the digest of its program, not of the image in the modeled flash. A link's default ports could
# belong to a test that runs in parallel.
_SCRIPT = """\
from kube32_build.conformance import installing
from kube32_build.link import records
from {module} import main
installing.digest_of = lambda image: {digest!r}
records.free_numbers = lambda: {ports}
main()
"""


def plug(usb, folder, kind, *options, prefix=()):
    """Returns a blank devkit or Cardputer, its cable, and the folder of an image for it."""
    is_devkit = kind == "devkit"
    own = ("--hardware", kind, "--profile", "board-psram" if is_devkit else "board")
    node = K32node(node_program(), folder / "board", "tiny", *own, *options, prefix=prefix)
    board = Board(node, psram_mb=2 * is_devkit)
    cable = usb.plug(board, bus.CH343 if is_devkit else bus.OWN_USB)
    return board, cable, images.write(folder / "image", app_bytes=6000, components="control-plane")


def command(module, digest=""):
    """The start of the command line of the program whose `main` is in this module."""
    digest = digest or hashlib.sha256(node_program().read_bytes()).hexdigest()
    ports = (own_port(), own_port(), own_port())
    return [sys.executable, "-c", _SCRIPT.format(module=module, digest=digest, ports=ports)]
