"""The commands on the port model, with what the drivers of macOS and Windows and Linux's listing do."""

import json
from dataclasses import replace

import pytest
from kube32_build.conformance import cable
from kube32_build.device import identity
from tests.support.ports.bus import CH343, OWN_USB
from tests.support.ports.desk import desk_in

pytestmark = pytest.mark.tier("slow")


@pytest.fixture
def desk(tmp_path):
    with desk_in(tmp_path) as desk:
        yield desk


@pytest.mark.parametrize(
    ("apples", "vendors"),
    [("cu.usbmodem5813", "cu.wchusbserial5813"), ("cu.usbserial-0001", "cu.SLAB_USBtoUART")],
)
def test_a_bridge_with_two_names_is_one_board_at_its_vendors_port(desk, apples, vendors):
    board = desk.plug("tiny", CH343)
    board.cable.other_name = str(desk.bus.folder / apples)
    board.cable.replug(str(desk.bus.folder / vendors))
    assert desk.types("setup", "devkit", "--usb", "--control-plane", "--from", desk.image).code == 0
    desk.types("link", "stop")
    assert desk.types("link", "start").code == 0
    assert desk.responds(board)
    assert desk.types("monitor", "--port", board.cable.path, "STATUS").code == 0


@pytest.mark.parametrize("adapter", [OWN_USB, CH343], ids=["own-usb", "ch343"])
def test_a_reset_works_where_rts_waits_for_dtr(desk, adapter):
    board = desk.plug("tiny", adapter)
    assert desk.set_up(board, "--control-plane").code == 0
    desk.types("link", "stop")
    desk.clock.sleep(60)
    board.cable.adapter = replace(adapter, rts_waits_for_dtr=True)
    assert cable.reset(identity.select(board.cable.path), 20)


@pytest.mark.parametrize("failures", [1, 30])
def test_a_link_outlasts_a_listing_that_fails(desk, failures):
    board = desk.plug("tiny", OWN_USB)
    assert desk.set_up(board, "--control-plane").code == 0
    desk.bus.failing_listings = failures
    board.cable.vanish(1)
    desk.clock.sleep(30)
    assert (desk.bus.failing_listings, desk.clock.failures, desk.responds(board)) == (0, [], True)
    [link] = json.loads(desk.types("link", "status", "--json").out)
    assert not link["problem"]


def test_a_command_repeats_a_failed_listing_and_names_a_lasting_failure(desk):
    board = desk.plug("tiny", OWN_USB)
    desk.bus.failing_listings = 1
    assert desk.set_up(board, "--control-plane").code == 0
    desk.types("link", "stop")
    desk.bus.failing_listings = 999
    ended = desk.types("monitor", "STATUS")
    assert ended.code and "the serial ports cannot be listed" in ended.err
