"""Reads the capabilities that a node's agent publishes."""

import json

from kairon.kinds.tables import NAMES
from kube32.client.objects import Obj, annotation


def in_lease(lease: Obj) -> Obj:
    """Returns the capabilities in an agent's Lease, or {} if it has none that can be read."""
    try:
        found = json.loads(annotation(lease, NAMES.ann_capabilities) or "{}")
    except ValueError:
        return {}
    return found if isinstance(found, dict) else {}
