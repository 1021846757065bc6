"""Lists the volumes of each node's machines in a ClusterRole, which the agents' admission policy consults.

The policy (kinds/agent_policy.yaml) cannot read Machines, but it can ask the authorizer. kube32-sim reads the Machines
itself, and has no such role.
"""

from collections.abc import Iterator
from http import HTTPStatus

from kairon.controller.view import View
from kairon.kinds.machine import claims_of, node_of
from kairon.kinds.tables import NAMES
from kube32.client.api import ApiError
from kube32.client.objects import Obj, spec_of, status_of

_ROLE = "kairon-volumes"


def bound_volume(claim: Obj) -> str:
    """Returns the PersistentVolume that Kubernetes has bound to the PVC, or "". Anybody can merely name a volume."""
    return str(spec_of(claim).get("volumeName") or "") if status_of(claim).get("phase") == "Bound" else ""


def _names(view: View) -> Iterator[str]:
    """Yields NODE/NAMESPACE/PVC and NODE/VOLUME for each volume of an assigned machine."""
    for machine in view.machines():
        node = node_of(machine)
        for namespace, name in claims_of(machine) if node else ():
            yield f"{node}/{namespace}/{name}"
            if volume := bound_volume(view.claims.get(namespace, name) or {}):
                yield f"{node}/{volume}"


async def update_grants(view: View) -> None:
    """Brings the role up to date, if the cluster has it. Raises ApiError."""
    try:
        role = await view.client.get("ClusterRole", _ROLE)
    except ApiError as error:
        # The right to read the role is installed together with it.
        if error.code in (HTTPStatus.NOT_FOUND, HTTPStatus.FORBIDDEN):
            return
        raise
    names = sorted(set(_names(view)))
    rule = {"apiGroups": [NAMES.group], "resources": ["volumes"], "verbs": ["use"], "resourceNames": names}
    rules = [rule] if names else []  # a rule without names would allow every volume
    if (role.get("rules") or []) != rules:
        await view.client.patch("ClusterRole", _ROLE, {"rules": rules})
