"""The constant data of admission, as the firmware's header api_admission.hpp needs it."""

from ipaddress import IPv4Network
from typing import Any

import orjson

from kube32.api.admission import no_effect
from kube32.contract import NAMES, admission
from kube32.formats import events, legacy
from kube32_build.api_tables import word_list


def context() -> dict[str, Any]:
    """The variables of the template."""
    return {
        "admission": admission,
        "deprecated": legacy,
        "events": events,
        "names": NAMES,
        "no_effect": no_effect,
        "service_range": IPv4Network(NAMES.service_cidr),
        "to_json": orjson.dumps,
        "word_list": word_list,
    }
