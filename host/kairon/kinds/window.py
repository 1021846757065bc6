"""The version window: tools, controller, agents and runtimes may differ by one minor release."""

from kairon.kinds import boot
from kairon.kinds.release import VERSION
from kairon.kinds.tables import NAMES, words
from kube32.client.objects import Obj
from kube32.client.releases import is_behind, is_outside_window

# What the peers of 0.8 need. A node that reports no version is taken for one of them.
_UNREPORTED = "0.8.0"
# Their controller empties a cordoned Node only if it has these annotations.
EVACUATE = {NAMES.ann_evacuate: "true"}


def agent_offers(runtime: Obj) -> Obj:
    """What an agent adds to the capabilities of its runtime."""
    # Without the second field, a controller of 0.8 would drop UEFI variables in a cold migration to this node.
    carries = {"carriesUefiVariables": True} if boot.VARIABLES in runtime.get("features", ()) else {}
    return {"agentVersion": VERSION, **carries}


def problem(node: str, offers: Obj) -> str:
    """Why a node with these capabilities is outside the window, and what to update. Empty if it is inside."""
    for field in ("agentVersion", "version") if offers else ():
        version = str(offers.get(field) or _UNREPORTED)
        if is_outside_window(version, VERSION):
            text = "node_too_old" if is_behind(version, VERSION) else "node_too_new"
            return words(text, node=node, version=version, own=VERSION)
    return ""
