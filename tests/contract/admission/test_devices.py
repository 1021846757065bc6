"""Warnings and errors for the wiring and calibration of Devices, on both API servers."""

import re

import pytest

from kube32.contract import resource_of

DEVICES = resource_of("Device").collection_path("default")


async def create(servers, **spec):
    device = {"metadata": {"name": "part"}, "spec": {"nodeName": "desk", **spec}}
    return await servers.compare("POST", f"{DEVICES}?dryRun=All", device)


@pytest.mark.parametrize(
    ("spec", "pins"),
    [
        ({"driver": "dht22", "pins": {"pin": 46}}, ["46"]),
        ({"driver": "sht3x", "i2c": {"sda": 46, "scl": 45}}, ["45", "46"]),
        ({"driver": "own", "image": "wasm://own", "pins": {"a": 4, "b": 45}}, ["45"]),
        ({"driver": "button", "pins": {"pin": 0}, "config": {"class": "door"}}, ["0"]),
        ({"driver": "button", "pins": {"pin": 0}}, []),
        ({"driver": "switch", "pins": {"pin": 4}}, []),
        ({"driver": "sht3x"}, []),
    ],
)
async def test_a_strapping_pin_gets_a_warning(servers, spec, pins):
    reply = await create(servers, **spec)
    assert (reply.status, re.findall(r"GPIO (\d+) is a strapping pin", reply.warnings)) == (201, pins)


@pytest.mark.parametrize("pin", [43, 44])
async def test_the_pin_that_is_driven_at_boot_gets_a_warning(servers, pin):
    container = {"name": "a", "image": "wasm://a", "resources": {"limits": {f"esp32.io/gpio-{pin}": "1"}}}
    pod = {"metadata": {"name": "door", "labels": {"a": "b"}}, "spec": {"containers": [container]}}
    deployment = pod | {"spec": {"selector": {"matchLabels": {"a": "b"}}, "template": pod}}
    replies = [await create(servers, driver="switch", pins={"pin": pin})]
    for kind, obj in (("Pod", pod), ("Deployment", deployment)):
        path = resource_of(kind).collection_path("default")
        replies.append(await servers.compare("POST", f"{path}?dryRun=All", obj))
    assert {(one.status, "high at every boot" in one.warnings) for one in replies} == {(201, pin == 43)}


@pytest.mark.parametrize(("valid", "status"), [([0.5, 3], 201), ([1], 422), ([1, 1], 422), ([1, 2, 3], 422)])
async def test_a_valid_range_has_two_numbers(servers, valid, status):
    calibration = {"voltage_v": {"valid": valid}}
    assert (await create(servers, driver="analog", pins={"pin": 1}, calibration=calibration)).status == status


@pytest.mark.parametrize(
    ("spec", "status"),
    [
        ({"uart": {"port": 2, "tx": 17, "rx": 18, "baud": 2400}, "adc": {"a": 1}, "inputs": ["air"]}, 201),
        ({"uart": {"tx": 17}}, 422),
        ({"uart": {"port": 0, "baud": 1}}, 422),
        ({"adc": {"a b": 11}}, 422),
        ({"hardware": {"spi": "", "rmt-tx": "pin=4"}}, 201),
        ({"hardware": {"a/b": ""}}, 422),
        ({"driver": "chip-temp", "image": "", "uart": {}, "python": "AAAA"}, 422),
    ],
)
async def test_the_fields_of_an_own_driver(servers, spec, status):
    assert (await create(servers, **{"driver": "own", "image": "wasm://own"} | spec)).status == status
