"""What a Device's card needs from its description, in the web UI and on a project's page."""

from kube32.formats._entities import Description
from kube32.formats.objects import Obj


def card_of(description: Obj) -> Obj:
    """From the result of RemoteDevice.description, for ui/page/readings.js."""
    return {
        "units": description["readings"],
        "actions": description["actions"],
        "ranges": description.get("ranges", {}),
        "classes": description.get("classes", {}),
        "controls": Description.of_remote(description).controls(),
    }
