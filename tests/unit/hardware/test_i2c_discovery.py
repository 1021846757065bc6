"""When the simulated board scans its I2C bus, and which labels follow."""

import pytest

from kube32.boards import catalog
from kube32.hardware.board import Board
from kube32.hardware.discovery import Discovery, default_scan
from kube32.model.hardware.parts import from_option
from kube32.model.hardware.requests import request_of

SCAN = "kube32.io/i2c-scan"
DIRECT = {"i2c.kube32.io/0x70": "bus-0", "i2c.kube32.io/0x76": "bus-0"}
ALL = DIRECT | {"i2c.kube32.io/0x77": "bus-0.mux-70.2"}


@pytest.fixture
def board():
    made = Board(catalog.board("cardputer").hardware[0])
    for name, part in from_option("pahub,bme688:0x76,bme688@2,bme688@5").items():
        made.parts.define(name, part)
    return made


@pytest.mark.parametrize(
    ("setting", "grant", "labels"),
    [
        ("", "", {}),
        ("true", "", DIRECT),
        ("0x70", "", ALL),
        ("0x71", "", DIRECT),
        ("yes", "", {}),
        ("", "addr=0x76", DIRECT),
        ("", "addr=0x40,mux=0x70:0", ALL),
        ("false", "addr=0x76", {}),
        ("true", "esp32.io/gpio-1", {}),
        ("true", "esp32.io/i2c-bus-0", {}),
        ("true", "esp32.io/gpio-input-0", DIRECT),
    ],
)
def test_the_setting_and_the_grants_decide_what_is_scanned(board, caplog, setting, grant, labels):
    if "/" in grant:
        board.claim(request_of({"spec": {"containers": [{"resources": {"limits": {grant: "1"}}}]}}))
    elif grant:
        board.claim(request_of({"metadata": {"annotations": {"kube32.io/i2c-device": grant}}}))
    assert Discovery(board).label_changes({SCAN: setting}) == labels
    assert ("I2C discovery is off" in caplog.text) == (setting == "yes")


@pytest.mark.parametrize(
    ("listed", "setting", "labels"),
    [
        ("", {}, {}),
        ("bme688", {}, DIRECT),
        ("pahub", {}, ALL),
        ("pahub:0x20", {}, DIRECT),
        ("pahub", {SCAN: "false"}, {}),
    ],
)
def test_listed_parts_are_scanned_unless_the_owner_declines(board, listed, setting, labels):
    board.default_scan = default_scan(from_option(listed))
    assert Discovery(board).label_changes(setting) == labels


def test_a_label_is_removed_by_the_second_complete_scan_without_its_part(board):
    discovery, labels = Discovery(board), {SCAN: "0x70", "i2c.kube32.io/0x20": "bus-1", **ALL}
    for state in ("absent", "ok", "absent", "stuck", "stuck"):
        board.parts.change("bme688", {"state": state})
        assert discovery.label_changes(labels) == {}
    board.parts.remove("bme688")
    board.pins[2].outside = False
    assert discovery.label_changes(labels) == {}
    board.pins[2].outside = None
    assert discovery.label_changes(labels) == {"i2c.kube32.io/0x76": None}


def test_the_label_of_a_held_address_survives_a_loose_contact(board):
    discovery, labels = Discovery(board), {SCAN: "0x70", **ALL}
    claim = board.claim(request_of({"metadata": {"annotations": {"kube32.io/i2c-device": "addr=0x76"}}}))
    board.parts.remove("bme688")
    assert [discovery.label_changes(labels) for _ in range(3)] == [{}, {}, {}]
    board.release(claim)
    assert discovery.label_changes(labels) == {"i2c.kube32.io/0x76": None}
