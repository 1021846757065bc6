"""The constant data of admission, Devices and MQTT, for the firmware's headers."""

from ipaddress import IPv4Network
from typing import Any

import orjson

from kube32.api.admission import mistakes, no_effect
from kube32.contract import NAMES, admission, devices, mqtt
from kube32.model import events
from kube32_build.generate import image_data
from kube32_build.generate.api_tables import word_list

HEADERS = ("admission.hpp", "devices.hpp", "mqtt.hpp")


def context() -> dict[str, Any]:
    """The variables of the templates in HEADERS."""
    return {
        "admission": admission,
        "driver_tree": image_data.driver_tree(),
        "image_data": image_data.build(),
        "devices": devices,
        "events": events,
        "mqtt": mqtt,
        "names": NAMES,
        "mistakes": mistakes,
        "no_effect": no_effect,
        "service_range": IPv4Network(NAMES.service_cidr),
        "to_json": orjson.dumps,
        "word_list": word_list,
    }
