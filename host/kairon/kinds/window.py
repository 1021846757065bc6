"""The version window: tools, controller, agents and runtimes may differ by one minor release."""

from kairon.kinds.release import VERSION
from kairon.kinds.tables import words
from kube32.client.objects import Obj
from kube32.client.releases import is_behind, is_outside_window


def problem(node: str, offers: Obj) -> str:
    """Why a node with these capabilities is outside the window, and what to update. Empty if it is inside."""
    for field in ("agentVersion", "version") if offers else ():
        version = str(offers.get(field) or "")
        if not version:
            return words("node_unversioned", node=node)
        if is_outside_window(version, VERSION):
            text = "node_too_old" if is_behind(version, VERSION) else "node_too_new"
            return words(text, node=node, version=version, own=VERSION)
    return ""
