"""Controllers accept the arguments that they were released with."""

from tests.unit.controllers.peers import Cell

from kube32.client.informer import Informer
from kube32.contract import LIMITS
from kube32.controllers.bookings import Bookings
from kube32.controllers.checkpoint.controller import CheckpointController
from kube32.controllers.manager import Controllers


async def test_plain_bookings_and_a_synchronous_no_target(tmp_path):
    cell = await Cell.make(tmp_path)
    try:
        pods, nodes, checkpoints = (Informer(cell.client, kind) for kind in ("Pod", "Node", "Checkpoint"))
        bookings = Bookings(pods)
        controller = CheckpointController(
            cell.client, pods, nodes, checkpoints, bookings=bookings, limits=LIMITS, events=None
        )
        assert controller._tools.placer.bookings is bookings
        assert Controllers(cell.client, LIMITS).no_target({}) == ""
    finally:
        await cell.close()
