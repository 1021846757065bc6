"""Which pins a request for a number of them gets."""

import pytest

from kube32.boards import catalog
from kube32.model.hardware.allocation import Refused, allocate, read_offer
from kube32.model.hardware.requests import request_of


def granted(count, recorded=(), board="xiao-s3"):
    container = {"resources": {"limits": {"esp32.io/gpio": str(count)}}}
    request = request_of({"metadata": {"name": "relays"}, "spec": {"containers": [container]}})
    return allocate(read_offer(catalog.board(board).hardware[0].offer), [], request, recorded).outputs


def test_the_pin_that_is_driven_at_boot_is_not_granted():
    assert 43 not in granted(9)
    with pytest.raises(Refused, match="not enough free GPIO"):
        granted(10)


def test_a_pod_that_has_it_keeps_it():
    assert granted(1, {43}) == {43}
    assert granted(10, {43}) == granted(9) | {43}


def test_the_pins_that_the_roms_loader_drives_are_granted_last():
    assert granted(22, board="generic-s3") - granted(18, board="generic-s3") == {41, 42, 47, 48}
    assert granted(25, board="generic-s3") - granted(22, board="generic-s3") == {38, 39, 40}
    assert granted(1, {39}, board="generic-s3") == {39}
