"""Which pins a request for a number of them gets."""

from kube32.boards import catalog
from kube32.model.hardware.allocation import allocate, read_offer
from kube32.model.hardware.requests import request_of


def granted(count):
    container = {"resources": {"limits": {"esp32.io/gpio": str(count)}}}
    request = request_of({"metadata": {"name": "relays"}, "spec": {"containers": [container]}})
    return allocate(read_offer(catalog.board("xiao-s3").hardware[0].offer), [], request).outputs


def test_the_pin_that_is_driven_at_boot_is_granted_last():
    assert granted(10) - granted(9) == {43}
