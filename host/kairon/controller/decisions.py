"""The cluster as one decision sees it: who is where, with every decision before it."""

from kairon.controller.nodes import Cluster
from kairon.controller.view import View
from kairon.kinds.machine import cores, machine_of, node_of, nodes_of
from kairon.kinds.tables import phase_of
from kube32.client.objects import Obj, key_of, status_of


def cluster_without(view: View, machine: Obj) -> Cluster:
    """Returns the nodes with all machines but this one."""
    key = key_of(machine)
    placed = ((node, other) for node, other in view.placed() if key_of(other) != key)
    found = Cluster(list(view.nodes.items.values()), placed, view.lives)
    for _, node in view.nodes.items:
        found.use[node].mib += view.offers(node).get("sandbox", {}).get("reservedMiB", 0)
    # A machine has its cores until it is gone, whether it runs or not; a migration has those of its target.
    for other in view.machines():
        if key_of(other) != key:
            found.reserve(node_of(other), cores(other))
    for migration in view.migrations():
        if phase_of(migration).active and machine_of(migration) != key:
            found.reserve(nodes_of(migration)[1], status_of(migration).get("targetCpuSet") or [])
    return found
